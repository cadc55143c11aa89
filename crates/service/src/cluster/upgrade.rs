//! Cluster upgrades: checks what the members support and drives the migration (ADR 0059).

use std::time::Duration;

use banyan_consensus::MemberStatus;
use banyan_consensus::network::PeerVersion;
use banyan_domain::engine::Feature;
use banyan_domain::legacy::{Repair, step_records};
use banyan_domain::{FeatureLevel, View as _};
use banyan_storage::UpgradeStep;
use banyan_wire::errors::Code;
use banyan_wire::v1::{
    ErrorDetail, FinalizeUpgradeRequest, MemberVersion, RepairCount, UpgradeProgress,
    UpgradeStatusRequest, UpgradeStatusResponse,
};
use futures::future::join_all;

use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::consistency::barrier_detail;
use crate::pipeline::errors;
use crate::pipeline::errors::not_leader;
use crate::{CallContext, Service};

/// How long one call migrates before it reports progress.
const CALL_TIME: Duration = Duration::from_secs(1);
/// How often the leader looks for an unfinished migration, and how long it waits for one step.
const MIGRATION_PERIOD: Duration = Duration::from_secs(30);
/// Members named in one error. An error travels in headers, whose size is limited.
const NAMED_MAX: usize = 10;

pub(crate) async fn upgrade_status(
    service: &Service,
    context: &CallContext,
    _: &UpgradeStatusRequest,
) -> Result<UpgradeStatusResponse, ErrorDetail> {
    Ok(UpgradeStatusResponse {
        progress: Some(confirmed_progress(service, context).await?),
        members: member_versions(service).await,
    })
}

pub(crate) async fn finalize_upgrade(
    service: &Service,
    context: &CallContext,
    request: &FinalizeUpgradeRequest,
) -> Result<UpgradeProgress, ErrorDetail> {
    let until = service.clock.monotonic() + CALL_TIME.min(context.remaining() / 2);
    let mut progress = confirmed_progress(service, context).await?;
    while progress.level < progress.latest_level {
        // After a level's first step there is no way back, so a member that fails later does not
        // block that level. An earlier release may have started it, so the next one is checked.
        if !progress.migrating {
            check_members(&member_versions(service).await, &request.exclude)?;
        }
        if request.dry_run {
            break;
        }
        upgrade_step(service, context, FeatureLevel(progress.level + 1)).await?;
        progress = local_progress(service)?;
        if service.clock.monotonic() >= until {
            break;
        }
    }
    if !request.dry_run {
        #[expect(
            clippy::let_underscore_must_use,
            reason = "the job `cluster-facts` retries this"
        )]
        let _ = service.record_facts(None).await;
    }
    Ok(progress)
}

/// Finishes a migration that was started, even if the operator's command has ended.
pub(crate) fn migration_job() -> Job {
    Job::new(
        "migration",
        Placement::Leader,
        MIGRATION_PERIOD,
        || (),
        |(), run| {
            Box::pin(async move {
                let progress = local_progress(run.service).map_err(|detail| detail.message)?;
                if !progress.migrating {
                    return Ok(Outcome::Idle);
                }
                let target = FeatureLevel(progress.level + 1);
                let records = step_records(target);
                let step = UpgradeStep { target, records };
                let proposed = run.service.consensus.upgrade(step, MIGRATION_PERIOD).await;
                proposed
                    .map(|()| Outcome::More)
                    .map_err(|error| errors::propose_detail(&error).message)
            })
        },
    )
}

