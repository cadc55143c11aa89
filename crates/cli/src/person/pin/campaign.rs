//! `banyan pin campaign`: numbers for everybody who is registered without one and can have one.
//!
//! Whoever waits stands on a list that the registry keeps itself. Each number is a command of its own, so that a campaign may be broken off at any time: whoever has
//! got one is on the list no more, and the next run goes on with the others. Of tens of millions who wait, so many are read and served at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_client::new_key;
use banyan_import::pipeline::{self as import, Options, Reject, Row};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, consistency::Level};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::allotment;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::next::same_command;
use crate::shell::paper::Paper;
use crate::shell::progress::ImportBar;
use crate::shell::session::{Session, Usual};

/// Persons on one page of the list.
const PAGE: u32 = 1_000;
/// Seconds for which a batch is tried while the cluster cannot take it, unless `--timeout` says otherwise.
const PATIENCE: u64 = 120;
/// Persons who are served before the list is read anew.
const ROUND: usize = 200_000;
/// The item in the way that a reform of units or new data can have cleared since the record was written.
const BIRTH_PLACE: &str = "birth_registration_place";
/// Refusals that are told one by one.
const REFUSED_LISTED_MAX: usize = 20;

#[derive(Debug, Args)]
pub(crate) struct Campaign {
    #[command(flatten)]
    paper: Paper,
    /// Only count the eligible and ineligible persons
    #[arg(long)]
    dry_run: bool,
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    /// Who could have a number, by what the records say.
    ready: u64,
    allotted: u64,
    refused: u64,
    /// Of the refused, those who may already be registered. A dry run does not look for them.
    queried: u64,
    /// How many cannot have one yet, by the item of the record that stands in the way.
    waiting: BTreeMap<String, u64>,
    seconds: f64,
    per_second: f64,
    /// The first 20.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    refusals: Vec<Refusal>,
}

#[derive(Serialize, JsonSchema)]
struct Refusal {
    record: String,
    code: String,
    reason: String,
}

/// Who is registered without a number.
#[derive(Default)]
struct Waiting {
    ready: Vec<u64>,
    blocked: BTreeMap<String, u64>,
    /// Whose birth place stood in the way when the record was written.
    misplaced: Vec<u64>,
    /// Nobody else is on the list.
    is_all: bool,
}

impl Waiting {
    /// Reads the list until so many can be served who have not been `refused` before. It is as of now: whoever has just been registered is on it, and whoever has got a
    /// number is not.
    async fn of(session: &Session, refused: &BTreeSet<u64>, most: usize) -> Result<Self, Failure> {
        let request = v1::ScanPersonsRequest {
            due: true,
            page_size: PAGE,
            consistency: Some(v1::Consistency {
                level: Some(Level::Linearizable(v1::Linearizable {})),
                forward: true,
            }),
            purpose: "campaign".to_owned(),
            ..v1::ScanPersonsRequest::default()
        };
        let mut scan = session
            .client
            .scan_persons(session.node.as_deref(), request);
        let mut waiting = Self::default();
        while waiting.ready.len() + waiting.misplaced.len() < most {
            let Some(page) = scan.next().await? else {
                waiting.is_all = true;
                break;
            };
            let persons = page.answer.persons.iter();
            for person in persons.filter(|person| !refused.contains(&person.person_id)) {
                waiting.add(person);
            }
        }
        Ok(waiting)
    }

    /// Also on the list are those who need another number, which is decided on one by one.
    fn add(&mut self, person: &v1::PersonVersion) {
        let mut findings = person.findings.iter();
        let Some(missing) = findings.find(|finding| finding.code == "PIN_MISSING") else {
            return;
        };
        match missing.field.as_str() {
            "pin" => self.ready.push(person.person_id),
            BIRTH_PLACE => self.misplaced.push(person.person_id),
            field => *self.blocked.entry(field.to_owned()).or_default() += 1,
        }
    }
}

pub(crate) async fn run(global: &Global, campaign: &Campaign) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let sample = v1::AllotPin {
        person_id: 1,
        ..Default::default()
    };
    let command = allotment(&campaign.paper, sample, &mut faults);
    super::write::check(&command, faults.0)?;
    let session = Session::open(global, Usual::Nobody)?;
    let shape = if campaign.dry_run {
        Shape::counted(&session).await?
    } else {
        Run::new(global, session, command).finish().await?
    };
    global.output().answer(&shape, || words(&shape));
    Ok(match shape.refused {
        0 => Exit::Done,
        _ => Exit::Partial,
    })
}

impl Shape {
    /// Who would get a number, and who cannot, by what the records say.
    async fn counted(session: &Session) -> Result<Self, Failure> {
        let Waiting {
            ready,
            mut blocked,
            misplaced,
            ..
        } = Waiting::of(session, &BTreeSet::new(), usize::MAX).await?;
        if !misplaced.is_empty() {
            blocked.insert(BIRTH_PLACE.to_owned(), misplaced.len() as u64);
        }
        Ok(Self {
            dry_run: true,
            ready: ready.len() as u64,
            waiting: blocked,
            ..Self::default()
        })
    }
}

