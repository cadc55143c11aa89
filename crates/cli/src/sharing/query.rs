//! `banyan person query`: an agency's look-up under a purpose.

use banyan_wire::json::directory::Released;
use banyan_wire::v1;
use clap::Args;

use crate::person::record;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use crate::units::names;

#[derive(Debug, Args)]
pub(crate) struct Query {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN", required_unless_present = "cmnd")]
    pin: Option<String>,
    /// The old nine-digit card number, instead of a PIN
    #[arg(long, value_name = "NUMBER", conflicts_with = "pin")]
    cmnd: Option<String>,
    /// Ask whether the person's card is valid; with a serial, whether that card is
    #[arg(long, value_name = "SERIAL", num_args = 0..=1, default_missing_value = "0")]
    card: Option<u64>,
    /// The person's name, if the purpose requires it
    #[arg(long, value_name = "NAME", requires = "birth_date")]
    name: Option<String>,
    /// The person's birth date, if the purpose requires it
    #[arg(long, value_name = "DATE", requires = "name")]
    birth_date: Option<String>,
    /// Return only these fields [default: all that the purpose releases]
    #[arg(long, value_name = "FIELD", value_delimiter = ',')]
    fields: Vec<String>,
    /// Ask whether the permanent residence is in this place
    #[arg(long, value_name = "PLACE")]
    verify_residence: Option<String>,
    /// Ask whether this is the person's old nine-digit card number
    #[arg(long, value_name = "NUMBER")]
    verify_cmnd: Option<String>,
    #[command(flatten)]
    read: Read,
}

pub(crate) async fn run(global: &Global, query: Query) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let request = v1::QueryPersonRequest {
        consistency: Some(query.read.consistency()?),
        purpose: query.read.here.purpose,
        pin: query
            .pin
            .as_deref()
            .map(pin)
            .transpose()?
            .unwrap_or_default(),
        cmnd: query.cmnd.unwrap_or_default(),
        card: query.card.map(|serial| v1::CardClaim {
            serial,
            issued: None,
        }),
        name: query.name.and_then(|it| faults.name("--name", &it)),
        birth_date: query
            .birth_date
            .and_then(|it| faults.date("--birth-date", &it)),
        fields: query.fields,
        claimed: Some(Box::new(v1::PersonData {
            permanent_residence: query
                .verify_residence
                .and_then(|it| faults.place("--verify-residence", &it)),
            cmnd: query.verify_cmnd.unwrap_or_default(),
            ..Default::default()
        })),
        ..Default::default()
    };
    faults.check()?;
    let session = Session::open(global, Usual::Nobody)?;
    let pin = request.pin.clone();
    let found = session
        .client
        .query_person(session.node.as_deref(), request)
        .await?
        .answer;
    let person = v1::PersonVersion {
        pin: if found.current_pin.is_empty() {
            pin
        } else {
            found.current_pin.clone()
        },
        data: found.data.clone(),
        life_status: found.life_status,
        ..Default::default()
    };
    let named = names::Named::of(&session, record::places(&person, &[])).await;
    global.output().answer(&Released::of(found.clone()), || {
        let card = record::released(&person, &found, &named);
        format!("{card}\n{}", as_of::sentence(found.as_of.as_ref()))
    });
    Ok(Exit::Done)
}
