//! The binary as a process: an orderly stop by signal, and the end by a fault.

use std::fs;
use std::io::Read as _;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use banyan_drill::cluster::wait_for;
use banyan_wire::errors::{self, Code};
use banyan_wire::v1::get_person_request::Number;
use banyan_wire::v1::{
    BootstrapRequest, GetPersonRequest, SubmitBatchRequest, SubmitBatchResponse,
};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::calls::{assert_serves, open};
use super::certificates::EXPIRED;
use super::cluster::{PATIENCE, TestCluster};
use super::http_edge::{connect, send};
use super::lifecycle::born;
use super::people::{self, HA_NOI};
use super::roles::leaf;

/// A node of a test cluster that runs as a process of its own.
pub(crate) struct Process {
    pub(crate) cluster: TestCluster,
    pub(crate) child: Child,
}

impl Process {
    /// Takes the place of the first node of a cluster that was started in this process, with its addresses and folders.
    fn start(prepare: &str) -> Self {
        let mut cluster = TestCluster::start_unformed(1, "");
        cluster.stop(0);
        Self::spawn(cluster, prepare, "")
    }

    /// Takes the place of the first node, which has been stopped.
    pub(crate) fn spawn(cluster: TestCluster, prepare: &str, more: &str) -> Self {
        let config = cluster.folder.path().join("central-1.toml");
        let log = fs::File::create(cluster.folder.path().join("log")).unwrap();
        let child = Command::new("sh")
            .args([
                "-c",
                &format!("{prepare} exec \"$0\" --config \"$1\" {more}"),
            ])
            .args([Path::new(env!("CARGO_BIN_EXE_banyand")), &config])
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .unwrap();
        let process = Self { cluster, child };
        let begun = Instant::now();
        while TcpStream::connect(("127.0.0.1", process.cluster.health_ports[0])).is_err() {
            assert!(
                begun.elapsed() < PATIENCE,
                "it does not listen: {}",
                process.log()
            );
            std::thread::sleep(Duration::from_millis(10));
        }
        process
    }

    fn log(&self) -> String {
        let mut text = String::new();
        let mut file = fs::File::open(self.cluster.folder.path().join("log")).unwrap();
        file.read_to_string(&mut text).unwrap();
        text
    }

    /// The most memory that it has held, in bytes.
    fn memory_peak(&self) -> u64 {
        let status = format!("/proc/{}/status", self.child.id());
        let status = fs::read_to_string(status).unwrap();
        let line = status.lines().find(|line| line.starts_with("VmHWM:"));
        let kib = line
            .and_then(|line| line.split_whitespace().nth(1))
            .unwrap();
        kib.parse::<u64>().unwrap() << 10
    }

    /// The nice value of one of its threads, once there is one of that name (`proc_pid_stat(5)`, field 19).
    fn nice_of(&self, thread: &str) -> i32 {
        let name = format!("({thread}) ");
        let nice = |task: fs::DirEntry| {
            let stat = fs::read_to_string(task.path().join("stat")).ok()?;
            stat.split_once(&name)?.1.split(' ').nth(16)?.parse().ok()
        };
        let begun = Instant::now();
        loop {
            let tasks = fs::read_dir(format!("/proc/{}/task", self.child.id())).unwrap();
            if let Some(nice) = tasks.flatten().find_map(nice) {
                return nice;
            }
            assert!(begun.elapsed() < PATIENCE, "it has no thread {thread}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill(
            Pid::from_raw(i32::try_from(self.child.id()).unwrap()),
            signal,
        )
        .unwrap();
    }

    fn wait_for_log(&self, text: &str) {
        let logged = async || {
            self.log()
                .contains(text)
                .then_some(())
                .ok_or_else(|| self.log())
        };
        self.cluster
            .run(wait_for::condition("a log line", PATIENCE, logged))
            .unwrap();
    }

    pub(crate) fn ended(&mut self) -> ExitStatus {
        let begun = Instant::now();
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                return status;
            }
            assert!(
                begun.elapsed() < PATIENCE,
                "it does not end: {}",
                self.log()
            );
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs the node's program until it ends by itself, which it must; its exit code and what it said.
fn refused(cluster: &TestCluster, more: &[&str]) -> (Option<i32>, String) {
    banyand(cluster, &[more, &["--config"]].concat())
}

/// Runs `banyand ARGUMENTS CONFIG_FILE`.
fn banyand(cluster: &TestCluster, arguments: &[&str]) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_banyand"))
        .args(arguments)
        .arg(cluster.folder.path().join("central-1.toml"))
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.code(), said)
}

