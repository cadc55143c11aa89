//! `banyan recover`: what is left of a cluster that lost most of its voters, and how it goes on from there.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banyan_operator::cluster::{LocalCluster, access};
use banyan_operator::evidence;
use banyan_wire::backup::RestoredState;
use banyan_wire::succession::describe;
use banyan_wire::v1;
use banyan_wire::v1::change_members_request::Change;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;
use time::macros::format_description;

use super::{cluster_failure, member};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;
use crate::shell::output::{note, table, text_of};
use crate::shell::session::{Session, Usual};

/// A leader that hears a majority heard each of it within this time.
const HEARD_WITHIN_MS: u64 = 5_000;
/// Time for the others that are left to catch up and get their vote.
const PROMOTED_WITHIN: Duration = Duration::from_secs(300);
pub(crate) const RECORD: &str = "record.json";

/// Without `--confirm` it only shows what each node holds, and which one the cluster could go on from.
#[derive(Debug, Args)]
pub(crate) struct Recover {
    /// Permanently lost members; they can never rejoin
    #[arg(long, value_name = "NODE", value_delimiter = ',')]
    lost: Vec<String>,
    /// For a local cluster, the directory passed to `cluster up`
    #[arg(long, value_name = "DIRECTORY")]
    dir: Option<PathBuf>,
    /// Perform the recovery; takes the full cluster name
    #[arg(long, value_name = "CLUSTER", requires_all = ["lost", "dir"])]
    confirm: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    cluster: String,
    /// What each node holds that answers.
    holds: Vec<Holds>,
    /// Members that do not answer.
    silent: Vec<String>,
    /// The node to go on from.
    from: String,
    /// Learners with a longer log than that: no voter has what is in it, but the archive may.
    ahead: Vec<String>,
    lost: Vec<String>,
    /// Whether it was done.
    begun: bool,
    /// The directory with the signed record of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<String>,
    /// What the recovery has kept and lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<RestoredState>,
}

#[derive(Serialize, JsonSchema)]
struct Holds {
    node: String,
    site: String,
    votes: bool,
    last_log_term: u64,
    last_log_index: u64,
    applied_index: u64,
    persons: u64,
    /// Of the last change that it has applied.
    #[serde(skip_serializing_if = "Option::is_none")]
    commit_time: Option<String>,
    #[serde(skip)]
    commit_time_ms: i64,
    incarnation: u64,
}

pub(crate) async fn run(global: &Global, arguments: &Recover) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let answers = access::status_of_all(&session.client, &session.nodes).await;
    let answered: Vec<v1::StatusResponse> = answers.into_values().filter_map(Result::ok).collect();
    if answered.is_empty() {
        // One call by itself says with its code why nobody answers.
        session.client.status(session.any_node()?).await?;
    }
    let mut shape = survey(&answered, &arguments.lost)?;
    if let Some(confirmed) = &arguments.confirm {
        if *confirmed != shape.cluster {
            let name = &shape.cluster;
            let message = format!("--confirm requires the full cluster name: {name}");
            return Err(Failure::usage(message));
        }
        let directory = arguments.dir.as_deref().unwrap_or(Path::new(""));
        begin_anew(&session, directory, &mut shape).await?;
    }
    global.output().answer(&shape, || words(&shape));
    Ok(Exit::Done)
}

/// What is left, and from which node the cluster goes on.
fn survey(answered: &[v1::StatusResponse], lost: &[String]) -> Result<Shape, Failure> {
    if let Some(leader) = answered.iter().find(|status| hears_majority(status)) {
        let message = format!(
            "{} is the leader and reached a quorum within the last {} s: no recovery is needed",
            leader.node,
            HEARD_WITHIN_MS / 1_000
        );
        return Err(Failure::usage(message).with_next("banyan cluster status"));
    }
    let end = |status: &v1::StatusResponse| (status.last_log_term, status.last_log_index);
    let votes = |status: &v1::StatusResponse| {
        let mut voters = status
            .members
            .iter()
            .filter(|member| member.membership == "voter");
        voters.any(|voter| voter.node_id == status.node_id)
    };
    let mut left: Vec<&v1::StatusResponse> = answered.iter().collect();
    left.sort_by_key(|status| std::cmp::Reverse((votes(status), end(status))));
    let from = left.first().filter(|status| votes(status)).ok_or_else(|| {
        let message = "no voter is reachable: recovery requires a voter's log";
        Failure::new(Exit::Unavailable, message).with_next("banyan cluster status")
    })?;
    if let Some(alive) = lost
        .iter()
        .find(|name| left.iter().any(|status| status.node == **name))
    {
        return Err(Failure::usage(format!(
            "{alive} is reachable: it is not lost"
        )));
    }
    if let Some(stranger) = lost
        .iter()
        .find(|name| !from.members.iter().any(|member| member.node == **name))
    {
        let message = format!("{stranger} is not a member of {}", from.cluster);
        return Err(Failure::usage(message).with_next("banyan cluster status"));
    }
    let silent = from.members.iter().filter(|member| {
        let answers = left.iter().any(|status| status.node_id == member.node_id);
        !answers
    });
    let silent: Vec<String> = silent.map(|member| member.node.clone()).collect();
    // It may be the one that is missing to a majority, or hold more than the others. A province that does could not follow them any more, and
    // would not notice.
    if let Some(unsure) = silent
        .iter()
        .find(|name| !lost.is_empty() && !lost.contains(name))
    {
        let message = format!(
            "{unsure} is unreachable and not listed in --lost: start it, or list it if it is permanently lost"
        );
        return Err(Failure::usage(message));
    }
    let ahead = left.iter().filter(|status| end(status) > end(from));
    Ok(Shape {
        cluster: from.cluster.clone(),
        silent,
        from: from.node.clone(),
        ahead: ahead.map(|status| status.node.clone()).collect(),
        lost: lost.to_vec(),
        begun: false,
        record: None,
        state: None,
        holds: left
            .iter()
            .map(|status| Holds {
                node: status.node.clone(),
                site: status.site.clone(),
                votes: votes(status),
                last_log_term: status.last_log_term,
                last_log_index: status.last_log_index,
                applied_index: status.applied_index,
                persons: status.persons,
                commit_time: banyan_wire::json::timestamp(status.commit_time_ms),
                commit_time_ms: status.commit_time_ms,
                incarnation: status.incarnation,
            })
            .collect(),
    })
}

