//! Asks the nodes for their status, and corrects what a leader remembers by what was just seen.
//! Every command that prints the forecast from a status gets it here.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_client::Client;
use banyan_operator::cluster::access;
use banyan_wire::conditions::{Area, area};
use banyan_wire::v1::{HealthCondition, MemberStatus, StatusResponse, Verdict};
use tokio::time::{Instant, sleep};

/// The longest wait for a voter to respond to the leader's next heartbeat.
const HEARTBEAT_WAIT: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(250);
/// Every member probes a node again within this time of its start.
const PROBED_WITHIN_MS: u64 = 15_000;
/// What only a leader reports, besides the conditions of writes and of survival.
const OF_A_LEADER: [&str; 12] = [
    "drill_failed",
    "drill_overdue",
    "member_silent",
    "member_site_unknown",
    "voter_stalled",
    "link_broken",
    "store_not_shared",
    "keys_differ",
    "service_stopped",
    "backups_stopped",
    "backups_missing",
    "subscriptions_ending",
];

#[derive(Default)]
pub(super) struct Observation {
    /// By the name under which the node was asked.
    pub(super) answers: BTreeMap<String, Result<StatusResponse, String>>,
    /// The voters that answer neither this client nor the leader, which may still count them.
    pub(super) unheard: Vec<String>,
}

/// Asks the nodes, and again for at most `within` while the leader's evidence is about to change.
pub(super) async fn observe(client: &Client, nodes: &[String], within: Duration) -> Observation {
    let deadline = Instant::now() + within;
    loop {
        let mut seen = Observation {
            answers: access::status_of_all(client, nodes).await,
            unheard: Vec::new(),
        };
        seen.disregard_deposed();
        if !seen.is_pending() || Instant::now() + POLL >= deadline {
            seen.confirm_voters(client).await;
            return seen;
        }
        sleep(POLL).await;
    }
}

/// Waits for at most `within` until the members reach the `moved` ones and the survival goal is
/// held. Returns the goal's state if a leader answers.
pub(super) async fn await_move(
    client: &Client,
    nodes: &[String],
    moved: &[String],
    within: Duration,
) -> Option<String> {
    let is_settled = |leader: &StatusResponse| {
        may_be_held(leader) && !unreached(leader).any(|it| moved.contains(it))
    };
    let deadline = Instant::now() + within;
    loop {
        let seen = observe(client, nodes, Duration::ZERO).await;
        if seen.leader().is_some_and(is_settled) || Instant::now() >= deadline {
            return seen.leader().map(|it| it.survival_now.clone());
        }
        sleep(POLL).await;
    }
}

pub(super) fn has(status: &StatusResponse, condition: &str) -> bool {
    status.conditions.iter().any(|it| it.name == condition)
}

/// The node that says itself that it leads, and that a majority answers it.
pub(super) fn confirmed_leader<'a>(nodes: &[&'a StatusResponse]) -> Option<&'a StatusResponse> {
    let leader = access::leader(nodes.iter().copied())?;
    (leader.term >= newest_term(nodes) && !has(leader, "no_quorum")).then_some(leader)
}

/// The newest term in which any node knows a leader.
fn newest_term(nodes: &[&StatusResponse]) -> u64 {
    let led = nodes.iter().filter(|it| it.leader_id != 0);
    led.map(|it| it.term).max().unwrap_or(0)
}

/// The targets of the broken links.
fn unreached(leader: &StatusResponse) -> impl Iterator<Item = &String> {
    let links = (leader.conditions.iter()).filter(|it| it.name == "link_broken");
    links.filter_map(|it| it.subjects.last())
}

/// A leader before release 0.4 makes no forecast.
fn may_be_held(leader: &StatusResponse) -> bool {
    let forecast = leader.forecast.as_ref();
    forecast.is_none_or(|it| it.verdict() == Verdict::Held)
}

impl Observation {
    pub(super) fn nodes(&self) -> Vec<&StatusResponse> {
        self.answers.values().flatten().collect()
    }

