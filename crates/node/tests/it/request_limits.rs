//! No request exhausts or stops a node.

use banyan_service::pipeline::panics::{contain, contained};
use banyan_wire::v1::{self, registry_client::RegistryClient};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

use super::api::{Api, BANK, CENTRE, WARD, data, eventually, vinh};
use super::http_edge::connect;
use super::roles::leaf;

#[test]
fn a_client_that_sends_everything_first_gets_413_or_431() {
    let api = Api::start(1, "");
    for (path, headers, body, status) in [
        ("/api/v1/commands/batch", 0, 6_000_000, "413"),
        ("/api/v1/whoami", 0, 100_000, "413"),
        ("/api/v1/qcvn109", 0, 6_000_000, "413"),
        ("/osia/pr/v1/persons?transactionId=1", 0, 6_000_000, "413"),
        ("/api/v1/whoami", 70_000, 2, "431"),
        ("/api/v1/whoami", 3_000_000, 2, "431"),
    ] {
        let request = format!(
            "POST {path} HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\nX-Padding: {}\r\n\
             Content-Length: {body}\r\n\r\n{}",
            "a".repeat(headers),
            " ".repeat(body)
        );
        api.cluster.run(async {
            let who = if path.contains("qcvn") { BANK } else { CENTRE };
            let mut stream = connect(&api.cluster, Some(leaf(&format!("client/{who}")))).await;
            stream.write_all(request.as_bytes()).await.expect(path);
            stream.flush().await.unwrap();
            let mut start = [0; 12];
            stream.read_exact(&mut start).await.unwrap();
            assert_eq!(&start[9..], status.as_bytes(), "{path} {headers} {body}");
        });
    }
    let find = v1::FindPersonsRequest {
        purpose: "a".repeat(100_000),
        ..Default::default()
    };
    let refusal = api.cluster.run(async {
        RegistryClient::new(api.cluster.channel(0, api.cluster.pki.centre()).await)
            .find_persons(find)
            .await
    });
    assert_eq!(
        banyan_wire::errors::from_status(&refusal.unwrap_err())
            .unwrap()
            .name,
        "MESSAGE_TOO_LARGE"
    );
}

/// Reads one response, and returns whether it says that the connection stays open.
async fn stays_open(stream: &mut (impl AsyncRead + Unpin)) -> bool {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        let byte = stream.read_u8().await.expect("closed without notice");
        head.push(byte.into());
    }
    let length = head
        .lines()
        .find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.unwrap().parse().unwrap()];
    stream.read_exact(&mut body).await.unwrap();
    !head.contains("connection: close")
}

#[test]
fn a_connection_serves_the_next_request_unless_the_response_closes_it() {
    let api = Api::start(1, "");
    let mut random = StdRng::seed_from_u64(1);
    let paths = ["/api/v1/persons/query", "/api/v1/whoami", "/absent"];
    api.cluster.run(async {
        let open = || connect(&api.cluster, Some(leaf(&format!("client/{CENTRE}"))));
        let (mut stream, mut refusals_kept) = (open().await, 0);
        for _ in 0..100 {
            let path = *paths.choose(&mut random).unwrap();
            let length = *[2, 30_000, 300_000].choose(&mut random).unwrap();
            let json = format!("{{{}}}", " ".repeat(length - 2));
            let (framing, body) = if random.random() {
                (format!("Content-Length: {length}"), json)
            } else {
                let chunks = format!("{length:x}\r\n{json}\r\n0\r\n\r\n");
                ("Transfer-Encoding: chunked".into(), chunks)
            };
            let head = format!(
                "POST {path} HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\n\
                 {framing}\r\n\r\n"
            );
            for part in [head, body] {
                stream.write_all(part.as_bytes()).await.unwrap();
                stream.flush().await.unwrap();
            }
            if stays_open(&mut stream).await {
                refusals_kept += usize::from(path != "/api/v1/whoami");
            } else {
                stream = open().await;
            }
        }
        assert!(refusals_kept > 0, "every refusal costs a new handshake");

        let broken = "POST /api/v1/whoami HTTP/1.1\r\nHost: node\r\n\
            Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n";
        stream.write_all(broken.as_bytes()).await.unwrap();
        stream.flush().await.unwrap();
        assert!(!stays_open(&mut stream).await);
    });
}

