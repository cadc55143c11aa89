//! A node keeps serving, reports the hang and can be stopped while something outside its data
//! directory hangs. Each node is a process, because hangs are tracked for the whole process.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use banyan_document::KEY_SET_FILE;
use banyan_wire::errors::{self, Code};
use banyan_wire::v1::cluster_backup_client::ClusterBackupClient;
use banyan_wire::v1::documents_client::DocumentsClient;
use banyan_wire::v1::{GetDocumentKeysRequest, RunBackupRequest};
use futures::future::join_all;
use nix::fcntl::OFlag;
use nix::sys::signal::Signal;
use nix::sys::stat::Mode;
use nix::unistd::mkfifo;

use super::api::eventually;
use super::cluster::{PATIENCE, TestCluster};
use super::http_edge::get_tls;
use super::lifecycle::born;
use super::process::Process;

/// A FIFO in place of a file. Opening it for reading hangs until this is dropped.
struct Hang(PathBuf);

impl Hang {
    fn at(path: PathBuf) -> Self {
        let fifo = path.with_extension("fifo");
        mkfifo(&fifo, Mode::S_IRWXU).unwrap();
        fs::copy(&path, path.with_extension("saved")).unwrap();
        fs::rename(fifo, &path).unwrap();
        Self(path)
    }
}

impl Drop for Hang {
    fn drop(&mut self) {
        let _wakes_readers = open_fifo(&self.0);
        fs::rename(self.0.with_extension("saved"), &self.0).unwrap();
    }
}

fn open_fifo(path: &Path) -> File {
    let mut options = File::options();
    options.read(true).write(true);
    options.custom_flags(OFlag::O_NONBLOCK.bits());
    options.open(path).unwrap()
}

/// Starts a node with one thread for clients, so that one blocked call would stop them all.
fn start(config: &str, prepare: impl FnOnce(&Path) -> String) -> Process {
    let mut cluster = TestCluster::start(1);
    cluster.stop(0);
    let own = fs::read_to_string(&cluster.configs[0]).unwrap();
    let own = own.replace("[backup]\ndeclined = true\n", "");
    let text = format!("[runtime]\nedge_threads = 1\n{config}\n{own}");
    fs::write(&cluster.configs[0], text).unwrap();
    let shell = prepare(cluster.folder.path());
    let process = Process::spawn(cluster, &shell, "");
    process.cluster.leader();
    process
}

fn start_with_backups() -> Process {
    let config = "[backup]\nkey_file = 'backup.key'\nurl = 'repo'\nevery = '0s'\ninterval = '1s'";
    let process = start(config, |folder| {
        fs::write(folder.join("backup.key"), "6b".repeat(32)).unwrap();
        String::new()
    });
    let cluster = &process.cluster;
    let channel = cluster.run(cluster.channel(0, cluster.pki.operator()));
    let mut client = ClusterBackupClient::new(channel);
    let request = RunBackupRequest {
        job: 1,
        snapshot: true,
        ..Default::default()
    };
    let backup = eventually("the backup ends", || {
        let response = cluster.run(client.run_backup(request.clone())).unwrap();
        Some(response.into_inner()).filter(|it| it.finished)
    });
    assert_eq!(backup.failure, "");
    process
}

fn wait_for_condition(process: &Process, name: &str, detail: &str) {
    process.cluster.wait_until(0, name, |status| {
        let mut conditions = status.conditions.iter();
        conditions.any(|it| it.name == name && it.detail.contains(detail))
    });
}

fn wait_until_cleared(process: &Process, name: &str) {
    process.cluster.wait_until(0, "it clears", |status| {
        status.conditions.iter().all(|it| it.name != name)
    });
}

fn assert_serves(process: &Process, number: u64) {
    let cluster = &process.cluster;
    let serve = async {
        born(cluster, 0, number).await;
        get_tls(cluster, None, "/livez").await
    };
    let page = cluster.run(async { tokio::time::timeout(PATIENCE, Box::pin(serve)).await });
    assert!(page.unwrap().starts_with("HTTP/1.1 200"));
}

fn assert_stops(process: &mut Process) {
    process.signal(Signal::SIGTERM);
    assert_eq!(process.ended().code(), Some(0));
}

#[test]
fn a_hung_repository_or_backup_key_stops_only_backups() {
    let mut process = start_with_backups();
    let folder = process.cluster.folder.path().to_owned();

    let key = Hang::at(folder.join("backup.key"));
    wait_for_condition(&process, "io_hung", "backup.key");
    wait_for_condition(&process, "repository_unusable", "");
    assert_serves(&process, 1);
    drop(key);
    wait_until_cleared(&process, "io_hung");
    wait_until_cleared(&process, "repository_unusable");

    let _marker = Hang::at(folder.join("repo/repository"));
    wait_for_condition(&process, "io_hung", "/repo");
    assert_serves(&process, 2);
    assert_stops(&mut process);
}

#[test]
fn hung_key_files_hold_few_threads_and_fail_only_their_requests() {
    let mut process = start("", |_| String::new());
    let cluster = &process.cluster;
    let get_keys = || async {
        let mut documents = DocumentsClient::new(cluster.channel(0, cluster.pki.centre()).await);
        documents.get_document_keys(GetDocumentKeysRequest {}).await
    };
    let tls = cluster.tls_dir(0);
    let hangs = [KEY_SET_FILE, "client-ca.pem"].map(|file| Hang::at(tls.join(file)));
    for result in cluster.run(join_all((0..40).map(|_| get_keys()))) {
        let detail = errors::from_status(&result.unwrap_err()).unwrap();
        assert_eq!(detail.known_code(), Some(Code::DocumentKeyMissing));
    }
    wait_for_condition(&process, "io_hung", "document keys in");
    wait_for_condition(&process, "io_hung", "certificates in");
    let tasks = fs::read_dir(format!("/proc/{}/task", process.child.id())).unwrap();
    let names = tasks.flat_map(|it| fs::read_to_string(it?.path().join("comm")));
    let held = names.filter(|it| it.trim() == "external-io").count();
    // The limits for document keys, certificates, the master key and the restart check.
    assert!((4..=4 + 2 + 4 + 1).contains(&held), "{held}");
    assert_serves(&process, 1);

    drop(hangs);
    wait_until_cleared(&process, "io_hung");
    cluster.run(get_keys()).unwrap();

    let _config = Hang::at(cluster.configs[0].clone());
    process.signal(Signal::SIGHUP);
    wait_for_condition(&process, "io_hung", "reload of");
    assert_stops(&mut process);
}

#[test]
fn a_full_log_pipe_only_delays_the_log() {
    let fill = |mut pipe: &File| while pipe.write(b"\n").is_ok() {};
    let mut pipe = None;
    let mut process = start("", |folder| {
        let path = folder.join("pipe");
        mkfifo(&path, Mode::S_IRWXU).unwrap();
        fill(pipe.insert(open_fifo(&path)));
        format!("exec 2>'{}';", path.display())
    });
    let mut pipe = pipe.unwrap();
    wait_for_condition(&process, "io_hung", "standard error");
    assert_serves(&process, 1);

    let mut log = Vec::new();
    eventually("the queued lines arrive", || {
        let _would_block = pipe.read_to_end(&mut log);
        let text = String::from_utf8_lossy(&log);
        text.contains("listening").then_some(())
    });
    wait_until_cleared(&process, "io_hung");

    fill(&pipe);
    assert_stops(&mut process);
}
