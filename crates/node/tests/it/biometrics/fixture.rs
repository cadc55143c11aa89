//! Three voters, the real matching service, and the officers who take cards through them.

use std::cell::Cell;
use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use axum::http::{Method, StatusCode, Uri};
use banyan_abis::{Config, Server};
use banyan_abis_client::{Client, Options};
use banyan_drill::cluster::{free_port, wait_for};
use banyan_issuance::images::{capture, generated_impression};
use banyan_issuance::requests::{accepted, command, linearizable, step};
use banyan_wire::errors;
use banyan_wire::v1::cards_client::CardsClient;
use banyan_wire::v1::{self, CardGround, CardImage, CardStep, FindingKind};
use futures::future::BoxFuture;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tonic::transport::{Channel, Identity};

use crate::certificates::CLUSTER;
use crate::cluster::TestCluster;
use crate::many::accepted_pins;
use crate::people::{self, HA_NOI};

const PATIENCE: Duration = Duration::from_secs(120);

/// The fewest fingers that pass a screening. Extracting templates takes most of these tests' time.
pub(super) fn six_fingers(subject: u64, impression: u32) -> Vec<CardImage> {
    let mut images = generated_impression(subject, impression);
    images.retain(|it| !matches!(it.position, 7..=10 | 14));
    images
}

pub(crate) struct Bureau {
    abis: Option<Server>,
    address: SocketAddr,
    keys: Cell<u64>,
    pub(crate) face_models: Option<PathBuf>,
    pub(crate) cluster: TestCluster,
    pub(crate) sites: [TempDir; 2],
}

impl Bureau {
    /// Starts a cluster that has no matcher yet.
    pub(crate) fn start() -> Self {
        Self::with_nodes(3)
    }

    /// A fourth node is a province.
    pub(crate) fn with_nodes(count: usize) -> Self {
        let (config, sites) = crate::cards::image_store();
        let cluster = TestCluster::start_unformed(count, &config).formed();
        for node in 0..count {
            let file = cluster.tls_dir(node).join("server-ca.pem");
            fs::write(file, cluster.pki.server_ca()).unwrap();
        }
        let address = free_port("127.0.0.1").unwrap().local_addr().unwrap();
        Self {
            abis: None,
            address,
            keys: Cell::new(1_000),
            face_models: None,
            cluster,
            sites,
        }
    }

    /// Starts the matcher. Only the first node is configured for it, and is made the leader.
    pub(crate) fn add_matcher(&mut self) {
        self.add_matcher_at(&format!("https://{}", self.address));
    }

    /// Puts the matcher behind a proxy that empties its lists of templates, as OSIA allows.
    pub(crate) fn add_matcher_without_templates(&mut self) -> JoinSet<std::io::Result<()>> {
        let (url, proxy) = self.proxy(|path, call| async move {
            let (status, body) = call.await;
            let is_list = status.is_success() && path.ends_with("/templates");
            (status, if is_list { "[]".to_owned() } else { body })
        });
        self.add_matcher_at(&url);
        proxy
    }

    /// Starts a proxy and returns its URL. `around` gets each path, and the call to the matcher.
    pub(crate) fn proxy<F: Future<Output = (StatusCode, String)> + Send + 'static>(
        &self,
        around: impl Fn(String, BoxFuture<'static, (StatusCode, String)>) -> F
        + Clone
        + Send
        + Sync
        + 'static,
    ) -> (String, JoinSet<std::io::Result<()>>) {
        let url = format!("https://{}", self.address);
        let http = Options::for_node(&url, &self.cluster.tls_dir(0))
            .http_client()
            .unwrap();
        let forward = move |method: Method, uri: Uri, body: String| {
            let request = http.request(method, format!("{url}{uri}")).body(body);
            let call = async move {
                match request.send().await {
                    Ok(response) => (response.status(), response.text().await.unwrap()),
                    Err(_) => (StatusCode::BAD_GATEWAY, String::new()),
                }
            };
            around(uri.path().to_owned(), Box::pin(call))
        };
        let mut proxy = JoinSet::new();
        let address = self.cluster.run(async {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap();
            proxy.spawn(axum::serve(listener, axum::Router::new().fallback(forward)).into_future());
            address
        });
        (format!("http://{address}"), proxy)
    }

    fn add_matcher_at(&mut self, url: &str) {
        self.add_matcher_to(1, &format!("url = '{url}'"));
    }

