//! Probes every node at a fixed rate for read availability and leadership.
//!
//! A client of the load that waits for an answer asks nothing else meanwhile, and so sees a pause once and not as long as it is. Probes go on
//! asking (open loop), so that a pause shows with its length at each node.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

use banyan_client::{Client, Options};
use banyan_topology::{Node, Topology};
use banyan_wire::v1;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior};

use crate::cluster::{ClusterError, LocalCluster, access};
use crate::load::history::{History, Pin};
use crate::load::workload::ClientPanicked;
use crate::reports::timeline::Span;

/// Between two reads of one level at one node.
const EVERY: Duration = Duration::from_millis(50);
/// More learners than this share the same total rate, so that probing does not overload a large
/// cluster.
const LEARNERS_AT_FULL_RATE: usize = 4;
/// Between two looks at who leads.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// Time for one read or look.
const WITHIN: Duration = Duration::from_secs(2);
/// A read that takes longer was kept waiting: more than a hundred times what it usually takes, and what a person at a desk notices.
const PROMPT: Duration = Duration::from_millis(250);

/// How fresh a probe wants its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    /// As the node has it.
    Local,
    /// Everything acknowledged before.
    Linearizable,
}

/// One read of a probe.
#[derive(Debug, Clone)]
pub(crate) struct Probe {
    pub(crate) node: String,
    pub(crate) level: Level,
    pub(crate) started: Duration,
    pub(crate) ended: Duration,
    /// `None`: there was none.
    pub(crate) answer: Option<Answer>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Answer {
    found: bool,
    /// As the node told it.
    pub(crate) staleness: Option<Duration>,
}

/// Who was said to lead at a moment.
#[derive(Debug, Clone)]
pub(crate) struct Look {
    pub(crate) at: Duration,
    pub(crate) term: u64,
    /// `None`: no node knows any.
    pub(crate) leader: Option<String>,
}

/// Probes at work.
#[derive(Debug)]
pub struct Probes {
    stop: watch::Sender<bool>,
    readers: JoinSet<Vec<Probe>>,
    watchers: JoinSet<Vec<Look>>,
}

impl Probes {
    /// Begins to ask every node for one person, whose registration was acknowledged before.
    ///
    /// # Errors
    /// As [`LocalCluster::client_with`].
    pub fn start(
        cluster: &LocalCluster,
        history: &History,
        someone: &Pin,
    ) -> Result<Probes, ClusterError> {
        let (stop, stopped) = watch::channel(false);
        // One try: what fails is a finding, and is not asked again behind the probe's back.
        let once = Options {
            deadline: WITHIN,
            try_timeout: WITHIN,
            tries_max: Some(NonZeroU32::MIN),
            ..access::call_options()
        };
        let mut readers = JoinSet::new();
        for (node, first, every) in schedule(cluster.topology()) {
            let client = cluster.client_with(&cluster.centre_name(), &[node], once.clone())?;
            for level in [Level::Local, Level::Linearizable] {
                let asking = Asking {
                    client: client.clone(),
                    node: node.name().to_owned(),
                    level,
                    pin: someone.clone(),
                    history: history.clone(),
                };
                readers.spawn(asking.run(first, every, stopped.clone()));
            }
        }
        let nodes = cluster.topology().nodes();
        let operator = cluster.client_with(
            &cluster.operator_name(),
            &nodes.iter().collect::<Vec<_>>(),
            once,
        )?;
        let names: BTreeMap<_, _> = nodes
            .iter()
            .map(|node| (node.id().get(), node.name().to_owned()))
            .collect();
        let mut watchers = JoinSet::new();
        // One each, so that a silent voter does not delay the news of its successor.
        for voter in cluster.topology().voters() {
            watchers.spawn(watch_leader(
                operator.clone(),
                voter.name().to_owned(),
                names.clone(),
                history.clone(),
                stopped.clone(),
            ));
        }
        Ok(Probes {
            stop,
            readers,
            watchers,
        })
    }

