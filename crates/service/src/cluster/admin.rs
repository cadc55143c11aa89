//! Bootstrap, status, leader transfer, digests and snapshots.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_consensus::{BootstrapError, Status as RaftStatus, TransferError};
use banyan_domain::values::Fault;
use banyan_domain::{NodeId, Position, View as _};
use banyan_storage::DigestState as Digest;
use banyan_topology::survival::VoterState;
use banyan_wire::errors::Code;
use banyan_wire::v1::{
    BootstrapRequest, BootstrapResponse, DigestState, ErrorDetail, Evidence, GetDigestRequest,
    GetDigestResponse, MemberStatus, StartDigestRequest, StartDigestResponse, StatusRequest,
    StatusResponse, TakeSnapshotRequest, TakeSnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse,
};

use super::plan::planned_members;
use super::upgrade::upgrade_new_cluster;
use crate::cluster::health::forecast::describe;
use crate::pipeline::errors::{self, not_leader};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// The longest that leadership stays where it is on an operator's word, in milliseconds: a day.
const STAY_FOR_MS_MAX: u64 = 86_400_000;

pub(crate) async fn bootstrap(
    service: &Service,
    context: &CallContext,
    _: &BootstrapRequest,
) -> Result<BootstrapResponse, ErrorDetail> {
    let already_formed = service.consensus.status().initialized;
    let members = planned_members(&service.facts.topology);
    // A population may have been loaded there: what was formed elsewhere would know nothing of it.
    let first = members.values().find(|member| member.voter);
    if let Some(first) = first.filter(|first| !already_formed && first.node != service.facts.id) {
        let text = format!("the cluster is formed at {}, its first voter", first.name);
        return Err(not_leader(Some(first), text));
    }
    let formed = service.consensus.bootstrap(&members, context.remaining());
    formed.await.map_err(|error| bootstrap_detail(&error))?;
    upgrade_new_cluster(service, context).await?;
    super::time::start(service, context).await?;
    if service.consensus.leads() {
        service.record_facts(None).await?;
    }
    Ok(BootstrapResponse {
        already_formed,
        cluster_nodes: members.len() as u64,
    })
}

pub(crate) async fn start_digest(
    service: &Service,
    context: &CallContext,
    _: &StartDigestRequest,
) -> Result<StartDigestResponse, ErrorDetail> {
    let started = service.consensus.start_digest(context.remaining()).await;
    let position = started
        .map_err(|error| errors::propose_detail(&error))?
        .index;
    Ok(StartDigestResponse { position })
}

pub(crate) async fn get_digest(
    service: &Service,
    _: &CallContext,
    request: &GetDigestRequest,
) -> Result<GetDigestResponse, ErrorDetail> {
    Ok(match service.stores.state.digest(request.position) {
        Digest::Unknown(reason) => GetDigestResponse {
            state: DigestState::Unknown as i32,
            reason,
            ..GetDigestResponse::default()
        },
        Digest::Pending => GetDigestResponse {
            state: DigestState::Pending as i32,
            ..GetDigestResponse::default()
        },
        Digest::Ready { digest, entries } => GetDigestResponse {
            state: DigestState::Ready as i32,
            digest: digest.to_vec().into(),
            entries,
            reason: String::new(),
        },
    })
}

pub(crate) async fn status(
    service: &Service,
    _: &CallContext,
    _: &StatusRequest,
) -> Result<StatusResponse, ErrorDetail> {
    let status = service.consensus.status();
    let index = |position: Option<Position>| position.map_or(0, |position| position.index);
    let view = service
        .stores
        .state
        .view()
        .map_err(|fault| errors::storage_detail(&fault))?;
    let counters = view
        .counters()
        .map_err(|fault| errors::view_detail(&service.stores.fault(), fault))?;
    let as_of = service.as_of(&view)?;
    let uptime = service
        .clock
        .monotonic()
        .saturating_duration_since(service.started);
    let backups = service.backups.as_ref().map(|it| it.status());
    let backups = backups.unwrap_or_default();
    let forecast = service.assessment(&status).map(|it| it.forecast.clone());
    let members = status.members.values();
    Ok(StatusResponse {
        cluster: service.facts.topology.cluster().to_owned(),
        node_id: service.facts.id.get(),
        node: service.facts.name.clone(),
        site: service.facts.site.clone(),
        role: status.role.name().to_owned(),
        term: status.term,
        leader_id: status.leader.map_or(0, NodeId::get),
        leader_endpoint: status
            .leader_member()
            .map(errors::client_url)
            .unwrap_or_default(),
        last_log_index: status.last_log_index.unwrap_or(0),
        committed_index: index(status.committed),
        applied_index: index(status.applied),
        snapshot_index: index(status.snapshot),
        purged_index: index(status.purged),
        commit_time_ms: as_of.commit_time_ms,
        members: members
            .map(|it| member_status(service, it, forecast.is_some()))
            .collect(),
        version: crate::VERSION.to_owned(),
        persons: counters.persons,
        test_persons: counters.test_persons(),
        survival_goal: service.facts.topology.survival_goal().to_string(),
        survival_now: forecast.as_ref().map_or_else(
            || "unknown: only the leader hears all voters".to_owned(),
            describe,
        ),
        uptime_ms: millis(uptime),
        last_log_term: last_log_term(service)?,
        incarnation: service.consensus.incarnation(),
        conditions: service.health().reported(),
        clock_ms: service.consensus.cluster_clock().local().get(),
        backup_repository: backups.repository,
        backups_declined: service.waivers.backups,
        last_backup_ms: backups.newest_ms.unwrap_or(0),
        evidence: Some(Box::new(Evidence::clone(&service.evidence()))),
        forecast,
    })
}

