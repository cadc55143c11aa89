//! One typed metric, in base units, for each reading of a store.

use std::sync::atomic::{AtomicU64, Ordering};

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::StoreReading;

/// Store, property, name after `banyan_STORE_`, and help. Names with `_total` are counters.
#[rustfmt::skip]
const ROWS: &[[&str; 4]] = &[
    ["log", "appended_entries", "appended_entries_total", "Entries appended"],
    ["log", "appended_bytes", "appended_bytes_total", "Bytes appended"],
    ["log", "sent_bytes", "sent_bytes_total", "Bytes replicated to all members"],
    ["log", "sent_to_provinces_bytes", "sent_to_provinces_bytes_total", "Bytes replicated to provinces"],
    ["log", "groups", "write_groups_total", "Groups of writes"],
    ["log", "syncs", "syncs_total", "Syncs"],
    ["log", "sync_sum_us", "sync_seconds_total", "Time spent in syncs"],
    ["log", "queued", "queued_writes", "Writes waiting"],
    ["log", "tail_bytes", "tail_bytes", "Recent entries held in memory"],
    ["log", "durable_index", "durable_index", "Last synced entry"],
    ["log", "memtable_bytes", "memtable_bytes", "Size of the memtables"],
    ["log", "sst_bytes", "sst_bytes", "Size of the table files"],
    ["log", "budget_bytes", "budget_bytes", "Expected maximum size"],
    ["log", "budget_entries", "budget_entries", "Expected maximum length"],
    ["state", "groups", "write_groups_total", "Groups of entries applied"],
    ["state", "commands", "commands_total", "Commands applied"],
    ["state", "decide_sum_us", "decide_seconds_total", "Time spent in rules"],
    ["state", "log_wait_sum_us", "log_wait_seconds_total", "Time spent waiting for the log"],
    ["state", "write_sum_us", "write_seconds_total", "Time spent in writes"],
    ["state", "key_filter_ppm", "key_filter_ratio", "Share of absent keys that apply rules out in memory"],
    ["state", "flushes", "flushes_total", "Flushes"],
    ["state", "queued", "queued_jobs", "Jobs waiting for the apply thread"],
    ["state", "memtable_bytes", "memtable_bytes", "Size of the memtables"],
    ["state", "sst_bytes", "sst_bytes", "Size of the table files"],
    ["state", "durable_index", "durable_index", "Last flushed entry"],
    ["state", "snapshots_sent_bytes", "snapshots_sent_bytes_total", "Snapshot bytes sent"],
    ["journal", "appended", "appended_records_total", "Records appended"],
    ["journal", "records", "records", "Records stored"],
    ["journal", "bytes", "used_bytes", "Size of the records"],
    ["journal", "budget_bytes", "budget_bytes", "Size limit"],
    ["journal", "refused", "refused_records_total", "Records refused at the size limit"],
    ["journal", "dropped", "dropped_records_total", "Records deleted by an earlier version"],
    ["journal", "syncs", "syncs_total", "Syncs"],
    ["journal", "sync_sum_us", "sync_seconds_total", "Time spent in syncs"],
];

#[derive(Debug)]
enum Metric {
    Counter(Counter<f64, AtomicU64>),
    Gauge(Gauge<f64, AtomicU64>),
}

/// In the order of `ROWS`.
#[derive(Debug, Default)]
pub(super) struct StoreMetrics(Vec<Metric>);

impl StoreMetrics {
    pub(super) fn register(&mut self, registry: &mut Registry) {
        for [store, _, name, help] in ROWS {
            let name = format!("{store}_{name}");
            self.0
                .push(if let Some(name) = name.strip_suffix("_total") {
                    let counter = Counter::<f64, AtomicU64>::default();
                    registry.register(name, *help, counter.clone());
                    Metric::Counter(counter)
                } else {
                    let gauge = Gauge::<f64, AtomicU64>::default();
                    registry.register(name, *help, gauge.clone());
                    Metric::Gauge(gauge)
                });
        }
    }

    pub(super) fn set(&self, reading: &StoreReading) {
        let per_unit = if reading.property.ends_with("_us") || reading.property.ends_with("_ppm") {
            1e6
        } else {
            1.0
        };
        #[expect(clippy::cast_precision_loss, reason = "Prometheus stores floats")]
        let value = reading.value as f64 / per_unit;
        let key = [reading.store, reading.property];
        let cell = match ROWS
            .iter()
            .zip(&self.0)
            .find(|(row, _)| row.starts_with(&key))
        {
            Some((_, Metric::Counter(counter))) => counter.inner(),
            Some((_, Metric::Gauge(gauge))) => gauge.inner(),
            None => return,
        };
        cell.store(value.to_bits(), Ordering::Relaxed);
    }
}