    /// Ends them and tells what they saw.
    ///
    /// # Errors
    /// One of them panicked.
    pub async fn stop(mut self) -> Result<Seen, ClientPanicked> {
        let _ = self.stop.send(true);
        let mut seen = Seen::default();
        while let Some(ended) = self.readers.join_next().await {
            seen.probes.extend(ended.map_err(ClientPanicked)?);
        }
        while let Some(ended) = self.watchers.join_next().await {
            seen.looks.extend(ended.map_err(ClientPanicked)?);
        }
        seen.probes.sort_by_key(|probe| probe.started);
        keep_newest(&mut seen.looks);
        Ok(seen)
    }
}

/// Orders the looks by time, and drops those of a voter that was behind another.
fn keep_newest(looks: &mut Vec<Look>) {
    looks.sort_by_key(|look| look.at);
    let mut newest = (0, false);
    looks.retain(|look| {
        let news = (look.term, look.leader.is_some());
        newest = newest.max(news);
        news == newest
    });
}

/// Each node with the delay of its first probe and the interval between its probes.
fn schedule(topology: &Topology) -> impl Iterator<Item = (&Node, Duration, Duration)> {
    let turns = topology.learners().count().div_ceil(LEARNERS_AT_FULL_RATE) as u32;
    let voters = topology.voters().map(|node| (node, Duration::ZERO, EVERY));
    let learners = topology.learners().zip((0..turns).cycle());
    voters.chain(learners.map(move |(node, turn)| (node, EVERY * turn, EVERY * turns)))
}

struct Asking {
    client: Client,
    node: String,
    level: Level,
    pin: Pin,
    history: History,
}

impl Asking {
    async fn run(
        self,
        first: Duration,
        every: Duration,
        mut stopped: watch::Receiver<bool>,
    ) -> Vec<Probe> {
        let mut ticks = tokio::time::interval_at(Instant::now() + first, every);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut under_way = JoinSet::new();
        let mut probes = Vec::new();
        loop {
            tokio::select! {
                _ = stopped.wait_for(|stopped| *stopped) => break,
                Some(ended) = under_way.join_next() => probes.extend(ended.ok()),
                _ = ticks.tick() => {
                    under_way.spawn(self.ask());
                }
            }
        }
        while let Some(ended) = under_way.join_next().await {
            probes.extend(ended.ok());
        }
        probes
    }

    fn ask(&self) -> impl Future<Output = Probe> + Send + use<> {
        let level = match self.level {
            Level::Local => v1::consistency::Level::Local(v1::Local::default()),
            Level::Linearizable => v1::consistency::Level::Linearizable(v1::Linearizable {}),
        };
        let request = v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(self.pin.0.clone())),
            consistency: Some(v1::Consistency {
                level: Some(level),
                forward: false,
            }),
            purpose: "drill".to_owned(),
            ..v1::GetPersonRequest::default()
        };
        let (client, history) = (self.client.clone(), self.history.clone());
        let (node, level) = (self.node.clone(), self.level);
        async move {
            let started = history.now();
            let answer = Box::pin(client.get_person_from(&node, request)).await;
            Probe {
                node,
                level,
                started,
                ended: history.now(),
                answer: answer.ok().map(|read| Answer {
                    found: read.answer.person.is_some(),
                    staleness: read
                        .answer
                        .as_of
                        .and_then(|as_of| as_of.staleness_ms)
                        .map(Duration::from_millis),
                }),
            }
        }
    }
}

