//! Joins what Ceph and Consul say about how the cluster is built.

use std::thread;
use std::time::Duration;

use super::check_error;
use super::consul::{ask_iscsi, ask_nodes, has_petasan_keys};
use crate::clients::ceph::Session;
use crate::clients::consul::{Agent, iscsi};
use crate::clients::process::join_or_panic;
use crate::config::HaMode;
use crate::facts::{CheckError, Iscsi, Membership, Part, Survey, SurveyGap};
use crate::pass::errands;
use crate::runtime::context::Context;

/// Asks Ceph and Consul how the cluster is built, outside a pass. `limit` is for Ceph.
pub(crate) fn survey_now(
    context: &Context,
    session: &Session,
    limit: Duration,
) -> anyhow::Result<Survey> {
    let settings = &context.settings;
    // The agent of the context has one time limit for the whole command.
    let ask = || {
        let mut consul = settings.consul.clone();
        consul.timeout = consul.timeout.min(limit);
        let agent = Agent::new(&consul)?;
        let nodes = ask_nodes(&agent, context)?;
        let disks = has_petasan_keys(context).then(|| ask_iscsi(&agent, None, context));
        anyhow::Ok((nodes, disks.flatten(), agent.voters(&context.log)))
    };
    thread::scope(|scope| {
        // PetaSAN's clients need Consul even if petanotify's checks do not.
        let has_consul = settings.checks.nodes.is_some()
            || settings.ha.mode == HaMode::Consul
            || context.is_on_petasan();
        let of_consul = has_consul.then(|| scope.spawn(ask));
        let mut survey = errands::survey_ceph(context, session, limit)?;
        match of_consul.map(join_or_panic) {
            Some(Ok((nodes, disks, voters))) => {
                add_consul(&mut survey, Some(Ok(nodes)), disks, context);
                survey.consul_voters = voters;
            }
            Some(Err(error)) => {
                add_consul(&mut survey, Some(Err(check_error(error))), None, context)
            }
            None => {}
        }
        Ok(survey)
    })
}

pub(super) fn add_consul(
    survey: &mut Survey,
    nodes: Option<Result<Membership, CheckError>>,
    disks: Option<Result<Iscsi, CheckError>>,
    context: &Context,
) {
    let Some(nodes) = nodes else { return };
    let mut note = |part, gap| _ = survey.errors.insert(part, gap);
    let membership = nodes
        .map_err(|it| note(Part::Consul, SurveyGap::Failed(it.into())))
        .ok();
    let disks = has_petasan_keys(context).then(|| match disks {
        Some(listed) => listed.map_err(|it| SurveyGap::UnknownFormat(it.into())),
        None => Err(SurveyGap::Failed(format!(
            "Consul has not listed {}",
            iscsi::DISKS
        ))),
    });
    let iscsi = disks.and_then(|it| it.map_err(|gap| note(Part::Iscsi, gap)).ok());
    (survey.membership, survey.iscsi) = (membership, iscsi);
}
