//! The fields and variants of `banyan_drill` in release 0.2.0. Frozen: do not edit.

use std::path::PathBuf;
use std::time::Duration;

use banyan_drill::{
    backup, checks, cluster, demo, error, live, load, receiver, rehearsal, reports,
};

use crate::api_0_2::*;

closed_structs! {
    backup::Created { backup: _, repository: String, warnings: Vec<String> }
    checks::checker::Headcount { persons: u64, test_persons: u64 }
    checks::checker::Promise { kind: _, command: _, answer: _ }
    checks::checker::Promises { persons: _, writes: u64, births: _, rejected: u64, position: u64,
        violations: _ }
    checks::checker::Verdict { violations: _, histories_read: u64 }
    checks::digest::Comparison { position: u64, nodes: _ }
    checks::post_run::Settled { acknowledged: u64, rejected: u64, resolved: u64,
        persons_expected: _ }
    cluster::Layout { directory: PathBuf }
    cluster::NodeState { name: String, site: String, pid: _, running: bool, status: _ }
    cluster::Options { topology: PathBuf, directory: PathBuf, banyand: Option<PathBuf>, ports: _,
        lifetime: _, extra_config: String, particular: _, data_root: Option<PathBuf>, simulated: _,
        ready_within: Duration }
    cluster::Particular { extra_config: String, wrapper: _ }
    cluster::Stopped { late: Vec<String>, ended: _ }
    cluster::wait_for::Elapsed { what: String, deadline: Duration, last: String }
    demo::Finished { report: _, someone: _, registrar: String, citizen: String, kept: bool,
        directory: PathBuf }
    demo::Options { topology: PathBuf, directory: PathBuf, banyand: Option<PathBuf>, citizens: u64,
        births: u64, reads: u64, seed: u64, down: Duration, keep: bool, report: PathBuf }
    live::Options { citizens: usize, years: u16, seed: u64 }
    live::Report { citizens: usize, years: u16, seed: u64, persons: usize, live_commands: u64,
        live_commands_per_s: f64, live_rejections: u64, live_repeated: u64, live_mismatches: u64,
        mismatches: Vec<String>, site_lost: String, as_of_reads: u64, as_of_read_p99_us: u64,
        verify_findings: u64, verify_persons_per_s: f64, state_digest_equal: bool, seconds: f64 }
    load::commands::Known { pin: String, version: u32, data: _, office: String, day: _ }
    load::history::Acknowledgement { person: u64, pin: _, version: u32, position: u64, term: u64,
        time_ms: i64, replayed: bool }
    load::history::ClientIndex { 0: usize }
    load::history::Discarded { node: String, again: _, tries: u32 }
    load::history::Key { 0: _ }
    load::history::Read { client: _, started: Duration, ended: Duration, node: String,
        found: Option<bool> }
    load::history::Write { client: _, kind: _, key: _, command: _, started: Duration,
        ended: Duration, tries: u32, node: String, outcome: _, discarded: _ }
    load::local_reads::Latencies { reads: u64, p50_us: u64, p99_us: u64, max_us: u64,
        reads_per_second: f64, failed: u64, failure: Option<String> }
    load::local_reads::Options { node: String, clients: usize, pause_mean: Duration, reads: u64,
        within: Duration, seed: u64 }
    load::workload::Mix { births: u32, deaths: u32, corrections: u32, reads: u32 }
    load::workload::Options { seed: u64, clients: usize, mix: _, discard: f64,
        entry_nodes: Vec<String>, other_nodes: Vec<String>, read_nodes: Vec<String>,
        province: Option<String>, day: _, pause: Duration, deadline: Duration,
        writes_each: Option<u64> }
    receiver::Received { headers: _, body: String }
    rehearsal::Options { seed: u64, clients: usize, pause: Duration, before: Duration,
        down: Duration, after: Duration, lead_there: bool, caught_up_within: Duration, day: _,
        persons_before: _ }
    rehearsal::Outcome { plan: _, began: _, leader_lost: bool, rto: Option<Duration>,
        longest_pause: Duration, longest_client_gap: Duration, linearizable_reads_paused: Duration,
        local_reads_paused: Duration, reads_too_old: u64, staleness_max: Option<Duration>,
        elections: u64, retried: u64, unknown_resolved: u64, acknowledged_writes: u64,
        acknowledged_while_down: u64, rejected_writes: u64, answers_discarded: u64,
        caught_up: Duration, reads_while_down: u64, reads_failed_while_down: u64,
        persons_expected: _, verdict: _, digest: _, timeline: _ }
    rehearsal::plan::Plan { scenario: String, site: Option<String>, strike: _, voters: usize,
        voters_left: usize, majority: usize, survival_goal: String, covered: bool }
    rehearsal::recovery::Rehearsed { node: String, away_ms: u64, begun_after_ms: u64,
        writes_after_ms: u64, persons: u64, persons_before: u64, broken: Vec<String> }
    reports::demo_report::Births { acknowledged: u64, distinct_pins: u64, answers_discarded: u64,
        discarded_answers_equal: u64, per_second: f64, clients: u64, read_back: u64,
        province_caught_up_ms: u64 }
    reports::demo_report::Cards { approved: u64, issued: u64, issued_while_down: u64, lost: u64,
        doubled: u64 }
    reports::demo_report::Drill { scenario: String, site: Option<String>, nodes: Vec<String>,
        rto_ms: Option<u64>, longest_pause_ms: u64, longest_client_gap_ms: u64,
        rto_read_linearizable_ms: u64, rto_read_local_ms: u64, staleness_max_ms: Option<u64>,
        elections: u64, retried: u64, acknowledged_writes: u64, lost_acknowledged_writes: u64,
        duplicated_effects: u64, leader_lost: bool, acknowledged_while_down: u64,
        rejected_writes: u64, unknown_then_settled: u64, answers_discarded: u64,
        provincial_reads_while_down: u64, provincial_reads_failed_while_down: u64,
        caught_up_ms: u64, persons: u64, histories_compared: u64 }
    reports::demo_report::LocalRead { p50_us: u64, p99_us: u64, max_us: u64, reads: u64,
        per_second: f64, clients: u64, failed: u64, node: String }
    reports::demo_report::Report { imported: u64, rejected: u64, import_per_second: f64, births: _,
        local_read: _, local_read_planned: _, drill: _, cards: _, state_digest_equal: bool,
        nodes: u64, seconds: f64, seed: u64, broken: Vec<String> }
    reports::drill_report::DrillReport { cluster: String, began: String, passed: bool,
        goal_held: Option<bool>, plan: _, drill: _, state_digest_equal: bool, broken: Vec<String>,
        timeline: _, page_blake3: Option<String> }
    reports::restore_report::RestoreReport { scenario: String, cluster: String, began: String,
        passed: bool, repository: String, temporary_backup: bool, position: u64,
        live_digest: String, state_digest_equal: bool, restored: _, ready_seconds: Option<f64>,
        broken: Vec<String> }
    reports::summary::Line { scenario: String, rto_write_ms: Option<u64>,
        rto_read_linearizable_ms: u64, rto_read_local_ms: u64, acknowledged: u64, lost: u64,
        duplicated: u64, staleness_max_ms: Option<u64>, elections: u64, full_redundancy_s: f64,
        goal_held: Option<bool>, checker: String, alert_fired: Option<bool>, report_verified: bool }
    reports::timeline::Span { node: String, from_ms: u64, until_ms: u64 }
    reports::timeline::Timeline { step_ms: u64, struck_ms: u64, acknowledged: Vec<u64>,
        slowest_ms: Vec<Option<u64>>, leaders: _, away: _, staleness_ms: _ }
}

