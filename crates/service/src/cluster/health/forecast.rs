//! Says what a loss would stop, from what each node can reach and use. This is a pure function.
//!
//! Each loss is evaluated twice, with missing evidence read as good and as bad. What stops only in
//! the second reading is unknown.

mod elections;
mod services;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use banyan_domain::NodeId;
use banyan_topology::SurvivalGoal;
use banyan_wire::forecast::{effect, is_promised};
use banyan_wire::v1::{
    Certainty, ClusterService, Evidence, Forecast, LinkProbe, Loss, Probe, ProbeState, Stop,
    Verdict,
};

/// The cluster as its leader knows it.
#[derive(Clone, Debug)]
pub struct Table {
    /// The losses that the verdict is about.
    pub goal: SurvivalGoal,
    /// The current leader.
    pub leader: NodeId,
    /// One set of voters, or two in a joint membership.
    pub voter_sets: Vec<BTreeSet<NodeId>>,
    /// Every member.
    pub rows: BTreeMap<NodeId, Row>,
    /// Whether cards wait for the matcher.
    pub needs_matcher: bool,
}

/// One member.
#[derive(Clone, Debug)]
pub struct Row {
    /// Its name.
    pub name: String,
    /// Its site.
    pub site: String,
    /// Whether it takes part.
    pub standing: Standing,
    /// Its latest report, if that is recent.
    pub evidence: Option<Arc<Evidence>>,
}

/// Whether a member takes part in replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It leads, or receives the log.
    Replicates,
    /// It runs, but the leader cannot reach it. It can vote, but its log may be too short to lead.
    Behind,
    /// It is silent, or cannot store entries.
    Out,
}

/// The stops that break the survival goal or leave it unknown, each with its loss.
pub(crate) fn breaches(forecast: &Forecast) -> impl Iterator<Item = (Option<&Loss>, &Stop)> {
    let now = forecast
        .now
        .iter()
        .filter(|it| it.service() == ClusterService::Writes);
    let later = forecast.losses.iter().flat_map(|loss| {
        let promised = loss.stops.iter().filter(|stop| is_promised(loss, stop));
        promised.map(move |stop| (Some(loss), stop))
    });
    now.map(|stop| (None, stop)).chain(later)
}

/// `held`, or the first reason why the goal is not held or not known to be.
pub(crate) fn describe(forecast: &Forecast) -> String {
    let is_unknown = forecast.verdict() == Verdict::Unknown;
    let mut reasons =
        breaches(forecast).filter(|(_, it)| (it.certainty() == Certainty::Unknown) == is_unknown);
    let reason = match reasons.next() {
        None => return "held".to_owned(),
        Some((_, stop)) if is_unknown => return format!("unknown: {}", stop.cause),
        Some((None, stop)) => stop.cause.clone(),
        Some((Some(loss), stop)) => format!("losing {} {}", loss.lost, effect(stop)),
    };
    match reasons.count() {
        0 => format!("not held now: {reason}"),
        more => format!("not held now: {reason} (and {more} more)"),
    }
}

fn is_same(one: &Stop, other: &Stop) -> bool {
    one.service == other.service && one.node == other.node
}

fn implies(known: &Stop, stop: &Stop) -> bool {
    known.certainty() == Certainty::Certain && is_same(known, stop)
}

impl Table {
    /// The voters of all sets.
    pub(crate) fn voters(&self) -> impl Iterator<Item = (NodeId, &Row)> + Clone {
        let rows = self.rows.iter().map(|(id, row)| (*id, row));
        rows.filter(|(id, _)| self.votes(*id))
    }

    /// This table with some members counted as down.
    pub(crate) fn without(&self, down: &BTreeSet<NodeId>) -> Self {
        let mut table = self.clone();
        for (_, row) in table.rows.iter_mut().filter(|it| down.contains(it.0)) {
            row.standing = Standing::Out;
        }
        table
    }

    fn votes(&self, node: NodeId) -> bool {
        self.voter_sets.iter().any(|set| set.contains(&node))
    }

