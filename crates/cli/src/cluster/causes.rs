//! Finds the faults that explain other findings, and folds those. Only text is folded: JSON lists
//! every finding, and a folded one still fails its check.

use std::collections::BTreeSet;

use super::findings::{Finding, NO_ANSWER, merged, names};
use super::observe::Observation;

/// A condition, and the subjects that it must have if any are given.
type Pattern = (&'static str, &'static [&'static str]);

/// Conditions that are causes, and what follows from each. An earlier cause may fold a later one.
const RULES: [(&[&str], &[Pattern]); 5] = [
    (
        &["backup_conflict"],
        &[
            ("repository_unusable", &[]),
            ("backups_stopped", &[]),
            ("job_failing", REPOSITORY_JOBS),
        ],
    ),
    (
        &["repository_unusable"],
        &[
            ("backups_stopped", &[]),
            ("backup_stale", &[]),
            ("archive_stalled", &[]),
            ("job_failing", REPOSITORY_JOBS),
        ],
    ),
    (
        &[STORE_UNUSABLE, "image_store_emptied"],
        &[
            ("service_stopped", &["images", "uploads"]),
            ("job_failing", &["card-images", "image-restore"]),
        ],
    ),
    (
        &["matcher_unreachable"],
        &[
            ("service_stopped", &["matching"]),
            ("job_failing", &["screening"]),
        ],
    ),
    (
        &["document_key_unusable"],
        &[("service_stopped", &["documents"])],
    ),
];
const REPOSITORY_JOBS: &[&str] = &[
    "archive",
    "backup",
    "backup-check",
    "backup-merge",
    "backup-prune",
    "backup-verify",
    "access-restore",
    "image-restore",
];
/// What a node reports while it reaches no leader.
const WITHOUT_LEADER: &[Pattern] = &[
    ("stale", &[]),
    ("staleness_unknown", &[]),
    ("no_quorum", &[]),
    ("writes_relayed", &[]),
    ("outbox_delayed", &[]),
    ("job_failing", &["access-ship", "log-check", "outbox"]),
];
/// Why a running node may be cut off, by its own report.
const OWN_CAUSES: [&str; 4] = [
    "address_mismatch",
    "loopback_address",
    "certificate_expired",
    "disk_full",
];
const STORE_UNUSABLE: &str = "image_store_unusable";
const SILENT: &str = "member_silent";

/// Returns one line for each cause, and marks the findings that these lines account for.
pub(super) fn fold(seen: &Observation, findings: &mut [Finding]) -> Vec<String> {
    let mut folder = Folder {
        seen,
        findings,
        causes: Vec::new(),
    };
    folder.down();
    if seen.leader().is_some() {
        folder.cut_off();
        folder.links();
    }
    for (causes, effects) in RULES {
        folder.apply(causes, effects);
    }
    folder.causes
}

struct Folder<'a> {
    seen: &'a Observation,
    findings: &'a mut [Finding],
    causes: Vec<String>,
}

impl Finding {
    fn matches(&self, patterns: &[Pattern]) -> bool {
        patterns.iter().any(|(name, subjects)| {
            self.condition == *name
                && (subjects.is_empty() || subjects.iter().any(|it| self.concerns(it)))
        })
    }

    fn concerns(&self, subject: &str) -> bool {
        self.subjects.iter().any(|it| it == subject)
    }

    fn is_link_of(&self, member: &str) -> bool {
        self.condition == "link_broken" && self.concerns(member)
    }

    fn is_silence_of(&self, member: &str) -> bool {
        self.condition == SILENT && self.detail == member
    }
}

impl Folder<'_> {
    fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|it| !it.is_folded)
    }

    /// Folds the open findings that match, and returns them.
    fn take(&mut self, matches: impl Fn(&Finding) -> bool) -> Vec<Finding> {
        let open = self.findings.iter_mut().filter(|it| !it.is_folded);
        let taken = open.filter(|it| matches(it)).map(|it| {
            it.is_folded = true;
            it.clone()
        });
        taken.collect()
    }

    /// The nodes that answer neither this client nor, if there is one, the leader.
    fn down_nodes(&self) -> BTreeSet<String> {
        let (nodes, leader) = (self.seen.nodes(), self.seen.leader());
        let named = self.open().filter_map(|it| match &*it.condition {
            SILENT => Some(&it.detail),
            NO_ANSWER if leader.is_none() => Some(&it.node),
            _ => None,
        });
        let named = named.chain(&self.seen.unheard);
        let down = named.filter(|name| nodes.iter().all(|it| it.node != **name));
        down.cloned().collect()
    }

    /// Folds the nodes that are down, by site where a site has lost more than one node or store.
    fn down(&mut self) {
        let (mut down, seen) = (self.down_nodes(), self.seen);
        if !down.is_empty() && seen.leader().is_none() {
            self.take(|it| it.matches(WITHOUT_LEADER));
        }
        let speaker = seen.leader().or_else(|| seen.nodes().pop());
        let members = speaker.map_or(&[][..], |it| &it.members);
        for site in BTreeSet::from_iter(members.iter().map(|it| &it.site)) {
            let here = members.iter().filter(|it| it.site == *site);
            let here = Vec::from_iter(here.map(|it| it.node.clone()));
            if !here.iter().all(|it| down.contains(it)) {
                continue;
            }
            let store = self.take(|it| it.condition == STORE_UNUSABLE && it.concerns(site));
            if here.len() > 1 || !store.is_empty() {
                down.retain(|it| !here.contains(it));
                let store = (!store.is_empty()).then_some(" and its image store");
                let (nodes, store) = (names(&here), store.unwrap_or_default());
                self.name_down(&here, &format!("site {site} is down ({nodes}{store})"));
            }
        }
        let rest = Vec::from_iter(down);
        match rest.len() {
            0 => {}
            1 => self.name_down(&rest, &format!("{} does not respond", names(&rest))),
            _ => self.name_down(&rest, &format!("{} do not respond", names(&rest))),
        }
    }

    fn name_down(&mut self, nodes: &[String], text: &str) {
        let taken = self.take(|it| {
            nodes.iter().any(|node| {
                it.is_silence_of(node)
                    || it.is_link_of(node)
                    || it.node == *node && (it.condition == NO_ANSWER || it.matches(WITHOUT_LEADER))
            })
        });
        let reason = taken.iter().find(|it| it.condition == NO_ANSWER);
        let reason = reason.map(|it| format!(": {}", it.detail));
        let reason = reason.unwrap_or_default();
        self.causes
            .push(format!("{text}{reason} (docs/runbooks/node-down.md)"));
    }

    /// Returns whether a node itself reports why others cannot reach it.
    fn name_own_cause(&mut self, node: &str) -> bool {
        let own = self.take(|it| it.node == node && OWN_CAUSES.contains(&&*it.condition));
        self.causes.extend(merged(&own));
        !own.is_empty()
    }

    /// Folds the running members that the leader does not reach.
    fn cut_off(&mut self) {
        let nodes = self.open().filter_map(|finding| {
            let is_stale = finding.matches(&[("stale", &[]), ("staleness_unknown", &[])]);
            match finding.condition == SILENT {
                true => Some(finding.detail.clone()),
                false => (is_stale && self.open().any(|it| it.is_link_of(&finding.node)))
                    .then(|| finding.node.clone()),
            }
        });
        let (mut unexplained, mut link) = (Vec::new(), None);
        for node in BTreeSet::from_iter(nodes) {
            let is_explained = self.name_own_cause(&node);
            let links = self.take(|it| it.is_link_of(&node));
            self.take(|it| {
                it.is_silence_of(&node) || it.node == node && it.matches(WITHOUT_LEADER)
            });
            if !is_explained {
                link = link.or(links.into_iter().next());
                unexplained.push(node);
            }
        }
        if !unexplained.is_empty() {
            let why = match link {
                Some(link) => format!(": {} ({})", link.detail, link.runbook),
                None => "; check the network and the disk (docs/runbooks/partition.md)".into(),
            };
            let (nodes, verb) = (
                names(&unexplained),
                if unexplained.len() == 1 {
                    "runs"
                } else {
                    "run"
                },
            );
            self.causes.push(format!(
                "{nodes} {verb} without contact with the leader{why}"
            ));
        }
    }

    /// Folds the remaining broken links under the members that have the most of them.
    fn links(&mut self) {
        loop {
            let links = self.open().filter(|it| it.condition == "link_broken");
            let ends = Vec::from_iter(links.flat_map(|it| &it.subjects));
            let count = |node: &String| ends.iter().filter(|it| **it == node).count();
            let most = ends.iter().copied().max_by_key(|it| count(it));
            let Some(node) = most.filter(|it| count(it) > 1).cloned() else {
                return;
            };
            let links = self.take(|it| it.is_link_of(&node));
            if self.name_own_cause(&node) {
                continue;
            }
            let peers = links.iter().flat_map(|it| &it.subjects);
            let peers = Vec::from_iter(BTreeSet::from_iter(peers.filter(|it| **it != node)));
            self.causes.extend(links.first().map(|first| {
                let (peers, detail, runbook) = (names(&peers), &first.detail, &first.runbook);
                format!("links between {node} and {peers} are broken: {detail} ({runbook})")
            }));
        }
    }

    /// Folds an effect at a node that has the cause, or anywhere once a whole service has stopped.
    fn apply(&mut self, causes: &[&str], effects: &[Pattern]) {
        let is_cause = |it: &Finding| causes.contains(&&*it.condition);
        let affected = self.findings.iter().filter(|it| is_cause(it));
        let affected = BTreeSet::from_iter(affected.map(|it| it.node.clone()));
        if affected.is_empty() {
            return;
        }
        let found = self.take(is_cause);
        self.causes.extend(merged(&found));
        let is_stop =
            |it: &Finding| matches!(&*it.condition, "backups_stopped" | "service_stopped");
        let has_stopped = self.open().any(|it| is_stop(it) && it.matches(effects));
        self.take(|it| it.matches(effects) && (has_stopped || affected.contains(&it.node)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::findings::{findings, lines};
    use crate::cluster::observe::tests::cluster;

    /// Each fact is a node and its condition, or `down`. Returns the causes and the other lines.
    fn printed(facts: &str) -> [Vec<String>; 2] {
        let mut seen = cluster();
        for fact in facts.split(", ") {
            match fact.split_once(' ').unwrap() {
                (node, "down") => seen.stop(node),
                (node, condition) => seen.add(node, condition),
            }
        }
        let mut all = findings(&seen, true);
        [fold(&seen, &mut all), lines(&all)]
    }

    #[test]
    fn one_fault_is_one_cause() {
        for (facts, cause, rest) in [
            (
                "n2 down, n1 member_silent n2, n1 link_broken n3 n2, n1 survival_at_risk",
                "n2 does not respond: refused",
                None,
            ),
            (
                "n1 down, n2 down, n3 stale 4s, n4 stale 5s, n4 job_failing access-ship",
                "site a is down (n1, n2): refused",
                None,
            ),
            (
                "n3 down, n1 member_silent n3, n1 image_store_unusable b, \
                 n2 image_store_unusable b, n1 service_stopped uploads",
                "site b is down (n3 and its image store): refused",
                Some("service_stopped (uploads); see the cause above"),
            ),
            (
                "n1 repository_unusable gone, n2 repository_unusable gone, n1 backups_stopped, \
                 n2 job_failing backup-check, n4 job_failing archive",
                "n1, n2: repository_unusable: gone",
                Some("backups_stopped; see the cause above"),
            ),
            (
                "n4 stale, n4 writes_relayed, n1 link_broken n1 n4, n1 link_broken n4 n1",
                "n4 runs without contact with the leader: n1 n4",
                None,
            ),
            (
                "n4 address_mismatch, n4 stale, n1 member_silent n4",
                "n4: address_mismatch",
                None,
            ),
            (
                "n4 address_mismatch, n1 link_broken n1 n4, n1 link_broken n2 n4",
                "n4: address_mismatch",
                None,
            ),
            (
                "n1 link_broken n2 n4, n1 link_broken n4 n2, n1 link_broken n3 n4",
                "links between n4 and n2, n3 are broken",
                None,
            ),
        ] {
            let [causes, lines] = printed(facts);
            assert!(
                causes.len() == 1 && causes[0].starts_with(cause),
                "{causes:?}"
            );
            assert_eq!(lines, Vec::from_iter(rest), "{facts}");
        }
    }

    #[test]
    fn a_finding_that_the_cause_does_not_explain_keeps_its_line() {
        for other in [
            "n3 job_failing archive",
            "n2 job_failing scrub",
            "n1 service_stopped documents",
            "n3 stale",
            "n1 link_broken n2 n3",
            "n3 down",
        ] {
            let facts = format!(
                "n2 repository_unusable, n2 job_failing archive, n4 down, n1 member_silent n4, {other}"
            );
            let [causes, lines] = printed(&facts);
            assert_eq!((causes.len(), lines.len()), (2, 1), "{other}");
            assert!(lines[0].starts_with(&other[..2]), "{lines:?}");
        }
    }
}