/// A campaign under way.
struct Run<'a> {
    global: &'a Global,
    session: Session,
    command: v1::Command,
    shape: Shape,
    /// Whom the registry has refused a number in this run, and would again.
    refused: BTreeSet<u64>,
}

impl<'a> Run<'a> {
    fn new(global: &'a Global, session: Session, command: v1::Command) -> Self {
        Self {
            global,
            session,
            command,
            shape: Shape::default(),
            refused: BTreeSet::new(),
        }
    }

    async fn finish(mut self) -> Result<Shape, Failure> {
        loop {
            let waiting = Waiting::of(&self.session, &self.refused, ROUND).await?;
            self.shape.ready += waiting.ready.len() as u64;
            let persons = [waiting.ready, waiting.misplaced].concat();
            self.give(&persons).await?;
            if waiting.is_all {
                for (field, persons) in waiting.blocked {
                    *self.shape.waiting.entry(field).or_default() += persons;
                }
                let seconds = self.shape.seconds.max(0.001);
                self.shape.per_second = self.shape.allotted as f64 / seconds;
                return Ok(self.shape);
            }
        }
    }

    /// One command for each, many at a time.
    async fn give(&mut self, persons: &[u64]) -> Result<(), Failure> {
        let options = Options {
            patience: Duration::from_secs(self.global.timeout.unwrap_or(PATIENCE)),
            first: self.session.node.clone(),
            ..Options::default()
        };
        let command = &self.command;
        let rows = (1..).zip(persons).map(|(place, person_id)| {
            Ok(Row {
                line: place,
                end_offset: place,
                form: format!("R{person_id}"),
                key: new_key(),
                content: Ok(v1::Command {
                    kind: Some(v1::command::Kind::AllotPin(Box::new(v1::AllotPin {
                        person_id: *person_id,
                        ..Default::default()
                    }))),
                    ..command.clone()
                }),
            })
        });
        let mut bar = ImportBar::new(Some(persons.len() as u64), self.global.json);
        let (shape, refused) = (&mut self.shape, &mut self.refused);
        let ended = import::run(
            &[self.session.client.clone().into()],
            rows,
            &options,
            &mut |progress, rejects| {
                for reject in rejects {
                    let person = usize::try_from(reject.line - 1).ok();
                    refused.extend(person.and_then(|place| persons.get(place)));
                    shape.refuse(reject);
                }
                bar.update(progress.settled, progress);
                Ok(())
            },
            &mut |_, _| (),
        )
        .await;
        bar.clear();
        let summary = ended.map_err(|error| {
            Failure::because(Exit::Fault, &error)
                .with_advice("Assigned PINs are kept. Run the same command to resume.")
                .with_next(same_command())
        })?;
        shape.allotted += summary.progress.imported;
        shape.seconds += summary.elapsed.as_secs_f64();
        Ok(())
    }
}

impl Shape {
    fn refuse(&mut self, reject: &Reject) {
        // Another campaign, or a try of this one whose answer was lost, came first: there is a number.
        if reject.code == Code::PinNotDue.label() {
            return;
        }
        if reject.code == Code::BirthPlaceUnknown.label() {
            *self.waiting.entry(BIRTH_PLACE.to_owned()).or_default() += 1;
            return;
        }
        self.refused += 1;
        self.queried += u64::from(reject.code == Code::RowNeedsDecision.label());
        if self.refusals.len() < REFUSED_LISTED_MAX {
            self.refusals.push(Refusal {
                record: reject.form.clone(),
                code: reject.code.clone(),
                reason: reject.reason.clone(),
            });
        }
    }
}

fn words(shape: &Shape) -> String {
    let mut text = if shape.dry_run {
        format!(
            "{} persons would be assigned a PIN. Nothing was written.",
            shape.ready
        )
    } else {
        format!(
            "{} PINs assigned, {} refused; {:.1} s, {:.0} per second",
            shape.allotted, shape.refused, shape.seconds, shape.per_second
        )
    };
    for refusal in &shape.refusals {
        text.push_str(&format!("\n  {}: {}", refusal.record, refusal.reason));
    }
    let more = shape.refused.saturating_sub(shape.refusals.len() as u64);
    if more > 0 && !shape.dry_run {
        text.push_str(&format!("\n  and {more} more"));
    }
    if shape.queried > 0 {
        text.push_str(&format!(
            "\n{} may already be registered: decide on each with `banyan pin allot --pin` or \
             `--distinct`; `banyan person scan --due` lists them",
            shape.queried
        ));
    }
    for (field, persons) in &shape.waiting {
        text.push_str(&format!(
            "\n{persons} cannot have one yet, because of {field}: `banyan person scan --due` lists them"
        ));
    }
    text
}