#[test]
fn a_node_takes_the_open_files_that_it_may_need_or_does_not_start() {
    let process = Process::start("ulimit -Sn 300;");
    let limits = fs::read_to_string(format!("/proc/{}/limits", process.child.id())).unwrap();
    let open = limits
        .lines()
        .find(|line| line.starts_with("Max open files"));
    let soft: u64 = open
        .unwrap()
        .split_whitespace()
        .nth(3)
        .unwrap()
        .parse()
        .unwrap();
    assert!(soft > 2 * 1024, "no room for its connections: {soft}");

    let config = process.cluster.folder.path().join("central-1.toml");
    let output = Command::new("sh")
        .args(["-c", "ulimit -n 1000; exec \"$0\" --config \"$1\""])
        .args([Path::new(env!("CARGO_BIN_EXE_banyand")), &config])
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{said}");
    assert!(
        said.contains("1000 open files") && said.contains("connections_max"),
        "{said}"
    );
}

#[test]
fn compaction_gives_way_to_requests_and_what_a_write_waits_for_does_not() {
    let process = Process::start("");
    let usual = process.nice_of("banyand");
    assert_eq!(process.nice_of("rocksdb:low"), (usual + 10).min(19));
    assert_eq!(process.nice_of("rocksdb:high"), usual);
    assert_eq!(process.nice_of("log-flusher"), usual);
}

#[test]
fn a_node_whose_data_directory_was_wiped_does_not_come_back_by_itself() {
    let mut cluster = TestCluster::start_unformed(1, "");
    cluster.stop(0);
    let data = cluster.folder.path().join("data/central-1");
    assert!(data.join("identity.json").exists());

    // Wiped: the directory is empty, as a new disk is, or gone.
    fs::remove_dir_all(&data).unwrap();
    for wiped in ["gone", "empty"] {
        let (code, said) = refused(&cluster, &[]);
        assert_eq!(code, Some(4), "{wiped}: {said}");
        assert!(
            said.contains("--first-start") && said.contains("its old id"),
            "{wiped}: {said}"
        );
        assert!(!data.join("identity.json").exists(), "{wiped}");
        fs::create_dir_all(&data).unwrap();
    }
    // The log is gone, the identity is not: a first start is no way out.
    fs::remove_dir_all(&data).unwrap();
    let mut process = Process::spawn(cluster, "", "--first-start");
    process.signal(Signal::SIGTERM);
    assert_eq!(process.ended().code(), Some(0), "{}", process.log());
    fs::remove_dir_all(data.join("log")).unwrap();
    for more in [&[][..], &["--first-start"]] {
        let (code, said) = refused(&process.cluster, more);
        assert_eq!(code, Some(4), "{more:?}: {said}");
        assert!(said.contains("is gone"), "{more:?}: {said}");
    }
}

#[test]
fn sighup_reloads_the_log_level_and_the_certificates() {
    let mut cluster = TestCluster::start_unformed(1, "[log]\nlevel = 'error'");
    cluster.stop(0);
    let mut process = Process::spawn(cluster, "", "");
    let file = process.cluster.folder.path().join("central-1.toml");
    let config = fs::read_to_string(&file).unwrap();
    for (level, line) in [
        ("loud", "previous log level"),
        ("info", "reloaded certificates"),
    ] {
        fs::write(&file, config.replace("error", level)).unwrap();
        process.signal(Signal::SIGHUP);
        process.wait_for_log(line);
    }
    assert!(!process.log().contains("listening"));
    process.signal(Signal::SIGTERM);
    assert_eq!(process.ended().code(), Some(0), "{}", process.log());
}

#[test]
fn expired_certificates_fail_the_check_and_the_start() {
    let mut cluster = TestCluster::start_unformed(1, "");
    cluster.stop(0);
    let (code, said) = banyand(&cluster, &["config", "check"]);
    assert!(
        code == Some(0) && said.contains("peer.pem is valid only until"),
        "{said}"
    );
    cluster.pki.nodes_valid = EXPIRED;
    cluster.renew(0);
    for (arguments, exit) in [(&["config", "check"][..], 3), (&["--config"], 6)] {
        let (code, said) = banyand(&cluster, arguments);
        assert!(
            code == Some(exit) && said.contains("peer.pem expired on"),
            "{said}"
        );
    }
}