/// The term of the newest entry in this node's log.
fn last_log_term(service: &Service) -> Result<u64, ErrorDetail> {
    let end = banyan_consensus::recovery::end_of(&service.stores);
    let end = end.map_err(|error| ErrorDetail::new(Code::StorageFault, error.to_string()))?;
    Ok(end.map_or(0, |position| position.term))
}

/// Asks for a snapshot of what is applied now and waits for it.
pub(crate) async fn take_snapshot(
    service: &Service,
    context: &CallContext,
    _: &TakeSnapshotRequest,
) -> Result<TakeSnapshotResponse, ErrorDetail> {
    let within = context.remaining();
    let wanted = service.consensus.status().applied;
    service
        .consensus
        .take_snapshot()
        .await
        .map_err(|failure| ErrorDetail::new(Code::NodeFault, failure.to_string()))?;
    service
        .consensus
        .wait_for(within, |status| status.snapshot >= wanted)
        .await
        .map(|status| TakeSnapshotResponse {
            position: status.snapshot.map_or(0, |position| position.index),
        })
        .map_err(|_| {
            let text = "timed out waiting for the snapshot, which is still being taken";
            ErrorDetail::new(Code::DeadlineExceeded, text)
        })
}

pub(crate) async fn transfer_leader(
    service: &Service,
    context: &CallContext,
    request: &TransferLeaderRequest,
) -> Result<TransferLeaderResponse, ErrorDetail> {
    let within = context.remaining();
    let TransferLeaderRequest {
        to_node_id,
        stay_for_ms,
    } = *request;
    let mut faults = Faults::default();
    if stay_for_ms > STAY_FOR_MS_MAX {
        let rule = format!("stay_for_ms {stay_for_ms} must be at most {STAY_FOR_MS_MAX}");
        faults.0.push(Fault::new("stay_for_ms", rule));
    }
    if stay_for_ms > 0 && to_node_id == 0 {
        // Every leader that the caller is sent on to would be asked for another one.
        let rule = "to_node_id must be given with stay_for_ms: leadership stays with a named voter";
        faults.0.push(Fault::new("to_node_id", rule));
    }
    faults.none(())?;
    let status = service.consensus.status();
    let to = if to_node_id == 0 {
        service.consensus.successor(&status).ok_or_else(|| {
            ErrorDetail::new(
                Code::TransferFailed,
                "no other voter answers and is caught up",
            )
        })?
    } else {
        NodeId(to_node_id)
    };
    match status.members.get(&to) {
        None => {
            let text = format!("the cluster has no member with id {to}");
            return Err(ErrorDetail::new(Code::MemberUnknown, text));
        }
        Some(member) if !member.votes => {
            let text = format!("member {to} does not vote and cannot lead");
            return Err(ErrorDetail::new(Code::MemberNotVoter, text));
        }
        Some(_) => {}
    }
    let leader = match service.consensus.transfer_leader(to, within).await {
        Ok(()) => to,
        // Any other voter was wanted. To say that it failed would have leadership handed on once more.
        Err(TransferError::Elsewhere { elected, .. }) if to_node_id == 0 => elected,
        Err(error) => return Err(transfer_detail(&error)),
    };
    if stay_for_ms > 0 {
        if leader != service.facts.id {
            // The caller goes on to the new leader, which alone can say that it stays.
            let leader = status.members.get(&leader).map(|leader| &leader.member);
            return Err(not_leader(leader, "leadership has moved".to_owned()));
        }
        tracing::info!(stay_for_ms, "leadership stays here");
        service.consensus.stay(Duration::from_millis(stay_for_ms));
    }
    Ok(TransferLeaderResponse {
        leader_id: leader.get(),
    })
}

fn member_status(
    service: &Service,
    status: &banyan_consensus::MemberStatus,
    at_leader: bool,
) -> MemberStatus {
    let member = &status.member;
    let site = service.site_of(member).unwrap_or_default();
    MemberStatus {
        node_id: member.node.get(),
        node: member.name.clone(),
        site: member.site.clone(),
        membership: if status.votes { "voter" } else { "learner" }.to_owned(),
        client_endpoint: errors::client_url(member),
        peer_endpoint: member.peer_endpoint.clone(),
        matched_index: status.matched.unwrap_or(0),
        matched_known: status.matched.is_some(),
        acknowledged_ms_ago: status.acked.map_or(0, millis),
        acknowledged_known: status.acked.is_some(),
        site_role: site.role,
        province: site.province,
        conditions: match at_leader {
            true => service.reported_conditions(member.node),
            false => Vec::new(),
        },
    }
}

