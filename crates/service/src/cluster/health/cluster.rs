//! The leader's assessment: the table of all members' evidence, its forecast, and the conditions
//! that only a comparison of members shows.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::{MemberStatus, Role, Status};
use banyan_domain::NodeId;
use banyan_domain::cards::{CardView as _, MatchingMode};
use banyan_wire::forecast::{subject, word};
use banyan_wire::v1::{Certainty, ClusterService, Evidence, Forecast, SharedKey, Verdict};
use tokio::time::{Instant, sleep};

use super::evidence::{State, failure, not_configured};
use super::forecast::{Row, Standing, Table, describe};
use super::repository::is_elsewhere;
use super::stores::{store_of, stores};
use super::{Check, Health};
use crate::Service;

/// A province is paced and may have a slow line, so it gets longer to respond than a voter.
const PROVINCE_SILENCE_MAX: Duration = Duration::from_secs(10);
/// A report shows that a member outlived its last response only if it is this much newer.
const REPORT_MARGIN: Duration = Duration::from_secs(1);
/// When a site with many members fails in part, its links would otherwise fill the status.
const LINKS_LISTED_MAX: usize = 20;
const RESPONSE_POLL: Duration = Duration::from_millis(20);

/// An assessment is reused for so many times its cost, which bounds the leader's work.
const REUSE_FACTOR: u32 = 100;
const REUSE_MAX: Duration = Duration::from_secs(2);

pub(crate) struct Assessment {
    pub(crate) table: Table,
    pub(crate) forecast: Forecast,
    pub(super) health: Health,
    key: Key,
    reused_until: Instant,
}

impl Assessment {
    /// A change among the voters counts at once. Other changes may wait a moment.
    fn serves(&self, key: &Key) -> bool {
        let voters = |key: &Key| {
            let members = key.members.iter().filter(|it| is_voter(&self.table, it.0));
            Vec::from_iter(members.copied())
        };
        self.key == *key
            || Instant::now() < self.reused_until
                && self.key.voter_sets == key.voter_sets
                && self.key.members.len() == key.members.len()
                && voters(&self.key) == voters(key)
    }
}

/// An assessment is made again when one of these changes.
#[derive(PartialEq)]
struct Key {
    version: u64,
    voter_sets: Vec<BTreeSet<NodeId>>,
    /// For each member also whether its report is recent, and whether it counts as silent.
    members: Vec<(NodeId, Standing, bool, bool)>,
    needs_matcher: bool,
}

impl Service {
    /// The current assessment, if `status` is that of a leader.
    pub(crate) fn assessment(&self, status: &Status) -> Option<Arc<Assessment>> {
        if status.role != Role::Leader {
            return None;
        }
        // `read_local` logs a failure, after which the node cannot issue cards anyway.
        let mode = self.read_local(|view| view.matching_mode());
        let led_for = self.led_for();
        let is_able = |(id, seen): (&NodeId, &MemberStatus)| {
            !(self.consensus.is_rolled_back(*id) || seen.votes && self.consensus.disk_low(*id))
        };
        let able = Vec::from_iter(
            status
                .members
                .iter()
                .map(|it| (is_able(it), self.is_stalled(it.1))),
        );
        let election_max = self.facts.topology.timing().election_max;
        let state = self.findings();
        let members = status
            .members
            .values()
            .zip(able)
            .map(|(seen, (is_able, is_stalled))| {
                let (id, silent_for) = (seen.member.node, seen.acked.unwrap_or(led_for));
                let responds = match seen.votes {
                    true => seen.acked.is_some_and(|ago| ago < election_max),
                    false if link_fails(&state, id) == Some(true) => silent_for < election_max,
                    false => silent_for < PROVINCE_SILENCE_MAX.max(election_max),
                };
                let standing = match id == status.node {
                    true => Standing::Replicates,
                    false if !is_able || responds && is_stalled || is_full(&state, id) => {
                        Standing::Out
                    }
                    false if responds => Standing::Replicates,
                    false => unresponsive(&state, seen, silent_for),
                };
                let is_silent =
                    standing == Standing::Out && !responds && silent_for > 2 * election_max;
                (id, standing, state.recent(id).is_some(), is_silent)
            });
        let key = Key {
            members: members.collect(),
            version: state.version,
            voter_sets: status.voter_sets.clone(),
            needs_matcher: matches!(mode, Ok(Some(MatchingMode::Required))) && !self.test_copy,
        };
        if let Some(known) = state.assessment.as_ref().filter(|it| it.serves(&key)) {
            return Some(Arc::clone(known));
        }
        let table = self.table(status, &state, &key);
        // Raft's threads take this lock to answer probes, so the forecast is made without it.
        drop(state);
        let assessment = Arc::new(self.assess(table, key));
        self.findings().assessment = Some(Arc::clone(&assessment));
        Some(assessment)
    }