#[test]
fn only_an_existing_directory_is_plain_by_omission_and_that_is_critical() {
    let mut cluster = TestCluster::start_unformed(1, "");
    cluster.stop(0);
    let data = cluster.folder.path().join("data/central-1");
    fs::remove_dir_all(&data).unwrap();
    let config = cluster.folder.path().join("central-1.toml");
    let text = fs::read_to_string(&config).unwrap();
    let configure = |section: &str| {
        let keyed = "[encryption]\nkey_file = \"master.key\"";
        fs::write(&config, text.replace(keyed, section)).unwrap();
    };
    let load = [
        "load",
        "--confirm",
        super::certificates::CLUSTER,
        "--config",
    ];

    configure("");
    for (arguments, exit) in [
        (&["config", "check"][..], 3),
        (&["--first-start", "--config"][..], 7),
        (&load[..], 7),
    ] {
        let (code, said) = banyand(&cluster, arguments);
        assert!(
            code == Some(exit) && said.contains("encryption.plain_text"),
            "{said}"
        );
    }
    assert!(!data.join("identity.json").exists());

    let stated = "[encryption]\nplain_text = true";
    configure(stated);
    let loaded = banyan_node::config::NodeConfig::load(&config)
        .unwrap()
        .config;
    let listeners = banyan_node::node::Listeners::bind(&loaded).unwrap();
    let first = banyan_storage::FirstStart::Permitted;
    let node = banyan_node::node::Node::start(loaded, listeners, Vec::new(), first);
    node.unwrap().stop();
    for (section, is_critical) in [("", true), (stated, false)] {
        configure(section);
        cluster.restart(0);
        let conditions = cluster.status(0).conditions;
        let is_reported = conditions.iter().any(|it| it.name == "master_key_missing");
        assert_eq!(is_reported, is_critical, "{conditions:?}");
        cluster.stop(0);
    }
}

#[test]
fn a_first_start_accepts_a_new_volume_and_applies_the_storage_settings() {
    let mut cluster =
        TestCluster::start_unformed(1, "[storage]\nbackground_threads = 3\nopen_files_max = 300");
    cluster.stop(0);
    let data = cluster.folder.path().join("data/central-1");
    fs::remove_dir_all(&data).unwrap();
    fs::create_dir_all(data.join("lost+found")).unwrap();
    // RocksDB's options file is readable only on a plain node.
    let config = cluster.folder.path().join("central-1.toml");
    let text = fs::read_to_string(&config).unwrap();
    fs::write(
        config,
        text.replace("key_file = \"master.key\"", "plain_text = true"),
    )
    .unwrap();
    let process = Process::spawn(cluster, "", "--first-start");
    process.wait_for_log("listening");
    assert!(data.join("lost+found").is_dir());
    let files = fs::read_dir(data.join("log")).unwrap().map(Result::unwrap);
    let files = files.filter(|file| file.file_name().to_string_lossy().starts_with("OPTIONS"));
    let options: String = files
        .flat_map(|file| fs::read_to_string(file.path()))
        .collect();
    for line in [
        "max_open_files=300",
        "max_background_jobs=4",
        "format_version=6",
    ] {
        assert!(options.contains(line), "{line}");
    }
}

#[test]
fn a_connection_survives_the_requests_that_timed_out_during_a_pause() {
    let process = Process::start("");
    process.cluster.run(async {
        let mut registry = process.cluster.centre(0).await;
        let mut stream = open(registry.clone()).await;
        process.signal(Signal::SIGSTOP);
        for _ in 0..100 {
            let call = registry.get_person(GetPersonRequest::default());
            let _ = tokio::time::timeout(Duration::from_millis(5), call).await;
        }
        process.signal(Signal::SIGCONT);
        assert_serves(&mut stream).await;
    });
}

#[test]
fn a_first_start_can_be_repeated() {
    let mut cluster = TestCluster::start_unformed(1, "");
    cluster.stop(0);
    let mut process = Process::spawn(cluster, "", "--first-start");
    process.signal(Signal::SIGTERM);
    assert_eq!(process.ended().code(), Some(0), "{}", process.log());
    assert!(
        process.log().contains("--first-start is ignored"),
        "{}",
        process.log()
    );
}

async fn load(cluster: &TestCluster, first: u64, count: u64) -> Result<(), tonic::Status> {
    let submissions = (first..first + count)
        .map(|number| people::submission(number, people::register(number, HA_NOI)))
        .collect();
    let mut registry = cluster.centre(0).await;
    registry
        .submit_batch(SubmitBatchRequest {
            submissions,
            ..SubmitBatchRequest::default()
        })
        .await
        .map(|_| ())
}

