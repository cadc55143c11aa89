//! A one-node registry with one ward of a fixed size, and open work all over the country.

use std::fs;
use std::ops::Range;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use banyan_client::{Client, Contexts, Options, Submission, new_key};
use banyan_domain::{DistrictCode, ProvinceCode, Units, WardCode};
use banyan_drill::cluster::{LocalCluster, PortPolicy};
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};

use crate::access::http_client;
use crate::cli;
use crate::persons::Persons;
use crate::systems::banyan::{self, BATCH, READY_WITHIN, Timing};

pub(super) const WARD: &str = "16681";
pub(super) const OFFICER: &str = "ward-officer";
/// The wards that became [`WARD`] in 2025.
const MERGED: [&str; 6] = ["16663", "16669", "16672", "16678", WARD, "18013"];
const CENTRE: &str = "centre@central";
const RESIDENTS: u64 = 200;
/// Of this many persons, one has each kind of open work.
const CYCLE: u64 = 10;
/// Scatters consecutive numbers over the list of wards.
const STRIDE: u64 = 7_919;
const PAST: v1::Date = v1::Date {
    year: 2025,
    month: 3,
    day: 1,
};

type Ward = (WardCode, DistrictCode, ProvinceCode);

pub(super) struct Registry {
    _cluster: LocalCluster,
    pub(super) process: i32,
    pub(super) origin: String,
    pub(super) officer: reqwest::Client,
    pub(super) auditor: reqwest::Client,
}

impl Registry {
    /// The ward's commands come first, so that all `others` follow them in the audit trail.
    pub(super) async fn start(
        folder: &Path,
        port: Option<u16>,
        others: u64,
        reform: &Path,
    ) -> Result<Self> {
        fs::create_dir_all(folder)?;
        fs::copy(reform, folder.join("reform.csv")).context("cannot read the reform")?;
        let mut cluster = cluster(folder, port).await?;
        cli::run(
            folder,
            &format!("pki issue {OFFICER} --dir cluster/pki --area {WARD}"),
        )
        .await?;
        let process = cluster
            .process_ids()
            .into_values()
            .next()
            .context("no node")?;
        let node = cluster.topology().first_voter().context("no voter")?;
        let patient = Options {
            deadline: READY_WITHIN,
            try_timeout: READY_WITHIN,
            ..Options::default()
        };
        let contexts = Contexts::load(&cluster.layout().pki().join("contexts.toml"))?;
        let client = |name: &str| -> Result<Client> {
            Ok(Client::with_options(
                contexts.context(name)?,
                patient.clone(),
            )?)
        };
        let (own, rest): (Vec<_>, _) = Units::first_list()
            .wards()
            .partition(|it| MERGED.contains(&it.0.as_str()));
        cli::run(
            folder,
            "--contexts cluster/pki/contexts.toml --as centre@central \
            unit reform reform.csv --since 2025-07-01 --office C06 --document 1",
        )
        .await?;
        let (persons, city) = (Persons::new()?, client("registrar@central")?);
        for (office, wards, numbers) in [
            (OFFICER, own, 0..RESIDENTS),
            (CENTRE, rest, RESIDENTS..RESIDENTS + others),
        ] {
            fill(
                [&client(CENTRE)?, &client(office)?, &city],
                &persons,
                &wards,
                numbers,
            )
            .await?;
        }
        Ok(Self {
            process,
            origin: format!("https://{}", node.http_endpoint()),
            officer: http_client(&cluster, OFFICER)?,
            auditor: http_client(&cluster, "auditor@central")?,
            _cluster: cluster,
        })
    }
}

async fn cluster(folder: &Path, port: Option<u16>) -> Result<LocalCluster> {
    let (file, mut topology) = (
        folder.join("bench.toml"),
        banyan::topology_of(Timing::Wide, 1, 0),
    );
    let mut options = banyan::local(file.clone(), &folder.join("cluster"));
    if let Some(first) = port {
        options.ports = PortPolicy::Topology;
        for (port, default) in (first..).zip([
            "peer = 7400",
            "client = 7500",
            "http = 7600",
            "health = 7700",
        ]) {
            topology = topology.replace(
                default,
                &format!("{}{port}", default.trim_end_matches(char::is_numeric)),
            );
        }
    }
    fs::write(file, topology)?;
    let options = banyan::with_config("[checks]\ndigest_every = \"0s\"")(options);
    Ok(LocalCluster::start(options).await?)
}

