//! A SeaweedFS server on loopback that is killed when dropped.

use std::fs::{self, File};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

use banyan_io::https;

// An administrator's first write creates the bucket.
const IDENTITIES: &str = r#"{"identities": [{"name": "test", "actions": ["Admin"],
    "credentials": [{"accessKey": "test-id", "secretKey": "test-secret"}]}]}"#;
const SERVICES: [&str; 4] = ["s3", "filer", "master", "volume"];

pub(crate) struct Seaweed {
    pub(crate) process: Child,
    /// The HTTP and gRPC ports of each service.
    ports: [[u16; 2]; 4],
}

impl Seaweed {
    pub(crate) fn start(directory: &Path) -> Self {
        fs::write(directory.join("s3.json"), IDENTITIES).unwrap();
        let log = File::create(directory.join("weed.log")).unwrap();
        let bind = || TcpListener::bind("127.0.0.1:0").unwrap();
        let listeners = SERVICES.map(|_| [bind(), bind()]);
        let ports = listeners.map(|pair| pair.map(|socket| socket.local_addr().unwrap().port()));
        let mut command = Command::new(program());
        command
            .args([
                "-logtostderr",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
            ])
            .args(["-master.telemetry=false", "-master.peers=none"])
            .args(["-volume.max=64", "-volume.minFreeSpace=0"])
            .args(["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0"])
            .args(["-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock"]);
        for (service, [http, grpc]) in SERVICES.into_iter().zip(ports) {
            command.arg(format!("-{service}.port={http}"));
            command.arg(format!("-{service}.port.grpc={grpc}"));
        }
        let process = command
            .current_dir(directory)
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .expect("SeaweedFS is missing; run this test with make test-interop");
        Self { process, ports }
    }

    pub(crate) fn s3_port(&self) -> u16 {
        self.ports[0][0]
    }

    /// Accesses the stored bytes of `bucket/name` through the filer, independently of S3.
    pub(crate) async fn file(&self, method: reqwest::Method, path: &str, body: &[u8]) -> Vec<u8> {
        let tls = https::tls().with_root_certificates(https::system_roots());
        let client = https::client(tls.with_no_client_auth()).build().unwrap();
        let url = format!("http://127.0.0.1:{}/buckets/{path}", self.ports[1][0]);
        let request = client.request(method, url).body(body.to_vec());
        let response = request.send().await.unwrap().error_for_status().unwrap();
        response.bytes().await.unwrap().into()
    }
}

impl Drop for Seaweed {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        // SeaweedFS has no option to move these sockets.
        for (service, [_, port]) in SERVICES.into_iter().zip(self.ports) {
            let _ = fs::remove_file(format!("/tmp/seaweedfs-{service}-grpc-{port}.sock"));
        }
    }
}

#[allow(clippy::disallowed_methods, reason = "tests have no command line")]
fn program() -> PathBuf {
    let tools = std::env::var_os("BANYAN_TOOLS").map(PathBuf::from);
    let installed = tools.and_then(|tools| tools.join("seaweedfs/bin/weed").canonicalize().ok());
    installed.unwrap_or_else(|| "weed".into())
}