/// Whether this is a leader that most voters answer. One that has lost them goes on calling itself the leader.
fn hears_majority(status: &v1::StatusResponse) -> bool {
    let voters: Vec<&v1::MemberStatus> = status
        .members
        .iter()
        .filter(|member| member.membership == "voter")
        .collect();
    let heard = voters.iter().filter(|voter| {
        let answers = voter.acknowledged_known && voter.acknowledged_ms_ago < HEARD_WITHIN_MS;
        voter.node_id == status.node_id || answers
    });
    status.role == "leader" && heard.count() > voters.len() / 2
}

async fn begin_anew(session: &Session, directory: &Path, shape: &mut Shape) -> Result<(), Failure> {
    let mut cluster = LocalCluster::attach(directory).map_err(|error| cluster_failure(&error))?;
    // The answers came from the nodes of the contexts file, and another cluster here may have their names.
    if !cluster.running().contains(&shape.from) {
        let message = format!(
            "{} responded but is not a running node of the cluster in {}",
            shape.from,
            directory.display()
        );
        return Err(Failure::usage(message));
    }
    note(&format!("recovering from {}", shape.from));
    let begun = cluster.begin_anew(&shape.from, &shape.lost, &shape.ahead);
    let printed = begun.await.map_err(|error| cluster_failure(&error))?;
    let printed: serde_json::Value = printed.parse().unwrap_or_default();
    shape.state = serde_json::from_value(printed["state"].clone()).ok();
    shape.begun = true;
    let record = file(&cluster, shape)?;
    shape.record = Some(record.display().to_string());

    // What only one disk holds is not safe.
    let others = shape
        .holds
        .iter()
        .filter(|holds| holds.votes && holds.node != shape.from);
    let others: Vec<String> = others.map(|holds| holds.node.clone()).collect();
    let ids = others.iter().filter_map(|name| cluster.node_id(name));
    let promote_node_ids: Vec<u64> = ids.map(|id| id.get()).collect();
    if promote_node_ids.is_empty() {
        return Ok(());
    }
    note("promoting the other surviving voters");
    // The leader does not count on one that it has not heard yet.
    let mut left = others;
    left.push(shape.from.clone());
    let heard = cluster.wait_caught_up(&left, PROMOTED_WITHIN).await;
    heard.map_err(|error| cluster_failure(&error))?;
    let request = v1::ChangeMembersRequest {
        change: Some(Change::Voters(v1::ChangeVoters {
            promote_node_ids,
            demote_node_ids: Vec::new(),
        })),
        dry_run: false,
        // Fewer voters than before can hardly hold it.
        override_goal: shape.cluster.clone(),
        ignore_outbox: false,
    };
    member::ask(session, request, Instant::now() + PROMOTED_WITHIN).await?;
    Ok(())
}

/// Files what was found and done, signed by the operator.
pub(crate) fn file(cluster: &LocalCluster, shape: &impl Serialize) -> Result<PathBuf, Failure> {
    let format = format_description!("[year][month][day]T[hour][minute][second]Z");
    let moment = OffsetDateTime::now_utc().format(format).unwrap_or_default();
    let layout = cluster.layout();
    let folder = layout.directory.join("recoveries").join(moment);
    let text = serde_json::to_string_pretty(shape).unwrap_or_default();
    fs::create_dir_all(&folder)
        .and_then(|()| fs::write(folder.join(RECORD), text + "\n"))
        .map_err(|error| Failure::because(Exit::Fault, &error))?;
    let (certificate, key) = layout.client_files(&cluster.operator_name());
    let signed = evidence::sign(&folder, &[RECORD], &certificate, &key);
    signed.map_err(|error| Failure::because(Exit::Fault, &error))?;
    Ok(folder)
}

