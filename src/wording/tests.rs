//! The catalogs agree with each other and with the code, in their variables and their selectors.

#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use fluent_syntax::ast::{
    Entry, Expression, InlineExpression, Pattern, PatternElement, VariantKey,
};
use strum::{IntoEnumIterator as _, VariantNames as _};

use super::steps::sentence;
use crate::config::Language;
use crate::crush::placement::Outlook;
use crate::facts::Closure;
use crate::facts::{Application, DiskRole, GatewayKind, HealthSeverity, StartFailure, Stop};
use crate::i18n::tests::source;
use crate::i18n::{Catalog, builtin_source, find_mistakes, known_variables};
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy};
use crate::monitor::codes::CodeStep;
use crate::monitor::diagnosis::symptoms::Sign;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::triage::action::{ExitCase, StartCase, Step};
use crate::triage::causes::Shortfall;
use crate::triage::silences::ProblemLabel;

/// The keys of the variants, by message and variable. Plural forms differ between languages, and are
/// left out.
type Selectors = BTreeMap<(&'static str, &'static str), BTreeSet<&'static str>>;

fn add_selectors(message: &'static str, pattern: &Pattern<&'static str>, found: &mut Selectors) {
    for element in &pattern.elements {
        let PatternElement::Placeable {
            expression: Expression::Select { selector, variants },
        } = element
        else {
            continue;
        };
        let InlineExpression::VariableReference { id } = selector else {
            panic!("{message}")
        };
        for variant in variants {
            if let VariantKey::Identifier { name } = variant.key
                && !["one", "other"].contains(&name)
            {
                found.entry((message, id.name)).or_default().insert(name);
            }
            add_selectors(message, &variant.value, found);
        }
    }
}

fn selectors(language: Language) -> Selectors {
    let mut found = Selectors::new();
    for entry in fluent_syntax::parser::parse(builtin_source(language))
        .unwrap()
        .body
    {
        if let Entry::Message(message) = entry {
            add_selectors(message.id.name, &message.value.unwrap(), &mut found);
        }
    }
    found
}

#[test]
fn every_language_has_the_same_selectors() {
    for language in Language::ALL {
        similar_asserts::assert_eq!(selectors(language), selectors(Language::English));
    }
}

/// Fluent silently takes the default variant for a name that it does not find.
#[test]
fn selectors_are_the_names_that_the_code_passes() {
    let passed: &[(&str, &str, &[&[&str]])] = &[
        ("urgent", "urgency", &[Urgency::VARIANTS, &["Over"]]),
        (
            "clients",
            "clients",
            &[ClientAccess::VARIANTS, &["NoManager"]],
        ),
        ("clients-were-blocked", "harm", &[HarmLevel::VARIANTS]),
        ("clients-file-system", "state", &[Restriction::VARIANTS]),
        ("file-system-title", "state", &[Restriction::VARIANTS]),
        ("data", "data", &[DataRedundancy::VARIANTS]),
        ("data-not-restored", "outlook", &[Outlook::VARIANTS]),
        (
            "effect",
            "effect",
            &[
                Effect::VARIANTS,
                HarmLevel::VARIANTS,
                HealthSeverity::VARIANTS,
            ],
        ),
        ("solved-effect", "effect", &[Effect::VARIANTS, &["Paused"]]),
        ("start-failure", "failure", &[StartFailure::VARIANTS]),
        ("disk-role", "role", &[DiskRole::VARIANTS]),
        ("osds-stopped", "stop", &[Stop::VARIANTS, &["SilentHost"]]),
        ("mark", "mark", &[ProblemLabel::VARIANTS]),
        ("cause-closed-file-system", "closure", &[Closure::VARIANTS]),
        (
            "cause-common-suspect",
            "sign",
            &[Sign::VARIANTS, &["other"]],
        ),
        ("cause-monitors", "needs", &[Shortfall::VARIANTS]),
        ("step-exit-maintenance", "case", &[ExitCase::VARIANTS]),
        ("step-start-osd", "stop", &[StartCase::VARIANTS]),
        ("step-start-osds-of-hosts", "stop", &[StartCase::VARIANTS]),
        ("step-stop-writer", "kind", &[Application::VARIANTS]),
    ];
    let english = selectors(Language::English);
    for &(message, variable, names) in passed {
        for key in &english[&(message, variable)] {
            assert!(names.concat().contains(key), "{message}: [{key}]");
        }
    }
}

/// A kind without a variant of its own would get the default one, and be mailed as NVMe-oF.
#[test]
fn each_kind_of_gateway_that_serves_clients_has_its_own_texts() {
    let english = selectors(Language::English);
    for kind in GatewayKind::in_service_map().filter(|it| it.serves_clients()) {
        for message in ["gateways", "clients-no-gateway"] {
            let variants = &english[&(message, "kind")];
            assert!(variants.contains(kind.as_str()), "{message}: {kind:?}");
        }
    }
}

/// Returns the arguments of a call. `text` begins after its opening bracket.
fn arguments(text: &str) -> Vec<&str> {
    let (mut found, mut start, mut depth) = (Vec::new(), 0, 0);
    for (at, c) in text.char_indices() {
        match c {
            ',' | ')' if depth == 0 => {
                found.push(text[start..at].trim());
                start = at + 1;
                if c == ')' {
                    break;
                }
            }
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
    }
    found
}

#[test]
fn every_use_of_a_message_passes_its_variables() {
    let code = source(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
    let known = known_variables(Language::English);
    let mut checked = 0;
    for (at, start) in code.match_indices(concat!("tr", "!(")) {
        let call = &code[at + start.len()..];
        if let [_, name, values @ ..] = &arguments(call)[..]
            && let Some(needed) = known.get(name.trim_matches('"'))
        {
            let passed: BTreeSet<&str> = values
                .iter()
                .filter_map(|it| it.split(' ').next())
                .collect();
            assert!(needed.is_subset(&passed), "{name} needs {needed:?}");
            checked += 1;
        }
    }
    assert!(checked > 400, "{checked}");
}

#[test]
fn step_of_each_health_code_names_its_commands() {
    for language in Language::ALL {
        let (catalog, known) = (Catalog::builtin(language), known_variables(language));
        for code in CodeStep::iter() {
            let step = Step::from(code);
            let text = sentence(&catalog, &step);
            let slots = known[<&str>::from(code)]
                .iter()
                .filter(|it| it.starts_with("command"));
            assert_eq!(slots.count(), step.quoted.len(), "{text}");
            assert!(
                step.quoted.iter().all(|it| text.contains(&it.to_string())),
                "{text}"
            );
        }
    }
}

#[test]
fn administrator_may_still_spell_a_command_out() {
    let own = "step-repair-copy = Ask the team first: ceph pg repair { $group }\n";
    assert_eq!(find_mistakes(own, Language::English), [""; 0]);
    let catalog = Catalog::with_overrides(Language::English, || own.to_owned(), |_| {});
    assert_eq!(
        sentence(&catalog, &CodeStep::RepairCopy.into()),
        "Ask the team first: ceph pg repair ID"
    );
}