    /// A voter counts for an election timeout after it has stopped. So before a decision, this
    /// waits for each one's next response, and returns those that give none.
    pub(crate) async fn unheard_voters(&self, within: Duration) -> BTreeSet<NodeId> {
        let (began, election_max) = (Instant::now(), self.facts.topology.timing().election_max);
        loop {
            let (waited, status) = (began.elapsed(), self.consensus.status());
            let unheard = status.members.iter().filter(|(id, seen)| {
                // A new leader has not heard some voters yet.
                let is_in_doubt = match seen.acked {
                    Some(ago) => (waited..election_max).contains(&ago),
                    None => status.role == Role::Leader && self.led_for() < election_max,
                };
                **id != status.node && seen.votes && is_in_doubt
            });
            let unheard = BTreeSet::from_iter(unheard.map(|it| *it.0));
            if unheard.is_empty() || waited >= within {
                return unheard;
            }
            sleep(RESPONSE_POLL).await;
        }
    }

    fn table(&self, status: &Status, state: &State, key: &Key) -> Table {
        let rows = status
            .members
            .values()
            .zip(&key.members)
            .map(|(seen, &(id, standing, ..))| {
                let reported = state.recent(id).map(|it| &it.evidence);
                let row = Row {
                    name: seen.member.name.clone(),
                    site: seen.member.site.clone(),
                    standing,
                    evidence: if id == status.node {
                        Some(&state.own)
                    } else {
                        reported
                    }
                    .cloned(),
                };
                (id, row)
            });
        Table {
            goal: self.facts.topology.survival_goal(),
            leader: status.node,
            voter_sets: key.voter_sets.clone(),
            rows: rows.collect(),
            needs_matcher: key.needs_matcher,
        }
    }

    fn assess(&self, table: Table, key: Key) -> Assessment {
        let began = Instant::now();
        self.consensus.avoid_leaders(table.worse_leaders());
        let forecast = table.forecast();
        let mut health = Health {
            role: Role::Leader,
            conditions: Vec::new(),
        };
        for (id, ..) in key.members.iter().filter(|it| it.3) {
            health.add(Check::MEMBER_SILENT, table.name(*id));
        }
        check_links(&table, &mut health);
        check_stores(&table, &mut health);
        check_keys(&table, &mut health);
        check_forecast(&forecast, &mut health);
        Assessment {
            table,
            forecast,
            health,
            key,
            reused_until: Instant::now() + (REUSE_FACTOR * began.elapsed()).min(REUSE_MAX),
        }
    }
}

fn is_full(state: &State, node: NodeId) -> bool {
    let mut conditions = state.recent(node).into_iter().flat_map(|it| &it.conditions);
    conditions.any(|it| it.name == Check::DISK_FULL.name)
}

fn link_fails(state: &State, to: NodeId) -> Option<bool> {
    let link = state.own.links.iter().find(|it| it.node_id == to.get())?;
    Some(failure(link.probe.as_ref()).is_some())
}

/// Tells a member that is down from one that only the leader cannot reach.
fn unresponsive(state: &State, seen: &MemberStatus, silent_for: Duration) -> Standing {
    let id = seen.member.node;
    let report = state.recent(id);
    let is_alive = report.is_some_and(|it| it.made.elapsed() + REPORT_MARGIN < silent_for);
    match link_fails(state, id) {
        Some(true) if is_alive => Standing::Behind,
        // Heartbeats time out on a line that is full of entries.
        Some(false) if is_alive && !seen.votes => Standing::Replicates,
        _ => Standing::Out,
    }
}

/// The running members that have reported.
fn reporting(table: &Table) -> impl Iterator<Item = (NodeId, &str, &Evidence)> + Clone {
    let running = table
        .rows
        .iter()
        .filter(|(_, row)| row.standing != Standing::Out);
    running.filter_map(|(id, row)| Some((*id, row.name.as_str(), row.evidence.as_deref()?)))
}

