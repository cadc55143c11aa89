//! Membership changes, checked against the survival goal.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_consensus::{Member, MemberChange, MemberChangeError, Status as RaftStatus};
use banyan_domain::NodeId;
use banyan_domain::values::Fault;
use banyan_topology::name::{ENDPOINT_RULE, SLUG_RULE, is_endpoint, is_slug};
use banyan_topology::survival::ChangeOfVoters;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::MemberSite;
use banyan_wire::v1::change_members_request::Change;
use banyan_wire::v1::{
    Certainty, ChangeMembersRequest, ChangeMembersResponse, ChangeVoters, ClusterService,
    ErrorDetail, Forecast, NewMember, Verdict,
};
use tokio::time::{Instant, sleep};

use super::admin::{half, voters};
use super::removal::check_outbox;
use super::sites::parse_site;
use crate::cluster::health::forecast::{Table, breaches, describe};
use crate::pipeline::errors::{not_formed, not_leader};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// The longest that a change of voters waits for the first link probes of a new member.
const EVIDENCE_WAIT: Duration = Duration::from_secs(3);

/// Judges a change by the survival goal, and makes it unless it is a dry run or would do harm.
pub(crate) async fn change_members(
    service: &Service,
    context: &CallContext,
    request: &ChangeMembersRequest,
) -> Result<ChangeMembersResponse, ErrorDetail> {
    let topology = &service.facts.topology;
    let (change, site) = parsed(request.change.clone())?;
    let overridden = request.override_goal == topology.cluster();
    if !overridden && !request.override_goal.is_empty() {
        // The name itself is not told: it is typed by somebody who knows which cluster this is.
        let rule = "must be the name of this cluster in full, or empty";
        let fault = Fault::new("override_goal", rule);
        return Err(ErrorDetail::invalid_fields(&[fault]));
    }
    if !service.consensus.status().initialized {
        return Err(not_formed());
    }
    let outbox = match change {
        MemberChange::Remove(node) => {
            Box::pin(check_outbox(service, context, node, request.ignore_outbox)).await
        }
        _ => Ok(String::new()),
    };
    await_evidence(service, &change, EVIDENCE_WAIT.min(context.remaining() / 4)).await;
    let unheard = service.unheard_voters(context.remaining() / 3).await;
    let judge = |status: &RaftStatus| {
        outbox.clone()?;
        if let (MemberChange::Add(_), Some(site)) = (&change, &site) {
            service.check_site(site)?;
        }
        let judged = judge_change(service, status, &change, &unheard, overridden)?;
        let all = forecasts(service, status, &change, &unheard);
        with_links(all, &change, &judged, overridden)
    };
    let within = context.remaining();
    let [before, during, after] = if request.dry_run {
        let status = service.consensus.confirmed_status(within).await;
        judge(&status.map_err(|error| change_detail(&error))?)
    } else {
        let changed = service
            .consensus
            .change_members(&change, within, judge)
            .await;
        changed.map_err(|error| change_detail(&error))?
    }?;
    if !request.dry_run && matches!(change, MemberChange::Add(_) | MemberChange::Update(_)) {
        let recorded = service.record_facts(site).await;
        recorded.map_err(|it| {
            ErrorDetail::new(Code::MembersNotChanged, it.message).with_outcome_unknown()
        })?;
    }
    let during = match change {
        MemberChange::Voters { .. } => during,
        MemberChange::Add(_) | MemberChange::Remove(_) | MemberChange::Update(_) => String::new(),
    };
    Ok(ChangeMembersResponse {
        changed: !request.dry_run,
        survival_goal: topology.survival_goal().to_string(),
        before,
        during,
        after,
        outbox_warning: outbox?,
    })
}

/// The forecasts for writes before, during and after a change; `None` unless this node leads.
fn forecasts(
    service: &Service,
    status: &RaftStatus,
    change: &MemberChange,
    unheard: &BTreeSet<NodeId>,
) -> Option<[Forecast; 3]> {
    let table = service.assessment(status)?.table.without(unheard);
    let now = &status.voter_sets;
    let wanted = match change {
        MemberChange::Voters { promote, demote } => status.voters_after(promote, demote),
        _ => now.last()?.clone(),
    };
    let joint = now.iter().chain([&wanted]).cloned().collect();
    Some([now.clone(), joint, vec![wanted]].map(|voter_sets| {
        Table {
            voter_sets,
            ..table.clone()
        }
        .forecast()
    }))
}

