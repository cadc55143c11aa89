//! `banyan stay` and `banyan absence`: temporary residences, guests and declared absences.

use banyan_domain::AbsenceCase;
use banyan_wire::v1::{self, command::Kind};
use clap::{Args, Subcommand};

use crate::outbox::queue::Queue;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin};
use crate::shell::moment;
use crate::shell::paper::RESIDENCE;
use crate::shell::write::Filing;

#[derive(Debug, Subcommand)]
pub(crate) enum Stay {
    /// Register or renew a temporary residence of 30 days to two years
    Register(Register),
    /// Deregister a temporary residence
    End(End),
    /// Record the notification of a short stay (fewer than 30 days) for up to 50 guests
    Notify(Notify),
    /// Change the last day of a short stay
    Amend(Amend),
    /// Withdraw the notification of a short stay
    Withdraw(Withdraw),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Absence {
    /// Declare a temporary absence or a move
    Declare(Declare),
    /// End a declared absence
    End(End),
}

#[derive(Debug, Args)]
struct Time {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// First day: yyyy-mm-dd
    #[arg(long, value_name = "DATE")]
    from: String,
    /// Last day
    #[arg(long, value_name = "DATE")]
    until: String,
    #[command(flatten)]
    filing: Filing,
    #[command(flatten)]
    queue: Queue,
}

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// Place of the stay: 40/412/16681, optionally followed by `:address`
    #[arg(long, value_name = "PLACE")]
    place: String,
    #[command(flatten)]
    time: Time,
}

#[derive(Debug, Args)]
pub(crate) struct Declare {
    /// Grounds: `moving` (lets the destination office register the person), `conditions`,
    /// `measure`, `duty` (3 months) or `other` (a year)
    #[arg(long, value_name = "CASE")]
    case: String,
    /// Destination, if known
    #[arg(long, value_name = "PLACE")]
    place: Option<String>,
    #[command(flatten)]
    time: Time,
}

#[derive(Debug, Args)]
pub(crate) struct End {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Notify {
    #[command(flatten)]
    guests: super::guests::Guests,
    /// Place of the stay: 40/412/16681, optionally followed by `:address`
    #[arg(long, value_name = "PLACE")]
    place: String,
    /// Arrival time: "2026-11-22 21:30" (Viet Nam time), or a timestamp such as
    /// 2026-11-22T21:30:00+07:00
    #[arg(long, value_name = "TIME", value_parser = moment::parse_minute)]
    arrived: i64,
    /// Last day: yyyy-mm-dd
    #[arg(long, value_name = "DATE")]
    until: String,
    /// Time the office was notified [default: now]
    #[arg(long, value_name = "TIME", value_parser = moment::parse_minute)]
    told: Option<i64>,
    /// Reason for the stay
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    filing: Filing,
    #[command(flatten)]
    queue: Queue,
}

/// Which stay, and why it is not as the office was told.
#[derive(Debug, Args)]
pub(crate) struct Withdraw {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN", required_unless_present = "visitor")]
    pin: Option<String>,
    /// Stay number, as shown by `stay notify` and `residence get`
    #[arg(value_name = "STAY", required_unless_present = "visitor")]
    stay: Option<u64>,
    /// Stay number of a guest who has only a passport, instead of PIN and STAY
    #[arg(long, value_name = "STAY", conflicts_with_all = ["pin", "stay"])]
    visitor: Option<u64>,
    /// Reason for the change
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Amend {
    /// The new last day: yyyy-mm-dd
    #[arg(long, value_name = "DATE")]
    until: String,
    #[command(flatten)]
    stay: Withdraw,
}

pub(crate) async fn stay(global: &Global, command: Stay) -> Result<Exit, Failure> {
    match command {
        Stay::Register(Register { place, time }) => {
            let mut faults = Faults::default();
            let place = faults.place("--place", &place);
            time.send(global, 0, place, faults).await
        }
        Stay::End(end) => end.send(global, false).await,
        Stay::Notify(notify) => notify.send(global).await,
        Stay::Amend(amend) => {
            let mut faults = Faults::default();
            let until = faults.date("--until", &amend.until);
            // Without a day it would be taken back.
            faults.check()?;
            amend.stay.send(global, until).await
        }
        Stay::Withdraw(withdraw) => withdraw.send(global, None).await,
    }
}

pub(crate) async fn absence(global: &Global, command: Absence) -> Result<Exit, Failure> {
    match command {
        Absence::Declare(Declare { case, place, time }) => {
            let mut faults = Faults::default();
            let case = faults.one_of("--case", &case, AbsenceCase::ALL, |one| {
                (one.label(), one.code())
            });
            // Without a case it would be judged as a residence.
            faults.check()?;
            let mut faults = Faults::default();
            let place = place.and_then(|place| faults.place("--place", &place));
            time.send(global, case, place, faults).await
        }
        Absence::End(end) => end.send(global, true).await,
    }
}

impl Time {
    async fn send(
        &self,
        global: &Global,
        absence: i32,
        place: Option<v1::Place>,
        mut faults: Faults,
    ) -> Result<Exit, Failure> {
        let kind = Kind::RegisterStay(Box::new(v1::RegisterStay {
            pin: pin(&self.pin)?,
            absence,
            place,
            from: faults.date("--from", &self.from),
            until: faults.date("--until", &self.until),
        }));
        let Filing { paper, write } = &self.filing;
        let command = paper.carries(RESIDENCE, kind, &mut faults);
        self.queue.submit(global, write, command, faults).await
    }
}

impl Notify {
    async fn send(&self, global: &Global) -> Result<Exit, Failure> {
        let mut faults = Faults::default();
        let kind = Kind::NotifyStay(Box::new(v1::NotifyStay {
            place: faults.place("--place", &self.place),
            arrived_ms: self.arrived,
            until: faults.date("--until", &self.until),
            told_ms: self.told.unwrap_or_default(),
            reason: self.reason.clone(),
            ..self.guests.notice(&mut faults)?
        }));
        let Filing { paper, write } = &self.filing;
        let command = paper.carries(RESIDENCE, kind, &mut faults);
        self.queue.submit(global, write, command, faults).await
    }
}

impl Withdraw {
    async fn send(&self, global: &Global, until: Option<v1::Date>) -> Result<Exit, Failure> {
        let kind = Kind::AmendStay(Box::new(v1::AmendStay {
            pin: self
                .pin
                .as_deref()
                .map(pin)
                .transpose()?
                .unwrap_or_default(),
            stay: self.stay.or(self.visitor).unwrap_or_default(),
            withdrawn: until.is_none(),
            until,
            reason: self.reason.clone(),
        }));
        self.filing
            .send(global, RESIDENCE, kind, Faults::default())
            .await
    }
}

impl End {
    async fn send(&self, global: &Global, absence: bool) -> Result<Exit, Failure> {
        let pin = pin(&self.pin)?;
        let kind = Kind::EndStay(Box::new(v1::EndStay { pin, absence }));
        self.filing
            .send(global, RESIDENCE, kind, Faults::default())
            .await
    }
}