    pub(crate) fn name(&self, node: NodeId) -> &str {
        self.rows
            .get(&node)
            .map_or("a former member", |it| &it.name)
    }

    pub(crate) fn evidence(&self, node: NodeId) -> Option<&Evidence> {
        self.rows.get(&node)?.evidence.as_deref()
    }

    pub(crate) fn link(&self, from: NodeId, to: NodeId) -> Option<&LinkProbe> {
        let links = &self.evidence(from)?.links;
        links.iter().find(|it| it.node_id == to.get())
    }

    /// The leader, and then the voters.
    fn leader_first(&self) -> impl Iterator<Item = NodeId> {
        std::iter::once(self.leader).chain(self.voters().map(|it| it.0))
    }

    /// The sites at which any voter stores images, in the leader's order of preference.
    fn image_sites(&self) -> Vec<&str> {
        let nodes = self.leader_first();
        let mut sites = Vec::new();
        for store in nodes
            .filter_map(|it| self.evidence(it))
            .flat_map(|it| &it.image_stores)
        {
            if !sites.contains(&store.site.as_str()) {
                sites.push(store.site.as_str());
            }
        }
        sites
    }

    /// Predicts the loss of each site that has a voter or an image store, and of each voter if that
    /// is the goal. Losing a province stops only that province.
    #[must_use]
    pub fn forecast(&self) -> Forecast {
        let now = self.stops(&BTreeSet::new(), None);
        let loss = |lost: &str, covered, nodes: BTreeSet<NodeId>, site| {
            let mut stops = self.stops(&nodes, site);
            stops.retain(|stop| !now.iter().any(|known| implies(known, stop)));
            Loss {
                lost: lost.to_owned(),
                covered,
                stops,
            }
        };
        let mut sites = BTreeSet::from_iter(self.voters().map(|(_, row)| row.site.as_str()));
        sites.extend(self.image_sites());
        let mut losses = Vec::from_iter(sites.into_iter().map(|site| {
            let nodes = self.rows.iter().filter(|(_, row)| row.site == site);
            let covered = self.goal == SurvivalGoal::Site;
            loss(site, covered, nodes.map(|it| *it.0).collect(), Some(site))
        }));
        if self.goal == SurvivalGoal::Node {
            let voters = self.voters();
            losses.extend(voters.map(|(id, row)| loss(&row.name, true, [id].into(), None)));
        }
        let mut forecast = Forecast {
            verdict: 0,
            now,
            losses,
        };
        let is_known = |stop: &Stop| stop.certainty() != Certainty::Unknown;
        let worst = breaches(&forecast).map(|(_, stop)| is_known(stop)).max();
        forecast.set_verdict(match worst {
            Some(true) => Verdict::NotHeld,
            Some(false) => Verdict::Unknown,
            None => Verdict::Held,
        });
        forecast
    }

    /// Everything that would not work without these nodes and, if one is named, a site's image
    /// store.
    #[must_use]
    pub fn stops(&self, lost: &BTreeSet<NodeId>, lost_site: Option<&str>) -> Vec<Stop> {
        let [mut stops, doubts] = [true, false].map(|is_hopeful| {
            let outage = Outage {
                table: self,
                lost,
                lost_site,
                is_hopeful,
            };
            outage.stops()
        });
        for mut doubt in doubts {
            if !stops.iter().any(|it| is_same(it, &doubt)) {
                doubt.set_certainty(Certainty::Unknown);
                stops.push(doubt);
            }
        }
        stops
    }

    /// The voters that could not lead now, or under which a service would stop that works now.
    #[must_use]
    pub fn worse_leaders(&self) -> BTreeSet<NodeId> {
        let lost = BTreeSet::new();
        let outage = Outage {
            table: self,
            lost: &lost,
            lost_site: None,
            is_hopeful: true,
        };
        let (voters, now) = (
            BTreeSet::from_iter(outage.survivors()),
            outage.services(&[self.leader]),
        );
        // A province that loses its line to the leader still writes through a relay.
        let is_new = |stop: &Stop| {
            stop.service() != ClusterService::Replication && !now.iter().any(|it| is_same(it, stop))
        };
        let is_worse = |node: &NodeId| {
            !outage.can_lead(*node, &voters) || outage.services(&[*node]).iter().any(is_new)
        };
        voters.iter().copied().filter(is_worse).collect()
    }
}

