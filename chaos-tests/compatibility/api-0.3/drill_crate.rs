//! `banyan_drill` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    drill::checks::alerts::Alerts::ask(&drill::checks::alerts::Alerts, &str) -> Result<Option<f64>,
    drill::checks::alerts::AlertsError>;
    drill::checks::alerts::Alerts::fired(&drill::checks::alerts::Alerts, &str, std::time::Instant)
    -> Result<bool, drill::checks::alerts::AlertsError>;
    drill::checks::alerts::Alerts::silent(&drill::checks::alerts::Alerts, &str) -> Result<(),
    drill::checks::alerts::AlertsError>;
    drill::checks::alerts::Alerts::watch(&operator::cluster::LocalCluster, &std::path::Path) ->
    Result<drill::checks::alerts::Alerts, drill::checks::alerts::AlertsError>;
    drill::checks::checker::read_back(&client::Client, &[String], &drill::checks::checker::Promises)
    -> drill::checks::checker::Verdict; drill::checks::post_run::compare(&mut
    operator::cluster::LocalCluster, &drill::load::history::History,
    drill::checks::checker::Headcount, std::time::Duration, _) ->
    Result<(drill::checks::checker::Verdict, operator::digest::Comparison,
    drill::checks::post_run::Settled), drill::error::DrillError>;
    drill::demo::clear(&std::path::Path) -> Result<(), drill::demo::DemoError>;
    drill::demo::run(&drill::demo::Options, _) -> Result<drill::demo::Finished,
    drill::demo::DemoError>; drill::demo::run_with_extras(&drill::demo::Options, _) ->
    Result<(drill::demo::Finished, drill::reports::demo_report::Extras), drill::demo::RunError>;
    drill::live::run(&mut operator::cluster::LocalCluster, &drill::live::Options,
    domain::CalendarDate, _) -> Result<drill::live::Report, drill::live::LiveError>;
    drill::load::outbox::Office::account(&drill::load::outbox::Office,
    &[drill::load::outbox::Paper], &drill::load::history::History, std::time::Duration) ->
    drill::reports::outbox::QueuedBirths;
    drill::load::outbox::Office::item(&drill::load::outbox::Office, &drill::load::outbox::Paper) ->
    Result<wire::v1::OutboxItem, client::CallError>;
    drill::load::outbox::Office::queue(&drill::load::outbox::Office, domain::IdempotencyKey,
    wire::v1::Command) -> Result<drill::load::outbox::Paper, client::CallError>;
    drill::load::outbox::Office::status(&drill::load::outbox::Office) ->
    Result<wire::v1::OutboxStatus, client::CallError>;
    drill::load::outbox::Office::wait_cut_off(&drill::load::outbox::Office) -> Result<(),
    operator::cluster::wait_for::Elapsed>;
    drill::load::probes::Probes::stop(drill::load::probes::Probes) ->
    Result<drill::load::probes::Seen, drill::load::workload::ClientPanicked>;
    drill::load::workload::Workload::finished(drill::load::workload::Workload) -> Result<(),
    drill::load::workload::ClientPanicked>;
    drill::load::workload::Workload::stop(drill::load::workload::Workload) -> Result<(),
    drill::load::workload::ClientPanicked>; drill::receiver::Receiver::start() ->
    std::io::Result<drill::receiver::Receiver>;
    drill::receiver::Receiver::wait(&drill::receiver::Receiver, &str, usize) ->
    Vec<drill::receiver::Received>;
    drill::rehearsal::damage::Damage::plan(drill::rehearsal::damage::Damage, &mut
    operator::cluster::LocalCluster, Option<&str>) -> Result<drill::rehearsal::plan::Plan,
    drill::rehearsal::damage::DamageError>; drill::rehearsal::plan::Plan::make(&mut
    operator::cluster::LocalCluster, &drill::rehearsal::scenario::Scenario) ->
    Result<drill::rehearsal::plan::Plan, drill::rehearsal::plan::PlanError>;
    drill::rehearsal::plan::Plan::spare(&mut operator::cluster::LocalCluster, Option<&str>) ->
    Result<String, drill::rehearsal::plan::PlanError>; drill::rehearsal::recovery::rehearse(&mut
    operator::cluster::LocalCluster, &str, domain::CalendarDate, _) ->
    Result<drill::rehearsal::recovery::Rehearsed, drill::error::DrillError>;
    drill::rehearsal::restore::run(&operator::cluster::LocalCluster, wire::backup::Source) ->
    Result<drill::reports::restore_report::RestoreReport, wire::backup::BackupError>;
    drill::rehearsal::run(&mut operator::cluster::LocalCluster, drill::rehearsal::plan::Plan,
    &drill::rehearsal::Options, _) -> Result<drill::rehearsal::Outcome, drill::error::DrillError>;
    drill::rehearsal::run_with_outbox(&mut operator::cluster::LocalCluster,
    drill::rehearsal::plan::Plan, &drill::rehearsal::Options, _) ->
    Result<(drill::rehearsal::Outcome, Option<drill::reports::outbox::QueuedBirths>),
    drill::error::DrillError>;
}

