//! Evaluates the health checks.

use banyan_consensus::{ClockVerdict, DiskSpace, Role, Status};
use banyan_domain::View as _;
use banyan_wire::v1::OutboxStatus;

use super::evidence::{failure, plain};
use super::{Check, Health};
use crate::Service;
use crate::cluster::time::Times;

const EXPIRY_WARNING_SECONDS: i64 = 30 * 86_400;
/// With less room than this, the journal cannot take an ordinary access record.
const JOURNAL_ROOM_MIN_BYTES: u64 = 1_024;
const OUTBOX_DELAY_SECONDS: u64 = 3_600;
const REPAIR_WARNING_MS: u64 = 7 * 86_400_000;

/// The safeguards that a node's configuration explicitly goes without.
#[derive(Clone, Copy, Debug, Default)]
pub struct Waivers {
    /// `encryption.plain_text`.
    pub plain_text: bool,
    /// `backup.declined`.
    pub backups: bool,
}

impl Service {
    /// Sets the safeguards whose absence is not critical.
    #[must_use]
    pub fn with_waivers(mut self, waivers: Waivers) -> Self {
        self.waivers = waivers;
        self
    }

    /// This node's current health. A leader also reports conditions of the cluster.
    #[must_use]
    pub fn health(&self) -> Health {
        let status = self.consensus.status();
        let mut health = self.health_of(&status);
        if let Some(assessment) = self.assessment(&status) {
            self.check_writes(&status, &mut health);
            self.check_members(&status, &mut health);
            self.check_subscriptions(&mut health);
            self.check_drills(&mut health);
            if self.lacks_backups() {
                let advice = "set backup.url, or backup.declined = true";
                health.add(Check::BACKUPS_MISSING, advice);
            }
            health
                .conditions
                .extend_from_slice(&assessment.health.conditions);
        }
        health
    }

    /// The conditions of this node alone.
    pub(super) fn own_health(&self) -> Health {
        self.health_of(&self.consensus.status())
    }

    fn health_of(&self, status: &Status) -> Health {
        let mut health = Health {
            role: status.role,
            conditions: Vec::new(),
        };
        self.check_replica(status, &mut health);
        self.check_resources(&mut health);
        self.check_backups(&mut health);
        self.check_probes(status, &mut health);
        check_outbox(&self.outbox_status(None), self.clock.now_ms(), &mut health);
        let hung = banyan_io::blocking::hung();
        if !hung.is_empty() {
            health.add(Check::IO_HUNG, plain(&hung.join(", ")));
        }
        for (name, error) in self.jobs.failing() {
            health.add_about(Check::JOB_FAILING, &[&name], format!("{name}: {error}"));
        }
        health
    }

    /// Updates the outbox's gauges.
    pub fn measure_outbox(&self) {
        let status = self.outbox_status(None);
        let waited = waited_seconds(&status, self.clock.now_ms());
        self.metrics.health.set_outbox(&status, waited);
    }

    fn check_replica(&self, status: &Status, health: &mut Health) {
        if self.consensus.has_diverged(status.node) {
            health.add(Check::DIVERGED, "");
        } else if self.consensus.is_rolled_back(status.node) {
            health.add(Check::ROLLED_BACK, "");
        }
        if let Some(index) = self.consensus.replicas_differ_at() {
            health.add(Check::REPLICAS_DIFFER, format!("at index {index}"));
        }
        let Some(own) = status
            .members
            .get(&status.node)
            .filter(|_| status.initialized)
        else {
            return health.add(Check::NOT_MEMBER, "");
        };
        let topology = &self.facts.topology;
        let (peer, client) = (&own.member.peer_endpoint, &own.member.client_endpoint);
        if let Some(node) = topology.node(&self.facts.name)
            && (node.peer_endpoint() != *peer || node.client_endpoint() != *client)
        {
            health.add(
                Check::ADDRESS_MISMATCH,
                format!("the membership has {peer} and {client}"),
            );
        }
        if let Some(voter) = self.detour() {
            health.add(Check::WRITES_RELAYED, voter.name);
        }
        // A node confirms its state every two heartbeats, even without reads.
        if !self.is_fresh() {
            match self.consensus.staleness_bound() {
                None => health.add(Check::STALENESS_UNKNOWN, ""),
                Some(age) => health.add(Check::STALE, format!("up to {age:.1?} old")),
            }
        }
    }