#[test]
fn stalled_uploads_share_a_budget_and_other_callers_are_served() {
    let api = Api::start(1, "[storage]\nmemory_budget = \"512 MiB\"\n");
    let request = format!(
        "POST /api/v1/commands/batch HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\n\
         Content-Length: 5000000\r\n\r\n{}",
        " ".repeat(4 << 20)
    );
    let mut stalled = Vec::from_iter((0..30).map(|_| {
        api.cluster.run(async {
            let mut stream = connect(&api.cluster, Some(leaf(&format!("client/{WARD}")))).await;
            stream.write_all(request.as_bytes()).await.unwrap();
            stream.flush().await.unwrap();
            stream
        })
    }));
    // One caller holds at most half of 64 MiB.
    eventually("all but eight are refused", || {
        stalled.retain_mut(|stream| {
            let mut start = [0; 12];
            let read = async {
                tokio::time::timeout(Default::default(), stream.read_exact(&mut start)).await
            };
            let is_waiting = api.cluster.run(read).is_err();
            assert!(is_waiting || start.ends_with(b"429"));
            is_waiting
        });
        (stalled.len() <= 8).then_some(())
    });
    api.ok(WARD, "/whoami", &json!({}));
    let mut submission = api.submission(
        "register_person",
        json!({"data": data("An", "1980-01-01", "male", &vinh())}),
    );
    submission["idempotency_key"] = api.key().into();
    let large = json!({"submissions": [submission]}).to_string() + &" ".repeat(4 << 20);
    assert!(
        api.raw(0, CENTRE, "POST /api/v1/commands/batch", "", &large)
            .starts_with("HTTP/1.1 200")
    );
}

#[test]
fn drafts_have_a_daily_quota() {
    let api = Api::start(1, "");
    let save = |who: &str| {
        let submissions = (0..100).map(|_| {
            let draft = json!({"kind": "enrollment", "id": format!("d{}", api.number()), "content": "a".repeat(32_256)});
            let mut it = api.submission("save_draft", draft);
            it["idempotency_key"] = api.key().into();
            it
        });
        let results = api.ok(
            who,
            "/commands/batch",
            &json!({"submissions": Vec::from_iter(submissions)}),
        );
        results["results"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["accepted"].is_object())
            .count()
    };
    // 8 MiB at 32 KiB each.
    assert_eq!(
        [WARD, WARD, WARD, "other/registrar/16681"].map(save),
        [100, 100, 56, 100]
    );
}

/// The hook is global, so the test runs itself as a process of its own.
#[test]
fn a_panic_fails_only_its_request_and_ends_the_process_anywhere_else() {
    const NAME: &str =
        "request_limits::a_panic_fails_only_its_request_and_ends_the_process_anywhere_else";
    if std::env::args().any(|it| it == "child") {
        banyan_node::hardening::forbid_core_dumps().unwrap();
        banyan_service::pipeline::panics::abort_outside_requests();
        assert!(contain(|| panic!("a PIN")).is_err());
        let request = std::pin::pin!(async { panic!("a PIN") });
        assert!(
            futures::FutureExt::now_or_never(contained(request))
                .unwrap()
                .is_err()
        );
        let _ = std::thread::spawn(|| panic!("in apply")).join();
        return;
    }
    let mut program = std::process::Command::new(std::env::current_exe().unwrap());
    let ended = program
        .args(["--exact", "--nocapture", NAME, "child"])
        .output()
        .unwrap();
    let said = String::from_utf8(ended.stderr).unwrap();
    assert_eq!(
        std::os::unix::process::ExitStatusExt::signal(&ended.status),
        Some(6),
        "{said}"
    );
    assert!(
        said.contains("in apply") && !said.contains("a PIN"),
        "{said}"
    );
}

#[test]
fn tls_1_2_is_an_option() {
    use rustls::pki_types::{CertificateDer, pem::PemObject as _};
    for (config, is_accepted) in [("", false), ("[tls]\nmin_version = \"1.2\"\n", true)] {
        let api = Api::start(1, config);
        let mut roots = rustls::RootCertStore::empty();
        roots
            .add(CertificateDer::from_pem_slice(api.cluster.pki.server_ca().as_bytes()).unwrap())
            .unwrap();
        let tls = rustls::ClientConfig::builder_with_provider(banyan_io::tls::provider())
            .with_protocol_versions(&[&rustls::version::TLS12])
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        let connected = api.cluster.run(async {
            let stream = tokio::net::TcpStream::connect(("127.0.0.1", api.cluster.http_ports[0]))
                .await
                .unwrap();
            let connector = tokio_rustls::TlsConnector::from(std::sync::Arc::new(tls));
            connector
                .connect("127.0.0.1".try_into().unwrap(), stream)
                .await
                .is_ok()
        });
        assert_eq!(connected, is_accepted);
    }
}