calls! {
    drill::checks::checker::Headcount::of_persons(u64) -> drill::checks::checker::Headcount;
    drill::checks::checker::Headcount::told(&wire::v1::StatusResponse) ->
    drill::checks::checker::Headcount;
    drill::checks::checker::Promises::of(&[drill::load::history::Write],
    &std::collections::BTreeMap<drill::load::history::Key, drill::load::history::WriteOutcome>) ->
    drill::checks::checker::Promises;
    drill::checks::checker::Verdict::duplicated(&drill::checks::checker::Verdict) -> u64;
    drill::checks::checker::Verdict::lost(&drill::checks::checker::Verdict) -> u64;
    drill::checks::checker::check_counts(&std::collections::BTreeMap<String,
    Result<drill::checks::checker::Headcount, String>>, drill::checks::checker::Headcount) ->
    Vec<drill::checks::checker::Violation>;
    drill::checks::checker::difference(&import::pipeline::Pin, &drill::checks::checker::Promise,
    &wire::v1::PersonVersion) -> Option<String>;
    drill::checks::post_run::lines(&[drill::checks::checker::Violation]) -> String;
    drill::demo::days_ago(i64) -> Result<domain::CalendarDate, drill::demo::DemoError>;
    drill::live::Report::holds(&drill::live::Report) -> bool;
    drill::load::cards::CardOffice::deliver(&drill::load::cards::CardOffice) -> _;
    drill::load::cards::CardOffice::enrol(&drill::load::cards::CardOffice, &str) -> _;
    drill::load::cards::CardOffice::of(&operator::cluster::LocalCluster) -> _;
    drill::load::cards::new_signer(&std::path::Path) -> _; drill::load::commands::allotment(u64,
    u64, u64) -> wire::v1::Command; drill::load::commands::annulment(&drill::load::commands::Known,
    u64, u64, u32) -> wire::v1::Command; drill::load::commands::birth(u64, u64,
    domain::CalendarDate, Option<&str>) -> wire::v1::Command;
    drill::load::commands::correction(&drill::load::commands::Known, u64, u64, u32) ->
    wire::v1::Command; drill::load::commands::death(&drill::load::commands::Known, u64, u64) ->
    wire::v1::Command; drill::load::commands::divorce(&drill::load::commands::Known,
    &drill::load::commands::Known, u64, u64) -> wire::v1::Command;
    drill::load::commands::duplicate(&drill::load::commands::Known, &str, [u32; 2], (u64, u64), _)
    -> wire::v1::Command; drill::load::commands::form_without_number(u64, u64, domain::CalendarDate)
    -> wire::v1::Command; drill::load::commands::household(&drill::load::commands::Known,
    &drill::load::commands::Known, u64, u64) -> wire::v1::Command;
    drill::load::commands::joining(&drill::load::commands::Known, &drill::load::commands::Known,
    u64, u64) -> wire::v1::Command; drill::load::commands::known(&wire::v1::Command, &str, u32) ->
    Option<drill::load::commands::Known>;
    drill::load::commands::marriage(&drill::load::commands::Known, &drill::load::commands::Known,
    u64, u64) -> wire::v1::Command; drill::load::commands::merger([&str; 2], wire::v1::Date, u64,
    u64) -> wire::v1::Command; drill::load::commands::new_number(&drill::load::commands::Known, u64,
    u64, u32) -> wire::v1::Command; drill::load::commands::officer(&drill::load::commands::Known,
    &str, u64, u64) -> wire::v1::Command;
    drill::load::commands::other_sex(&drill::load::commands::Known, u64, u64) -> wire::v1::Command;
    drill::load::commands::reform(wire::v1::ReformUnits, u64, u64) -> wire::v1::Command;
    drill::load::commands::registration(&wire::v1::Command) -> Option<&wire::v1::RegisterBirth>;
    drill::load::commands::second_form(&drill::load::commands::Known, u64, u64, bool) ->
    wire::v1::Command; drill::load::commands::stay(&drill::load::commands::Known, u64, u64, bool) ->
    wire::v1::Command; drill::load::commands::visit(&drill::load::commands::Known, u64, u64) ->
    wire::v1::Command;
    drill::load::history::Acknowledgement::same_effect(&drill::load::history::Acknowledgement,
    &drill::load::history::Acknowledgement) -> bool;
    drill::load::history::History::acknowledged(&drill::load::history::History) -> usize;
    drill::load::history::History::new() -> drill::load::history::History;
    drill::load::history::History::now(&drill::load::history::History) -> std::time::Duration;
    drill::load::history::History::reads(&drill::load::history::History) ->
    Vec<drill::load::history::Read>;
    drill::load::history::History::record_read(&drill::load::history::History,
    drill::load::history::Read) -> ();
    drill::load::history::History::record_write(&drill::load::history::History,
    drill::load::history::Write) -> ();
    drill::load::history::History::writes(&drill::load::history::History) ->
    Vec<drill::load::history::Write>;
    drill::load::history::Write::acknowledgement(&drill::load::history::Write) ->
    Option<&drill::load::history::Acknowledgement>;
    drill::load::history::Write::was_retried(&drill::load::history::Write) -> bool;
    drill::load::history::WriteKind::command_name(drill::load::history::WriteKind) -> &str;
    drill::load::history::WriteOutcome::of(&wire::v1::Outcome) ->
    drill::load::history::WriteOutcome;
    drill::load::history::longest_gap(&[drill::load::history::Write], usize, std::time::Duration,
    std::time::Duration) -> std::time::Duration;
    drill::load::history::recovery_time(&[drill::load::history::Write], std::time::Duration,
    std::time::Duration) -> Option<std::time::Duration>;
    drill::load::outbox::Office::at(&operator::cluster::LocalCluster, &str) ->
    Result<drill::load::outbox::Office, operator::cluster::ClusterError>;
    drill::load::population::rows(&std::path::Path) -> std::io::Result<_>;
    drill::load::population::write(&std::path::Path, u64, u64) -> std::io::Result<u64>;
    drill::load::probes::Probes::start(&operator::cluster::LocalCluster,
    &drill::load::history::History, &import::pipeline::Pin) -> Result<drill::load::probes::Probes,
    operator::cluster::ClusterError>;
    drill::load::probes::Seen::longest_pause(&drill::load::probes::Seen, drill::load::probes::Level,
    &[drill::reports::timeline::Span], std::time::Duration, std::time::Duration) ->
    std::time::Duration; drill::load::probes::Seen::staleness_max(&drill::load::probes::Seen,
    &[drill::reports::timeline::Span], std::time::Duration, std::time::Duration) ->
    Option<std::time::Duration>; drill::load::probes::Seen::terms_after(&drill::load::probes::Seen,
    std::time::Duration) -> u64; drill::load::probes::Seen::too_old(&drill::load::probes::Seen) ->
    u64; drill::load::workload::Workload::start(drill::load::history::History,
    drill::load::workload::Options, &operator::cluster::LocalCluster) ->
    Result<drill::load::workload::Workload, operator::cluster::ClusterError>;
    drill::receiver::Received::json(&drill::receiver::Received) -> _;
    drill::receiver::Receiver::config(&drill::receiver::Receiver, &std::path::Path) ->
    std::io::Result<String>; drill::receiver::Receiver::respond(&drill::receiver::Receiver, &str,
    u16) -> (); drill::receiver::Receiver::url(&drill::receiver::Receiver, &str) -> String;
    drill::rehearsal::Options::new(u64, domain::CalendarDate) -> drill::rehearsal::Options;
    drill::rehearsal::Outcome::broken(&drill::rehearsal::Outcome) -> Vec<String>;
    drill::rehearsal::Outcome::goal_held(&drill::rehearsal::Outcome) -> Option<bool>;
    drill::rehearsal::damage::Damage::describe(drill::rehearsal::damage::Damage, &str) -> String;
    drill::rehearsal::damage::Damage::name(drill::rehearsal::damage::Damage) -> &str;
    drill::rehearsal::damage::Damage::rehearses(drill::rehearsal::damage::Damage) -> &str;
    drill::rehearsal::lock::Custody::take(&operator::cluster::Layout) ->
    Result<drill::rehearsal::lock::Custody, drill::rehearsal::lock::CustodyError>;
    drill::rehearsal::lock::Custody::wait(&operator::cluster::Layout) ->
    Result<drill::rehearsal::lock::Custody, drill::rehearsal::lock::CustodyError>;
    drill::rehearsal::plan::Plan::damage(&drill::rehearsal::plan::Plan) ->
    Option<(drill::rehearsal::damage::Damage, &String)>;
    drill::rehearsal::plan::Plan::stops_writes(&drill::rehearsal::plan::Plan) -> bool;
    drill::rehearsal::plan::Strike::away(&drill::rehearsal::plan::Strike) -> Option<&[String]>;
    drill::rehearsal::scenario::Kind::alerts(drill::rehearsal::scenario::Kind) -> &[&str];
    drill::rehearsal::scenario::Kind::name(drill::rehearsal::scenario::Kind) -> &str;
    drill::rehearsal::scenario::Kind::rehearses(drill::rehearsal::scenario::Kind) -> &str;
    drill::rehearsal::scenario::Scenario::kind(&drill::rehearsal::scenario::Scenario) ->
    drill::rehearsal::scenario::Kind;
    drill::reports::demo_report::Drill::lines(&drill::reports::demo_report::Drill) -> Vec<(String,
    String)>; drill::reports::demo_report::Drill::of(&drill::rehearsal::Outcome) ->
    drill::reports::demo_report::Drill;
    drill::reports::demo_report::Drill::resumed(&drill::reports::demo_report::Drill) -> &str;
    drill::reports::demo_report::Report::table(&drill::reports::demo_report::Report) -> String;
    drill::reports::demo_report::Report::table_with(&drill::reports::demo_report::Report,
    Option<&drill::reports::demo_report::Extras>) -> String;
    drill::reports::demo_report::Report::with(&drill::reports::demo_report::Report,
    &drill::reports::demo_report::Extras) -> _; drill::reports::demo_report::render(&[(String,
    String)]) -> String;
    drill::reports::drill_report::DrillReport::file(&drill::reports::drill_report::DrillReport,
    &operator::cluster::LocalCluster) -> Result<std::path::PathBuf,
    drill::reports::drill_report::ReportError>;
    drill::reports::drill_report::DrillReport::file_with(&drill::reports::drill_report::DrillReport,
    &operator::cluster::LocalCluster, Option<&drill::reports::outbox::QueuedBirths>) ->
    Result<std::path::PathBuf, drill::reports::drill_report::ReportError>;
    drill::reports::drill_report::DrillReport::newest(&operator::cluster::Layout) ->
    Result<std::path::PathBuf, drill::reports::drill_report::ReportError>;
    drill::reports::drill_report::DrillReport::of(&str, &drill::rehearsal::Outcome) ->
    drill::reports::drill_report::DrillReport;
    drill::reports::drill_report::DrillReport::page(&drill::reports::drill_report::DrillReport) ->
    Result<String, drill::reports::drill_report::ReportError>;
    drill::reports::drill_report::DrillReport::page_in(&std::path::Path) -> std::path::PathBuf;
    drill::reports::drill_report::DrillReport::read(&std::path::Path) ->
    Result<drill::reports::drill_report::DrillReport, drill::reports::drill_report::ReportError>;
    drill::reports::drill_report::DrillReport::read_with_outbox(&std::path::Path) ->
    Result<drill::reports::outbox::WithOutbox<drill::reports::drill_report::DrillReport>,
    drill::reports::drill_report::ReportError>;
    drill::reports::drill_report::DrillReport::verify(&std::path::Path, &std::path::Path) ->
    Result<(drill::reports::drill_report::DrillReport, String),
    drill::reports::drill_report::ReportError>;
    drill::reports::outbox::QueuedBirths::row(&drill::reports::outbox::QueuedBirths) -> (String,
    String);
    drill::reports::restore_report::RestoreReport::file(&drill::reports::restore_report::RestoreReport,
    &operator::cluster::LocalCluster) -> Result<std::path::PathBuf,
    drill::reports::drill_report::ReportError>;
    drill::reports::restore_report::RestoreReport::read(&std::path::Path) ->
    Option<drill::reports::restore_report::RestoreReport>;
    drill::reports::restore_report::RestoreReport::verify(&drill::reports::restore_report::RestoreReport,
    &std::path::Path, &std::path::Path) -> Result<String,
    drill::reports::drill_report::ReportError>;
    drill::reports::summary::Line::held(&drill::reports::summary::Line) -> bool;
    drill::reports::summary::Line::of(&drill::reports::drill_report::DrillReport, Option<bool>,
    bool) -> drill::reports::summary::Line;
    drill::reports::timeline::Span::meets(&drill::reports::timeline::Span, std::time::Duration,
    std::time::Duration) -> bool; drill::reports::timeline::Span::new(&str, std::time::Duration,
    std::time::Duration) -> drill::reports::timeline::Span;
    drill::reports::timeline::Timeline::length_ms(&drill::reports::timeline::Timeline) -> u64;
    drill::reports::timeline::Timeline::of(&[drill::load::history::Write],
    &drill::load::probes::Seen, Vec<drill::reports::timeline::Span>, &[String], std::time::Duration,
    std::time::Duration) -> drill::reports::timeline::Timeline;
}