/// `Err` names what is broken.
type Works = Result<(), String>;

/// One loss, under one reading of the missing evidence.
struct Outage<'a> {
    table: &'a Table,
    lost: &'a BTreeSet<NodeId>,
    lost_site: Option<&'a str>,
    is_hopeful: bool,
}

impl Outage<'_> {
    fn stops(&self) -> Vec<Stop> {
        let (leaders, writes) = self.leaders();
        let mut stops = Vec::from_iter(writes);
        if !leaders.is_empty() {
            stops.extend(self.services(&leaders));
        }
        for node in self.lost {
            let restart = self
                .table
                .evidence(*node)
                .and_then(|it| it.restart.as_ref());
            if let Some(probe) = restart.filter(|it| it.state() == ProbeState::Fails) {
                stops.push(Stop {
                    node: self.table.name(*node).to_owned(),
                    ..stop(ClusterService::Restart, true, probe.cause.clone())
                });
            }
        }
        stops
    }

    /// The voters that still run.
    fn survivors(&self) -> impl Iterator<Item = NodeId> {
        let voters = self.table.voters();
        let running = voters.filter(|(_, row)| row.standing != Standing::Out);
        running.map(|it| it.0).filter(|id| !self.lost.contains(id))
    }

    fn standing(&self, node: NodeId) -> Standing {
        let row = self.table.rows.get(&node);
        row.map_or(Standing::Out, |it| it.standing)
    }

    /// Judges a probe by which `node` tried to do `action`.
    fn probe(&self, node: NodeId, probe: Option<&Probe>, action: impl Fn() -> String) -> Works {
        let name = self.table.name(node);
        match probe.map(|it| (it.state(), &it.cause)) {
            Some((ProbeState::Works, _)) => Ok(()),
            Some((ProbeState::Fails, cause)) => {
                Err(format!("{name} cannot {} ({cause})", action()))
            }
            Some((ProbeState::NotConfigured, _)) => {
                Err(format!("{name} is not configured to {}", action()))
            }
            Some((ProbeState::Unspecified, _)) | None => self.unknown(node, action),
        }
    }

    fn unknown(&self, node: NodeId, action: impl Fn() -> String) -> Works {
        if self.is_hopeful {
            return Ok(());
        }
        let name = self.table.name(node);
        Err(format!(
            "{name} has not reported whether it can {}",
            action()
        ))
    }

    /// Whether calls from one running member reach another. For the leader, replication is the proof.
    fn link(&self, from: NodeId, to: NodeId) -> Works {
        let action = || format!("reach {}", self.table.name(to));
        let probe = self.table.link(from, to).and_then(|it| it.probe.as_ref());
        match self.standing(to) {
            _ if from == to => Ok(()),
            Standing::Out => Err(format!(
                "{} is down or cannot store entries",
                self.table.name(to)
            )),
            Standing::Replicates if from == self.table.leader => Ok(()),
            Standing::Behind if from == self.table.leader => {
                self.probe(from, probe, action)?;
                Err(format!("{} cannot {}", self.table.name(from), action()))
            }
            Standing::Replicates | Standing::Behind => self.probe(from, probe, action),
        }
    }
}

fn stop(service: ClusterService, is_certain: bool, cause: String) -> Stop {
    let certainty = match is_certain {
        true => Certainty::Certain,
        false => Certainty::Possible,
    };
    Stop {
        service: service.into(),
        certainty: certainty.into(),
        cause,
        ..Stop::default()
    }
}

/// Joins causes, each once.
fn join(causes: impl IntoIterator<Item = String>) -> String {
    let causes = Vec::from_iter(causes);
    let parts = causes.iter().flat_map(|it| it.split("; "));
    let mut seen = BTreeSet::new();
    Vec::from_iter(parts.filter(|it| seen.insert(*it))).join("; ")
}