#[test]
fn sigterm_and_sigint_end_it_in_order_with_exit_code_0() {
    for signal in [Signal::SIGTERM, Signal::SIGINT] {
        let mut process = Process::start("");
        process.cluster.run(async {
            let mut admin = process.cluster.admin(0).await;
            admin.bootstrap(BootstrapRequest {}).await.unwrap();
            load(&process.cluster, 1, 10).await.unwrap();
        });
        // A client that is connected and idle must not hold the node up.
        let idle = process
            .cluster
            .run(process.cluster.channel(0, process.cluster.pki.centre()));
        process.signal(signal);
        assert_eq!(process.ended().code(), Some(0), "{}", process.log());
        assert!(process.log().contains("stopped"), "{}", process.log());
        let log = process.log();
        assert!(!log.contains("drain deadline"), "{log}");
        drop(idle);
    }
}

#[test]
fn a_full_disk_is_a_fault_that_ends_it_with_its_position() {
    // Files may not grow past 512 KiB (1,024 blocks of 512 bytes); without the signal, writes past it fail with an error.
    let mut process = Process::start("trap '' XFSZ; ulimit -f 1024;");
    process.cluster.run(async {
        let mut admin = process.cluster.admin(0).await;
        admin.bootstrap(BootstrapRequest {}).await.unwrap();
        for batch in 0..100 {
            if load(&process.cluster, batch * 200 + 1, 200).await.is_err() {
                return;
            }
        }
    });
    let status = process.ended();
    let log = process.log();
    assert_eq!(status.code(), Some(10), "{log}");
    assert!(
        log.contains("stopped by a fault") && log.contains("applied through"),
        "{log}"
    );
    assert!(!log.contains(people::MARKER), "the log holds personal data");
}

#[test]
fn a_rotten_record_is_refused_and_marks_the_state() {
    /// The bytes before the content of an encrypted file.
    const HEADER: usize = 4096;
    let mut cluster = TestCluster::start(1);
    let pin = cluster.run(async {
        let pin = born(&cluster, 0, 1).await;
        load(&cluster, 2, 500).await.unwrap();
        pin
    });
    cluster.stop(0);
    // All tables but that of the markers, which is tiny and read at the start. The table of the persons opens with the first of them.
    let state = cluster.folder.path().join("data/central-1/state");
    let generation = fs::read_to_string(state.join("CURRENT")).unwrap();
    for file in fs::read_dir(state.join(generation.trim())).unwrap() {
        let path = file.unwrap().path();
        let is_table = path.extension().is_some_and(|name| name == "sst");
        if is_table && fs::metadata(&path).unwrap().len() > HEADER as u64 + 4096 {
            let mut bytes = fs::read(&path).unwrap();
            bytes[HEADER + 10] ^= 1;
            fs::write(&path, bytes).unwrap();
        }
    }

    let mut process = Process::spawn(cluster, "", "");
    let status = process.cluster.run(async {
        let request = GetPersonRequest {
            number: Some(Number::Pin(pin)),
            ..GetPersonRequest::default()
        };
        let mut registry = process.cluster.centre(0).await;
        registry.get_person(request).await.unwrap_err()
    });
    let code = errors::from_status(&status).and_then(|it| it.known_code());
    assert_eq!(code, Some(Code::DataCorrupt), "{status:?}");
    assert!(state.join("../unsound.txt").exists());
    // No voter could replace the state, so the node keeps it.
    process.signal(Signal::SIGTERM);
    assert_eq!(process.ended().code(), Some(0), "{}", process.log());
}

#[test]
fn a_second_signal_ends_it_at_once_with_130() {
    let mut process = Process::start("");
    // Both signals wait for a process that is halted, so that it is never done stopping before the second one.
    for signal in [
        Signal::SIGSTOP,
        Signal::SIGTERM,
        Signal::SIGINT,
        Signal::SIGCONT,
    ] {
        process.signal(signal);
    }
    assert_eq!(process.ended().code(), Some(130), "{}", process.log());
}

#[test]
fn what_it_writes_is_for_its_owner_only() {
    // The data directory is made anew by the process; the one that the test's own process made has the test's permissions.
    let mut cluster = TestCluster::start_unformed(1, "");
    cluster.stop(0);
    let prepare = "umask 0; rm -r \"${1%/*}/data/central-1\";";
    let process = Process::spawn(cluster, prepare, "--first-start");
    process.cluster.run(async {
        let mut admin = process.cluster.admin(0).await;
        admin.bootstrap(BootstrapRequest {}).await.unwrap();
        load(&process.cluster, 1, 10).await.unwrap();
    });
    let mut seen = 0;
    let mut open = vec![process.cluster.folder.path().join("data/central-1")];
    while let Some(path) = open.pop() {
        let metadata = fs::symlink_metadata(&path).unwrap();
        let mode = metadata.permissions().mode() & 0o777;
        assert_eq!(mode & 0o077, 0, "{}: {mode:o}", path.display());
        seen += 1;
        if metadata.is_dir() {
            let entries = fs::read_dir(&path).unwrap();
            open.extend(entries.map(|entry| entry.unwrap().path()));
        }
    }
    assert!(seen > 10, "{seen} files");
}