closed_enums! {
    drill::checks::alerts::AlertsError { File { path: std::path::PathBuf, source: std::io::Error },
    Port { 0: std::io::Error }, Promtool { 0: String }, Elapsed { 0:
    operator::cluster::wait_for::Elapsed } } drill::checks::checker::Violation { Lost { node:
    String, position: u64, why: String }, Duplicated { position: u64, why: String }, Unsettled {
    why: String }, NotChecked { node: String, why: String } } drill::demo::DemoError { Foreign {
    path: std::path::PathBuf }, File { path: std::path::PathBuf, source: std::io::Error }, Topology
    { what: &str }, Today, Cluster { 0: operator::cluster::ClusterError }, Import { 0:
    import::pipeline::ImportError }, Drill { 0: drill::error::DrillError }, Load { 0:
    drill::load::workload::ClientPanicked }, Cards { 0: _ } } drill::error::DrillError { Cluster {
    0: operator::cluster::ClusterError }, Plan { 0: drill::rehearsal::plan::PlanError }, Call {
    what: &str, source: client::CallError }, Elapsed { 0: operator::cluster::wait_for::Elapsed },
    Load { 0: drill::load::workload::ClientPanicked } } drill::live::LiveError { Cluster { 0:
    operator::cluster::ClusterError }, Call { what: &str, source: client::CallError }, Elapsed { 0:
    operator::cluster::wait_for::Elapsed }, Topology, Verification { node: String, reason: String }
    } drill::load::history::WriteKind { Birth, Death, Correction, Annulment }
    drill::load::history::WriteOutcome { Acknowledged { 0: drill::load::history::Acknowledgement },
    Rejected { code: String, position: u64 }, Unknown { reason: String }, NotSent { reason: String }
    } drill::load::probes::Level { Local, Linearizable } drill::rehearsal::lock::CustodyError {
    Taken, File { path: std::path::PathBuf, source: std::io::Error } }
    drill::rehearsal::plan::PlanError { Cluster { 0: operator::cluster::ClusterError }, NotWhole {
    nodes: Vec<String> }, Recovered { nodes: Vec<String> }, NoLeader, NotVoter { node: String },
    Leads { node: String }, NobodyElse, NoProvince } drill::rehearsal::plan::Strike { Kill { 0:
    Vec<String> }, Cut { 0: Vec<String> }, Lead { 0: String }, Restart { 0: Vec<String> }, Slow { 0:
    String }, Stall { 0: String }, Fill { 0: String } } drill::rehearsal::scenario::Kind { NodeDown,
    SiteDown, Partition, ProvinceCutOff, LeaderTransfer, RollingRestart, SlowDisk, DiskStall,
    DiskFull } drill::rehearsal::scenario::Scenario { NodeDown { nodes: Vec<String> }, SiteDown {
    site: String }, Partition { site: String }, ProvinceCutOff { site: Option<String> },
    LeaderTransfer { to: Option<String> }, RollingRestart, SlowDisk { node: Option<String> },
    DiskStall { node: Option<String> }, DiskFull { node: Option<String> } }
    drill::reports::drill_report::ReportError { File { path: std::path::PathBuf, source:
    std::io::Error }, Json { path: std::path::PathBuf, source: _ }, OtherPage { path:
    std::path::PathBuf }, None { path: std::path::PathBuf }, Picture { reason: String }, Evidence {
    0: operator::evidence::EvidenceError } }
}