/// Raises a cluster that has never applied a command to the highest level that its reachable
/// members support. Part of every bootstrap, so that a retry finishes an interrupted one.
pub(crate) async fn upgrade_new_cluster(
    service: &Service,
    context: &CallContext,
) -> Result<(), ErrorDetail> {
    let state = &service.stores.state;
    let is_due = || -> Result<bool, ErrorDetail> {
        let unused = state.applied().is_none_or(|it| it.time.get() == 0);
        Ok(unused && local_progress(service)?.level < state.feature_level_max().0)
    };
    if !is_due()? {
        return Ok(());
    }
    // On a follower or after a restart, entries may be committed and not yet applied.
    catch_up(service, context).await?;
    if !is_due()? {
        return Ok(());
    }
    let members = member_versions(service).await;
    let levels = members.iter().map(|member| member.feature_level_max);
    let common = levels.filter(|level| *level > 0).min().unwrap_or(0);
    while local_progress(service)?.level < common {
        if !service.consensus.leads() {
            let text = "leadership moved before the cluster was fully formed".to_owned();
            return Err(not_leader(service.consensus.leader().as_ref(), text));
        }
        upgrade_step(service, context, FeatureLevel(common)).await?;
    }
    Ok(())
}

/// Keeps a command out of the log until every member can decode it. The level never falls, so
/// only a refusal needs an up-to-date state.
pub(crate) async fn require_level(
    service: &Service,
    context: &CallContext,
    needed: FeatureLevel,
) -> Result<(), ErrorDetail> {
    if needed == FeatureLevel::FIRST || local_level(service)? >= needed {
        return Ok(());
    }
    let level = confirmed_progress(service, context).await?.level;
    check_enabled(FeatureLevel(level), needed)
}

async fn upgrade_step(
    service: &Service,
    context: &CallContext,
    target: FeatureLevel,
) -> Result<(), ErrorDetail> {
    let records = step_records(target);
    let step = service
        .consensus
        .upgrade(UpgradeStep { target, records }, context.remaining());
    step.await.map_err(|error| errors::propose_detail(&error))
}

/// The progress at the leader, including everything committed before the call.
pub(crate) async fn confirmed_progress(
    service: &Service,
    context: &CallContext,
) -> Result<UpgradeProgress, ErrorDetail> {
    if !service.consensus.leads() {
        let text = "this node is not the leader".to_owned();
        return Err(not_leader(service.consensus.leader().as_ref(), text));
    }
    catch_up(service, context).await?;
    local_progress(service)
}

async fn catch_up(service: &Service, context: &CallContext) -> Result<(), ErrorDetail> {
    let reached = async {
        let barrier = service.consensus.barrier(context.remaining()).await?;
        service.consensus.reach(barrier, context.remaining()).await
    };
    reached.await.map_err(|error| barrier_detail(&error))
}

fn local_level(service: &Service) -> Result<FeatureLevel, ErrorDetail> {
    let features = service.view()?.features();
    let features = features.map_err(|fault| errors::view_detail(&service.stores.fault(), fault))?;
    Ok(features.level)
}

pub(super) fn local_progress(service: &Service) -> Result<UpgradeProgress, ErrorDetail> {
    let view = service.view()?;
    let unreadable = |fault| errors::view_detail(&service.stores.fault(), fault);
    let features = view.features().map_err(unreadable)?;
    // A migration also passes the record numbers that a restore has reserved.
    let records_migrated = match features.migration {
        Some(it) => view
            .reserved(banyan_storage::Series::Persons)
            .map_err(unreadable)?
            .used_through(it.migrated),
        None => 0,
    };
    let mut repairs = Vec::new();
    if Feature::RepairCounts.is_on(features) {
        for &repair in Repair::ALL {
            repairs.push(RepairCount {
                kind: repair.label().to_owned(),
                level: repair.level().0,
                records: view.repaired(repair).map_err(unreadable)?,
            });
        }
    }
    Ok(UpgradeProgress {
        repairs,
        level: features.level.0,
        latest_level: FeatureLevel::LATEST.0,
        migrating: features.migration.is_some(),
        records_migrated,
        records: view.counters().map_err(unreadable)?.records(),
    })
}

async fn member_versions(service: &Service) -> Vec<MemberVersion> {
    let members = service.consensus.status().members.into_values();
    join_all(members.map(|member| member_version(service, member))).await
}

