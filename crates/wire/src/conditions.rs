//! The table of health conditions. Probes, status, `cluster check`, alerts and the console read it.

use crate::v1::{HealthCondition, Severity};

/// Passes every condition to a macro. The columns are the constant, the stable name, what it
/// blocks, its `Weight`, its [`Area`], the page that says what to do, and a summary.
#[macro_export]
macro_rules! health_conditions {
    ($then:ident) => {
        $then! {
            NOT_MEMBER "not_member" Readiness Warning Nodes "operate/nodes.md"
                "the cluster is not formed, or this node is not part of it yet";
            ROLLED_BACK "rolled_back" Readiness Critical Replicas "runbooks/rolled-back.md"
                "this node runs on an older copy of its data directory";
            DIVERGED "diverged" Readiness Critical Replicas "runbooks/rolled-back.md"
                "this node has applied entries that contradict the leader's log";
            CERTIFICATE_EXPIRED "certificate_expired" Readiness AtVoter Nodes "operate/certificates.md"
                "the peer or server certificate has expired";
            JOURNAL_FULL "journal_full" Readiness AtVoter Nodes "errors/BNY-0412.md"
                "the access journal is full";
            DISK_FULL "disk_full" Readiness AtVoter Nodes "runbooks/disk-full.md"
                "the disk is nearly full, so replication and reads are paused";
            DISK_LOW "disk_low" Writes AtVoter Nodes "runbooks/disk-full.md"
                "free disk space is below the reserve";
            VOTER_DISKS_LOW "voter_disks_low" Writes Critical Writes "runbooks/disk-full.md"
                "too many voters are low on disk space";
            NO_QUORUM "no_quorum" Writes Critical Writes "runbooks/partition.md"
                "no majority responds to this leader";
            CLOCK_SKEWED "clock_skewed" Writes Critical Writes "errors/BNY-0416.md"
                "too few voters agree with this leader's clock";
            TIME_UNCONFIRMED "time_unconfirmed" Writes Critical Writes "runbooks/clock-jump.md"
                "the voters' clocks are far from the registry's time";
            STALE "stale" Consistency Warning Nodes "runbooks/partition.md"
                "no leader has recently confirmed this node's state";
            STALENESS_UNKNOWN "staleness_unknown" Consistency Warning Nodes "runbooks/partition.md"
                "the age of this node's state is unknown";
            TIME_AHEAD "time_ahead" Nothing Warning Writes "runbooks/clock-jump.md"
                "new records are dated in the future";
            CLOCK_WRONG "clock_wrong" Nothing Warning Nodes "runbooks/clock-jump.md"
                "this node's clock is more than 5 seconds from the cluster's time";
            CERTIFICATE_EXPIRING "certificate_expiring" Nothing Warning Nodes "operate/certificates.md"
                "a certificate or CA has less than 30 days left";
            ADDRESS_MISMATCH "address_mismatch" Nothing Warning Nodes "runbooks/address-change.md"
                "this node's topology and the membership have different endpoints";
            SITE_MISMATCH "site_mismatch" Nothing Warning Nodes "operate/nodes.md"
                "this node's topology and the membership give its site another role or province";
            LOOPBACK_ADDRESS "loopback_address" Nothing Warning Nodes "operate/health.md"
                "other hosts cannot reach this node";
            CANNOT_RESTART "cannot_restart" Nothing AtVoter Nodes "operate/health.md"
                "the files on this node's disk would not start it again";
            MEMBER_ROLLED_BACK "member_rolled_back" Nothing Critical Replicas "runbooks/rolled-back.md"
                "a member was rolled back to an older copy of its data and must be replaced";
            MEMBER_DIVERGED "member_diverged" Nothing Critical Replicas "runbooks/rolled-back.md"
                "a member has applied entries that the cluster has lost, and has stopped";
            MEMBER_SILENT "member_silent" Nothing Warning Nodes "runbooks/node-down.md"
                "a member does not respond";
            MEMBER_SITE_UNKNOWN "member_site_unknown" Nothing Warning Nodes "operate/nodes.md"
                "the role of a member's site is unknown, so it cannot forward writes";
            LINK_BROKEN "link_broken" Nothing Warning Nodes "runbooks/partition.md"
                "a link between two running members is broken";
            WRITES_RELAYED "writes_relayed" Nothing Warning Nodes "runbooks/province-cut-off.md"
                "this node cannot reach the leader, and sends writes through another voter";
            REPLICAS_DIFFER "replicas_differ" Nothing Critical Replicas "runbooks/damage.md"
                "the replicas differ, and none has a clear majority";
            STORE_DAMAGED "store_damaged" Nothing Critical Replicas "runbooks/damage.md"
                "this node has damaged data that it has not replaced";
            RECENTLY_REPAIRED "recently_repaired" Nothing Warning Replicas "runbooks/damage.md"
                "this node repaired damaged data in the last 7 days, so its disk may be failing";
            NOT_ENCRYPTED "not_encrypted" Nothing Warning Nodes "operate/encryption.md"
                "the data directory holds unencrypted personal data";
            MASTER_KEY_MISSING "master_key_missing" Nothing Critical Nodes "operate/encryption.md"
                "the node stores plain text, although its configuration does not say so";
            MASTER_KEY_CHANGED "master_key_changed" Nothing Warning Nodes "operate/encryption.md"
                "the master key in use is not the configured one";
            IO_HUNG "io_hung" Nothing Warning Nodes "operate/health.md"
                "a directory, file, token, name server or the log output does not respond";
            JOB_FAILING "job_failing" Nothing Warning Nodes "operate/jobs.md"
                "a background job fails";
            OUTBOX_DELAYED "outbox_delayed" Nothing Warning Nodes "guides/outbox.md"
                "a queued command has waited for more than an hour";
            OUTBOX_FULL "outbox_full" Nothing Warning Nodes "guides/outbox.md"
                "the outbox is full, so no more commands can be queued";
            OUTBOX_NEEDS_REVIEW "outbox_needs_review" Nothing Warning Nodes "guides/outbox.md"
                "queued commands were refused or undone, and wait for their offices";
            BACKUPS_MISSING "backups_missing" Nothing Critical Backups "operate/backup.md"
                "the registry holds persons and has no backup repository";
            BACKUP_STALE "backup_stale" Nothing Critical Backups "operate/backup.md"
                "there is no recent restorable backup";
            BACKUP_DAMAGED "backup_damaged" Nothing Critical Backups "operate/backup.md"
                "the newest backup is damaged, lacks images or cannot be read";
            BACKUP_CONFLICT "backup_conflict" Nothing Critical Backups "operate/backup.md"
                "the backup repository holds another history, or has vanished";
            ARCHIVE_STALLED "archive_stalled" Nothing Critical Backups "operate/backup.md"
                "new writes are not reaching the backup repository";
            REPOSITORY_UNUSABLE "repository_unusable" Nothing Warning Backups "operate/health.md"
                "this voter cannot use the backup repository";
            BACKUPS_STOPPED "backups_stopped" Nothing Critical Backups "operate/health.md"
                "no voter can use the backup repository";
            ACCESS_RESTORING "access_restoring" Nothing Warning Backups "operate/backup.md"
                "older access records are still being restored";
            IMAGES_RESTORING "images_restoring" Nothing Warning Backups "operate/backup.md"
                "the image store is still being refilled from the backup repository";
            WRITES_LOST "writes_lost" Nothing Warning Backups "runbooks/quorum-lost.md"
                "the archive held writes that a recovery could not read; see lost-writes-report.json";
            TEST_COPY "test_copy" Nothing Warning Backups "operate/backup.md"
                "this cluster is a test restore, without backups, webhooks or matcher";
            IMAGE_STORE_UNUSABLE "image_store_unusable" Nothing Warning Services "operate/health.md"
                "this voter cannot use an image store";
            IMAGE_STORE_EMPTIED "image_store_emptied" Nothing Warning Services "operate/health.md"
                "an image store has lost objects, so images may have only one copy";
            STORE_NOT_SHARED "store_not_shared" Nothing Critical Services "operate/health.md"
                "voters see different storage under one name";
            KEYS_DIFFER "keys_differ" Nothing Critical Services "operate/health.md"
                "a voter lacks a key that another one uses";
            MATCHER_UNREACHABLE "matcher_unreachable" Nothing Warning Services "operate/abis.md"
                "this voter cannot reach the biometric matcher";
            DOCUMENT_KEY_UNUSABLE "document_key_unusable" Nothing Warning Services "guides/documents.md"
                "a node cannot sign documents, or cannot verify those of another";
            SUBSCRIPTIONS_ENDING "subscriptions_ending" Nothing Warning Services "integrate/change-feed.md"
                "subscriptions of an earlier release stop unless their owners resume them";
            DRILL_FAILED "drill_failed" Nothing Warning Nodes "operate/drills.md"
                "a drill failed or did not finish, and has not passed since";
            DRILL_OVERDUE "drill_overdue" Nothing Warning Nodes "operate/drills.md"
                "a drill has not passed within its interval";
            SERVICE_STOPPED "service_stopped" Nothing Critical Services "operate/health.md"
                "a service does not work";
            VOTER_STALLED "voter_stalled" Nothing Warning Nodes "runbooks/slow-disk.md"
                "a voter responds but does not replicate";
            SURVIVAL_AT_RISK "survival_at_risk" Nothing Critical Survival "operate/health.md"
                "the survival goal is not met";
            SURVIVAL_UNKNOWN "survival_unknown" Nothing Critical Survival "operate/health.md"
                "evidence for the survival goal is missing";
        }
    };
}

