//! Membership changes, checked against the survival goal.

use std::collections::BTreeSet;

use banyan_consensus::{Member, MemberChange, MemberChangeError, Status as RaftStatus};
use banyan_domain::{FieldFault, NodeId};
use banyan_topology::name::{ENDPOINT_RULE, SLUG_RULE, is_endpoint, is_slug};
use banyan_topology::survival::ChangeOfVoters;
use banyan_wire::errors::Code;
use banyan_wire::v1::change_members_request::Change;
use banyan_wire::v1::{
    ChangeMembersRequest, ChangeMembersResponse, ChangeVoters, ErrorDetail, NewMember,
};

use super::admin::{half, voters};
use super::removal::check_outbox;
use crate::pipeline::errors::not_leader;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// Judges a change by the survival goal, and makes it unless it is a dry run or would do harm.
pub(crate) async fn change_members(
    service: &Service,
    context: &CallContext,
    request: &ChangeMembersRequest,
) -> Result<ChangeMembersResponse, ErrorDetail> {
    let topology = &service.facts.topology;
    let change = parsed(request.change.clone())?;
    let overridden = request.override_goal == topology.cluster();
    if !overridden && !request.override_goal.is_empty() {
        // The name itself is not told: it is typed by somebody who knows which cluster this is.
        let rule = "must be the name of this cluster in full, or empty";
        let fault = FieldFault::new("override_goal", rule);
        return Err(ErrorDetail::invalid_fields(&[fault]));
    }
    let outbox = match change {
        MemberChange::Remove(node) => {
            Box::pin(check_outbox(service, context, node, request.ignore_outbox)).await
        }
        _ => Ok(String::new()),
    };
    let judge = |status: &RaftStatus| {
        outbox.clone()?;
        judge_change(service, status, &change, overridden)
    };
    let within = context.remaining();
    let judged = if request.dry_run {
        let status = service.consensus.confirmed_status(within).await;
        judge(&status.map_err(|error| change_detail(&error))?)
    } else {
        let changed = service
            .consensus
            .change_members(&change, within, judge)
            .await;
        changed.map_err(|error| change_detail(&error))?
    }?;
    let during = match change {
        MemberChange::Voters { .. } => judged.during.to_string(),
        MemberChange::Add(_) | MemberChange::Remove(_) | MemberChange::Update(_) => String::new(),
    };
    Ok(ChangeMembersResponse {
        changed: !request.dry_run,
        survival_goal: topology.survival_goal().to_string(),
        before: judged.before.to_string(),
        during,
        after: judged.after.to_string(),
        outbox_warning: outbox?,
    })
}

/// What a change does to the survival goal, on a leader's status; refused where it would do harm.
fn judge_change(
    service: &Service,
    status: &RaftStatus,
    change: &MemberChange,
    overridden: bool,
) -> Result<ChangeOfVoters, ErrorDetail> {
    let topology = &service.facts.topology;
    let silent_after = topology.timing().election_max;
    let status = &service.without_stalled_voters(status);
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

fn parsed(change: Option<Change>) -> Result<MemberChange, ErrorDetail> {
    let mut faults = Faults::default();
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
                faults.0.push(FieldFault::new("voters", "names no node"));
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
            return Err(ErrorDetail::invalid_fields(&[FieldFault::new(
                "change", rule,
            )]));
        }
    };
    faults.none(change)
}

fn parse_member(change: &str, member: NewMember, faults: &mut Faults) -> Member {
    let NewMember {
        node_id,
        node,
        site,
        peer_endpoint,
        client_endpoint,
        will_vote,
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
            faults
                .0
                .push(FieldFault::new(format!("{change}.{field}"), rule));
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
        MemberChangeError::UnderWay
        | MemberChangeError::Unconfirmed
        | MemberChangeError::Silent(_)
        | MemberChangeError::Behind { .. } => ErrorDetail::new(Code::MembersNotChanged, text),
        MemberChangeError::TimedOut | MemberChangeError::LeadershipLost => {
            ErrorDetail::new(Code::MembersNotChanged, text).with_outcome_unknown()
        }
        MemberChangeError::Stopped => {
            ErrorDetail::new(Code::ShuttingDown, text).with_outcome_unknown()
        }
    }
}
