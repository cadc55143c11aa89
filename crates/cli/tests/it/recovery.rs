//! Recovery as an operator meets it: damage, rollbacks, rival clusters and restores.

mod commands;
mod consents;
mod images;
mod members;
mod replicas;
mod repository;
mod restores;
mod succession;

use std::fs;
use std::time::Duration;

use banyan_drill::cluster::LocalCluster;
use serde_json::Value;

use crate::desk::{Desk, eventually};

const WITHIN: Duration = Duration::from_secs(90);

fn json(desk: &Desk, line: &str, exit: i32) -> Value {
    let said = desk.types(&format!("banyan --json {line}"));
    said.ends_with(exit).out.parse().unwrap()
}

/// Waits until the output of a shell line contains `text`.
async fn shows(desk: &Desk, line: &str, text: &str) {
    let shown = || {
        let out = desk.types(&format!("({line}) 2>&1")).out;
        out.contains(text).then_some(()).ok_or(out)
    };
    eventually(text, shown).await;
}

async fn healthy(desk: &Desk) {
    shows(desk, "banyan cluster check && echo healthy", "healthy").await;
}

fn finish(cluster: LocalCluster, desk: Desk) {
    drop(cluster);
    fs::remove_dir_all(desk.folder).unwrap();
}