/// The severity of a condition, before it is known where it occurs.
#[derive(Clone, Copy)]
enum Weight {
    Warning,
    /// Critical at a voter and a warning at a learner, because the nation works without a province.
    AtVoter,
    Critical,
}

/// The line of `banyan cluster check` that a condition belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Area {
    /// The leader accepts writes.
    Writes,
    /// The survival goal holds.
    Survival,
    /// The replicas are equal and undamaged.
    Replicas,
    /// Backups are taken and restorable.
    Backups,
    /// Images, documents and matching work.
    Services,
    /// Everything else about one node.
    Nodes,
}

macro_rules! rows {
    ($($check:ident $name:literal $blocks:ident $weight:ident $area:ident $page:literal $summary:literal;)+) => {
        fn row(name: &str) -> (Weight, Area) {
            match name {
                $($name => (Weight::$weight, Area::$area),)+
                _ => (Weight::Warning, Area::Nodes),
            }
        }
    };
}

health_conditions!(rows);

/// The area of a condition. One of a newer release counts as [`Area::Nodes`].
#[must_use]
pub fn area(name: &str) -> Area {
    row(name).1
}

/// The severity of a condition at a voter or a learner.
#[must_use]
pub fn severity(name: &str, at_voter: bool) -> Severity {
    match row(name).0 {
        Weight::Critical => Severity::Critical,
        Weight::AtVoter if at_voter => Severity::Critical,
        Weight::AtVoter | Weight::Warning => Severity::Warning,
    }
}

/// The severity of a reported condition. Releases before 0.4 send none.
#[must_use]
pub fn severity_of(condition: &HealthCondition, at_voter: bool) -> Severity {
    match condition.severity() {
        Severity::Unspecified => severity(&condition.name, at_voter),
        reported => reported,
    }
}
