//! Runs a function of `host.sh` as root on a node's host, through the system's `ssh`.
//!
//! The remote command line is a constant. The script and its quoted arguments travel on standard
//! input, so no value is read as a command or shows in a process list.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::thread;
use std::time::Duration;

/// Where the package's service reads its configuration.
pub(crate) const CONFIG_DIR: &str = "/etc/banyan";
/// The file that marks a directory of `banyan deploy`.
pub(crate) const DEPLOY_RECORD: &str = "deploy.json";

const SCRIPT: &str = include_str!("host.sh");
const AS_ROOT: &str = "sh -c '[ $(id -u) = 0 ] && exec bash -s; exec sudo -n bash -s'";
const SSH_OPTIONS: [&str; 4] = [
    "-T",
    "-oBatchMode=yes",
    "-oConnectTimeout=10",
    "-oServerAliveInterval=15",
];
/// The exit codes of `ssh` and `timeout` for a command that did not reach its host or did not end.
pub(crate) const UNREACHED: [i32; 5] = [124, 125, 126, 127, 255];

/// Why a host did not do what was asked.
#[derive(Debug, thiserror::Error)]
pub enum HostError {
    #[error("unreachable over SSH: {0}")]
    Unreachable(String),
    #[error("{0}")]
    Failed(String),
}

/// Runs `call`, a function and its arguments, and returns its output. The function can read
/// `payload` from standard input. Blocks.
pub fn on_host(
    host: &str,
    call: &[impl AsRef<str>],
    payload: Option<&Path>,
    limit: Duration,
) -> Result<String, HostError> {
    let output = output(host, call, payload, limit);
    let output = output.map_err(|error| HostError::Failed(format!("cannot run ssh: {error}")))?;
    let said = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    let said = if said.is_empty() {
        output.status.to_string()
    } else {
        said
    };
    match output.status.code() {
        Some(0) => Ok(String::from_utf8_lossy(&output.stdout).into()),
        Some(124) => Err(HostError::Unreachable(format!(
            "no result within {} s",
            limit.as_secs()
        ))),
        Some(255) | None => Err(HostError::Unreachable(said)),
        Some(_) => Err(HostError::Failed(said)),
    }
}

/// Like [`on_host`], on a thread of its own.
pub async fn ask_host(
    host: &str,
    call: &[impl AsRef<str>],
    payload: Option<PathBuf>,
    limit: Duration,
) -> Result<String, HostError> {
    let (host, call) = (
        host.to_owned(),
        Vec::from_iter(call.iter().map(|it| it.as_ref().to_owned())),
    );
    let asked =
        tokio::task::spawn_blocking(move || on_host(&host, &call, payload.as_deref(), limit));
    asked
        .await
        .map_err(|error| HostError::Failed(error.to_string()))?
}

pub(crate) fn output(
    host: &str,
    call: &[impl AsRef<str>],
    payload: Option<&Path>,
    limit: Duration,
) -> io::Result<Output> {
    let payload = payload.map(File::open).transpose()?;
    let mut child = Command::new("timeout")
        .args(["--foreground", &limit.as_secs().to_string(), "ssh"])
        .args(SSH_OPTIONS)
        .args(["--", host, AS_ROOT])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    let (mut input, script) = (
        child.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?,
        script(call),
    );
    thread::scope(|scope| {
        // If the host stops reading, its exit code says why.
        scope.spawn(move || {
            input.write_all(script.as_bytes())?;
            payload.map_or(Ok(0), |mut file| io::copy(&mut file, &mut input))
        });
        child.wait_with_output()
    })
}

/// The braces keep a script that was cut short from running.
fn script(call: &[impl AsRef<str>]) -> String {
    let quoted = call
        .iter()
        .map(|it| format!("'{}'", it.as_ref().replace('\'', r"'\''")));
    format!(
        "{SCRIPT}\n{{ {}; exit; }}\n",
        Vec::from_iter(quoted).join(" ")
    )
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::seq::IndexedRandom as _;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    fn bash(script: &str) -> Output {
        let mut bash = Command::new("bash");
        let bash = bash
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut child = bash.spawn().unwrap();
        child
            .stdin
            .take()
            .unwrap()
            .write_all(script.as_bytes())
            .unwrap();
        child.wait_with_output().unwrap()
    }

    #[test]
    fn arguments_stay_text() {
        let parts = [
            "'",
            "\"",
            "\\",
            "\n",
            " ",
            "$(echo x)",
            "`id`",
            "; }",
            "*",
            "$HOME",
            "Đ",
            "#",
        ];
        let mut random = StdRng::seed_from_u64(1);
        let values = Vec::from_iter((0..300).map(|_| {
            let length = random.random_range(0..6);
            String::from_iter((0..length).map(|_| *parts.choose(&mut random).unwrap()))
        }));
        let call = [
            vec!["printf".to_owned(), r"%s\0".to_owned()],
            values.clone(),
        ]
        .concat();
        let printed = String::from_utf8(bash(&script(&call)).stdout).unwrap();
        assert_eq!(Vec::from_iter(printed.split_terminator('\0')), values);
    }

    #[test]
    fn a_script_that_was_cut_short_does_nothing() {
        let whole = script(&["echo", "a", "b"]);
        assert_eq!(bash(&whole).stdout, b"a b\n");
        for length in SCRIPT.len()..whole.len() - 1 {
            assert_eq!(bash(&whole[..length]).stdout, b"");
        }
    }
}