closed_structs! {
    drill::checks::checker::Headcount { persons: u64, test_persons: u64 }
    drill::checks::checker::Promise { kind: drill::load::history::WriteKind, command:
    wire::v1::Command, answer: drill::load::history::Acknowledgement }
    drill::checks::checker::Promises { persons: std::collections::BTreeMap<import::pipeline::Pin,
    std::collections::BTreeMap<u32, drill::checks::checker::Promise>>, writes: u64, births:
    drill::checks::checker::Headcount, rejected: u64, position: u64, violations:
    Vec<drill::checks::checker::Violation> } drill::checks::checker::Verdict { violations:
    Vec<drill::checks::checker::Violation>, histories_read: u64 } drill::checks::post_run::Settled {
    acknowledged: u64, rejected: u64, resolved: u64, persons_expected:
    drill::checks::checker::Headcount } drill::demo::Finished { report:
    drill::reports::demo_report::Report, someone: Option<import::pipeline::Pin>, registrar: String,
    citizen: String, kept: bool, directory: std::path::PathBuf } drill::demo::Options { topology:
    std::path::PathBuf, directory: std::path::PathBuf, banyand: Option<std::path::PathBuf>,
    citizens: u64, births: u64, reads: u64, seed: u64, down: std::time::Duration, keep: bool,
    report: std::path::PathBuf } drill::live::Options { citizens: usize, years: u16, seed: u64 }
    drill::live::Report { citizens: usize, years: u16, seed: u64, persons: usize, live_commands:
    u64, live_commands_per_s: f64, live_rejections: u64, live_repeated: u64, live_mismatches: u64,
    mismatches: Vec<String>, site_lost: String, as_of_reads: u64, as_of_read_p99_us: u64,
    verify_findings: u64, verify_persons_per_s: f64, state_digest_equal: bool, seconds: f64 }
    drill::load::commands::Known { pin: String, version: u32, data: wire::v1::PersonData, office:
    String, day: wire::v1::Date } drill::load::history::Acknowledgement { person: u64, pin:
    import::pipeline::Pin, version: u32, position: u64, term: u64, time_ms: i64, replayed: bool }
    drill::load::history::ClientIndex { 0: usize } drill::load::history::Discarded { node: String,
    again: drill::load::history::WriteOutcome, tries: u32 } drill::load::history::Key { 0:
    domain::IdempotencyKey } drill::load::history::Write { client:
    drill::load::history::ClientIndex, kind: drill::load::history::WriteKind, key:
    drill::load::history::Key, command: wire::v1::Command, started: std::time::Duration, ended:
    std::time::Duration, tries: u32, node: String, outcome: drill::load::history::WriteOutcome,
    discarded: Option<drill::load::history::Discarded> } drill::load::local_reads::Latencies {
    reads: u64, p50_us: u64, p99_us: u64, max_us: u64, reads_per_second: f64, failed: u64, failure:
    Option<String> } drill::load::local_reads::Options { node: String, clients: usize, pause_mean:
    std::time::Duration, reads: u64, within: std::time::Duration, seed: u64 }
    drill::load::workload::Mix { births: u32, deaths: u32, corrections: u32, reads: u32 }
    drill::load::workload::Options { seed: u64, clients: usize, mix: drill::load::workload::Mix,
    discard: f64, entry_nodes: Vec<String>, other_nodes: Vec<String>, read_nodes: Vec<String>,
    province: Option<String>, day: domain::CalendarDate, pause: std::time::Duration, deadline:
    std::time::Duration, writes_each: Option<u64> } drill::receiver::Received { headers:
    std::collections::BTreeMap<String, String>, body: String } drill::rehearsal::Options { seed:
    u64, clients: usize, pause: std::time::Duration, before: std::time::Duration, down:
    std::time::Duration, after: std::time::Duration, lead_there: bool, caught_up_within:
    std::time::Duration, day: domain::CalendarDate, persons_before:
    Option<drill::checks::checker::Headcount> } drill::rehearsal::Outcome { plan:
    drill::rehearsal::plan::Plan, began: _, leader_lost: bool, rto: Option<std::time::Duration>,
    longest_pause: std::time::Duration, longest_client_gap: std::time::Duration,
    linearizable_reads_paused: std::time::Duration, local_reads_paused: std::time::Duration,
    reads_too_old: u64, staleness_max: Option<std::time::Duration>, elections: u64, retried: u64,
    unknown_resolved: u64, acknowledged_writes: u64, acknowledged_while_down: u64, rejected_writes:
    u64, answers_discarded: u64, caught_up: std::time::Duration, reads_while_down: u64,
    reads_failed_while_down: u64, persons_expected: drill::checks::checker::Headcount, verdict:
    drill::checks::checker::Verdict, digest: operator::digest::Comparison, timeline:
    drill::reports::timeline::Timeline } drill::rehearsal::plan::Plan { scenario: String, site:
    Option<String>, strike: drill::rehearsal::plan::Strike, voters: usize, voters_left: usize,
    majority: usize, survival_goal: String, covered: bool } drill::rehearsal::recovery::Rehearsed {
    node: String, away_ms: u64, begun_after_ms: u64, writes_after_ms: u64, persons: u64,
    persons_before: u64, broken: Vec<String> } drill::reports::demo_report::Births { acknowledged:
    u64, distinct_pins: u64, answers_discarded: u64, discarded_answers_equal: u64, per_second: f64,
    clients: u64, read_back: u64, province_caught_up_ms: u64 } drill::reports::demo_report::Cards {
    approved: u64, issued: u64, issued_while_down: u64, lost: u64, doubled: u64 }
    drill::reports::demo_report::Drill { scenario: String, site: Option<String>, nodes: Vec<String>,
    rto_ms: Option<u64>, longest_pause_ms: u64, longest_client_gap_ms: u64,
    rto_read_linearizable_ms: u64, rto_read_local_ms: u64, staleness_max_ms: Option<u64>, elections:
    u64, retried: u64, acknowledged_writes: u64, lost_acknowledged_writes: u64, duplicated_effects:
    u64, leader_lost: bool, acknowledged_while_down: u64, rejected_writes: u64,
    unknown_then_settled: u64, answers_discarded: u64, provincial_reads_while_down: u64,
    provincial_reads_failed_while_down: u64, caught_up_ms: u64, persons: u64, histories_compared:
    u64 } drill::reports::demo_report::LocalRead { p50_us: u64, p99_us: u64, max_us: u64, reads:
    u64, per_second: f64, clients: u64, failed: u64, node: String }
    drill::reports::demo_report::Report { imported: u64, rejected: u64, import_per_second: f64,
    births: drill::reports::demo_report::Births, local_read: drill::reports::demo_report::LocalRead,
    local_read_planned: drill::reports::demo_report::LocalRead, drill:
    drill::reports::demo_report::Drill, cards: Option<drill::reports::demo_report::Cards>,
    state_digest_equal: bool, nodes: u64, seconds: f64, seed: u64, broken: Vec<String> }
    drill::reports::drill_report::DrillReport { cluster: String, began: String, passed: bool,
    goal_held: Option<bool>, plan: drill::rehearsal::plan::Plan, drill:
    drill::reports::demo_report::Drill, state_digest_equal: bool, broken: Vec<String>, timeline:
    drill::reports::timeline::Timeline, page_blake3: Option<String> }
    drill::reports::restore_report::RestoreReport { scenario: String, cluster: String, began:
    String, passed: bool, repository: String, temporary_backup: bool, position: u64, live_digest:
    String, state_digest_equal: bool, restored: Option<wire::backup::Restored>, ready_seconds:
    Option<f64>, broken: Vec<String> } drill::reports::summary::Line { scenario: String,
    rto_write_ms: Option<u64>, rto_read_linearizable_ms: u64, rto_read_local_ms: u64, acknowledged:
    u64, lost: u64, duplicated: u64, staleness_max_ms: Option<u64>, elections: u64,
    full_redundancy_s: f64, goal_held: Option<bool>, checker: String, alert_fired: Option<bool>,
    report_verified: bool } drill::reports::timeline::Span { node: String, from_ms: u64, until_ms:
    u64 } drill::reports::timeline::Timeline { step_ms: u64, struck_ms: u64, acknowledged: Vec<u64>,
    slowest_ms: Vec<Option<u64>>, leaders: Vec<drill::reports::timeline::Span>, away:
    Vec<drill::reports::timeline::Span>, staleness_ms: std::collections::BTreeMap<String,
    Vec<Option<u64>>> }
}