    fn check_resources(&self, health: &mut Health) {
        let seen = self.observations();
        let now = self.clock.now_ms() / 1000;
        for (name, &not_after) in &seen.certificates {
            let check = match not_after.saturating_sub(now) {
                // TLS ignores the dates of trusted CAs, so the node still works after they expire.
                left if left < 0 && matches!(name.as_str(), "peer" | "server") => {
                    Check::CERTIFICATE_EXPIRED
                }
                ..EXPIRY_WARNING_SECONDS => Check::CERTIFICATE_EXPIRING,
                _ => continue,
            };
            let time = banyan_wire::json::timestamp(not_after.saturating_mul(1000));
            health.add(check, format!("{name}, {}", time.unwrap_or_default()));
        }
        let state_damage = self.stores.fault().state_damage();
        if let Some(damage) = seen.damage.as_ref().or(state_damage.as_ref()) {
            health.add(Check::STORE_DAMAGED, damage);
        }
        let clock = self.consensus.cluster_clock();
        if let Some(error) = clock.error_ms() {
            let side = if error > 0 { "ahead" } else { "behind" };
            let seconds = error.unsigned_abs() / 1000;
            health.add(Check::CLOCK_WRONG, format!("{seconds} s {side}"));
        }
        if seen.has_loss_report {
            health.add(Check::WRITES_LOST, "");
        }
        if let Some(time) = seen.repaired_ms
            && clock.local().get().abs_diff(time) < REPAIR_WARNING_MS
        {
            let time = banyan_wire::json::timestamp(time);
            health.add(Check::RECENTLY_REPAIRED, time.unwrap_or_default());
        }
        if let Some(detail) = &seen.site_mismatch {
            health.add(Check::SITE_MISMATCH, detail);
        }
        if let Some(cause) = &seen.loopback {
            health.add(Check::LOOPBACK_ADDRESS, cause);
        }
        match self.stores.encryption() {
            None => health.add(Check::NOT_ENCRYPTED, "no master key is configured"),
            Some(it) if it.has_plain() => health.add(
                Check::NOT_ENCRYPTED,
                "it is being converted; see `banyan key status`",
            ),
            Some(_) => {}
        }
        if self.stores.encryption().is_none() && !self.waivers.plain_text {
            health.add(Check::MASTER_KEY_MISSING, "");
        }
        if let Some(cause) = &seen.master_key {
            health.add(Check::MASTER_KEY_CHANGED, cause);
        }
        let journal = self.stores.journal.metrics();
        let (used, budget) = (journal.bytes, journal.budget_bytes);
        if self.stores.journal.is_refusing() || used + JOURNAL_ROOM_MIN_BYTES > budget {
            health.add(
                Check::JOURNAL_FULL,
                format!("{used} of {budget} bytes used"),
            );
        }
        let check = match self.consensus.disk_space() {
            DiskSpace::Enough => return,
            DiskSpace::Low => Check::DISK_LOW,
            DiskSpace::Full => Check::DISK_FULL,
        };
        let (free, reserve) = (
            seen.disk.available_bytes >> 20,
            seen.disk.reserve_bytes >> 20,
        );
        health.add(check, format!("{free} MiB free, reserve {reserve} MiB"));
    }

    fn check_backups(&self, health: &mut Health) {
        if self.test_copy {
            health.add(Check::TEST_COPY, "");
        }
        let Some(agent) = &self.backups else { return };
        let status = agent.status();
        for (check, detail) in [
            (Check::BACKUP_CONFLICT, status.conflict),
            (
                Check::BACKUP_DAMAGED,
                status
                    .damage
                    .filter(|_| !self.is_alone_without_repository()),
            ),
            (
                Check::BACKUP_STALE,
                status.stale.filter(|_| !self.awaits_new_repository()),
            ),
            (Check::ARCHIVE_STALLED, status.stalled),
            (
                Check::ACCESS_RESTORING,
                agent.is_restoring_access().then(String::new),
            ),
            (Check::IMAGES_RESTORING, agent.image_progress()),
        ] {
            if let Some(detail) = detail {
                health.add(check, detail);
            }
        }
    }

    fn check_subscriptions(&self, health: &mut Health) {
        let all = self.read_local(|view| view.subscriptions());
        let count = all
            .iter()
            .flatten()
            .filter(|it| it.resume_by_ms != 0)
            .count();
        if count > 0 {
            let detail = format!("{count}; `banyan subscription list` shows the deadlines");
            health.add(Check::SUBSCRIPTIONS_ENDING, detail);
        }
    }

    fn check_drills(&self, health: &mut Health) {
        let (schedules, now_ms) = self.drill_schedules();
        let (mut failed, mut overdue) = (Vec::new(), Vec::new());
        for it in schedules.iter().filter(|it| it.obstacle.is_empty()) {
            failed.extend(it.has_failed.then_some(it.scenario.as_str()));
            overdue.extend(
                (1..now_ms)
                    .contains(&it.due_ms)
                    .then_some(it.scenario.as_str()),
            );
        }
        for (check, scenarios) in [
            (Check::DRILL_FAILED, failed),
            (Check::DRILL_OVERDUE, overdue),
        ] {
            if !scenarios.is_empty() {
                health.add(check, scenarios.join(", "));
            }
        }
    }

