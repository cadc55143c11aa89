//! Runs the `banyan` program that lies beside the server under test.

use std::path::Path;
use std::process::Stdio;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tokio::process::Command;

use crate::process;
use crate::systems::banyan::server;

const PARTIAL_SUCCESS: i32 = 8;

pub(crate) struct Finished {
    pub(crate) output: Value,
    pub(crate) seconds: f64,
    /// Peak resident memory, including child processes.
    pub(crate) peak_mb: f64,
}

/// Runs a command in `folder`. The arguments are separated by spaces. A partial success is not an
/// error, so callers must check the effect.
pub(crate) async fn run(folder: &Path, arguments: &str) -> Result<Finished> {
    run_beside(&server()?, folder, arguments).await
}

/// As [`run`], with the program beside another server.
pub(crate) async fn run_beside(server: &Path, folder: &Path, arguments: &str) -> Result<Finished> {
    let program = server.with_file_name("banyan");
    let started = Instant::now();
    let child = Command::new(&program)
        .arg("--json")
        .args(arguments.split(' '))
        .current_dir(folder)
        .env("BANYAND_BIN", server)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("cannot start {}", program.display()))?;
    let id = i32::try_from(child.id().context("banyan has no process id")?)?;
    let memory = || process::resident_with_children(id);
    let (ended, peak) = process::peak(child.wait_with_output(), memory).await;
    let ended = ended?;
    let [output, errors] = [&ended.stdout, &ended.stderr].map(|it| String::from_utf8_lossy(it));
    ensure!(
        matches!(ended.status.code(), Some(0 | PARTIAL_SUCCESS)),
        "banyan {arguments}: {}\n{errors}{output:.4000}",
        ended.status
    );
    // A command with several steps prints a document for each.
    let first = serde_json::Deserializer::from_str(&output)
        .into_iter()
        .next();
    Ok(Finished {
        output: first
            .context("no output")?
            .with_context(|| format!("banyan {arguments}"))?,
        seconds: started.elapsed().as_secs_f64(),
        peak_mb: peak as f64 / 1e6,
    })
}

/// Writes `folder/forms.csv` with a population of whole households.
pub(crate) async fn synth(folder: &Path, persons: u64, seed: u64) -> Result<Finished> {
    std::fs::create_dir_all(folder)?;
    let arguments = format!("synth --citizens {persons} --seed {seed} --out forms.csv");
    run(folder, &arguments).await
}
