//! What reads share: why somebody asks, how fresh the answer has to be, and of when it is.

use banyan_wire::v1;
use clap::Args;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::input::Faults;
use crate::shell::{as_of, moment};

/// What every read says.
#[derive(Debug, Args)]
pub(crate) struct ReadHere {
    /// Purpose of the read, stored in the access record
    #[arg(long, value_name = "TEXT", default_value = "")]
    pub(crate) purpose: String,
    #[command(flatten)]
    pub(crate) freshness: Freshness,
}

/// What a read says that the leader may serve. A scan is none: its node holds it from page to page.
#[derive(Debug, Args)]
pub(crate) struct Read {
    #[command(flatten)]
    pub(crate) here: ReadHere,
    /// Forward the read to the leader if this node is too stale to serve it
    #[arg(long)]
    forward: bool,
}

impl Read {
    pub(crate) fn consistency(&self) -> Result<v1::Consistency, Failure> {
        self.here.freshness.consistency(self.forward)
    }
}

/// Of when an answer is to be, if not of now.
#[derive(Debug, Args)]
pub(crate) struct Past {
    /// Show the record as known at this time: yyyy-mm-dd (end of that day in Viet Nam), or a
    /// timestamp such as 2026-11-22T10:00:00+07:00
    #[arg(long, value_name = "TIME", value_parser = moment::parse)]
    known_at: Option<i64>,
    /// Show the record as valid on this date; events apply from their effective date and
    /// corrections apply retroactively
    #[arg(long, value_name = "DATE")]
    true_on: Option<String>,
}

impl Past {
    pub(crate) fn is_asked_for(&self) -> bool {
        self.known_at.is_some() || self.true_on.is_some()
    }

    /// The moment of which the registry's knowledge is asked for, 0 if that is the present one, and the day.
    pub(crate) fn read(&self) -> Result<(i64, Option<v1::Date>), Failure> {
        let mut faults = Faults::default();
        let true_on = self.true_on.as_deref();
        let true_on = true_on.and_then(|date| faults.date("--true-on", date));
        faults.check()?;
        Ok((self.known_at.unwrap_or_default(), true_on))
    }

    /// Nobody has the number that was asked for, or had it then.
    pub(crate) fn nobody(&self, as_of: Option<&v1::AsOf>) -> Failure {
        let message = match self.known_at {
            Some(then) => format!("no person had this number at {}", moment::local(then)),
            None if self.true_on.is_some() => {
                "no person with this number had been born by that date".to_owned()
            }
            None => "no person has this number".to_owned(),
        };
        not_found(&message, as_of)
    }
}

/// Nobody was found, as of then and there: another node may know more already.
pub(crate) fn not_found(message: &str, as_of: Option<&v1::AsOf>) -> Failure {
    Failure::new(
        Exit::NotFound,
        format!("{message}. {}", as_of::sentence(as_of)),
    )
    .with_next("banyan person find --name 'Family Middle Given' --birth-date yyyy-mm-dd")
}