    /// Whether the registry holds persons that no voter backs up. Test persons do not count.
    fn lacks_backups(&self) -> bool {
        let has_persons = || {
            let counters = self.read_local(|view| view.counters());
            counters.is_ok_and(|it| it.persons > 0)
        };
        !self.waivers.backups && !self.test_copy && has_persons() && !self.knows_of_repository()
    }

    fn check_probes(&self, status: &Status, health: &mut Health) {
        let own = self.evidence();
        for (check, probe) in [
            (Check::CANNOT_RESTART, &own.restart),
            (Check::DOCUMENT_KEY_UNUSABLE, &own.document_key),
            (Check::MATCHER_UNREACHABLE, &own.matcher),
        ] {
            if let Some(cause) = failure(probe.as_ref()) {
                health.add(check, cause);
            }
        }
        for store in &own.image_stores {
            if let Some(cause) = failure(store.probe.as_ref()) {
                health.add_about(
                    Check::IMAGE_STORE_UNUSABLE,
                    &[&store.site],
                    format!("{}: {cause}", store.site),
                );
            } else if store.emptied_ms > 0 {
                health.add_about(
                    Check::IMAGE_STORE_EMPTIED,
                    &[&store.site],
                    store.site.clone(),
                );
            }
        }
        if status.role != Role::Learner
            && let Some(cause) = self.repository_fault(&own)
        {
            health.add(Check::REPOSITORY_UNUSABLE, cause);
        }
    }

    fn check_writes(&self, status: &Status, health: &mut Health) {
        let (consensus, times) = (&self.consensus, Times::of(self));
        let election_max = self.facts.topology.timing().election_max;
        let alone = status.voter_sets.iter().all(|voters| voters.len() == 1);
        if !alone && status.quorum_acked.is_none_or(|ago| ago >= election_max) {
            health.add(Check::NO_QUORUM, "");
        } else if consensus.clocks_are_silent() {
            health.add(Check::NO_QUORUM, "too few voters answer its clock check");
        } else if consensus.clock_verdict() != ClockVerdict::Agreed {
            health.add(Check::CLOCK_SKEWED, "");
        } else if times.blocks_writes(self) {
            health.add(Check::TIME_UNCONFIRMED, times.describe());
        } else if times.registry_ahead() {
            health.add(Check::TIME_AHEAD, times.describe());
        }
        if consensus.disk_space() == DiskSpace::Enough && consensus.check_space().is_err() {
            health.add(Check::VOTER_DISKS_LOW, "");
        }
    }

    fn check_members(&self, status: &Status, health: &mut Health) {
        let election_max = self.facts.topology.timing().election_max;
        for (node, seen) in &status.members {
            if self.consensus.has_diverged(*node) {
                health.add(Check::MEMBER_DIVERGED, &seen.member.name);
            } else if self.consensus.is_rolled_back(*node) {
                health.add(Check::MEMBER_ROLLED_BACK, &seen.member.name);
            } else if self.is_stalled(seen) && seen.acked.is_some_and(|ago| ago < election_max) {
                health.add(Check::VOTER_STALLED, &seen.member.name);
            }
        }
        for member in self.members_without_site(status) {
            health.add(Check::MEMBER_SITE_UNKNOWN, &member.name);
        }
    }
}

fn waited_seconds(status: &OutboxStatus, now_ms: i64) -> u64 {
    match status.oldest_waiting_ms {
        0 => 0,
        intake_ms => u64::try_from((now_ms - intake_ms) / 1000).unwrap_or(0),
    }
}

fn check_outbox(status: &OutboxStatus, now_ms: i64, health: &mut Health) {
    if waited_seconds(status, now_ms) > OUTBOX_DELAY_SECONDS {
        health.add(Check::OUTBOX_DELAYED, format!("{} waiting", status.waiting));
    }
    if status.needs_review > 0 {
        health.add(
            Check::OUTBOX_NEEDS_REVIEW,
            format!("{} items", status.needs_review),
        );
    }
    let open = status.waiting + status.needs_review;
    if open >= status.limit.max(1) {
        health.add(Check::OUTBOX_FULL, format!("{open} open items"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outbox_is_reported_when_it_is_old_or_full() {
        let now = 10_000_000;
        for (waiting, needs_review, oldest_waiting_ms, expected) in [
            (0, 9, 0, "outbox_needs_review"),
            (1, 0, now - 3_600_000, ""),
            (1, 0, now + 9_000_000, ""),
            (1, 0, now - 3_601_000, "outbox_delayed"),
            (10, 0, now, "outbox_full"),
        ] {
            let status = OutboxStatus {
                waiting,
                needs_review,
                oldest_waiting_ms,
                limit: 10,
                ..Default::default()
            };
            let mut health = Health {
                role: Role::Learner,
                conditions: Vec::new(),
            };
            check_outbox(&status, now, &mut health);
            let names = health.conditions.iter().map(|it| it.check.name);
            assert_eq!(String::from_iter(names), expected);
        }
    }
}