fn words(shape: &Shape) -> String {
    let mut rows = table([
        "node",
        "site",
        "votes",
        "log ends",
        "applied",
        "persons",
        "last change (Viet Nam time)",
    ]);
    for holds in &shape.holds {
        rows.add_row([
            holds.node.clone(),
            holds.site.clone(),
            if holds.votes { "yes" } else { "no" }.to_owned(),
            format!("{} in term {}", holds.last_log_index, holds.last_log_term),
            holds.applied_index.to_string(),
            holds.persons.to_string(),
            moment::local(holds.commit_time_ms),
        ]);
    }
    let (cluster, from) = (&shape.cluster, &shape.from);
    let mut lines = vec![text_of(&rows)];
    if !shape.silent.is_empty() {
        lines.push(format!("Unreachable members: {}.", shape.silent.join(", ")));
    }
    if !shape.ahead.is_empty() && !shape.begun {
        lines.push(format!(
            "These nodes are ahead of every surviving voter: {}. Leave them running. They remain members if the archive has their entries; otherwise `banyand recover` refuses, and asks for one's data directory.",
            shape.ahead.join(", ")
        ));
    }
    if shape.begun {
        lines.extend(shape.state.iter().flat_map(describe));
        lines.push(format!(
            "Recovered {cluster} from {from}. Permanently removed: {}.\nThe signed record: {}",
            shape.lost.join(", "),
            shape.record.as_deref().unwrap_or_default()
        ));
        return lines.join("\n");
    }
    let gone = if shape.lost.is_empty() {
        &shape.silent
    } else {
        &shape.lost
    };
    let gone = gone.join(",");
    lines.push(format!(
        "{cluster} can be recovered from {from}, which has the longest log of the surviving voters. Later writes are lost unless the backup archive or another disk has them; `banyand recover` without --confirm reports which.\n\
         Unreachable nodes may still be running. If they are behind a network partition, recovery would create two diverging registries. Check the machines directly, and restore the voters if at all possible.\n\
         Keep the data of the removed nodes: `banyand outbox adopt` recovers their queued commands.\n\
         Nothing was done. Stop {from} and run this on its machine, replacing CLUSTER with the cluster name:\n  banyand recover --config FILE --lost {gone} --confirm CLUSTER\n\
         For a cluster on this machine:\n  banyan recover --dir DIRECTORY --lost {gone} --confirm CLUSTER"
    ));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Five voters and a learner, as this one sees them.
    fn says(node_id: u64, role: &str, end: (u64, u64), heard: &[u64]) -> v1::StatusResponse {
        let member = |id: u64| v1::MemberStatus {
            node_id: id,
            node: format!("node-{id}"),
            membership: if id < 6 { "voter" } else { "learner" }.to_owned(),
            acknowledged_known: heard.contains(&id),
            ..v1::MemberStatus::default()
        };
        v1::StatusResponse {
            node_id,
            node: format!("node-{node_id}"),
            role: role.to_owned(),
            last_log_term: end.0,
            last_log_index: end.1,
            members: (1..=6).map(member).collect(),
            ..v1::StatusResponse::default()
        }
    }

    #[test]
    fn the_longest_log_of_a_voter_is_what_the_cluster_goes_on_from() {
        let left = [
            says(1, "candidate", (3, 90), &[]),
            says(2, "follower", (4, 70), &[]),
            says(6, "learner", (4, 80), &[]),
        ];
        let shape = survey(&left, &[]).unwrap();
        assert_eq!(
            shape.from, "node-2",
            "a later term counts for more than length"
        );
        assert_eq!(shape.silent, ["node-3", "node-4", "node-5"]);
        assert_eq!(shape.ahead, ["node-6"]);
        assert!(words(&shape).contains("--lost node-3,node-4,node-5 --confirm"));
        let alive = survey(&left, &["node-1".to_owned()]).err().unwrap();
        assert_eq!(alive.message, "node-1 is reachable: it is not lost");
        let refused = |lost: &[&str]| {
            let lost: Vec<String> = lost.iter().map(|name| (*name).to_owned()).collect();
            survey(&left, &lost).err().map(|failure| failure.message)
        };
        assert_eq!(refused(&["node-3", "node-4", "node-5"]), None);
        let unsure = refused(&["node-3", "node-4"]).unwrap();
        assert!(unsure.starts_with("node-5 is unreachable"), "{unsure}");
        let stranger = refused(&["node-9"]).unwrap();
        assert!(stranger.starts_with("node-9 is not a member"), "{stranger}");
        let no_voter = survey(&left[2..], &[]).err().unwrap();
        assert_eq!(no_voter.exit, Exit::Unavailable);
    }

    #[test]
    fn a_leader_counts_only_while_most_voters_answer_it() {
        let alone = [says(1, "leader", (3, 90), &[2])];
        assert!(survey(&alone, &[]).is_ok());
        let leads = [says(1, "leader", (3, 90), &[2, 3])];
        let message = survey(&leads, &[]).err().unwrap().message;
        assert!(message.starts_with("node-1 is the leader"), "{message}");
    }
}