async fn await_evidence(service: &Service, change: &MemberChange, within: Duration) {
    let deadline = Instant::now() + within;
    let is_unknown = || {
        let status = service.consensus.status();
        // A member that was just added has not answered yet.
        let is_new = |id| status.members.get(id).is_some_and(|it| it.acked.is_none());
        let mut all = forecasts(service, &status, change, &BTreeSet::new())
            .into_iter()
            .flatten();
        matches!(change, MemberChange::Voters { promote, .. } if promote.iter().any(is_new))
            || all.any(|it| it.verdict() == Verdict::Unknown)
    };
    while is_unknown() && Instant::now() < deadline {
        sleep(Duration::from_millis(50)).await;
    }
}

/// Adds what the probes show to a count of voters. Returns the goal's state before, during and
/// after the change, or refuses one that would leave a loss to stop writes over a broken link. A
/// promotion must be repeated until its links have been probed.
fn with_links(
    forecasts: Option<[Forecast; 3]>,
    change: &MemberChange,
    counted: &ChangeOfVoters,
    overridden: bool,
) -> Result<[String; 3], ErrorDetail> {
    let Some(all) = forecasts else {
        return Ok([&counted.before, &counted.during, &counted.after].map(ToString::to_string));
    };
    let fatal = |forecast, with_unknown| {
        let writes = breaches(forecast).filter(|(_, it)| it.service() == ClusterService::Writes);
        let known =
            writes.filter(move |(_, it)| with_unknown || it.certainty() != Certainty::Unknown);
        known.map(|(loss, _)| loss.map(|it| it.lost.as_str()))
    };
    let [before, .., after] = &all;
    let worsens =
        |unknown| fatal(after, unknown).any(|lost| !fatal(before, unknown).any(|it| it == lost));
    let is_new_voter =
        matches!(change, MemberChange::Voters { promote, .. } if !promote.is_empty());
    let code = if worsens(false) {
        Some(Code::SurvivalAtRisk)
    } else {
        (is_new_voter && worsens(true)).then_some(Code::MembersNotChanged)
    };
    if let Some(code) = code.filter(|_| !overridden) {
        let text = format!(
            "after the change the survival goal would be {}",
            describe(after)
        );
        return Err(ErrorDetail::new(code, text));
    }
    Ok(all.each_ref().map(describe))
}

/// What a change does to the survival goal, on a leader's status; refused where it would do harm.
fn judge_change(
    service: &Service,
    status: &RaftStatus,
    change: &MemberChange,
    unheard: &BTreeSet<NodeId>,
    overridden: bool,
) -> Result<ChangeOfVoters, ErrorDetail> {
    let topology = &service.facts.topology;
    let silent_after = topology.timing().election_max;
    let mut status = service.without_stalled_voters(status);
    for (_, seen) in status
        .members
        .iter_mut()
        .filter(|it| unheard.contains(it.0))
    {
        seen.acked = None;
    }
    let status = &status;
    let halves = voters(status, silent_after);
    let judge = |wanted: &[_]| ChangeOfVoters::judge(topology.survival_goal(), &halves, wanted);
    if let MemberChange::Update(member) = change {
        status
            .updated_member(member)
            .map_err(|error| change_detail(&error))?;
        // The leader dials the new address at once. If that broke the majority, the change could
        // neither commit nor be undone.
        let known = status.members.get(&member.node);
        let moves = member.node != status.node
            && known.is_some_and(|known| known.member.peer_endpoint != member.peer_endpoint);
        let mut after = halves.last().cloned().unwrap_or_default();
        for voter in &mut after {
            voter.live &= !(moves && voter.node == member.name);
        }
        let judged = judge(&after);
        if judged.impossible().is_some() {
            let text = format!(
                "the other voters are no majority while {} moves",
                member.name
            );
            return Err(ErrorDetail::new(Code::SurvivalAtRisk, text));
        }
        return Ok(judged);
    }
    let MemberChange::Voters { promote, demote } = change else {
        // A dry run has to know it, too: nothing else would tell it.
        if let MemberChange::Remove(node) = change
            && status.members.get(node).is_some_and(|member| member.votes)
        {
            return Err(change_detail(&MemberChangeError::Votes(*node)));
        }
        return Ok(judge(&halves.last().cloned().unwrap_or_default()));
    };
    are_members(status, promote.union(demote))?;
    may_vote(status, promote)?;
    let wanted = status.voters_after(promote, demote);
    let judged = judge(&half(status, &wanted, silent_after));
    let why = judged.impossible().map(str::to_owned);
    match why.or_else(|| judged.worse().filter(|_| !overridden)) {
        Some(why) => Err(ErrorDetail::new(Code::SurvivalAtRisk, why)),
        None => Ok(judged),
    }
}