implements! {
    [Clone + Copy + Debug + Default + Display + Eq + PartialEq + Send + Sync]
    drill::checks::checker::Headcount; [Clone + Copy + Debug + Default + Send + Serialize + Sync]
    drill::reports::demo_report::Families, drill::reports::demo_report::Cards; [Clone + Copy + Debug
    + Default + Send + Sync] drill::observer::Traced; [Clone + Copy + Debug + Eq + Ord + PartialEq +
    Send + Sync] drill::load::history::ClientIndex, drill::load::history::Key,
    drill::load::history::WriteKind; [Clone + Copy + Debug + Eq + PartialEq + Send + Serialize +
    Sync] drill::rehearsal::damage::Damage; [Clone + Copy + Debug + Eq + PartialEq + Send + Sync]
    drill::load::probes::Level, drill::rehearsal::scenario::Kind; [Clone + Copy + Debug + Send +
    Sync] drill::live::Options, drill::checks::post_run::Settled, drill::load::workload::Mix; [Clone
    + Debug + Default + Send + Serialize + Sync] drill::reports::demo_report::Extras,
    drill::reports::outbox::QueuedBirths; [Clone + Debug + Default + Send + Sync]
    drill::load::history::History; [Clone + Debug + Display + Eq + PartialEq + Send + Sync]
    drill::checks::checker::Violation; [Clone + Debug + Eq + PartialEq + Send + Serialize + Sync]
    drill::rehearsal::plan::Strike, drill::rehearsal::plan::Plan, drill::reports::timeline::Span,
    drill::reports::timeline::Timeline; [Clone + Debug + Eq + PartialEq + Send + Sync]
    drill::load::history::Acknowledgement, drill::load::history::WriteOutcome,
    drill::rehearsal::scenario::Scenario; [Clone + Debug + Send + Serialize + Sync]
    drill::live::Report, drill::rehearsal::recovery::Rehearsed, drill::reports::demo_report::Report,
    drill::reports::demo_report::Births, drill::reports::demo_report::LocalRead,
    drill::reports::demo_report::Drill, drill::reports::drill_report::DrillReport,
    drill::reports::summary::Line; [Clone + Debug + Send + Sync] drill::demo::Options,
    drill::rehearsal::Options, drill::checks::checker::Promise, drill::load::commands::Known,
    drill::load::history::Write, drill::load::history::Discarded, drill::load::history::Read,
    drill::load::local_reads::Options, drill::load::local_reads::Latencies,
    drill::load::outbox::Office, drill::load::outbox::Paper, drill::load::workload::Options; [Clone
    + Send + Sync] drill::receiver::Received; [Debug + Default + Send + Serialize + Sync]
    drill::reports::restore_report::RestoreReport; [Debug + Default + Send + Sync]
    drill::checks::checker::Promises, drill::checks::checker::Verdict, drill::load::probes::Seen;
    [Debug + Display + Error + Send + Sync] drill::demo::DemoError, drill::demo::RunError,
    drill::error::DrillError, drill::live::LiveError, drill::checks::alerts::AlertsError,
    drill::load::workload::ClientPanicked, drill::rehearsal::damage::DamageError,
    drill::rehearsal::lock::CustodyError, drill::rehearsal::plan::PlanError,
    drill::reports::drill_report::ReportError; [Debug + Send + Sync] drill::demo::Finished,
    drill::rehearsal::Outcome, drill::checks::alerts::Alerts, drill::load::probes::Probes,
    drill::load::workload::Workload, drill::rehearsal::lock::Custody; [Default + Send + Sync]
    drill::receiver::Inbox; [Send + Sync] drill::receiver::Receiver, drill::load::cards::CardOffice;
}

