//! Finds the variables that the messages of a Fluent file use.

use std::collections::{BTreeMap, BTreeSet};

use fluent_syntax::ast::{Entry, Expression, InlineExpression, Pattern, PatternElement};
use fluent_syntax::parser;

/// Returns the names of all messages that can be parsed, each with its variables.
pub(crate) fn message_variables(text: &str) -> BTreeMap<&str, BTreeSet<&str>> {
    let parsed = parser::parse(text).unwrap_or_else(|(readable, _)| readable);
    let messages = parsed.body.into_iter().filter_map(|entry| match entry {
        Entry::Message(it) => Some((it.id.name, it.value.iter().flat_map(in_pattern).collect())),
        _ => None,
    });
    messages.collect()
}

fn in_pattern<'a>(pattern: &Pattern<&'a str>) -> Vec<&'a str> {
    let each = pattern.elements.iter().flat_map(|element| match element {
        PatternElement::Placeable { expression } => in_expression(expression),
        PatternElement::TextElement { .. } => Vec::new(),
    });
    each.collect()
}

fn in_expression<'a>(expression: &Expression<&'a str>) -> Vec<&'a str> {
    match expression {
        Expression::Inline(inline) => in_inline(inline),
        Expression::Select { selector, variants } => {
            let of_variants = variants.iter().flat_map(|it| in_pattern(&it.value));
            of_variants.chain(in_inline(selector)).collect()
        }
    }
}

fn in_inline<'a>(inline: &InlineExpression<&'a str>) -> Vec<&'a str> {
    match inline {
        InlineExpression::VariableReference { id } => vec![id.name],
        InlineExpression::Placeable { expression } => in_expression(expression),
        InlineExpression::FunctionReference { arguments, .. } => {
            arguments.positional.iter().flat_map(in_inline).collect()
        }
        _ => Vec::new(),
    }
}