#[test]
fn small_messages_that_would_decode_to_gigabytes_are_refused_in_little_memory() {
    let process = Process::start("");
    let growth = process.cluster.run(async {
        let channel = process
            .cluster
            .channel(0, process.cluster.pki.centre())
            .await;
        let mut client = tonic::client::Grpc::new(channel);
        let mut assert_refused = async |members| {
            client.ready().await.unwrap();
            // As bytes it is the value of the batch's one field: a submission.
            let codec = tonic_prost::ProstCodec::<Vec<u8>, SubmitBatchResponse>::default();
            let path = http::uri::PathAndQuery::from_static("/banyan.v1.Registry/SubmitBatch");
            let request = tonic::Request::new(submission_with_members(members));
            let status = client.unary(request, path, codec).await.unwrap_err();
            let detail = errors::from_status(&status).unwrap();
            assert_eq!(
                detail.known_code(),
                Some(Code::MessageTooLarge),
                "{status:?}"
            );
        };
        // The node listens before it has finished starting. Wait for a response to a small
        // request, so that the memory it needs to start is not counted.
        assert_refused(5_000).await;
        let before = process.memory_peak();
        for _ in 0..8 {
            assert_refused(2_000_000).await;
        }
        process.memory_peak() - before
    });
    // Two million members of a household would take some 300 MB.
    assert!(growth < 64 << 20, "{growth} bytes");
}

#[test]
fn json_that_would_expand_is_refused_and_dense_drafts_are_listed_in_little_memory() {
    // The allocator otherwise keeps freed pages for a while, which adds up to 70 MiB at random.
    let process = Process::start("export MALLOC_CONF=dirty_decay_ms:0;");
    let cluster = &process.cluster;
    cluster.run(async {
        let mut admin = cluster.admin(0).await;
        admin.bootstrap(BootstrapRequest {}).await.unwrap();
        load(cluster, 1, 1).await.unwrap();
    });
    let post = |path: &str, body: &str| {
        let request = format!(
            "POST /osia/enrollment/v1/enrollments{path}?transactionId=1 HTTP/1.1\r\nHost: node\r\n\
             Connection: close\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        let who = Some(leaf("client/centre/centre/-"));
        cluster.run(async { send(connect(cluster, who).await, &request).await })
    };
    let enroll = |id: usize, element: &str, bytes: usize| {
        let list = vec![element; bytes / (element.len() + 1)].join(",");
        post(
            &format!("/e{id}"),
            &format!(r#"{{"contextualData":{{"x":[{list}]}}}}"#),
        )
    };
    let nested = |open: &str, close: &str| open.repeat(100) + "0" + &close.repeat(100);
    let shapes = [
        r#"{"a":0}"#.into(),
        "0".into(),
        nested("[", "]"),
        nested(r#"{"":"#, "}"),
    ];
    assert!(enroll(99, "0", 10).starts_with("HTTP/1.1 204"));
    let before = process.memory_peak();
    for shape in &shapes {
        let response = enroll(0, shape, 248_000);
        assert!(response.contains("body: too many values"), "{response}");
    }
    // One tree of the first shape takes 20 MiB.
    let growth = process.memory_peak().saturating_sub(before);
    assert!(growth < 16 << 20, "{growth} bytes");

    for (id, shape) in (0..60).zip(shapes.iter().cycle()) {
        let response = enroll(id, shape, 32_700);
        assert!(response.starts_with("HTTP/1.1 204"), "{response}");
    }
    let before = process.memory_peak();
    assert_eq!(post("", "[]").matches("enrollmentId").count(), 61);
    // Their trees together take 130 MiB.
    let growth = process.memory_peak().saturating_sub(before);
    assert!(growth < 64 << 20, "{growth} bytes");
}

/// The bytes of a submission with a household of so many members without a name: two bytes each.
fn submission_with_members(count: usize) -> Vec<u8> {
    let mut bytes = [5 << 3 | 2, 0].repeat(count);
    // household, data, register_person, command
    for number in [19_u32, 1, 10, 2] {
        let inner = std::mem::take(&mut bytes);
        prost::encoding::bytes::encode(number, &inner, &mut bytes);
    }
    bytes
}
