//! Card commands that only submit a step or a setting.

use banyan_domain::cards::{CHIP_BYTES, CardGround, CardObjection};
use banyan_issuance::requests::{self, CARD_FILE};
use banyan_wire::v1::{self, CardStep, DocumentKind, LegalBasis, command::Kind};
use clap::{Args, value_parser};

use super::one_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{self, Faults};
use crate::shell::write::{self, Filing, Write};

#[derive(Debug, Args)]
pub(crate) struct Entry {
    /// PIN of the applicant or holder, or - to read it from standard input
    #[arg(value_name = "PIN")]
    pub(crate) pin: String,
    /// Code of the office making the entry [default: yours in the directory]
    #[arg(long, value_name = "CODE", env = "BANYAN_OFFICE")]
    office: Option<String>,
    /// Number of the application form, report or decision
    #[arg(long, value_name = "NUMBER")]
    document: Option<String>,
    #[command(flatten)]
    pub(crate) write: Write,
}

impl Entry {
    pub(crate) fn command(&self, step: v1::CardCommand) -> Result<v1::Command, Failure> {
        let mut faults = Faults::default();
        if self.document.is_none()
            && matches!(
                step.step(),
                CardStep::Apply | CardStep::Hold | CardStep::Release | CardStep::Revoke
            )
        {
            faults.add("--document", "is required for this step");
        }
        let command = requests::command(
            self.office.as_deref().unwrap_or_default(),
            self.document.as_deref().unwrap_or(CARD_FILE),
            step,
        );
        write::check(&command, faults.0)?;
        Ok(command)
    }
}

#[derive(Debug, Args)]
pub(crate) struct Apply {
    /// Legal ground for a first issue, a change or a re-issue
    #[arg(
        long,
        value_name = "GROUND",
        default_value = "first-issue",
        ignore_case = true
    )]
    #[arg(value_parser = one_of(CardGround::ALL, CardGround::label))]
    ground: CardGround,
    #[command(flatten)]
    entry: Entry,
}

#[derive(Debug, Args)]
pub(crate) struct Step {
    /// Serial printed on the card; the step is refused if that is not the current one
    #[arg(long, value_name = "NUMBER", value_parser = value_parser!(u64).range(1..))]
    serial: Option<u64>,
    /// Reason, kept in the file's history
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Refuse the step if the file has changed since this version
    #[arg(long, value_name = "NUMBER", value_parser = value_parser!(u32).range(1..))]
    expected_version: Option<u32>,
    #[command(flatten)]
    pub(super) entry: Entry,
}

impl Step {
    pub(super) fn read(&self, step: CardStep) -> Result<v1::CardCommand, Failure> {
        Ok(v1::CardCommand {
            serial: self.serial.unwrap_or_default(),
            reason: self.reason.clone().unwrap_or_default(),
            expected_version: self.expected_version.unwrap_or_default(),
            ..requests::step(&input::pin(&self.entry.pin)?, step)
        })
    }
}

#[derive(Debug, Args)]
pub(crate) struct Refusal {
    /// What is wrong, as the applicant is told; they do not see --reason
    #[arg(long, value_name = "KIND", ignore_case = true)]
    #[arg(value_parser = one_of(CardObjection::ALL, CardObjection::label))]
    objection: Option<CardObjection>,
    #[command(flatten)]
    step: Step,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveImport {
    /// Issue date with which the card was imported
    #[arg(long, value_name = "DATE")]
    issued: String,
    /// Reason, kept in the file's history
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    entry: Entry,
}

#[derive(Debug, Args)]
pub(crate) struct Holidays {
    /// The year whose holidays are replaced
    #[arg(value_name = "YEAR")]
    year: u32,
    /// Every holiday of that year, as yyyy-mm-dd
    #[arg(value_name = "DATE", value_delimiter = ',', required = true)]
    days: Vec<String>,
    /// Saturdays or Sundays that are worked in exchange for a day off
    #[arg(long, value_name = "DATE", value_delimiter = ',')]
    working_days: Vec<String>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("settings").required(true).multiple(true))]
