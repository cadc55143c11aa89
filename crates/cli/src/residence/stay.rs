//! `banyan stay` and `banyan absence`: temporary residences, guests and declared absences.

use std::io::BufRead;

use banyan_domain::AbsenceCase;
use banyan_reports::UNNUMBERED;
use banyan_wire::v1::{self, command::Kind};
use clap::{Arg, Args, Subcommand};

use super::{guest_list, moves};
use crate::outbox::queue::Queue;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin, pin_from};
use crate::shell::moment;
use crate::shell::paper::RESIDENCE;
use crate::shell::write::Filing;

#[derive(Debug, Subcommand)]
pub(crate) enum Stay {
    /// Register or renew a temporary residence of 30 days to two years
    Register(Register),
    /// Deregister a temporary residence
    End(EndStay),
    /// Record the notification of a short stay (fewer than 30 days) for up to 50 guests
    #[command(mut_arg("document", unnumbered))]
    Notify(Notify),
    /// List the guests that hosts have reported in a unit
    List(guest_list::List),
    /// Change the last day of a short stay
    #[command(mut_arg("document", unnumbered))]
    Amend(Amend),
    /// Withdraw the notification of a short stay
    #[command(mut_arg("document", unnumbered))]
    Withdraw(Withdraw),
}

/// A host gives notice by telephone or in person, usually without a numbered paper.
fn unnumbered(document: Arg) -> Arg {
    document.required(false).default_value(UNNUMBERED)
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
    /// Another person with the same stay; repeatable. Sends a move request, which completes at once
    /// unless another ward must confirm it
    #[arg(long, value_name = "PIN", conflicts_with = "queue")]
    with: Vec<String>,
    #[command(flatten)]
    host: Host,
    #[command(flatten)]
    time: Time,
}

/// The host of a temporary residence.
#[derive(Debug, Args)]
pub(super) struct Host {
    /// The person or business that lodges them; a renewal keeps the known one
    #[arg(long, value_name = "NAME", requires = "until")]
    host: Option<String>,
    /// The host's PIN
    #[arg(long, value_name = "PIN", requires = "host")]
    host_pin: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct EndStay {
    /// Another person whose stay at the same address ends too; repeatable
    #[arg(long, value_name = "PIN")]
    with: Vec<String>,
    /// First day of the stay to end [default: the stay in force, or else the latest]
    #[arg(long, value_name = "DATE")]
    from: Option<String>,
    /// The day on which they left: yyyy-mm-dd [default: the stay no longer holds today]
    #[arg(long, value_name = "DATE")]
    last_day: Option<String>,
    #[command(flatten)]
    end: End,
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
    /// Stay number, as shown by `stay notify`, `stay list` and `residence get`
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
        Stay::Register(register) => register.send(global).await,
        Stay::End(end) => end.send(global).await,
        Stay::Notify(notify) => notify.send(global).await,
        Stay::List(list) => Box::pin(list.run(global)).await,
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
            let stay = v1::RegisterStay {
                absence: case,
                ..time.stay(place, &mut faults)?
            };
            time.send(global, stay, faults).await
        }
        Absence::End(end) => {
            end.send(
                global,
                v1::EndStay {
                    absence: true,
                    ..Default::default()
                },
                Faults::default(),
            )
            .await
        }
    }
}

impl Host {
    pub(super) fn read(&self, input: impl BufRead) -> Result<Option<v1::StayHost>, Failure> {
        let number = self.host_pin.as_deref();
        let number = number.map(|it| pin_from(it, "--host-pin", input));
        let pin = number.transpose()?.unwrap_or_default();
        Ok(self.host.clone().map(|name| v1::StayHost { name, pin }))
    }
}

fn others(numbers: &[String]) -> Result<Vec<String>, Failure> {
    let read = |number: &String| pin_from(number, "--with", std::io::stdin().lock());
    numbers.iter().map(read).collect()
}

impl Register {
    async fn send(&self, global: &Global) -> Result<Exit, Failure> {
        let mut faults = Faults::default();
        let place = faults.place("--place", &self.place);
        let mut stay = self.time.stay(place, &mut faults)?;
        stay.host = self.host.read(std::io::stdin().lock())?;
        if self.with.is_empty() {
            return self.time.send(global, stay, faults).await;
        }
        let member = |pin| v1::Newcomer {
            pin,
            ..Default::default()
        };
        let pins = [stay.pin].into_iter().chain(others(&self.with)?);
        let request = v1::RequestMove {
            members: pins.map(member).collect(),
            place: stay.place,
            date: stay.from,
            until: stay.until,
            host: stay.host,
            ..Default::default()
        };
        let kind = Kind::RequestMove(request.into());
        Box::pin(moves::send(global, &self.time.filing, kind, faults)).await
    }
}

impl EndStay {
    async fn send(&self, global: &Global) -> Result<Exit, Failure> {
        let mut faults = Faults::default();
        let mut date = |flag, text: &Option<String>| faults.date(flag, text.as_deref()?);
        let end = v1::EndStay {
            from: date("--from", &self.from),
            last_day: date("--last-day", &self.last_day),
            others: others(&self.with)?,
            ..Default::default()
        };
        self.end.send(global, end, faults).await
    }
}

impl Time {
    fn stay(
        &self,
        place: Option<v1::Place>,
        faults: &mut Faults,
    ) -> Result<v1::RegisterStay, Failure> {
        Ok(v1::RegisterStay {
            pin: pin(&self.pin)?,
            place,
            from: faults.date("--from", &self.from),
            until: faults.date("--until", &self.until),
            ..Default::default()
        })
    }

    async fn send(
        &self,
        global: &Global,
        stay: v1::RegisterStay,
        mut faults: Faults,
    ) -> Result<Exit, Failure> {
        let kind = Kind::RegisterStay(Box::new(stay));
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
    async fn send(
        &self,
        global: &Global,
        end: v1::EndStay,
        faults: Faults,
    ) -> Result<Exit, Failure> {
        let pin = pin(&self.pin)?;
        let kind = Kind::EndStay(Box::new(v1::EndStay { pin, ..end }));
        self.filing.send(global, RESIDENCE, kind, faults).await
    }
}