closed_enums! {
    checks::alerts::AlertsError { File { path: PathBuf, source: _ }, Port { 0: _ },
        Promtool { 0: String }, Elapsed { 0: _ } }
    checks::checker::Violation { Lost { node: String, position: u64, why: String },
        Duplicated { position: u64, why: String }, Unsettled { why: String },
        NotChecked { node: String, why: String } }
    checks::digest::NodeDigest { Ready { digest: Vec<u8>, entries: u64 },
        Unknown { reason: String } }
    cluster::BinaryError { Given { path: PathBuf }, NotFound { looked: String } }
    cluster::ClusterError { File { path: PathBuf, source: _ }, Topology { path: PathBuf,
        source: _ }, NoCluster { path: PathBuf }, Exists { path: PathBuf },
        StateFile { path: PathBuf, reason: String }, Running { path: PathBuf, running: usize },
        Binary { 0: _ }, Ports { 0: _ }, Pki { 0: _ }, NoNode { name: String },
        NotRunning { node: String }, StillRuns { node: String }, NoSite { name: String },
        Start { node: String, source: _ }, Signal { node: String, source: _ }, Ended { node: String,
        how: String, log: PathBuf, tail: String }, Elapsed { 0: _ }, CatchingUp { 0: _ },
        Access { 0: _ }, Links { node: String, source: _ }, Disk { node: String, source: _ },
        Recover { node: String, said: String }, Bootstrap { 0: _ } }
    cluster::Lifetime { WithStarter, Detached }
    cluster::PortPolicy { Topology, Given, Free }
    cluster::PortsError { Taken { address: String, source: _ }, Topology { 0: _ } }
    cluster::access::AccessError { Unknown { principal: String, known: Vec<String> },
        Read { path: PathBuf, source: _ }, Context { principal: String, faults: _ },
        Connect { principal: String, source: _ } }
    demo::DemoError { Foreign { path: PathBuf }, File { path: PathBuf, source: _ },
        Topology { what: &'static str }, Today, Cluster { 0: _ }, Import { 0: _ }, Drill { 0: _ },
        Load { 0: _ }, Cards { 0: _ } }
    error::DrillError { Cluster { 0: _ }, Plan { 0: _ }, Call { what: &'static str, source: _ },
        Elapsed { 0: _ }, Load { 0: _ } }
    live::LiveError { Cluster { 0: _ }, Call { what: &'static str, source: _ }, Elapsed { 0: _ },
        Topology, Verification { node: String, reason: String } }
    load::history::WriteKind { Birth, Death, Correction, Annulment }
    load::history::WriteOutcome { Acknowledged { 0: _ }, Rejected { code: String, position: u64 },
        Unknown { reason: String }, NotSent { reason: String } }
    load::probes::Level { Local, Linearizable }
    rehearsal::lock::CustodyError { Taken, File { path: PathBuf, source: _ } }
    rehearsal::plan::PlanError { Cluster { 0: _ }, NotWhole { nodes: Vec<String> },
        Recovered { nodes: Vec<String> }, NoLeader, NotVoter { node: String },
        Leads { node: String }, NobodyElse, NoProvince }
    rehearsal::plan::Strike { Kill { 0: Vec<String> }, Cut { 0: Vec<String> }, Lead { 0: String },
        Restart { 0: Vec<String> }, Slow { 0: String }, Stall { 0: String }, Fill { 0: String } }
    rehearsal::scenario::Kind { NodeDown, SiteDown, Partition, ProvinceCutOff, LeaderTransfer,
        RollingRestart, SlowDisk, DiskStall, DiskFull }
    rehearsal::scenario::Scenario { NodeDown { nodes: Vec<String> }, SiteDown { site: String },
        Partition { site: String }, ProvinceCutOff { site: Option<String> },
        LeaderTransfer { to: Option<String> }, RollingRestart, SlowDisk { node: Option<String> },
        DiskStall { node: Option<String> }, DiskFull { node: Option<String> } }
    reports::drill_report::ReportError { File { path: PathBuf, source: _ }, Json { path: PathBuf,
        source: _ }, OtherPage { path: PathBuf }, None { path: PathBuf },
        Picture { reason: String }, Evidence { 0: _ } }
    reports::evidence::EvidenceError { File { path: PathBuf, source: _ }, Key { path: PathBuf,
        source: _ }, Pem { path: PathBuf }, Signer { path: PathBuf, source: _ },
        NotOperator { path: PathBuf }, Changed { path: PathBuf } }
}
