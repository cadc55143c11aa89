//! The `banyan-abis` process.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use crate::fixture::{Abis, assert_unavailable};

const PROGRAM: &str = env!("CARGO_BIN_EXE_banyan-abis");
const CONFIG: &str = r#"
cluster = "banyan-local"
listen = "127.0.0.1:0"
monitor_listen = "127.0.0.1:0"
data_dir = "data"
key_file = "data/abis.key"
tls_dir = "pki/nodes/abis"
"#;

fn command(program: &str, abis: &Abis, verb: &str, config: &str) -> Command {
    fs::write(abis.path("abis.toml"), config).unwrap();
    let mut command = Command::new(program);
    command
        .arg(verb)
        .arg(abis.path("abis.toml"))
        .stderr(Stdio::piped())
        .kill_on_drop(true);
    command
}

/// Returns the process and the URL of its monitoring port.
async fn spawn(program: &str, abis: &mut Abis) -> (Child, String) {
    let mut child = command(program, abis, "--config", CONFIG).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.as_mut().unwrap()).lines();
    let mut url = async |scheme: &str| {
        let line = lines.next_line().await.unwrap().unwrap();
        format!(
            "{scheme}://{}",
            line.parse::<Value>().expect(&line)["address"]
                .as_str()
                .unwrap()
        )
    };
    let monitor = url("http").await;
    abis.url = url("https").await;
    (child, monitor)
}

#[tokio::test]
async fn acknowledged_changes_survive_a_kill() {
    let mut abis = Abis::prepare();
    let (mut first, _) = spawn(PROGRAM, &mut abis).await;
    let rival = command(PROGRAM, &abis, "--config", CONFIG)
        .output()
        .await
        .unwrap();
    assert_eq!(rival.status.code(), Some(4));
    tokio::try_join!(abis.enrol(1), abis.enrol(2)).unwrap();
    abis.client().delete("p2", "e").await.unwrap();
    first.kill().await.unwrap();

    let (mut second, monitor) = spawn(PROGRAM, &mut abis).await;
    assert_eq!(abis.find(1).await.unwrap(), ["p1"]);
    abis.url = monitor;
    assert_eq!(abis.send("GET /v1/galleries", String::new()).await.0, 404);
    let metrics = abis.send("GET /metrics", String::new()).await.2;
    for line in [
        "ready 1",
        "encounters 1",
        r#"requests_total{operation="identify",status="200"} 1"#,
    ] {
        assert!(
            metrics.contains(&format!("banyan_abis_{line}\n")),
            "{metrics}"
        );
    }
    kill(
        Pid::from_raw(second.id().unwrap().cast_signed()),
        Signal::SIGTERM,
    )
    .unwrap();
    assert!(second.wait().await.unwrap().success());
}

#[tokio::test]
async fn the_check_names_what_is_wrong() {
    let abis = Abis::prepare();
    for (config, code, text) in [
        (
            format!("\u{feff}{}", CONFIG.replace('\n', "\r\n")),
            0,
            "Face matching: off",
        ),
        (format!("{CONFIG}face_model = 'x'"), 3, "face_model"),
        (format!("{CONFIG}face_models = 'x'"), 3, "x/manifest.toml"),
        (format!("{CONFIG}workers = 0"), 3, "workers"),
        (
            format!("{CONFIG}identify_threshold = inf"),
            3,
            "identify_threshold",
        ),
        (CONFIG.replace("abis.key", "missing.key"), 6, "missing.key"),
        (CONFIG.replace("nodes/abis", "nodes"), 6, "server.pem"),
    ] {
        let output = command(PROGRAM, &abis, "check", &config)
            .output()
            .await
            .unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(code) && printed.contains(text),
            "{printed}"
        );
    }
}

#[tokio::test]
async fn without_a_decoder_no_print_is_enrolled_as_unusable() {
    let mut abis = Abis::prepare();
    let copy = abis.path("banyan-abis");
    let copied = Command::new("cp").arg(PROGRAM).arg(&copy).status().await;
    assert!(copied.unwrap().success());
    let _running = spawn(copy.to_str().unwrap(), &mut abis).await;
    // No child can start while the program is not executable.
    fs::set_permissions(&copy, fs::Permissions::from_mode(0o600)).unwrap();
    assert_unavailable(abis.enrol(1).await, "the image decoder is unavailable");
    fs::set_permissions(&copy, fs::Permissions::from_mode(0o700)).unwrap();
    abis.enrol(1).await.unwrap();
    assert_eq!(abis.find(1).await.unwrap(), ["p1"]);
}