items! {
    drill::load::cards::OFFICE: &str; drill::load::workload::Mix::BIRTHS:
    drill::load::workload::Mix; drill::load::workload::Mix::MIXED: drill::load::workload::Mix;
    drill::receiver::HANG: u16; drill::rehearsal::damage::Damage::ALL:
    &[drill::rehearsal::damage::Damage]; drill::rehearsal::lock::RESTORED: &[u8];
    drill::reports::restore_report::RestoreReport::FILE: &str;
    drill::reports::restore_report::RestoreReport::SCENARIO: &str;
}

open_enums! {
    drill::demo::RunError { Demo { 0: drill::demo::DemoError }, Families { 0: _ } }
    drill::rehearsal::damage::Damage { Rot, RollBack } drill::rehearsal::damage::DamageError { Plan
    { 0: drill::rehearsal::plan::PlanError }, Elsewhere { node: String } }
}

paths! {
    drill { access, backup, cluster, digest, evidence, identities, import, pki, wait_for }
    drill::alerts { Alerts, AlertsError } drill::checker { Headcount, Promise, Promises, Verdict,
    Violation, check_counts, difference, read_back } drill::checks { digest } drill::checks::alerts
    { Alerts, AlertsError } drill::checks::checker { Headcount, Promise, Promises, Verdict,
    Violation, check_counts, difference, read_back } drill::checks::post_run { Settled, compare,
    lines } drill::commands { Known, allotment, annulment, birth, correction, death, divorce,
    duplicate, form_without_number, household, joining, known, marriage, merger, new_number,
    officer, other_sex, reform, registration, second_form, stay, visit } drill::custody { Custody,
    CustodyError, RESTORED, guard } drill::demo { DemoError, Finished, Options, RunError, clear,
    days_ago, run, run_with_extras, write_report } drill::drill_report { DrillReport, ReportError }
    drill::error { DrillError } drill::history { Acknowledgement, ClientIndex, Discarded, History,
    Key, Pin, Read, Write, WriteKind, WriteOutcome, longest_gap, longest_pause, recovery_time }
    drill::live { LiveError, Options, Report, run } drill::load::cards { CardOffice, OFFICE,
    new_signer } drill::load::commands { Known, allotment, annulment, birth, correction, death,
    divorce, duplicate, form_without_number, household, joining, known, marriage, merger,
    new_number, officer, other_sex, reform, registration, second_form, stay, visit }
    drill::load::history { Acknowledgement, ClientIndex, Discarded, History, Key, Pin, Read, Write,
    WriteKind, WriteOutcome, longest_gap, longest_pause, recovery_time } drill::load::local_reads {
    Latencies, Options, measure } drill::load::outbox { Office, Paper } drill::load::population {
    importable, rows, write } drill::load::probes { Level, Probes, Seen } drill::load::workload {
    ClientPanicked, Mix, Options, Workload } drill::local_reads { Latencies, Options, measure }
    drill::observer { Observer, Traced } drill::plan { Plan, PlanError, Strike } drill::population {
    importable, rows, write } drill::probes { Level, Probes, Seen } drill::receiver { HANG, Inbox,
    Received, Receiver } drill::recovery { Rehearsed, rehearse } drill::rehearsal { Options,
    Outcome, run, run_with_outbox } drill::rehearsal::damage { Damage, DamageError }
    drill::rehearsal::lock { Custody, CustodyError, RESTORED, guard } drill::rehearsal::plan { Plan,
    PlanError, Strike } drill::rehearsal::recovery { Rehearsed, rehearse } drill::rehearsal::restore
    { run } drill::rehearsal::scenario { Kind, Scenario } drill::report { Births, Cards, Drill,
    Extras, Families, LocalRead, Report, render } drill::reports { evidence }
    drill::reports::demo_report { Births, Cards, Drill, Extras, Families, LocalRead, Report, render
    } drill::reports::drill_report { DrillReport, ReportError } drill::reports::outbox {
    QueuedBirths, WithOutbox } drill::reports::restore_report { RestoreReport }
    drill::reports::summary { Line } drill::reports::timeline { Span, Timeline } drill::scenario {
    Kind, Scenario } drill::settlement { Settled, compare, lines } drill::summary { Line }
    drill::timeline { Span, Timeline } drill::workload { ClientPanicked, Mix, Options, Workload }
}

readable_structs! {
    drill::load::cards::CardOffice { officer: client::Client, images: Vec<wire::v1::CardImage> }
    drill::load::outbox::Office { client: client::Client, node: String } drill::load::outbox::Paper
    { key: domain::IdempotencyKey, command: wire::v1::Command, tracking: Option<String> }
    drill::load::workload::Workload { history: drill::load::history::History }
    drill::receiver::Inbox { acknowledged: Vec<drill::receiver::Received>, attempts: usize }
    drill::reports::demo_report::Extras { families: drill::reports::demo_report::Families, outbox:
    drill::reports::outbox::QueuedBirths } drill::reports::demo_report::Families { deaths: u64,
    divorces: u64, births: u64, merges: u64 } drill::reports::outbox::QueuedBirths { entered: u64,
    queued: u64, accepted: u64, longest_wait_ms: u64, failures: Vec<String>, skipped: Option<String>
    }
}

tables! {
    drill::rehearsal::scenario::Kind::ALL: drill::rehearsal::scenario::Kind;
}