    pub(super) fn leader(&self) -> Option<&StatusResponse> {
        confirmed_leader(&self.nodes())
    }

    /// The members of which only the leader knows.
    pub(super) fn unanswered_members(&self) -> Vec<&MemberStatus> {
        let nodes = self.nodes();
        let members = self.leader().into_iter().flat_map(|it| &it.members);
        let has_answered = |id| nodes.iter().any(|it| it.node_id == id);
        members.filter(|it| !has_answered(it.node_id)).collect()
    }

    /// A leader whose disk or network hangs does not learn that it was replaced. What it says about
    /// the cluster is then out of date.
    fn disregard_deposed(&mut self) {
        let term = newest_term(&self.nodes());
        let nodes = self.answers.values_mut().flatten();
        for node in nodes.filter(|it| it.role == "leader" && it.term < term) {
            node.forecast = None;
            node.survival_now = format!("unknown: {} no longer leads", node.node);
            node.conditions.retain(|it| {
                !matches!(area(&it.name), Area::Writes | Area::Survival)
                    && !OF_A_LEADER.contains(&it.name.as_str())
            });
        }
    }

    /// Whether a probe is missing, or a link may have failed only before its target started.
    fn is_pending(&self) -> bool {
        let Some(leader) = self.leader() else {
            return false;
        };
        let nodes = self.nodes();
        let is_new = |name: &String| {
            let mut named = nodes.iter().filter(|it| it.node == *name);
            named.any(|it| it.uptime_ms < PROBED_WITHIN_MS)
        };
        let forecast = leader.forecast.as_ref();
        forecast.is_some_and(|it| it.verdict() == Verdict::Unknown) || unreached(leader).any(is_new)
    }

    /// The voters that did not answer, and that the leader does not yet call silent.
    fn doubted_voters(&self) -> Vec<String> {
        let is_silent = |member: &MemberStatus| {
            let mut conditions = self.leader().into_iter().flat_map(|it| &it.conditions);
            conditions.any(|it| it.name == "member_silent" && it.detail == member.node)
        };
        let members = self.unanswered_members().into_iter();
        let voters = members.filter(|it| it.membership == "voter" && !is_silent(it));
        voters.map(|it| it.node.clone()).collect()
    }

    /// The leader counts a voter for a while after it has stopped. One that did not answer this
    /// client, perhaps because of a firewall, counts only if the leader hears from it afterwards.
    async fn confirm_voters(&mut self, client: &Client) {
        let (began, mut voters) = (Instant::now(), self.doubted_voters());
        let leader_id = self.leader().map(|it| it.node_id);
        let mut answered =
            (self.answers.iter_mut()).filter_map(|(name, it)| Some((name, it.as_mut().ok()?)));
        let Some((endpoint, leader)) = answered.find(|it| Some(it.1.node_id) == leader_id) else {
            return;
        };
        while !voters.is_empty() && began.elapsed() < HEARTBEAT_WAIT {
            sleep(POLL).await;
            let waited = began.elapsed();
            let answers = access::status_of_all(client, std::slice::from_ref(endpoint)).await;
            // A failed call confirms no voter.
            let mut answers = answers.into_values().flatten();
            if let Some(newer) = answers.find(|it| it.role == "leader") {
                let heard = newer.members.iter().filter(|it| was_heard(it, waited));
                heard.for_each(|member| voters.retain(|it| *it != member.node));
                *leader = newer;
            }
        }
        if !voters.is_empty() && may_be_held(leader) {
            withdraw_forecast(leader, &voters);
        }
        self.unheard = voters;
    }
}

fn was_heard(member: &MemberStatus, within: Duration) -> bool {
    member.acknowledged_known && Duration::from_millis(member.acknowledged_ms_ago) < within
}

