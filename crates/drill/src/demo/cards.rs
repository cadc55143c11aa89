//! Issues cards while the central site is killed, and checks them against the clients' history.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use banyan_card::Signer;
use banyan_issuance::{Options, Worker, images, requests};
use banyan_wire::v1::{self, CardState};
use futures::future::try_join_all;
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use super::Places;
use crate::cluster::LocalCluster;
use crate::load::cards::{CardOffice, OFFICE, new_signer};
use crate::load::history::Pin;
use crate::reports::demo_report::Cards;

/// Applicants in flight together, and the pause between two such groups.
const GROUP: usize = 4;
const PAUSE: Duration = Duration::from_millis(250);
/// Apply, capture, check, approve, lease, produce and deliver.
const STEPS: u32 = 7;

pub(super) struct Campaign {
    office: CardOffice,
    worker: Worker,
    directory: PathBuf,
    /// A central node's client port, and that site's image directory.
    central: (String, PathBuf),
    delivered: Vec<(String, v1::CardOutcome)>,
    report: Cards,
}

impl Campaign {
    /// Returns `None` if the topology would have fewer than two image sites without the centre.
    pub(super) fn prepare(cluster: &LocalCluster, places: &Places) -> Result<Option<Self>> {
        let directory = cluster.layout().directory.clone();
        if fs::read_dir(directory.join("images"))?.count() < 3 {
            return Ok(None);
        }
        let office = CardOffice::of(cluster)?;
        let certificate = new_signer(&directory.join("signers"))?;
        let signer = Signer::from_key_file(&certificate, certificate.with_extension("key"))?;
        let options = Options {
            out: directory.join("packages"),
            office: OFFICE.to_owned(),
            province: String::new(),
            batch: 32,
            lease_seconds: 300,
        };
        let node = cluster
            .topology()
            .voters()
            .find(|node| node.site() == places.central);
        Ok(Some(Self {
            worker: Worker::open(office.officer.clone(), signer, options)?,
            office,
            directory,
            central: (
                node.context("the central site has no voter")?
                    .client_endpoint(),
                cluster.layout().images(&places.central),
            ),
            delivered: Vec::new(),
            report: Cards::default(),
        }))
    }

    /// Issues cards until the central site has gone and come back. Its image store goes with it.
    pub(super) async fn run(&mut self, pins: &[Pin], stop: &CancellationToken) -> Result<()> {
        let (endpoint, store) = self.central.clone();
        let offline = store.with_extension("offline");
        for group in pins.chunks(GROUP) {
            let down = TcpStream::connect(&endpoint).await.is_err();
            if stop.is_cancelled() || !down && offline.exists() {
                break;
            }
            if down && store.exists() {
                fs::rename(&store, &offline)?;
            }
            let enrolled = try_join_all(group.iter().map(|pin| self.office.enrol(&pin.0))).await?;
            self.report.approved +=
                enrolled.into_iter().filter(|eligible| *eligible).count() as u64;
            self.worker.pass().await?;
            let delivered = self.office.deliver().await?;
            if down && TcpStream::connect(&endpoint).await.is_err() {
                self.report.issued_while_down += delivered.len() as u64;
            }
            self.delivered.extend(delivered);
            tokio::time::sleep(PAUSE).await;
        }
        if offline.exists() {
            fs::rename(offline, store)?;
        }
        Ok(())
    }

    /// The PIN of the first person who received a card.
    pub(super) fn first_holder(&self) -> Option<&String> {
        self.delivered.first().map(|(pin, _)| pin)
    }

    /// Compares what was acknowledged with a provincial node, the image store and the packages.
    /// Leaves one package and the CSCA certificate in `card/`.
    pub(super) async fn check(self, node: &str) -> Result<Cards> {
        let (client, mut report) = (&self.office.officer, self.report);
        let csca = fs::read(self.directory.join("signers/csca.pem"))?;
        let trust = banyan_card::Trust::new(&csca, &[])?;
        let packages = self.directory.join("packages");
        let mut intact = 0;
        for (pin, acknowledged) in &self.delivered {
            let request = v1::GetCardsRequest {
                pin: pin.clone(),
                consistency: requests::linearizable(),
                ..Default::default()
            };
            let files = client.get_cards(Some(node), request).await?.answer.cards;
            let request = v1::GetCardImagesRequest {
                card: acknowledged.card,
                ..Default::default()
            };
            let stored = images::download(client, None, request).await;
            let package =
                banyan_card::verify(packages.join(acknowledged.serial.to_string()), &trust);
            let recorded = package.is_ok_and(|package| {
                files.iter().any(|card| {
                    card.serial == acknowledged.serial
                        && card.state() == CardState::Active
                        && card.digest[..] == package.digest
                })
            });
            intact +=
                u64::from(recorded && stored.is_ok_and(|stored| stored == self.office.images));
            report.doubled += u64::from(files.iter().map(|card| card.version).sum::<u32>() > STEPS);
        }
        report.issued = self.delivered.len() as u64;
        report.lost = report.approved.saturating_sub(intact);
        let request = v1::CountCardsRequest {
            consistency: requests::linearizable(),
        };
        let provinces = client
            .count_cards(Some(node), request)
            .await?
            .answer
            .provinces;
        let files: u64 = provinces
            .iter()
            .flat_map(|province| &province.counts)
            .map(|count| count.cards)
            .sum();
        let written = fs::read_dir(&packages)?
            .flatten()
            .filter(|entry| entry.file_name() != ".pending")
            .count();
        report.doubled += files.max(written as u64).saturating_sub(report.approved);

        let (_, first) = self.delivered.first().context("no card was issued")?;
        let sample = self.directory.join("card");
        fs::rename(packages.join(first.serial.to_string()), &sample)?;
        fs::write(sample.join("csca.pem"), csca)?;
        fs::remove_dir_all(packages)?;
        Ok(report)
    }
}