/// Registers persons and opens their work. `city` asks for some of them to move to its province.
async fn fill(
    [centre, office, city]: [&Client; 3],
    persons: &Persons,
    wards: &[Ward],
    numbers: Range<u64>,
) -> Result<()> {
    submit(centre, numbers.clone().map(|it| form(persons, wards, it))).await?;
    for (kind, client) in (2..).zip([office, office, office, city]) {
        let chosen = numbers.clone().filter(|it| it % CYCLE == kind);
        submit(client, chosen.map(|it| request(persons, it))).await?;
    }
    Ok(())
}

/// The first person of a cycle awaits a PIN, and the second has a stay that has ended.
fn form(persons: &Persons, wards: &[Ward], number: u64) -> v1::Command {
    let (ward, district, province) = wards[(number / 3 * STRIDE) as usize % wards.len()];
    let home = v1::Place {
        province: province.as_str().into(),
        district: district.as_str().into(),
        ward: ward.as_str().into(),
        detail: "Số 1".into(),
        ..Default::default()
    };
    let mut command = match number % CYCLE {
        0 => persons.waiting(number, false),
        _ => persons.registration(number).command,
    };
    if let Some(Kind::RegisterPerson(form)) = &mut command.kind
        && let Some(data) = &mut form.data
    {
        data.temporary_residence = (number % CYCLE == 1).then(|| v1::TemporaryStay {
            place: Some(home.clone()),
            until: Some(PAST),
            ..Default::default()
        });
        (data.household, data.temporary_absence) = (None, None);
        data.permanent_residence = Some(home);
    }
    command
}

fn request(persons: &Persons, number: u64) -> v1::Command {
    let (pin, text) = (persons.registration(number).pin, "measurement".to_owned());
    let (basis, document, kind) = match number % CYCLE {
        2 => {
            let request = v1::RequestCorrection { pin, text };
            (
                LegalBasis::Correction,
                DocumentKind::Other,
                Kind::RequestCorrection(request.into()),
            )
        }
        3 => {
            let request = v1::VoidRecord {
                pin,
                reason: text,
                ..Default::default()
            };
            (
                LegalBasis::Correction,
                DocumentKind::Other,
                Kind::RequestVoid(request.into()),
            )
        }
        4 => {
            let request = v1::CardCommand {
                pin,
                step: v1::CardStep::Apply.into(),
                ground: v1::CardGround::FirstIssue.into(),
                ..Default::default()
            };
            (
                LegalBasis::IdentityCard,
                DocumentKind::Other,
                Kind::Card(request.into()),
            )
        }
        _ => {
            let place = v1::Place {
                province: "79".into(),
                ward: "26740".into(),
                detail: text,
                ..Default::default()
            };
            let request = v1::RequestMove {
                members: vec![v1::Newcomer {
                    pin,
                    ..Default::default()
                }],
                place: Some(place),
                date: Some(v1::Date { month: 8, ..PAST }),
                consented: true,
                ..Default::default()
            };
            (
                LegalBasis::Residence,
                DocumentKind::ResidenceForm,
                Kind::RequestMove(request.into()),
            )
        }
    };
    v1::Command {
        office: "C06".into(),
        legal_basis: basis.into(),
        document: Some(v1::SourceDocument {
            kind: document.into(),
            number: number.to_string(),
            issued: None,
        }),
        kind: Some(kind),
    }
}

/// Most commands must be accepted. The rules refuse some, such as a child's own household.
async fn submit(client: &Client, commands: impl Iterator<Item = v1::Command>) -> Result<()> {
    let mut commands = commands
        .map(|command| Submission {
            key: new_key(),
            command,
        })
        .peekable();
    let (mut sent, mut refusals) = (0, Vec::new());
    while commands.peek().is_some() {
        let batch = Vec::from_iter(commands.by_ref().take(BATCH));
        sent += batch.len();
        for answer in client.submit_batch(batch).await?.answers {
            refusals.extend(
                answer
                    .map_err(|it| it.to_string())
                    .and_then(banyan::accepted)
                    .err(),
            );
        }
    }
    ensure!(
        2 * refusals.len() <= sent,
        "{} of {sent} commands failed: {:?}",
        refusals.len(),
        refusals.first()
    );
    Ok(())
}