fn withdraw_forecast(leader: &mut StatusResponse, voters: &[String]) {
    let cause = format!(
        "neither this client nor the leader gets a response from {}",
        voters.join(", ")
    );
    leader.survival_now = format!("unknown: {cause}");
    if let Some(forecast) = &mut leader.forecast {
        forecast.set_verdict(Verdict::Unknown);
        forecast.losses.clear();
    }
    leader.conditions.push(HealthCondition {
        name: "survival_unknown".into(),
        blocks: "nothing".into(),
        message: cause,
        runbook: "docs/runbooks/node-down.md".into(),
        ..Default::default()
    });
}

#[cfg(test)]
pub(super) mod tests {
    use banyan_wire::v1::Forecast;

    use super::*;

    /// `n1` leads. It and `n2` vote at the site `a`, `n3` votes at `b`, and `n4` is a province.
    pub(in crate::cluster) fn cluster() -> Observation {
        let members =
            Vec::from_iter(
                (1..)
                    .zip(["a", "a", "b", "p"])
                    .map(|(node_id, site)| MemberStatus {
                        node_id,
                        node: format!("n{node_id}"),
                        site: site.into(),
                        membership: if site == "p" { "learner" } else { "voter" }.into(),
                        ..Default::default()
                    }),
            );
        let roles = ["leader", "follower", "follower", "learner"];
        let answers = members.iter().zip(roles).map(|(member, role)| {
            let status = StatusResponse {
                node_id: member.node_id,
                node: member.node.clone(),
                role: role.into(),
                leader_id: 1,
                uptime_ms: PROBED_WITHIN_MS,
                members: members.clone(),
                forecast: (role == "leader").then(Forecast::default),
                ..Default::default()
            };
            (member.node.clone(), Ok(status))
        });
        Observation {
            answers: answers.collect(),
            unheard: Vec::new(),
        }
    }

    impl Observation {
        pub(in crate::cluster) fn node(&mut self, name: &str) -> &mut StatusResponse {
            self.answers.get_mut(name).unwrap().as_mut().unwrap()
        }

        pub(in crate::cluster) fn stop(&mut self, name: &str) {
            self.answers.insert(name.into(), Err("refused".into()));
        }

        /// Adds a condition, given as its name and its subjects.
        pub(in crate::cluster) fn add(&mut self, node: &str, words: &str) {
            let (name, detail) = words.split_once(' ').unwrap_or((words, ""));
            self.node(node).conditions.push(HealthCondition {
                name: name.into(),
                message: words.replacen(' ', ": ", 1),
                detail: detail.into(),
                subjects: detail.split_whitespace().map(String::from).collect(),
                runbook: "doc".into(),
                ..Default::default()
            });
        }
    }

    #[test]
    fn only_a_voter_that_the_leader_still_counts_is_doubted() {
        let mut seen = cluster();
        ["n2", "n3", "n4"].into_iter().for_each(|it| seen.stop(it));
        seen.add("n1", "member_silent n3");
        let doubted = seen.doubted_voters();
        assert_eq!(doubted, ["n2"]);
        withdraw_forecast(seen.node("n1"), &doubted);
        assert!(has(seen.node("n1"), "survival_unknown") && !may_be_held(seen.node("n1")));
    }

    #[test]
    fn a_replaced_leader_speaks_only_for_itself() {
        let mut seen = cluster();
        for it in ["no_quorum", "survival_at_risk", "member_silent n2", "stale"] {
            seen.add("n1", it);
        }
        seen.disregard_deposed();
        assert_eq!(seen.node("n1").conditions.len(), 4);
        (seen.node("n2").role, seen.node("n2").term) = ("leader".into(), 1);
        seen.disregard_deposed();
        let old = seen.node("n1");
        assert!(old.conditions.len() == 1 && has(old, "stale") && old.forecast.is_none());
    }

    #[test]
    fn a_link_to_a_node_that_has_just_started_is_awaited() {
        let mut seen = cluster();
        seen.add("n1", "link_broken n4 n2");
        assert!(!seen.is_pending());
        seen.node("n2").uptime_ms = 0;
        assert!(seen.is_pending());
    }
}
