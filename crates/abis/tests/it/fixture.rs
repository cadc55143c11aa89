//! A cluster's certificates and one service in a temporary directory.

use std::path::PathBuf;
use std::time::Duration;

use banyan_abis::{Config, Server};
use banyan_abis_client::{Client, Error, Kind, Options, Sample};
use banyan_card::image::synthetic;
use banyan_pki::Directory;
use banyan_topology::Topology;
use serde_json::Value;
use tempfile::TempDir;

pub(crate) struct Abis {
    pub(crate) config: Config,
    pub(crate) topology: Topology,
    pub(crate) url: String,
    server: Option<Server>,
    root: TempDir,
}

impl Abis {
    pub(crate) fn prepare() -> Self {
        let root = tempfile::tempdir().unwrap();
        let topology = Topology::parse(include_str!("../../../../cluster/local.toml"))
            .unwrap()
            .topology;
        let directory = &root.path().join("pki");
        banyan_pki::create(&banyan_pki::Options {
            directory,
            topology: &topology,
            valid_days: 1,
        })
        .unwrap();
        let config = Config::local(
            &root.path().join("data"),
            &directory.join("nodes/abis"),
            topology.cluster(),
        )
        .unwrap();
        let abis = Self {
            config,
            topology,
            url: String::new(),
            server: None,
            root,
        };
        abis.pki()
            .issue_abis("127.0.0.1", &abis.topology, 1)
            .unwrap();
        abis
    }

    pub(crate) async fn start() -> Self {
        let mut abis = Self::prepare();
        abis.restart().await;
        abis
    }

    pub(crate) async fn stop(&mut self) {
        if let Some(server) = self.server.take() {
            server.stop().await;
        }
    }

    pub(crate) async fn restart(&mut self) {
        self.stop().await;
        self.url = self
            .server
            .insert(Server::start(self.config.clone()).await.unwrap())
            .url();
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    pub(crate) fn pki(&self) -> Directory {
        Directory::open(&self.path("pki"), false).unwrap()
    }

    pub(crate) fn options(&self) -> Options {
        Options::for_node(&self.url, &self.path("pki/nodes/central-1"))
    }

    pub(crate) fn client(&self) -> Client {
        Client::new(self.options()).unwrap()
    }

    /// Enrols a subject's first impressions as the person `pN`, encounter `e`, in the gallery `g`.
    pub(crate) async fn enrol(&self, subject: u64) -> Result<(), Error> {
        self.client()
            .enrol("g", &format!("p{subject}"), "e", &fingers(subject, 1))
            .await
    }

    /// Searches for a subject's second impressions.
    pub(crate) async fn find(&self, subject: u64) -> Result<Vec<String>, Error> {
        let candidates = self.client().identify("g", &fingers(subject, 2), 5).await?;
        Ok(candidates.into_iter().map(|it| it.person_id).collect())
    }

    /// `line` is a method and a target. Returns the status, media type and body.
    pub(crate) async fn send(&self, line: &str, body: String) -> (u16, String, String) {
        let (method, target) = line.split_once(' ').unwrap();
        let separator = if target.contains('?') { '&' } else { '?' };
        let url = format!("{}{target}{separator}transactionId=1", self.url);
        let request = self
            .options()
            .http_client()
            .unwrap()
            .request(method.parse().unwrap(), url);
        let response = request.body(body).send().await.unwrap();
        let media_type = response
            .headers()
            .get("content-type")
            .map_or("", |it| it.to_str().unwrap());
        (
            response.status().as_u16(),
            media_type.into(),
            response.text().await.unwrap(),
        )
    }

    /// Waits until a count in the status has a value.
    pub(crate) async fn wait_for(&self, count: &str, value: u64) {
        let status = async || {
            self.send("GET /status", String::new())
                .await
                .2
                .parse::<Value>()
                .unwrap()
        };
        let reached = async {
            while status().await[count] != value {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), reached)
            .await
            .expect(count);
    }
}

/// Both index fingers.
pub(crate) fn fingers(subject: u64, impression: u32) -> Vec<Sample> {
    let sample = |finger| Sample {
        kind: Kind::Finger(finger),
        image: synthetic::fingerprint(subject, finger, impression),
    };
    vec![sample(2), sample(7)]
}

pub(crate) fn osia(samples: &[Sample]) -> Value {
    samples.iter().map(Sample::to_osia).collect()
}

#[track_caller]
pub(crate) fn assert_unavailable<T: std::fmt::Debug>(result: Result<T, Error>, text: &str) {
    assert!(
        matches!(&result, Err(Error::Unavailable(cause)) if cause.contains(text)),
        "{result:?}"
    );
}
