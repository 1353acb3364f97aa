//! `petanotify config templates`: prints all texts of the mails, so that administrators can replace
//! them with their own.

use crate::cli;
use crate::i18n::builtin_source;
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};

pub(crate) fn templates(
    context: &Context,
    options: cli::Templates,
) -> Result<Completion, CommandError> {
    let language = options.language.unwrap_or(context.settings.mail.language);
    context.print(builtin_source(language))?;
    Ok(Completion::Complete)
}
