//! Runs a function of `host.sh` as root on a node's host, through the system's `ssh`.
//!
//! The remote command line is a constant. The script and its quoted arguments travel on standard
//! input, so no value is read as a command or shows in a process list. It is sent only after the
//! host's greeting, so a connection that fails before that has run nothing and can be retried.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{Condvar, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// Where the package's service reads its configuration.
pub(crate) const CONFIG_DIR: &str = "/etc/banyan";
/// The file that marks a directory of `banyan deploy`.
pub(crate) const DEPLOY_RECORD: &str = "deploy.json";

const SCRIPT: &str = include_str!("host.sh");
const AS_ROOT: &str =
    "sh -c 'echo banyan-connected; [ $(id -u) = 0 ] && exec bash -s; exec sudo -n bash -s'";
const GREETING: &[u8] = b"banyan-connected";
const SSH_OPTIONS: [&str; 4] = [
    "-T",
    "-oBatchMode=yes",
    "-oConnectTimeout=10",
    "-oServerAliveInterval=15",
];
/// The exit codes of `ssh` and `timeout` for a command that did not reach its host or did not end.
pub(crate) const UNREACHED: [i32; 5] = [124, 125, 126, 127, SSH_FAILED];
const SSH_FAILED: i32 = 255;
/// By default, the `sshd` of a jump host drops connections once ten are waiting to log in.
const CONNECTING_MAX: usize = 8;
/// The pauses between the attempts to connect.
const RETRY_PAUSES_MS: [u64; 3] = [200, 600, 1_800];
/// A busy server drops a connection at once. An unknown host that takes longer is offline.
const DROPPED_WITHIN: Duration = Duration::from_secs(2);

static CONNECTING: Mutex<usize> = Mutex::new(0);
static CONNECTED: Condvar = Condvar::new();

/// Counts one connection that has not yet logged in.
struct Connecting;

impl Connecting {
    fn wait_for_turn() -> Self {
        let count = CONNECTING.lock().unwrap_or_else(PoisonError::into_inner);
        let count = CONNECTED.wait_while(count, |it| *it >= CONNECTING_MAX);
        *count.unwrap_or_else(PoisonError::into_inner) += 1;
        Self
    }
}

impl Drop for Connecting {
    fn drop(&mut self) {
        *CONNECTING.lock().unwrap_or_else(PoisonError::into_inner) -= 1;
        CONNECTED.notify_one();
    }
}

/// What is known about a host before a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// It may be offline, so a login that times out is not retried.
    Unknown,
    /// It has just answered, so a login that times out is retried. The rollout's own uploads can
    /// keep the line or a jump host that busy.
    Seen,
}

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
pub(crate) fn on_host(
    host: &str,
    presence: Presence,
    call: &[impl AsRef<str>],
    payload: Option<&Path>,
    limit: Duration,
) -> Result<String, HostError> {
    let output = output(host, presence, call, payload, limit);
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
        Some(SSH_FAILED) | None => Err(HostError::Unreachable(said)),
        Some(_) => Err(HostError::Failed(said)),
    }
}

/// Like `on_host`, on a thread of its own.
pub async fn ask_host(
    host: &str,
    presence: Presence,
    call: &[impl AsRef<str>],
    payload: Option<PathBuf>,
    limit: Duration,
) -> Result<String, HostError> {
    let (host, call) = (
        host.to_owned(),
        Vec::from_iter(call.iter().map(|it| it.as_ref().to_owned())),
    );
    let asked = tokio::task::spawn_blocking(move || {
        on_host(&host, presence, &call, payload.as_deref(), limit)
    });
    asked
        .await
        .map_err(|error| HostError::Failed(error.to_string()))?
}

pub(crate) fn output(
    host: &str,
    presence: Presence,
    call: &[impl AsRef<str>],
    payload: Option<&Path>,
    limit: Duration,
) -> io::Result<Output> {
    let mut ssh = Command::new("timeout");
    ssh.args(["--foreground", &limit.as_secs().to_string(), "ssh"])
        .args(SSH_OPTIONS)
        .args(["--", host, AS_ROOT]);
    run(&mut ssh, &script(call), payload, presence)
}

/// Runs the script at most once, and retries a connection that was dropped before the greeting.
fn run(
    ssh: &mut Command,
    script: &str,
    payload: Option<&Path>,
    presence: Presence,
) -> io::Result<Output> {
    let mut pauses = RETRY_PAUSES_MS.into_iter();
    loop {
        let (turn, began) = (Connecting::wait_for_turn(), Instant::now());
        let (output, was_sent) = attempt(ssh, script, payload, turn)?;
        let was_dropped = !was_sent
            && output.status.code() == Some(SSH_FAILED)
            && (presence == Presence::Seen || began.elapsed() < DROPPED_WITHIN);
        match pauses.next().filter(|_| was_dropped) {
            Some(pause) => thread::sleep(Duration::from_millis(pause)),
            None => return Ok(output),
        }
    }
}