async fn watch_leader(
    operator: Client,
    voter: String,
    names: BTreeMap<u64, String>,
    history: History,
    mut stopped: watch::Receiver<bool>,
) -> Vec<Look> {
    let mut ticks = tokio::time::interval(LOOK_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut looks = Vec::new();
    loop {
        tokio::select! {
            _ = stopped.wait_for(|stopped| *stopped) => return looks,
            _ = ticks.tick() => {}
        }
        if let Ok(status) = Box::pin(operator.status(&voter)).await {
            let status = status.answer;
            looks.push(Look {
                at: history.now(),
                term: status.term,
                leader: names.get(&status.leader_id).cloned(),
            });
        }
    }
}

/// What probes saw, in the order of time.
#[derive(Debug, Default)]
pub struct Seen {
    pub(crate) probes: Vec<Probe>,
    pub(crate) looks: Vec<Look>,
}

impl Seen {
    /// The longest time for which reads of a level were not answered promptly at one of the nodes that were there: from the first such question
    /// to the next prompt answer. `away`: when nodes were not there.
    pub fn longest_pause(
        &self,
        level: Level,
        away: &[Span],
        from: Duration,
        until: Duration,
    ) -> Duration {
        let mut open: BTreeMap<&str, Duration> = BTreeMap::new();
        let mut longest = Duration::ZERO;
        for probe in self.there(level, away, from, until) {
            let prompt = probe.answer.is_some() && probe.ended - probe.started <= PROMPT;
            if !prompt {
                open.entry(&probe.node).or_insert(probe.started);
            } else if let Some(since) = open.remove(probe.node.as_str()) {
                longest = longest.max(probe.ended - since);
            }
        }
        let never_ended = open.into_values().map(|since| until.saturating_sub(since));
        never_ended.fold(longest, Duration::max)
    }

    /// The longest wait for a read at a node that was there, for a reader who keeps asking. Unlike
    /// [`Self::longest_pause`], it does not take a slow line for an outage. `None`: nobody was asked.
    pub fn longest_wait(
        &self,
        level: Level,
        away: &[Span],
        from: Duration,
        until: Duration,
    ) -> Option<Duration> {
        let mut probes = Vec::from_iter(self.there(level, away, from, until));
        probes.sort_by_key(|it| it.started);
        let mut next_answer = BTreeMap::new();
        let waits = probes.into_iter().rev().map(|probe| {
            let next = next_answer.entry(&probe.node).or_insert(until);
            if probe.answer.is_some() {
                *next = probe.ended.min(*next);
            }
            let leaves = away.iter().filter(|it| it.node == probe.node);
            let leaves = leaves.map(|it| Duration::from_millis(it.from_ms));
            let ended = leaves
                .filter(|it| *it > probe.started)
                .fold(*next, Duration::min);
            ended.saturating_sub(probe.started)
        });
        waits.max()
    }

    /// The greatest staleness that came with a local answer of a node that was there.
    pub fn staleness_max(
        &self,
        away: &[Span],
        from: Duration,
        until: Duration,
    ) -> Option<Duration> {
        self.there(Level::Local, away, from, until)
            .filter_map(|probe| probe.answer?.staleness)
            .max()
    }

    /// Linearizable answers that did not know the person, who had been registered before the first of them was asked for.
    pub fn too_old(&self) -> u64 {
        let too_old = |probe: &&Probe| {
            probe.level == Level::Linearizable && probe.answer.is_some_and(|answer| !answer.found)
        };
        self.probes.iter().filter(too_old).count() as u64
    }

    /// How many terms began after a moment.
    pub fn terms_after(&self, moment: Duration) -> u64 {
        let before = self.looks.iter().rfind(|look| look.at <= moment);
        let last = self.looks.iter().map(|look| look.term).max();
        let first = before.or(self.looks.first()).map(|look| look.term);
        last.zip(first).map_or(0, |(last, first)| last - first)
    }

    /// Questions that were asked in this time of nodes that were there until the answer.
    fn there<'a>(
        &'a self,
        level: Level,
        away: &'a [Span],
        from: Duration,
        until: Duration,
    ) -> impl Iterator<Item = &'a Probe> {
        self.probes.iter().filter(move |probe| {
            probe.level == level
                && (from..until).contains(&probe.started)
                && !away
                    .iter()
                    .any(|span| span.node == probe.node && span.meets(probe.started, probe.ended))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// A local read: who was asked, from when to when, and how old the answer was said to be.
    fn probe(node: &str, started: u64, ended: u64, staleness: Option<u64>) -> Probe {
        Probe {
            node: node.to_owned(),
            level: Level::Local,
            started: ms(started),
            ended: ms(ended),
            answer: staleness.map(|staleness| Answer {
                found: true,
                staleness: Some(ms(staleness)),
            }),
        }
    }

    #[test]
    fn every_node_is_probed_at_a_bounded_total_rate() {
        for (text, nodes, per_second) in [
            (include_str!("../../../../cluster/local.toml"), 7, 140.0),
            (include_str!("../../../../cluster/national.toml"), 68, 179.0),
        ] {
            let topology = Topology::parse(text).unwrap().topology;
            let rates = schedule(&topology).map(|(_, _, every)| every.as_secs_f64().recip());
            assert_eq!(rates.sum::<f64>().round(), per_second);
            assert_eq!(schedule(&topology).count(), nodes);
        }
    }

    #[test]
    fn a_pause_runs_from_the_first_question_without_a_prompt_answer_to_the_next_with_one() {
        let seen = Seen {
            probes: vec![
                probe("a", 0, 1, Some(10)),
                probe("a", 100, 101, None),
                probe("b", 100, 101, Some(20)),
                probe("a", 150, 900, Some(700)), // answered, but late
                probe("a", 200, 1_000, None),
                probe("a", 950, 952, Some(30)),
                probe("b", 960, 962, Some(20)),
            ],
            looks: Vec::new(),
        };
        let pause = |away: &[Span], until| seen.longest_pause(Level::Local, away, ms(0), ms(until));
        assert_eq!(pause(&[], 2_000), ms(852));
        assert_eq!(pause(&[], 300), ms(200), "it had not ended by then");
        let away = [Span::new("a", ms(100), ms(940))];
        assert_eq!(pause(&away, 2_000), ms(0));
        assert_eq!(seen.staleness_max(&[], ms(0), ms(2_000)), Some(ms(700)));
        assert_eq!(seen.staleness_max(&away, ms(0), ms(2_000)), Some(ms(30)));
    }

    #[test]
    fn a_wait_ends_with_any_answer_however_slow() {
        let slow = (0..20).map(|it| probe("slow", it * 100, it * 100 + 400, Some(0)));
        let failing = [probe("a", 100, 101, None), probe("a", 900, 1_000, Some(0))];
        let seen = Seen {
            probes: slow.chain(failing).collect(),
            looks: Vec::new(),
        };
        let wait = |level, away: &[Span], until| seen.longest_wait(level, away, ms(0), ms(until));
        assert_eq!(wait(Level::Local, &[], 3_000), Some(ms(900)));
        assert_eq!(wait(Level::Local, &[], 800), Some(ms(700)));
        let away = [Span::new("a", ms(200), ms(850))];
        assert_eq!(wait(Level::Local, &away, 3_000), Some(ms(400)));
        assert_eq!(wait(Level::Linearizable, &[], 3_000), None);
    }

    #[test]
    fn a_voter_that_is_behind_does_not_bring_an_old_leader_back() {
        let look = |(at, term, leader): (u64, u64, Option<&str>)| Look {
            at: ms(at),
            term,
            leader: leader.map(str::to_owned),
        };
        let (old, new) = (Some("a"), Some("b"));
        let told = [
            (0, 3, old),
            (2, 3, old),
            (4, 4, None),
            (1, 4, None),
            (3, 4, new),
        ];
        let mut looks = Vec::from(told.map(look));
        keep_newest(&mut looks);
        let kept = Vec::from_iter(looks.iter().map(|it| it.at));
        assert_eq!(kept, [0, 1, 3].map(ms));
    }

    #[test]
    fn terms_are_counted_from_the_last_look_before() {
        let look = |at, term| Look {
            at: ms(at),
            term,
            leader: None,
        };
        let seen = Seen {
            probes: Vec::new(),
            looks: vec![look(0, 3), look(100, 4), look(300, 4), look(400, 6)],
        };
        assert_eq!(seen.terms_after(ms(200)), 2);
        assert_eq!(seen.terms_after(ms(500)), 0);
        assert_eq!(Seen::default().terms_after(ms(0)), 0);
    }
}
