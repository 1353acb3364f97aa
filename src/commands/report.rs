//! `petanotify report`: prints the weekly report as it would be sent now.

use lettre::Address;

use crate::cli;
use crate::pass::routing::{Routing, mail_sender};
use crate::pass::weekly_report::write_report;
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state;

pub(crate) fn report(context: &Context, options: cli::Report) -> Result<Completion, CommandError> {
    let state = locked_state::read_state(context)?;
    if state.last_pass.is_none() {
        let file = context.store.file().display();
        context
            .log
            .error(format!("no check has been saved yet in {file}"));
        return Ok(Completion::Incomplete);
    }
    // A mail needs a sender, but only its body is printed, so any address will do.
    let nobody = Address::new_dangerous("petanotify", "localhost");
    let mut sender = mail_sender(context, nobody.into());
    sender.html = options.html;
    let report = write_report(
        context,
        &state,
        &Routing::from_cache(context),
        &sender,
        None,
    )
    .to_bulletin();
    match report.render() {
        (_, Some(html)) => context.print(&html)?,
        (text, None) => context.print(&format!("{}\n\n{text}", report.subject()))?,
    }
    Ok(Completion::Complete)
}
