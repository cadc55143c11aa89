//! What works under each voter that may lead after a loss.

use banyan_domain::NodeId;
use banyan_wire::v1::{Certainty, ClusterService, Evidence, Probe, ProbeState, Stop, StoreProbe};

use super::{Outage, Standing, Works, join, stop};
use crate::cluster::health::repository::is_elsewhere;
use crate::cluster::health::stores::{store_of, unshared};

/// Each image is stored at so many sites.
const COPIES: usize = 2;

impl Outage<'_> {
    pub(super) fn services(&self, leaders: &[NodeId]) -> Vec<Stop> {
        let mut stops = Vec::new();
        let sites = self.table.image_sites();
        if !sites.is_empty() {
            stops.extend(self.under(leaders, |leader| self.images(leader, &sites)));
            stops.extend(self.under(leaders, |leader| self.uploads(leader, &sites)));
        }
        stops.extend(self.documents());
        stops.extend(self.backups(&sites));
        if self.table.needs_matcher {
            stops.extend(self.under(leaders, |leader| {
                let probe = self
                    .table
                    .evidence(leader)
                    .and_then(|it| it.matcher.as_ref());
                let cause = self
                    .probe(leader, probe, || "reach the matcher".into())
                    .err()?;
                Some(stop(ClusterService::Matching, true, cause))
            }));
        }
        for (&node, row) in &self.table.rows {
            if !self.table.votes(node) && !self.lost.contains(&node) {
                stops.extend(self.under(leaders, |leader| {
                    Some(Stop {
                        node: row.name.clone(),
                        ..stop(
                            ClusterService::Replication,
                            true,
                            self.link(leader, node).err()?,
                        )
                    })
                }));
            }
        }
        stops
    }

    /// Combines the outcomes under the possible leaders.
    fn under(&self, leaders: &[NodeId], outcome: impl Fn(NodeId) -> Option<Stop>) -> Option<Stop> {
        let stops = Vec::from_iter(leaders.iter().filter_map(|it| outcome(*it)));
        let mut combined = stops.first()?.clone();
        if stops.len() < leaders.len() || stops.iter().any(|it| it.certainty != combined.certainty)
        {
            combined.set_certainty(Certainty::Possible);
        }
        combined.cause = join(stops.into_iter().map(|it| it.cause));
        Some(combined)
    }

    /// Whether a voter can use the storage that `writer` uses. An empty site is the repository.
    fn store(&self, node: NodeId, site: &str, writer: NodeId) -> Works {
        let place = || match site {
            "" => "the backup repository".to_owned(),
            site => format!("image store {site}"),
        };
        let action = || format!("use {}", place());
        if self.lost_site == Some(site) {
            return Err(format!("{} is lost", place()));
        }
        let Some(evidence) = self.table.evidence(node) else {
            return self.unknown(node, action);
        };
        let (name, other) = (self.table.name(node), self.table.name(writer));
        let Some(store) = store_of(evidence, site) else {
            return Err(format!("{name} is not configured to {}", action()));
        };
        self.probe(node, store.probe.as_ref(), action)?;
        let written = self
            .table
            .evidence(writer)
            .and_then(|it| store_of(it, site));
        let (id, location) = (writer.get(), &store.location);
        let is_missing = store.missing_node_ids.contains(&id);
        if is_missing && written.is_some_and(|it| is_elsewhere(store, it)) {
            // The voter would take its backups in the repository that it was given.
            Ok(())
        } else if is_missing {
            Err(format!(
                "{name} does not find what {other} wrote to {} ({location})",
                place()
            ))
        } else if store.unreadable_node_ids.contains(&id) {
            Err(format!(
                "the keys of {name} cannot read what {other} wrote to {}",
                place()
            ))
        } else if node == writer || store.read_node_ids.contains(&id) {
            Ok(())
        } else if written.is_none_or(|it| is_in(it.probe.as_ref(), ProbeState::Fails)) {
            // The writer stores nothing there, so the voter's own write is all that can be proved.
            Ok(())
        } else {
            self.unknown(node, || format!("read what {other} wrote to {}", place()))
        }
    }

    /// Why no other voter shares a voter's store at a site.
    fn unshared(&self, node: NodeId, site: &str) -> Option<String> {
        let voters = self.table.voters().filter(|(id, _)| *id != node);
        let others = voters.filter_map(|(_, row)| Some((&*row.name, row.evidence.as_deref()?)));
        unshared(node, self.table.name(node), site, others)
    }

    /// Whether a voter can read a site's images. They are in the storage that voters share, which
    /// need not be what the current leader sees.
    fn readable(&self, node: NodeId, site: &str) -> Works {
        let store = |node| store_of(self.table.evidence(node)?, site);
        let keeper = self.table.leader_first().find(|it| {
            let works = store(*it).is_some_and(|it| is_in(it.probe.as_ref(), ProbeState::Works));
            works && self.unshared(*it, site).is_none()
        });
        let writer = keeper.unwrap_or(self.table.leader);
        if self.lost_site == Some(site) || !store(node).is_some_and(|it| it.is_read_only) {
            self.store(node, site, writer)?;
        }
        if let Some(cause) = self.unshared(node, site).filter(|_| node != writer) {
            return Err(cause);
        }
        match store(writer).is_some_and(|it| it.emptied_ms > 0) {
            true => Err(format!("image store {site} was emptied")),
            false => Ok(()),
        }
    }

    /// An image is lost with any two stores, and most images are in the two preferred ones.
    fn images(&self, leader: NodeId, sites: &[&str]) -> Option<Stop> {
        let stores = Vec::from_iter(sites.iter().map(|site| self.readable(leader, site)));
        // A read falls back to the repository, which has most images.
        let backups = self.table.evidence(leader).and_then(repository);
        let has_fallback = backups.is_some_and(|it| is_in(it.probe.as_ref(), ProbeState::Works));
        let is_certain = stores.iter().take(COPIES).all(Result::is_err) && !has_fallback;
        let causes = Vec::from_iter(stores.into_iter().filter_map(Result::err));
        if causes.len() >= COPIES {
            return Some(stop(ClusterService::Images, is_certain, join(causes)));
        }
        // Images may be encrypted with any key that the current leader or most voters have.
        let keys = |node| {
            let mut keys = self.table.evidence(node)?.keys.iter();
            Some(&keys.find(|it| it.name == "images")?.accepted)
        };
        let rings = Vec::from_iter(self.table.voters().filter_map(|(id, _)| keys(id)));
        let is_common =
            |key: &&String| 2 * rings.iter().filter(|it| it.contains(key)).count() > rings.len();
        let common = rings.iter().copied().flatten().filter(is_common);
        let mut in_use = keys(self.table.leader).into_iter().flatten().chain(common);
        let own = keys(leader)?;
        let lacking = in_use.find(|it| !own.contains(it))?;
        let cause = format!("{} lacks image key {lacking}", self.table.name(leader));
        Some(stop(ClusterService::Images, false, cause))
    }

    fn uploads(&self, leader: NodeId, sites: &[&str]) -> Option<Stop> {
        let writable = |site: &&str| {
            // A leader refuses a store that no other voter shares, whatever its keys can read.
            self.store(leader, site, leader)?;
            self.unshared(leader, site).map_or(Ok(()), Err)
        };
        let causes = Vec::from_iter(sites.iter().filter_map(|site| writable(site).err()));
        let standing = sites
            .iter()
            .filter(|it| Some(**it) != self.lost_site)
            .count();
        if standing < COPIES {
            let cause = format!("it leaves {standing} image store, and each image needs {COPIES}");
            return Some(Stop {
                by_design: true,
                ..stop(ClusterService::Uploads, true, cause)
            });
        }
        (sites.len() - causes.len() < COPIES)
            .then(|| stop(ClusterService::Uploads, true, join(causes)))
    }

    /// Any voter with a usable key can issue documents.
    fn documents(&self) -> Option<Stop> {
        let probe = |node| self.table.evidence(node)?.document_key.as_ref();
        self.table
            .voters()
            .find(|(id, _)| is_configured(probe(*id)))?;
        self.at_any_voter(ClusterService::Documents, |node| {
            self.probe(node, probe(node), || "sign documents".into())
        })
    }

    /// Any voter that shares the repository can archive and take backups. It must also read the
    /// images that are not there yet.
    fn backups(&self, sites: &[&str]) -> Option<Stop> {
        let nodes = self.table.leader_first();
        let stores = nodes.filter_map(|id| Some((id, repository(self.table.evidence(id)?)?)));
        let stores = Vec::from_iter(stores);
        let works = |it: &StoreProbe| is_in(it.probe.as_ref(), ProbeState::Works);
        let fails = |it: &StoreProbe| is_in(it.probe.as_ref(), ProbeState::Fails);
        let writer = stores.iter().find(|(_, it)| works(it) && it.written_ms > 0);
        // Before the first backup there is nothing to stop.
        let (writer, _) = writer.or_else(|| stores.iter().find(|(_, it)| fails(it)))?;
        let shares = |node| self.store(node, "", *writer);
        let copies_images = |node| {
            shares(node)?;
            let unreadable = self.images(node, sites).filter(|_| !sites.is_empty());
            unreadable.map_or(Ok(()), |it| Err(it.cause))
        };
        self.at_any_voter(ClusterService::Backups, shares)
            .or_else(|| {
                let cause = self
                    .at_any_voter(ClusterService::Backups, copies_images)?
                    .cause;
                Some(stop(ClusterService::Backups, false, cause))
            })
    }

    fn at_any_voter(
        &self,
        service: ClusterService,
        works: impl Fn(NodeId) -> Works,
    ) -> Option<Stop> {
        let current = self
            .survivors()
            .filter(|it| self.standing(*it) == Standing::Replicates);
        let causes: Option<Vec<String>> = current.map(|it| works(it).err()).collect();
        Some(stop(service, true, join(causes?)))
    }
}

fn repository(evidence: &Evidence) -> Option<&StoreProbe> {
    evidence.repository.as_ref()
}

fn is_in(probe: Option<&Probe>, state: ProbeState) -> bool {
    probe.is_some_and(|it| it.state() == state)
}

fn is_configured(probe: Option<&Probe>) -> bool {
    is_in(probe, ProbeState::Works) || is_in(probe, ProbeState::Fails)
}