fn check_links(table: &Table, health: &mut Health) {
    let is_running = |node| {
        table
            .rows
            .get(&node)
            .is_some_and(|it| it.standing != Standing::Out)
    };
    let links =
        reporting(table).flat_map(|(_, from, it)| it.links.iter().map(move |link| (from, link)));
    let broken = links.filter_map(|(from, link)| {
        let (to, cause) = (NodeId(link.node_id), failure(link.probe.as_ref())?);
        is_running(to).then(|| (from, table.name(to), cause))
    });
    let mut broken = Vec::from_iter(broken);
    let rest = broken.split_off(broken.len().min(LINKS_LISTED_MAX)).len();
    for (from, to, cause) in broken {
        let detail = format!("{from} cannot reach {to} ({cause})");
        health.add_about(Check::LINK_BROKEN, &[from, to], detail);
    }
    if rest > 0 {
        health.add(Check::LINK_BROKEN, format!("{rest} more links"));
    }
}

fn check_stores(table: &Table, health: &mut Health) {
    for (_, reader, evidence) in reporting(table).filter(|it| is_voter(table, it.0)) {
        for store in stores(evidence).filter(|it| failure(it.probe.as_ref()).is_none()) {
            // A voter with another `backup.url` reports that itself.
            let is_expected = |writer: &NodeId| {
                let theirs = table
                    .evidence(*writer)
                    .and_then(|it| store_of(it, &store.site));
                !theirs.is_some_and(|it| is_elsewhere(store, it))
            };
            let writers = store.missing_node_ids.iter().copied().map(NodeId);
            let writers = writers.filter(is_expected).map(|it| table.name(it));
            let writers = Vec::from_iter(writers).join(", ");
            if !writers.is_empty() {
                let detail = format!(
                    "{reader} does not find what {writers} wrote, at {}",
                    store.location
                );
                health.add(Check::STORE_NOT_SHARED, detail);
            }
        }
    }
}

fn is_voter(table: &Table, node: NodeId) -> bool {
    table.voter_sets.iter().any(|it| it.contains(&node))
}

fn key<'a>(evidence: &'a Evidence, name: &str) -> Option<&'a SharedKey> {
    evidence.keys.iter().find(|it| it.name == name)
}

/// Only voters share image and backup keys, while every node signs and verifies documents.
fn check_keys(table: &Table, health: &mut Health) {
    for (kind, check) in [
        ("images", Check::KEYS_DIFFER),
        ("backup", Check::KEYS_DIFFER),
        ("documents", Check::DOCUMENT_KEY_UNUSABLE),
    ] {
        let nodes = reporting(table).filter(|it| kind == "documents" || is_voter(table, it.0));
        let keys = Vec::from_iter(
            nodes
                .clone()
                .filter_map(|(_, name, it)| Some((name, key(it, kind)?))),
        );
        let mut in_use = keys.clone();
        in_use.sort_by_key(|it| &it.1.current);
        in_use.dedup_by_key(|it| &it.1.current);
        for (name, own) in &keys {
            if let Some((user, key)) = in_use
                .iter()
                .find(|it| !own.accepted.contains(&it.1.current))
            {
                health.add(
                    check,
                    format!("{name} lacks {kind} key {}, which {user} uses", key.current),
                );
            }
        }
        let keyless =
            nodes.filter(|it| kind == "documents" && it.2.document_key == not_configured());
        for (_, name, _) in keyless.filter(|_| !keys.is_empty()) {
            health.add(check, format!("{name} has no document keys"));
        }
    }
}

fn check_forecast(forecast: &Forecast, health: &mut Health) {
    for stop in forecast
        .now
        .iter()
        .filter(|it| it.certainty() != Certainty::Unknown)
    {
        match stop.service() {
            // These have conditions of their own.
            ClusterService::Writes | ClusterService::Replication => {}
            ClusterService::Backups if stop.certainty() == Certainty::Certain => {
                health.add(Check::BACKUPS_STOPPED, &stop.cause);
            }
            service => health.add_about(
                Check::SERVICE_STOPPED,
                &[&word(service.as_str_name())],
                format!("{}: {}", subject(stop), stop.cause),
            ),
        }
    }
    match forecast.verdict() {
        Verdict::Held => {}
        Verdict::NotHeld => health.add(Check::SURVIVAL_AT_RISK, describe(forecast)),
        _ => health.add(Check::SURVIVAL_UNKNOWN, describe(forecast)),
    }
}