pub(crate) struct Configure {
    /// Room for a card's files on its chip, from 32KiB to 1024KiB; in bytes, kB or KiB
    #[arg(long, value_name = "SIZE", value_parser = read_chip_size, group = "settings")]
    chip_size: Option<u32>,
    /// Delete the images of rejected, withdrawn and cancelled files after so many days; 0 keeps them
    #[arg(long, value_name = "DAYS", group = "settings")]
    image_retention_days: Option<u32>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Target {
    /// Province code and number of cards, for example 40=2500000; 0 removes the target
    #[arg(value_name = "PROVINCE=CARDS", value_parser = read_target, required = true)]
    targets: Vec<v1::CardTarget>,
    #[command(flatten)]
    filing: Filing,
}

fn read_chip_size(text: &str) -> Result<u32, &'static str> {
    let text = text.trim().to_lowercase();
    let bytes = [("kib", 1_024), ("kb", 1_000), ("", 1)]
        .into_iter()
        .find_map(|(unit, factor)| {
            text.strip_suffix(unit)?
                .trim()
                .parse::<u32>()
                .ok()?
                .checked_mul(factor)
        });
    bytes
        .filter(|it| CHIP_BYTES.contains(it))
        .ok_or("must be from 32KiB to 1024KiB, for example 80KiB or 81920")
}

fn read_target(text: &str) -> Result<v1::CardTarget, &'static str> {
    let rule = "must be a province code and a whole number, for example 40=2500000";
    let (province, cards) = text.split_once('=').ok_or(rule)?;
    Ok(v1::CardTarget {
        province: province.trim().to_owned(),
        cards: cards.trim().parse().map_err(|_| rule)?,
    })
}

pub(super) async fn apply(global: &Global, arguments: &Apply) -> Result<Exit, Failure> {
    let Apply { ground, entry } = arguments;
    let step = v1::CardCommand {
        ground: ground.code(),
        ..requests::step(&input::pin(&entry.pin)?, CardStep::Apply)
    };
    write::submit(global, &entry.write, entry.command(step)?).await
}

pub(super) async fn take(
    global: &Global,
    arguments: &Step,
    step: CardStep,
) -> Result<Exit, Failure> {
    let entry = &arguments.entry;
    let step = arguments.read(step)?;
    write::submit(global, &entry.write, entry.command(step)?).await
}

pub(super) async fn refuse(
    global: &Global,
    arguments: &Refusal,
    step: CardStep,
) -> Result<Exit, Failure> {
    let entry = &arguments.step.entry;
    let step = v1::CardCommand {
        objection: arguments.objection.map_or(0, CardObjection::code),
        ..arguments.step.read(step)?
    };
    write::submit(global, &entry.write, entry.command(step)?).await
}

pub(super) async fn remove_import(
    global: &Global,
    arguments: &RemoveImport,
) -> Result<Exit, Failure> {
    let (entry, mut faults) = (&arguments.entry, Faults::default());
    let issued = faults.date("--issued", &arguments.issued);
    faults.check()?;
    let step = v1::CardCommand {
        existing: Some(v1::ExistingCard {
            issued,
            ..Default::default()
        }),
        reason: arguments.reason.clone(),
        ..requests::step(&input::pin(&entry.pin)?, CardStep::RemoveImport)
    };
    write::submit(global, &entry.write, entry.command(step)?).await
}

pub(super) async fn holidays(global: &Global, arguments: &Holidays) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let days = arguments
        .days
        .iter()
        .enumerate()
        .filter_map(|(at, day)| faults.date(&format!("date {}", at + 1), day.trim()))
        .collect();
    let working_days = arguments
        .working_days
        .iter()
        .filter_map(|day| faults.date("--working-days", day.trim()))
        .collect();
    faults.check()?;
    let settings = v1::ConfigureCards {
        holidays: vec![v1::HolidayYear {
            year: arguments.year,
            days,
            working_days,
        }],
        ..Default::default()
    };
    configure(global, &arguments.filing, settings).await
}

pub(super) async fn chip(global: &Global, arguments: &Configure) -> Result<Exit, Failure> {
    let settings = v1::ConfigureCards {
        chip_bytes: arguments.chip_size.unwrap_or_default(),
        image_retention_days: arguments.image_retention_days,
        ..Default::default()
    };
    configure(global, &arguments.filing, settings).await
}

pub(super) async fn target(global: &Global, arguments: &Target) -> Result<Exit, Failure> {
    let settings = v1::ConfigureCards {
        targets: arguments.targets.clone(),
        ..Default::default()
    };
    configure(global, &arguments.filing, settings).await
}

pub(crate) async fn configure(
    global: &Global,
    filing: &Filing,
    settings: v1::ConfigureCards,
) -> Result<Exit, Failure> {
    let form = (LegalBasis::IdentityCard, DocumentKind::AuthorityDecision);
    filing
        .send(
            global,
            form,
            Kind::ConfigureCards(Box::new(settings)),
            Faults::default(),
        )
        .await
}