    /// Gives the first nodes this `[abis]` section.
    pub(crate) fn add_matcher_to(&mut self, nodes: usize, section: &str) {
        self.start_matcher("abis");
        for node in 0..nodes {
            let name = self.cluster.status(node).node;
            let file = self.cluster.folder.path().join(format!("{name}.toml"));
            let config = fs::read_to_string(&file).unwrap();
            fs::write(file, format!("{config}[abis]\n{section}\n")).unwrap();
            self.cluster.stop(node);
            self.cluster.restart(node);
        }
        self.cluster.lead(1);
        self.wait(|it| it.ready);
    }

    /// Starts the matcher, or replaces it, with the data directory of this name.
    pub(crate) fn start_matcher(&mut self, name: &str) {
        self.stop_matcher();
        let data = self.cluster.folder.path().join(name);
        let mut config = Config::local(&data, &self.cluster.tls_dir(0), CLUSTER).unwrap();
        config.listen = self.address;
        config.face_models.clone_from(&self.face_models);
        config.face_manifest = self.face_models.as_ref().map(|_| {
            concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/../biometrics/face-manifest.toml"
            )
            .into()
        });
        self.abis = Some(self.cluster.run(Server::start(config)).unwrap());
    }

    pub(crate) fn stop_matcher(&mut self) {
        if let Some(abis) = self.abis.take() {
            self.cluster.run(abis.stop());
        }
    }

    pub(crate) fn matcher(&self) -> Client {
        Client::new(Options::for_node(
            &format!("https://{}", self.address),
            &self.cluster.tls_dir(0),
        ))
        .unwrap()
    }

    pub(crate) fn until<T>(&self, probe: impl AsyncFnMut() -> Result<T, String>) -> T {
        self.cluster
            .run(wait_for::condition("the biometric checks", PATIENCE, probe))
            .unwrap()
    }

    pub(crate) fn wait(
        &self,
        condition: impl Fn(&v1::GetMatchingStatusResponse) -> bool,
    ) -> v1::GetMatchingStatusResponse {
        let mut cards = self.cards(self.cluster.pki.operator());
        self.until(async || {
            let status = cards
                .get_matching_status(v1::GetMatchingStatusRequest {})
                .await;
            let status = status.map_err(|it| it.to_string())?.into_inner();
            if condition(&status) {
                Ok(status)
            } else {
                Err(format!("{status:?}"))
            }
        })
    }

    pub(crate) fn registrar(&self) -> Identity {
        self.cluster.pki.registrar("registrar@ha-noi", HA_NOI)
    }

    /// Calls go to the third node, which forwards them.
    fn cards(&self, identity: Identity) -> CardsClient<Channel> {
        CardsClient::new(self.cluster.run(self.cluster.channel(2, identity)))
    }

    fn key(&self) -> u64 {
        self.keys.replace(self.keys.get() + 1)
    }

    /// Registers a person with `people::register` or `people::birth`.
    pub(crate) fn person(&self, form: fn(u64, &str) -> v1::Command) -> String {
        let (mut registry, key) = (self.cluster.run(self.cluster.centre(2)), self.key());
        self.cluster
            .run(accepted_pins(&mut registry, key, [form(key, HA_NOI)]))
            .remove(0)
    }

    pub(crate) fn submit(
        &self,
        identity: Identity,
        command: v1::Command,
    ) -> Result<v1::CardOutcome, String> {
        let mut registry = self.cluster.run(self.cluster.registry(2, identity));
        let response = self
            .cluster
            .run(registry.submit(people::submission(self.key(), command)));
        accepted(response.unwrap().into_inner().outcome.unwrap()).map_err(|it| it.message)
    }

    /// Takes a step as the centre, on the person's latest file.
    pub(crate) fn step(&self, pin: &str, kind: CardStep) -> Result<v1::CardOutcome, String> {
        self.step_on(&self.file(pin), kind)
    }

    /// Takes a step as the centre, on the file that stops the person's latest one.
    pub(crate) fn decide(&self, pin: &str, kind: CardStep) -> Result<v1::CardOutcome, String> {
        let files = self.files(pin);
        let stop = files.iter().find(|it| it.card == files[0].stopped_by);
        self.step_on(stop.unwrap(), kind)
    }

    fn step_on(&self, file: &v1::Card, kind: CardStep) -> Result<v1::CardOutcome, String> {
        let step = v1::CardCommand {
            card: file.card,
            serial: file.serial,
            expected_version: file.version,
            reason: kind.as_str_name().into(),
            lease_seconds: (kind == CardStep::Lease).into(),
            signer: "1".repeat(if kind == CardStep::Lease { 16 } else { 0 }),
            signer_key: "2".repeat(if kind == CardStep::Lease { 16 } else { 0 }),
            specimen: (kind == CardStep::Lease).then_some(false),
            digest: [7; 32].repeat((kind == CardStep::Produce).into()).into(),
            ..step(&file.pin, kind)
        };
        self.submit(self.cluster.pki.centre(), command("C06", "1", step))
    }

    /// Applies, captures and checks as the registrar. Fingers without an image are declared absent.
    pub(crate) fn apply(&self, pin: &str, ground: CardGround, images: &[CardImage]) {
        let submit = |step| {
            self.submit(self.registrar(), command("CA.01", "1", step))
                .unwrap()
        };
        let card = submit(v1::CardCommand {
            ground: ground.into(),
            ..step(pin, CardStep::Apply)
        })
        .card;
        let request = v1::PutCardImagesRequest {
            card,
            round: 1,
            images: images.to_vec(),
        };
        self.cluster
            .run(self.cards(self.registrar()).put_card_images(request))
            .unwrap();
        let mut capture = capture(1, images);
        for position in (1..=10).filter(|at| images.iter().all(|it| it.position != *at)) {
            capture.images.push(v1::CapturedImage {
                position,
                missing: v1::MissingReason::Absent.into(),
                ..Default::default()
            });
        }
        submit(v1::CardCommand {
            card,
            capture: Some(capture),
            ..step(pin, CardStep::Capture)
        });
        submit(step(pin, CardStep::Check));
    }

    pub(crate) fn produce(&self, pin: &str) {
        self.wait(|it| it.waiting == 0);
        for step in [CardStep::Approve, CardStep::Lease, CardStep::Produce] {
            self.step(pin, step).unwrap();
        }
    }

    pub(crate) fn verify_holder(
        &self,
        pin: &str,
        images: &[CardImage],
    ) -> Result<bool, errors::Code> {
        let request = v1::VerifyCardHolderRequest {
            pin: pin.into(),
            serial: self.file(pin).serial,
            office: "CA.01".into(),
            images: images.to_vec(),
            reason: "worn".repeat(images.is_empty().into()),
            document: String::new(),
        };
        let response = self
            .cluster
            .run(self.cards(self.registrar()).verify_card_holder(request));
        response
            .map(|it| it.into_inner().matched)
            .map_err(|it| errors::from_status(&it).unwrap().known_code().unwrap())
    }

    /// The other record that each task about a confirmed duplicate names to this officer.
    pub(crate) fn duplicate_tasks(&self, officer: Identity) -> Vec<String> {
        let mut registry = self.cluster.run(self.cluster.registry(2, officer));
        let mut tasks = Vec::new();
        for queue in [v1::WorkQueue::Tasks, v1::WorkQueue::Duplicates] {
            let request = v1::ListWorkRequest {
                queue: queue.into(),
                consistency: linearizable(),
                ..Default::default()
            };
            let listed = self.cluster.run(registry.list_work(request)).unwrap();
            tasks.extend(listed.into_inner().items.into_iter().flat_map(|it| it.task));
        }
        tasks.retain(|it| it.kind() == v1::TaskKind::FingerprintDuplicate);
        tasks.into_iter().map(|it| it.other).collect()
    }

    /// The latest file, as the registrar sees it.
    pub(crate) fn file(&self, pin: &str) -> v1::Card {
        self.files(pin).remove(0)
    }

    fn files(&self, pin: &str) -> Vec<v1::Card> {
        let request = v1::GetCardsRequest {
            pin: pin.into(),
            history: true,
            consistency: linearizable(),
            ..Default::default()
        };
        self.cluster
            .run(self.cards(self.registrar()).get_cards(request))
            .unwrap()
            .into_inner()
            .cards
    }

    /// The open findings with the other person's PIN, once no file waits. An empty PIN lists all.
    pub(crate) fn findings(&self, pin: &str) -> Vec<(FindingKind, String)> {
        self.wait(|it| it.waiting == 0);
        let request = v1::ListBiometricReviewsRequest {
            pin: pin.into(),
            consistency: linearizable(),
            ..Default::default()
        };
        let response = self.cluster.run(
            self.cards(self.cluster.pki.centre())
                .list_biometric_reviews(request),
        );
        let findings = response
            .unwrap()
            .into_inner()
            .reviews
            .into_iter()
            .flat_map(|it| it.findings);
        findings
            .filter(|it| it.decision == 0)
            .map(|it| (it.kind(), it.other_pin))
            .collect()
    }
}
