//! The conditions that a node can report, and what each of them blocks.

use banyan_consensus::Role;
use banyan_wire::v1;

/// What a node cannot do while a condition holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blocks {
    /// The condition is a warning.
    Nothing,
    /// Accepting writes as the leader.
    Writes,
    /// Serving linearizable reads.
    Consistency,
    /// The node should get no traffic.
    Readiness,
}

impl Blocks {
    /// The name in status responses and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Nothing => "nothing",
            Self::Writes => "writes",
            Self::Consistency => "consistency",
            Self::Readiness => "readiness",
        }
    }
}

/// One kind of problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Check {
    /// The stable name.
    pub name: &'static str,
    /// Its effect.
    pub blocks: Blocks,
    /// A description that is safe to show without authentication.
    pub summary: &'static str,
    /// The page that says what to do.
    pub runbook: &'static str,
}

macro_rules! checks {
    ($($check:ident $name:literal $blocks:ident $page:literal $summary:literal;)+) => {
        impl Check {
            $(pub(crate) const $check: Self = Self {
                name: $name,
                blocks: Blocks::$blocks,
                summary: $summary,
                runbook: concat!("docs/", $page),
            };)+

            /// Every check.
            pub const ALL: &[Self] = &[$(Self::$check),+];
        }
    };
}

checks! {
    NOT_MEMBER "not_member" Readiness "operations.md"
        "the cluster is not formed, or this node is not part of it yet";
    ROLLED_BACK "rolled_back" Readiness "runbooks/rolled-back.md"
        "this node runs on an older copy of its data directory";
    DIVERGED "diverged" Readiness "runbooks/rolled-back.md"
        "this node has applied entries that contradict the leader's log";
    CERTIFICATE_EXPIRED "certificate_expired" Readiness "certificates.md"
        "the peer or server certificate has expired";
    JOURNAL_FULL "journal_full" Readiness "errors/BNY-0412.md"
        "the access journal is full";
    DISK_FULL "disk_full" Readiness "runbooks/disk-full.md"
        "the disk is nearly full, so replication and reads are paused";
    DISK_LOW "disk_low" Writes "runbooks/disk-full.md"
        "free disk space is below the reserve";
    VOTER_DISKS_LOW "voter_disks_low" Writes "runbooks/disk-full.md"
        "too many voters are low on disk space";
    NO_QUORUM "no_quorum" Writes "runbooks/partition.md"
        "no majority responds to this leader";
    CLOCK_SKEWED "clock_skewed" Writes "errors/BNY-0416.md"
        "too few voters agree with this leader's clock";
    TIME_UNCONFIRMED "time_unconfirmed" Writes "runbooks/clock-jump.md"
        "the voters' clocks are far from the registry's time";
    STALE "stale" Consistency "runbooks/partition.md"
        "no leader has recently confirmed this node's state";
    STALENESS_UNKNOWN "staleness_unknown" Consistency "runbooks/partition.md"
        "the age of this node's state is unknown";
    TIME_AHEAD "time_ahead" Nothing "runbooks/clock-jump.md"
        "new records are dated in the future";
    CERTIFICATE_EXPIRING "certificate_expiring" Nothing "certificates.md"
        "a certificate or CA has less than 30 days left";
    ADDRESS_MISMATCH "address_mismatch" Nothing "runbooks/address-change.md"
        "this node's topology and the membership have different endpoints";
    MEMBER_ROLLED_BACK "member_rolled_back" Nothing "runbooks/rolled-back.md"
        "a member was rolled back to an older copy of its data and must be replaced";
    MEMBER_DIVERGED "member_diverged" Nothing "runbooks/rolled-back.md"
        "a member has applied entries that the cluster has lost, and has stopped";
    REPLICAS_DIFFER "replicas_differ" Nothing "runbooks/damage.md"
        "the replicas differ, and none has a clear majority";
    STORE_DAMAGED "store_damaged" Nothing "runbooks/damage.md"
        "the scrub found damage that this node cannot repair";
    NOT_ENCRYPTED "not_encrypted" Nothing "operate/encryption.md"
        "the data directory holds unencrypted personal data";
    MASTER_KEY_CHANGED "master_key_changed" Nothing "operate/encryption.md"
        "the master key in use is not the configured one";
    OUTBOX_DELAYED "outbox_delayed" Nothing "guides/outbox.md"
        "a queued command has waited for more than an hour";
    OUTBOX_FULL "outbox_full" Nothing "guides/outbox.md"
        "the outbox is full, so no more commands can be queued";
    BACKUP_STALE "backup_stale" Nothing "backup.md"
        "there is no recent restorable backup";
    BACKUP_DAMAGED "backup_damaged" Nothing "backup.md"
        "the newest backup is damaged";
    BACKUP_CONFLICT "backup_conflict" Nothing "backup.md"
        "the backup repository holds another history, or has vanished";
    ARCHIVE_STALLED "archive_stalled" Nothing "backup.md"
        "new writes are not reaching the backup repository";
    ACCESS_RESTORING "access_restoring" Nothing "backup.md"
        "older access records are still being restored";
    TEST_COPY "test_copy" Nothing "backup.md"
        "this cluster is a test restore, without backups, webhooks or matcher";
    VOTER_STALLED "voter_stalled" Nothing "runbooks/slow-disk.md"
        "a voter responds but does not replicate";
    SURVIVAL_AT_RISK "survival_at_risk" Nothing "runbooks/node-down.md"
        "the survival goal is not met";
}

/// A check that currently fails.
#[derive(Clone, Debug)]
pub struct Condition {
    /// The check.
    pub check: Check,
    /// Names and figures for operators; may be empty.
    pub detail: String,
}

impl From<Condition> for v1::HealthCondition {
    fn from(Condition { check, detail }: Condition) -> Self {
        let separator = if detail.is_empty() { "" } else { ": " };
        Self {
            name: check.name.to_owned(),
            blocks: check.blocks.name().to_owned(),
            message: format!("{}{separator}{detail}", check.summary),
            runbook: check.runbook.to_owned(),
            detail,
        }
    }
}

/// A node's health at one moment.
#[derive(Clone, Debug)]
pub struct Health {
    /// The node's role.
    pub role: Role,
    /// Empty if the node is healthy.
    pub conditions: Vec<Condition>,
}

impl Health {
    /// The summary of the first condition with this effect.
    #[must_use]
    pub fn blocker(&self, blocks: Blocks) -> Option<&'static str> {
        let found = self.conditions.iter().find(|it| it.check.blocks == blocks);
        found.map(|condition| condition.check.summary)
    }

    /// Whether this check fails.
    #[must_use]
    pub fn has(&self, check: Check) -> bool {
        self.conditions.iter().any(|it| it.check == check)
    }

    pub(super) fn add(&mut self, check: Check, detail: impl Into<String>) {
        let detail = detail.into();
        self.conditions.push(Condition { check, detail });
    }
}
