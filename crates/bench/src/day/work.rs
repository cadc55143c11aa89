//! The requests of a provincial day, and their shares.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Result, anyhow, ensure};
use banyan_client::new_key;
use banyan_drill::load::commands;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use rand::SeedableRng as _;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand_chacha::ChaCha8Rng;

use super::offices::{Offices, PROVINCE, Registrar, Resident};
use crate::load::{Failure, Target};
use crate::search;
use crate::systems::banyan::submit;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Job {
    LookUp,
    Search,
    StartPage,
    Document,
    Birth,
    Death,
    Move,
}

impl Job {
    pub(super) const ALL: [(&str, Self); 7] = [
        ("look_up", Self::LookUp),
        ("search", Self::Search),
        ("start_page", Self::StartPage),
        ("document", Self::Document),
        ("birth", Self::Birth),
        ("death", Self::Death),
        ("move", Self::Move),
    ];
}

/// Requests that share a latency limit.
pub(super) struct Class {
    pub(super) name: &'static str,
    pub(super) p99_ms_max: f64,
    /// Each kind, with its percentage of all requests.
    pub(super) jobs: &'static [(Job, usize)],
}

pub(super) static CLASSES: [Class; 3] = [
    Class {
        name: "read",
        p99_ms_max: 50.0,
        jobs: &[(Job::LookUp, 60), (Job::Search, 15), (Job::StartPage, 10)],
    },
    // A document needs a quorum's confirmation, which takes as many round trips as a write.
    Class {
        name: "document",
        p99_ms_max: 500.0,
        jobs: &[(Job::Document, 5)],
    },
    Class {
        name: "write",
        p99_ms_max: 500.0,
        jobs: &[(Job::Birth, 4), (Job::Death, 2), (Job::Move, 4)],
    },
];

pub(super) struct Work {
    offices: Arc<Offices>,
    cycle: Vec<Job>,
    next: AtomicUsize,
}

impl Work {
    pub(super) fn of(offices: &Arc<Offices>, jobs: &[(Job, usize)]) -> Arc<Self> {
        let mut cycle = Vec::from_iter(jobs.iter().flat_map(|it| vec![it.0; it.1]));
        cycle.shuffle(&mut ChaCha8Rng::seed_from_u64(1));
        Arc::new(Self {
            offices: Arc::clone(offices),
            cycle,
            next: AtomicUsize::new(0),
        })
    }
}

impl Target for Work {
    type Request = Job;

    fn request(&self, _slot: usize) -> Job {
        self.cycle[self.next.fetch_add(1, Ordering::Relaxed) % self.cycle.len()]
    }

    async fn call(&self, _slot: usize, job: Job) -> Result<u64, Failure> {
        let done = Box::pin(self.offices.serve(job)).await;
        done.map(|()| 1)
            .map_err(|error| format!("{job:?}: {error:#}").into())
    }
}

impl Offices {
    async fn serve(&self, job: Job) -> Result<()> {
        let number = self.sent[job as usize].fetch_add(1, Ordering::Relaxed);
        let at = number as usize;
        let person = match job {
            Job::Birth => self.mothers.get(at % self.mothers.len()),
            Job::Move => self.movers.get(at % self.movers.len()),
            Job::Death => self.dying.get(at),
            _ => self
                .others
                .choose(&mut ChaCha8Rng::seed_from_u64(number << 3 | job as u64)),
        };
        let person = person.ok_or_else(|| anyhow!("too few residents; raise --persons"))?;
        let registrar = &self.wards[&person.home.ward];
        match job {
            Job::LookUp => registrar.look_up(&person.pin).await,
            Job::Search => {
                registrar
                    .search(person, ["name_only", "name_and_date"][at % 2])
                    .await
            }
            Job::StartPage => registrar.start_page(&self.start_page).await,
            Job::Document => registrar.document(&person.pin).await,
            Job::Birth | Job::Death | Job::Move => {
                let command = self.command(job, person, number);
                let submitted = Box::pin(submit(&registrar.client, new_key(), command)).await;
                submitted.map(drop).map_err(anyhow::Error::msg)
            }
        }
    }

    /// Returns the birth of a person's child, or that person's death or move within the ward.
    fn command(&self, job: Job, person: &Resident, number: u64) -> v1::Command {
        let (pin, date) = (person.pin.clone(), Some(date_to_wire(self.today)));
        let place = |detail| {
            Some(v1::Place {
                detail,
                ..person.home.clone()
            })
        };
        let (basis, document, kind) = match job {
            Job::Birth => {
                let drawn = commands::birth(self.seed, number, self.today, Some(PROVINCE));
                let mother = v1::RelatedPerson {
                    pin,
                    name: Some(person.name_and_birth.0.clone()),
                    ..Default::default()
                };
                let birth = v1::RegisterBirth {
                    birth_registration_place: place(String::new()),
                    mother: Some(mother),
                    father: person.spouse.clone(),
                    ..commands::registration(&drawn).cloned().unwrap_or_default()
                };
                (
                    LegalBasis::BirthRegistration,
                    DocumentKind::BirthCertificate,
                    Kind::RegisterBirth(birth.into()),
                )
            }
            Job::Death => {
                let death = Some(v1::Death {
                    kind: v1::DeathKind::Deceased.into(),
                    date,
                    place: place(String::new()),
                });
                (
                    LegalBasis::CivilStatus,
                    DocumentKind::DeathCertificate,
                    Kind::RecordDeath(v1::RecordDeath { pin, death }.into()),
                )
            }
            _ => {
                let request = v1::RequestMove {
                    members: vec![v1::Newcomer {
                        pin,
                        ..Default::default()
                    }],
                    place: place(format!("Số {number}, ngõ {}", self.seed)),
                    date,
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
            office: format!("HT.{}", person.home.ward),
            legal_basis: basis.into(),
            document: Some(v1::SourceDocument {
                kind: document.into(),
                number: format!("{job:?}-{}-{number}", self.seed),
                issued: date,
            }),
            kind: Some(kind),
        }
    }
}

impl Registrar {
    pub(super) async fn look_up(&self, pin: &str) -> Result<()> {
        let request = v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(pin.into())),
            ..Default::default()
        };
        ensure!(
            self.client
                .get_person(request)
                .await?
                .answer
                .person
                .is_some()
        );
        Ok(())
    }

    async fn search(&self, person: &Resident, kind: &str) -> Result<()> {
        let found = self
            .client
            .find_persons(None, search::query(kind, &person.name_and_birth))
            .await?
            .answer;
        ensure!(found.more || found.persons.iter().any(|it| it.pin == person.pin));
        Ok(())
    }

    pub(super) async fn start_page(&self, url: &str) -> Result<()> {
        let page = self.browser.get(url).send().await?.error_for_status()?;
        // The page is served even if its queues could not be counted.
        ensure!(page.text().await?.contains("queue=pins"));
        Ok(())
    }

    async fn document(&self, pin: &str) -> Result<()> {
        let request = v1::IssueDocumentRequest {
            kind: "residence".into(),
            pin: pin.into(),
            ..Default::default()
        };
        ensure!(
            self.client
                .issue_document(None, request)
                .await?
                .answer
                .pdf
                .starts_with(b"%PDF")
        );
        Ok(())
    }
}