async fn member_version(service: &Service, status: MemberStatus) -> MemberVersion {
    let reply = if status.member.node == service.facts.id {
        Ok(PeerVersion {
            version: crate::VERSION.to_owned(),
            feature_level_max: service.stores.state.feature_level_max(),
        })
    } else {
        service.consensus.peer_version(&status.member).await
    };
    let (version, feature_level_max, error) = match reply {
        Ok(peer) => (peer.version, peer.feature_level_max.0, String::new()),
        Err(error) => (String::new(), 0, error),
    };
    MemberVersion {
        node: status.member.name,
        site: status.member.site,
        voter: status.votes,
        version,
        feature_level_max,
        error,
    }
}

pub(crate) fn check_enabled(level: FeatureLevel, needed: FeatureLevel) -> Result<(), ErrorDetail> {
    if level >= needed {
        return Ok(());
    }
    let text = format!("the command needs feature level {needed}, the cluster is at {level}");
    Err(ErrorDetail::new(Code::FeatureNotEnabled, text))
}

/// Requires the latest level from every member except the excluded learners.
fn check_members(members: &[MemberVersion], exclude: &[String]) -> Result<(), ErrorDetail> {
    let names =
        |name: &String, member: &MemberVersion| *name == member.node || *name == member.site;
    if let Some(name) = exclude
        .iter()
        .find(|name| !members.iter().any(|member| names(name, member)))
    {
        let name: String = name.chars().take(40).collect();
        let text = format!("cannot exclude {name:?}: no member or site has that name");
        return Err(ErrorDetail::new(Code::MemberUnknown, text));
    }
    let latest = FeatureLevel::LATEST;
    let problem = |member: &MemberVersion| {
        let node = &member.node;
        if exclude.iter().any(|name| names(name, member)) {
            return member
                .voter
                .then(|| format!("{node} is a voter and cannot be excluded"));
        }
        match member.feature_level_max {
            0 => Some(format!("{node} is unreachable")),
            max => (max < latest.0).then(|| format!("{node} supports only level {max}")),
        }
    };
    let mut problems: Vec<String> = members.iter().filter_map(problem).collect();
    if problems.is_empty() {
        return Ok(());
    }
    if problems.len() > NAMED_MAX {
        let more = problems.split_off(NAMED_MAX).len();
        problems.push(format!("and {more} more"));
    }
    let text = format!(
        "cannot enable feature level {latest}: {}",
        problems.join("; ")
    );
    Err(ErrorDetail::new(Code::UpgradeBlocked, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks one voter and one learner that support these levels; 0 means unreachable.
    fn check([voter, learner]: [u32; 2], exclude: &[&str]) -> Result<(), String> {
        let member = |site: &str, feature_level_max| MemberVersion {
            node: format!("{site}-1"),
            site: site.to_owned(),
            voter: site == "central",
            feature_level_max,
            ..MemberVersion::default()
        };
        let members = [member("central", voter), member("hue", learner)];
        let exclude: Vec<String> = exclude.iter().map(ToString::to_string).collect();
        check_members(&members, &exclude).map_err(|error| error.message)
    }

    #[test]
    fn only_learners_can_be_left_behind() {
        let latest = FeatureLevel::LATEST.0;
        assert_eq!(check([latest, latest + 1], &[]), Ok(()));
        assert_eq!(check([latest, 0], &["hue"]), Ok(()));
        assert_eq!(check([latest, latest - 1], &["hue-1"]), Ok(()));
        for (levels, exclude, expected) in [
            (
                [2, 0],
                &[][..],
                "central-1 supports only level 2; hue-1 is unreachable",
            ),
            ([0, latest], &["central"], "central-1 is a voter"),
            ([latest; 2], &["\x1bhue"], r#"cannot exclude "\u{1b}hue""#),
        ] {
            let message = check(levels, exclude).unwrap_err();
            assert!(message.contains(expected), "{message}");
        }
    }

    #[test]
    fn a_command_of_a_higher_level_is_refused() {
        let (first, latest) = (FeatureLevel::FIRST, FeatureLevel::LATEST);
        assert_eq!(check_enabled(latest, latest), Ok(()));
        assert_eq!(check_enabled(first, latest).unwrap_err().code, "BNY-0121");
    }
}