/// The voters of each half of the membership: in a joint one the goal must hold in both. For a leader, who hears all of them.
pub(crate) fn voters(status: &RaftStatus, silent_after: Duration) -> Vec<Vec<VoterState>> {
    let halves = status.voter_sets.iter();
    halves.map(|ids| half(status, ids, silent_after)).collect()
}

/// These members as voters, as their leader hears them.
pub(crate) fn half(
    status: &RaftStatus,
    ids: &BTreeSet<NodeId>,
    silent_after: Duration,
) -> Vec<VoterState> {
    let voter = |id: &NodeId| {
        let member = status.members.get(id)?;
        Some(VoterState {
            node: member.member.name.clone(),
            site: member.member.site.clone(),
            live: *id == status.node || member.acked.is_some_and(|acked| acked < silent_after),
        })
    };
    ids.iter().filter_map(voter).collect()
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

fn bootstrap_detail(error: &BootstrapError) -> ErrorDetail {
    let text = error.to_string();
    match error {
        BootstrapError::NotLeader { leader } => not_leader(leader.as_ref(), text),
        BootstrapError::NotAVoter { .. } => ErrorDetail::new(Code::MemberNotVoter, text),
        BootstrapError::TimedOut => {
            ErrorDetail::new(Code::DeadlineExceeded, text).with_outcome_unknown()
        }
        BootstrapError::Refused(_) => ErrorDetail::new(Code::NotFormed, text),
        BootstrapError::Stopped => {
            ErrorDetail::new(Code::ShuttingDown, text).with_outcome_unknown()
        }
    }
}

fn transfer_detail(error: &TransferError) -> ErrorDetail {
    let text = error.to_string();
    match error {
        TransferError::NotLeader { leader } => not_leader(leader.as_ref(), text),
        TransferError::NotAVoter(_) => ErrorDetail::new(Code::MemberNotVoter, text),
        TransferError::Silent(_)
        | TransferError::Behind { .. }
        | TransferError::Joint
        | TransferError::UnderWay
        | TransferError::Undone(_)
        | TransferError::Elsewhere { .. } => ErrorDetail::new(Code::TransferFailed, text),
        TransferError::Stopped => ErrorDetail::new(Code::ShuttingDown, text).with_outcome_unknown(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use banyan_consensus::{Member, MemberStatus, Role};
    use banyan_topology::{SurvivalGoal, survival};

    use super::*;

    /// Node 1 leads; the others of the sets answer if they are named.
    fn seen(voter_sets: &[&[u64]], answering: &[u64]) -> RaftStatus {
        let members: BTreeMap<NodeId, MemberStatus> = voter_sets
            .iter()
            .copied()
            .flatten()
            .map(|id| {
                let member = Member {
                    node: NodeId(*id),
                    name: format!("node-{id}"),
                    site: format!("site-{id}"),
                    ..Member::default()
                };
                let status = MemberStatus {
                    member,
                    votes: true,
                    matched: None,
                    acked: answering.contains(id).then_some(Duration::ZERO),
                };
                (NodeId(*id), status)
            })
            .collect();
        let sets = voter_sets.iter();
        RaftStatus {
            node: NodeId(1),
            role: Role::Leader,
            term: 1,
            leader: Some(NodeId(1)),
            last_log_index: None,
            committed: None,
            applied: None,
            snapshot: None,
            purged: None,
            initialized: true,
            voter_sets: sets
                .map(|set| set.iter().copied().map(NodeId).collect())
                .collect(),
            quorum_acked: None,
            members,
            peer_calls_refused: 0,
        }
    }

    #[test]
    fn each_half_of_a_joint_membership_needs_its_own_majority() {
        let judged = |goal, sets: &[&[u64]], answering: &[u64]| {
            let status = seen(sets, answering);
            survival::assess(goal, &voters(&status, Duration::from_secs(1))).to_string()
        };
        let sets: [&[u64]; 2] = [&[1, 2, 3], &[3, 4, 5]];
        let none = SurvivalGoal::None;
        // Three of five voters, and one of the three that the second half has.
        assert_eq!(
            judged(none, &sets, &[2, 4]),
            "not held now: the live voters are not a majority"
        );
        assert_eq!(judged(none, &sets, &[2, 4, 5]), "held");
        assert_eq!(
            judged(SurvivalGoal::Node, &sets, &[2, 3, 4]),
            "not held now: losing node-3 leaves 1 live voter(s), 2 are needed (and 1 more such loss(es))"
        );
        assert_eq!(judged(SurvivalGoal::Node, &sets, &[2, 3, 4, 5]), "held");
    }
}