fn are_members<'a>(
    status: &RaftStatus,
    mut ids: impl Iterator<Item = &'a NodeId>,
) -> Result<(), ErrorDetail> {
    match ids.find(|id| !status.members.contains_key(id)) {
        Some(unknown) => Err(change_detail(&MemberChangeError::NotAMember(*unknown))),
        None => Ok(()),
    }
}

/// Whoever came as one that never votes has a learner's certificate, and no voter would listen to it.
fn may_vote(status: &RaftStatus, promote: &BTreeSet<NodeId>) -> Result<(), ErrorDetail> {
    let members = promote.iter().filter_map(|id| status.members.get(id));
    for member in members.filter(|member| !member.votes) {
        if !member.member.voter {
            let text = format!(
                "node {} has a learner's certificate and cannot vote; replace it with a node that has a new id and a voter's certificate",
                member.member.node
            );
            return Err(ErrorDetail::new(Code::MembershipMismatch, text));
        }
    }
    Ok(())
}

fn parsed(change: Option<Change>) -> Result<(MemberChange, Option<MemberSite>), ErrorDetail> {
    let mut faults = Faults::default();
    let site = match &change {
        Some(Change::Add(member)) => parse_site("add", member, &mut faults),
        Some(Change::Update(member)) => parse_site("update", member, &mut faults),
        _ => None,
    };
    let change = match change {
        Some(Change::Add(member)) => MemberChange::Add(parse_member("add", member, &mut faults)),
        Some(Change::Update(member)) => {
            MemberChange::Update(parse_member("update", member, &mut faults))
        }
        Some(Change::Voters(ChangeVoters {
            promote_node_ids,
            demote_node_ids,
        })) => {
            if promote_node_ids.is_empty() && demote_node_ids.is_empty() {
                faults.0.push(Fault::new("voters", "names no node"));
            }
            let ids = |ids: Vec<u64>| ids.into_iter().map(NodeId).collect();
            MemberChange::Voters {
                promote: ids(promote_node_ids),
                demote: ids(demote_node_ids),
            }
        }
        Some(Change::RemoveNodeId(node)) => MemberChange::Remove(NodeId(node)),
        None => {
            let rule = "names no change, or one that this version does not know";
            return Err(ErrorDetail::invalid_fields(&[Fault::new("change", rule)]));
        }
    };
    faults.none((change, site))
}

fn parse_member(change: &str, member: NewMember, faults: &mut Faults) -> Member {
    let NewMember {
        node_id,
        node,
        site,
        peer_endpoint,
        client_endpoint,
        will_vote,
        ..
    } = member;
    let checks = [
        ("node_id", node_id > 0, "must be 1 or more"),
        ("node", is_slug(&node), SLUG_RULE),
        ("site", is_slug(&site), SLUG_RULE),
        ("peer_endpoint", is_endpoint(&peer_endpoint), ENDPOINT_RULE),
        (
            "client_endpoint",
            is_endpoint(&client_endpoint),
            ENDPOINT_RULE,
        ),
    ];
    for (field, holds, rule) in checks {
        if !holds {
            faults.0.push(Fault::new(format!("{change}.{field}"), rule));
        }
    }
    Member {
        node: NodeId(node_id),
        name: node,
        site,
        peer_endpoint,
        client_endpoint,
        voter: will_vote,
    }
}

fn change_detail(error: &MemberChangeError) -> ErrorDetail {
    let text = error.to_string();
    match error {
        MemberChangeError::NotLeader { leader } => not_leader(leader.as_ref(), text),
        MemberChangeError::NotAMember(_) => ErrorDetail::new(Code::MemberUnknown, text),
        MemberChangeError::Retired(_)
        | MemberChangeError::Differs { .. }
        | MemberChangeError::Taken { .. }
        | MemberChangeError::Both(_)
        | MemberChangeError::NoVoters
        | MemberChangeError::Votes(_)
        | MemberChangeError::Refused(_) => ErrorDetail::new(Code::MembershipMismatch, text),
        MemberChangeError::UnderWay | MemberChangeError::Unconfirmed => {
            ErrorDetail::new(Code::MembersNotChanged, text)
        }
        MemberChangeError::Silent(_) => {
            let text = format!("{text}: start it, and check that its peer port is reachable");
            ErrorDetail::new(Code::MembersNotChanged, text)
        }
        MemberChangeError::Behind { .. } => {
            let text = format!("{text}: it can become a voter once it has caught up");
            ErrorDetail::new(Code::MembersNotChanged, text)
        }
        MemberChangeError::TimedOut | MemberChangeError::LeadershipLost => {
            ErrorDetail::new(Code::MembersNotChanged, text).with_outcome_unknown()
        }
        MemberChangeError::Stopped => {
            ErrorDetail::new(Code::ShuttingDown, text).with_outcome_unknown()
        }
    }
}
