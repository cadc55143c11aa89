//! Who could lead after a loss.

use std::collections::BTreeSet;

use banyan_domain::NodeId;
use banyan_topology::survival::majority;
use banyan_wire::v1::{ClusterService, Stop};

use super::{Outage, Standing, join, stop};

impl Outage<'_> {
    /// The voters that may lead afterwards, and why writes would or might stop.
    pub(super) fn leaders(&self) -> (Vec<NodeId>, Option<Stop>) {
        let (leader, survivors) = (self.table.leader, BTreeSet::from_iter(self.survivors()));
        if survivors.contains(&leader) && self.can_lead(leader, &survivors) {
            return (vec![leader], None);
        }
        let current = survivors.iter().copied();
        let current =
            Vec::from_iter(current.filter(|it| self.standing(*it) == Standing::Replicates));
        // A voter that the leader cannot reach may still have every entry, but nothing relies on it.
        let mut leaders = Vec::from_iter(survivors.iter().copied());
        leaders.retain(|it| self.can_lead(*it, &survivors));
        // A voter refuses a candidate whose log is shorter than its own. So suppose that the longest
        // log is at a voter that cannot lead, which takes its vote from all others, and repeat.
        let mut voting = survivors.clone();
        let hopeless = |voting: &BTreeSet<NodeId>| {
            let mut left = current.iter().filter(|it| voting.contains(it));
            left.find(|it| !self.can_lead(**it, voting)).copied()
        };
        while let Some(longest) = hopeless(&voting) {
            voting.remove(&longest);
        }
        let is_safe = current.iter().any(|it| voting.contains(it));
        let writes = (!is_safe).then(|| {
            let cause = self.why_no_leader(&survivors);
            stop(ClusterService::Writes, leaders.is_empty(), cause)
        });
        (leaders, writes)
    }

    /// Whether a voter reaches a majority of each set, and enough of them confirm its clock.
    pub(super) fn can_lead(&self, candidate: NodeId, voting: &BTreeSet<NodeId>) -> bool {
        self.table.voter_sets.iter().all(|set| {
            let reached = set.iter().filter(|it| self.link(candidate, **it).is_ok());
            let reached = Vec::from_iter(reached.filter(|it| !self.lost.contains(it)));
            let votes = reached.iter().filter(|it| voting.contains(it)).count();
            let differ = reached
                .iter()
                .filter(|it| self.clock_differs(candidate, ***it));
            let differ = differ.count();
            let agree = reached.len() - differ;
            votes >= majority(set.len()) && 2 * agree >= set.len() && agree > differ
        })
    }

    fn clock_differs(&self, from: NodeId, to: NodeId) -> bool {
        let link = self.table.link(from, to);
        link.is_some_and(|it| it.clock_differs)
    }

    fn why_no_leader(&self, survivors: &BTreeSet<NodeId>) -> String {
        for set in &self.table.voter_sets {
            let (left, needed) = (set.intersection(survivors).count(), majority(set.len()));
            if left < needed && self.lost.is_empty() {
                return "the live voters are not a majority".to_owned();
            } else if left < needed {
                let out = set
                    .iter()
                    .filter(|it| !survivors.contains(it) && !self.lost.contains(it));
                let out = out.map(|it| {
                    format!("; {} is down or cannot store entries", self.table.name(*it))
                });
                return format!(
                    "it leaves {left} live voter(s), {needed} are needed{}",
                    String::from_iter(out)
                );
            }
        }
        let mut causes = Vec::new();
        for (&from, &to) in survivors
            .iter()
            .flat_map(|a| survivors.iter().map(move |b| (a, b)))
        {
            causes.extend(self.link(from, to).err());
            if self.clock_differs(from, to) {
                let [one, other] = [from.min(to), from.max(to)].map(|it| self.table.name(it));
                causes.push(format!("the clocks of {one} and {other} differ"));
            }
            if self.standing(to) == Standing::Behind {
                causes.extend(self.link(self.table.leader, to).err());
            }
        }
        join(causes)
    }
}