/// Also returns whether any of the script may have been sent.
fn attempt(
    ssh: &mut Command,
    script: &str,
    payload: Option<&Path>,
    turn: Connecting,
) -> io::Result<(Output, bool)> {
    let payload = payload.map(File::open).transpose()?;
    let mut child = ssh
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    let pipes = child.stdin.take().zip(child.stdout.take());
    let (mut input, printed) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
    thread::scope(|scope| {
        let ended = scope.spawn(|| child.wait_with_output());
        let (mut printed, mut stdout) = (BufReader::new(printed), Vec::new());
        // The login shell may print something first.
        let mut lines = printed.by_ref().split(b'\n').map_while(Result::ok);
        let is_greeted = lines.any(|it| it.ends_with(GREETING));
        drop(turn);
        if is_greeted {
            // If the host stops reading, its exit code says why.
            scope.spawn(move || {
                input.write_all(script.as_bytes())?;
                payload.map_or(Ok(0), |mut file| io::copy(&mut file, &mut input))
            });
        } else {
            drop(input);
        }
        printed.read_to_end(&mut stdout)?;
        let output = ended.join().unwrap_or_else(|panic| resume_unwind(panic))?;
        if output.status.success() && !is_greeted {
            return Err(io::Error::other("the account on the host ran no shell"));
        }
        Ok((Output { stdout, ..output }, is_greeted))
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

    /// Stands in for `ssh`: runs `connect` in `folder`, and then the remote command line.
    fn ssh(folder: &Path, connect: &str) -> Command {
        let login = AS_ROOT.replace("sudo -n ", "");
        let mut ssh = Command::new("bash");
        ssh.current_dir(folder)
            .args(["-c", &format!("{connect}\n{login}")]);
        ssh
    }

    #[test]
    fn a_dropped_connection_is_retried_but_a_script_is_never_repeated() {
        let folder = tempfile::tempdir().unwrap();
        let (path, payload) = (folder.path(), folder.path().join("payload"));
        std::fs::write(&payload, "payload").unwrap();
        let drops_once = "mkdir dropped && exit 255; printf 'login noise'";
        let output = run(
            &mut ssh(path, drops_once),
            &script(&["cat"]),
            Some(&payload),
            Presence::Seen,
        )
        .unwrap();
        assert!(output.status.success());
        assert_eq!(output.stdout, b"payload");

        let output = run(
            &mut ssh(path, ""),
            "echo ran >>runs; exit 255\n",
            None,
            Presence::Seen,
        )
        .unwrap();
        assert_eq!(output.status.code(), Some(SSH_FAILED));
        assert_eq!(std::fs::read(path.join("runs")).unwrap(), b"ran\n");

        assert!(run(&mut ssh(path, "exit 0"), "true\n", None, Presence::Seen).is_err());
    }

    #[test]
    fn a_login_that_times_out_is_retried_only_on_a_host_that_has_answered() {
        let seconds = DROPPED_WITHIN.as_secs();
        let stalls_once = format!("mkdir stalled && sleep {seconds} && exit 255");
        for (presence, code) in [(Presence::Seen, 0), (Presence::Unknown, SSH_FAILED)] {
            let folder = tempfile::tempdir().unwrap();
            let mut ssh = ssh(folder.path(), &stalls_once);
            let output = run(&mut ssh, "true\n", None, presence).unwrap();
            assert_eq!(output.status.code(), Some(code));
        }
    }

    #[test]
    fn few_connections_log_in_at_once() {
        let folder = tempfile::tempdir().unwrap();
        let connect = "touch $$.login; set -- *.login; echo $# >&2; sleep 0.1; rm $$.login";
        thread::scope(|scope| {
            for _ in 0..40 {
                scope.spawn(|| {
                    let output = run(
                        &mut ssh(folder.path(), connect),
                        "true\n",
                        None,
                        Presence::Seen,
                    )
                    .unwrap();
                    let count = String::from_utf8(output.stderr).unwrap();
                    assert!(count.trim().parse::<usize>().unwrap() < 10);
                });
            }
        });
    }

    #[test]
    fn a_package_replaces_nothing_unless_its_dependencies_are_met() {
        let folder = tempfile::tempdir().unwrap();
        // The real dpkg works in a scratch root, and there is no package mirror.
        let test = r#"
            mkdir -p root/var/lib/dpkg
            dpkg() { command dpkg --root="$PWD/root" --log=/dev/null --force-not-root "$@"; }
            apt-get() { return 100; }
            try() {
              umask 022
              rm -rf tree && mkdir -p tree/DEBIAN && echo "$2" >"tree/$1"
              printf '%s\n' "Package: $1" "Version: $2" 'Architecture: all' 'Maintainer: a' \
                'Description: a' "${3-}" >tree/DEBIAN/control
              dpkg-deb --build tree new.deb >/dev/null
              set +e
              (set -e; install_package "$(digest <new.deb)" <new.deb)
              echo "$?:$(<"root/$1")"
              set -e
            }
            try lib 2.36
            try banyan 1 'Depends: lib (>= 2.34), absent | lib'
            try banyan 2 'Depends: lib (>= 2.38)'
            try banyan 3 'Depends: lib, absent | other'
            try banyan 4 'Depends: lib (>= 2.36) | absent'
        "#;
        let path = folder.path().display();
        let script = SCRIPT.replace("/var/cache", &path.to_string());
        let printed = bash(&format!("{script}\ncd '{path}'\n{test}")).stdout;
        let printed = String::from_utf8(printed).unwrap();
        assert_eq!(printed, "0:2.36\n0:1\n100:1\n100:1\n0:4\n");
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
