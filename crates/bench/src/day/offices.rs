//! The province's residents, and a connected registrar for each of their wards.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::atomic::AtomicU64;

use anyhow::{Context as _, Result, ensure};
use banyan_client::{Client, Context, ContextParts, Options};
use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::v1;
use rand::SeedableRng as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;
use time::OffsetDateTime;

use crate::access::http_client;
use crate::cli;
use crate::systems::banyan::{Banyan, learner_site};

/// Hà Nội, which the first learner serves.
pub(super) const PROVINCE: &str = "01";

pub(super) struct Resident {
    pub(super) pin: String,
    pub(super) name_and_birth: (v1::PersonName, v1::Date),
    pub(super) home: v1::Place,
    pub(super) spouse: Option<v1::RelatedPerson>,
}

pub(super) struct Registrar {
    pub(super) client: Client,
    pub(super) browser: reqwest::Client,
}

pub(super) struct Offices {
    pub(super) node: String,
    pub(super) start_page: String,
    /// The registrar of the whole province.
    pub(super) province: Client,
    pub(super) wards: BTreeMap<String, Registrar>,
    /// Each resident is in one of these four groups, so that no request conflicts with another.
    pub(super) mothers: Vec<Resident>,
    pub(super) dying: Vec<Resident>,
    pub(super) movers: Vec<Resident>,
    pub(super) others: Vec<Resident>,
    /// The requests made so far, by kind.
    pub(super) sent: [AtomicU64; super::Job::ALL.len()],
    pub(super) today: CalendarDate,
    /// Differs between runs on one cluster, so that their documents have different numbers.
    pub(super) seed: u64,
}

impl Offices {
    pub(super) async fn open(banyan: &Banyan, folder: &Path) -> Result<Self> {
        let (cluster, site) = (&banyan.cluster, learner_site(0));
        let node = cluster
            .topology()
            .node(&format!("{site}-1"))
            .context("no province")?;
        let connect = |name: &str| -> Result<Client> {
            let (certificate, key) = cluster.layout().client_files(name);
            let endpoint = (
                node.name().to_owned(),
                format!("https://{}", node.client_endpoint()),
            );
            let context = Context::new(ContextParts {
                name: name.to_owned(),
                cluster: Some(cluster.topology().cluster().to_owned()),
                certificate_pem: fs::read(certificate)?,
                key_pem: fs::read(key)?,
                authority_pem: fs::read(cluster.layout().pki().join("server-ca.pem"))?,
                endpoints: [endpoint].into(),
                home: None,
            });
            let options = Options {
                forward: true,
                ..Options::default()
            };
            Ok(Client::with_options(
                context.ok().context("invalid context")?,
                options,
            )?)
        };
        let now = Timestamp(OffsetDateTime::now_utc().unix_timestamp() * 1_000);
        let mut offices = Self {
            node: node.name().to_owned(),
            start_page: format!("https://{}/console/start", node.http_endpoint()),
            province: connect(&format!("registrar@{site}"))?,
            wards: BTreeMap::new(),
            mothers: Vec::new(),
            dying: Vec::new(),
            movers: Vec::new(),
            others: Vec::new(),
            sent: Default::default(),
            today: CalendarDate::in_viet_nam(now),
            seed: banyan.leader_status().await?.applied_index,
        };
        offices.list_residents().await?;
        let wards = offices
            .residents()
            .map(|it| (it.home.ward.clone(), it.pin.clone()));
        let contexts = banyan_pki::contexts_file(&cluster.layout().pki());
        let few = fs::read(&contexts)?;
        for (ward, pin) in BTreeMap::from_iter(wards) {
            let name = format!("ward-{ward}");
            if !cluster.layout().client_files(&name).0.exists() {
                cli::run(
                    folder,
                    &format!("pki issue {name} --dir cluster/pki --area {ward}"),
                )
                .await?;
                // Each run of that command parses the contexts of all earlier ones.
                fs::write(&contexts, &few)?;
            }
            let (client, browser) = (connect(&name)?, http_client(cluster, &name)?);
            let registrar = Registrar { client, browser };
            // The handshakes are not part of the measurement.
            registrar.look_up(&pin).await?;
            registrar.start_page(&offices.start_page).await?;
            offices.wards.insert(ward, registrar);
        }
        Ok(offices)
    }

    async fn list_residents(&mut self) -> Result<()> {
        let mut scan = self.province.scan_persons(
            None,
            v1::ScanPersonsRequest {
                unit: PROVINCE.into(),
                page_size: 1_000,
                ..Default::default()
            },
        );
        while let Some(page) = scan.next().await? {
            for person in page.answer.persons {
                self.add(person);
            }
        }
        let mut random = ChaCha8Rng::seed_from_u64(self.seed);
        for group in [
            &mut self.mothers,
            &mut self.dying,
            &mut self.movers,
            &mut self.others,
        ] {
            ensure!(!group.is_empty(), "the province has too few residents");
            group.shuffle(&mut random);
        }
        Ok(())
    }

    fn add(&mut self, person: v1::PersonVersion) -> Option<()> {
        let is_usable = person.death.is_none() && !person.pin.is_empty();
        let data = person.data.filter(|_| is_usable)?;
        let age = u32::from(self.today.year()).saturating_sub(data.birth_date?.year);
        let group = match (age, data.sex()) {
            (65.., _) => &mut self.dying,
            (20..40, v1::Sex::Female) if data.spouse.is_some() => &mut self.mothers,
            (20..45, v1::Sex::Male) => &mut self.movers,
            _ => &mut self.others,
        };
        let is_here = |it: &v1::Place| it.province == PROVINCE && !it.ward.is_empty();
        group.push(Resident {
            pin: person.pin,
            name_and_birth: data.name.zip(data.birth_date)?,
            home: data.permanent_residence.filter(is_here)?,
            spouse: data.spouse,
        });
        Some(())
    }

    fn residents(&self) -> impl Iterator<Item = &Resident> {
        [&self.mothers, &self.dying, &self.movers, &self.others]
            .into_iter()
            .flatten()
    }

    pub(super) fn pins(&self) -> Vec<String> {
        self.residents().map(|it| it.pin.clone()).collect()
    }
}
