//! Connections to the client edge: nobody keeps the others out.

use banyan_wire::v1::StatusRequest;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpSocket;

use super::cluster::{PATIENCE, TestCluster};
use super::http_edge::{connect, get_tls, send};
use super::people::HA_NOI;

const LIMITS: &str = "[limits]\nconnections_max = 8\n";

async fn assert_served(cluster: &TestCluster) {
    let status = async { cluster.admin(0).await.status(StatusRequest {}).await };
    let status = tokio::time::timeout(PATIENCE, status).await;
    status.expect("an answer in time").unwrap();
}

#[test]
fn who_connects_and_says_nothing_keeps_nobody_out() {
    let cluster = TestCluster::start_unformed(1, LIMITS).formed();
    cluster.run(async {
        let client_edge = ([127, 0, 0, 1], cluster.client_ports[0]).into();
        let mut silent = Vec::new();
        // More than there are handshakes at one time.
        for _ in 0..520 {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind(([127, 0, 0, 2], 0).into()).unwrap();
            silent.push(socket.connect(client_edge).await.unwrap());
        }
        assert_served(&cluster).await;
        drop(silent);
    });
}

#[test]
fn one_principal_leaves_connections_to_others() {
    let cluster = TestCluster::start_unformed(1, LIMITS).formed();
    cluster.run(async {
        let mut open = Vec::new();
        for _ in 0..20 {
            let registrar = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
            open.push(cluster.endpoint(0, Some(registrar)).connect().await);
        }
        assert_served(&cluster).await;
        drop(open);
    });
}

#[test]
fn health_probes_are_served_when_browsers_hold_their_share() {
    const PROBE: &str = "GET /livez HTTP/1.1\r\nHost: node\r\n\r\n";
    let cluster = TestCluster::start_unformed(1, LIMITS).formed();
    cluster.run(async {
        let mut browsers = Vec::new();
        for _ in 0..4 {
            let mut browser = connect(&cluster, None).await;
            browser.write_all(PROBE.as_bytes()).await.unwrap();
            browser.flush().await.unwrap();
            browser.read_u8().await.unwrap();
            browsers.push(browser);
        }
        let probed = send(connect(&cluster, None).await, PROBE).await;
        assert!(probed.starts_with("HTTP/1.1 200"), "{probed}");
        assert!(probed.contains("connection: close"), "{probed}");
        let page = get_tls(&cluster, None, "/console").await;
        assert!(page.starts_with("HTTP/1.1 429"), "{page}");
        drop(browsers);
    });
}
