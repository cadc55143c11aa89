//! `banyan person correct`: replaces the given fields of a record and keeps the others.

use banyan_domain::PersonField;
use banyan_wire::person::{places_mut, set_stay_street};
use banyan_wire::v1::{self, command::Kind, consistency::Level};
use clap::{ArgGroup, Args};

use crate::mistakes::duplicate::field;
use crate::residence::household::to_head;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::field_flags::{FieldFlags, GROUP, flag};
use crate::shell::global::Global;
use crate::shell::input::{Faults, whose};
use crate::shell::paper::{BY_COURT, Paper, civil};
use crate::shell::session::{Session, Usual};
use crate::shell::write::{self, Write};
use crate::units::names;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new(GROUP).required(true).multiple(true))]
pub(crate) struct Correct {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Record version you last read; the command is rejected if the record has changed since
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    expected_version: u32,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    reason: String,
    /// Record a change effective from this date, instead of correcting an error
    ///
    /// Name, sex, nationality and ethnicity need a civil-status extract as the source document.
    /// Religion, alternative name and contact details need an update form. Without this option,
    /// the old value is treated as never having been correct.
    #[arg(long, value_name = "DATE")]
    since: Option<String>,
    /// The source document is a court decision instead of an update form (DC02)
    #[arg(long)]
    by_court: bool,
    /// The source document is the birth certificate, as a wrongly linked parent needs
    #[arg(long, conflicts_with_all = ["by_court", "since"])]
    by_certificate: bool,
    #[command(flatten)]
    items: FieldFlags<false>,
    /// House, street or hamlet of the permanent residence; of a registered one, for all members
    #[arg(long, value_name = "WORDS", group = GROUP, conflicts_with = "permanent-residence")]
    street: Option<String>,
    /// House, street or hamlet of the temporary residence
    #[arg(long, value_name = "WORDS", group = GROUP)]
    stay_street: Option<String>,
    /// Relation to the head of the household, as in `household join`
    #[arg(long, value_name = "RELATION", group = GROUP, conflicts_with = "since")]
    relation: Option<String>,
    /// Change nothing, but close a task that asks for a review, as after a death or a parting
    #[arg(long, group = GROUP)]
    reviewed: bool,
    /// Confirm that the document states the shown value of a field that was only inferred
    ///
    /// For example `father`, `spouse`, `marital_status` or `nationalities`. Repeat the option, or
    /// separate the fields with commas.
    #[arg(long, value_name = "FIELD", group = GROUP, conflicts_with = "since")]
    #[arg(value_delimiter = ',', value_parser = field)]
    confirm: Vec<String>,
    #[command(flatten)]
    paper: Paper,
    #[command(flatten)]
    write: Write,
}

pub(crate) async fn run(global: &Global, correct: Correct) -> Result<Exit, Failure> {
    let number = whose(&correct.pin)?;
    // Invalid arguments are reported before the record is read.
    let mut faults = Faults::default();
    correct
        .items
        .apply(&mut v1::PersonData::default(), &mut faults);
    faults.check()?;
    let session = Session::open(global, Usual::Nobody)?;
    let data = read(&session, &number, &correct).await?;
    let mut faults = Faults::default();
    let mut command = command_of(&correct, number, data, &mut faults);
    write::check(&command, faults.0)?;
    let on = names::issued(&command).or(correct.write.day());
    if let Some(Kind::CorrectPerson(record)) = &mut command.kind
        && let Some(data) = &mut record.data
    {
        names::fill_in(&session, on, correct.places(data)).await?;
    }
    write::submit(global, &correct.write, command).await
}

/// The version that the officer has read, and not the newest: a retry must ask for the same, also after the first try has changed the record.
async fn read(session: &Session, pin: &str, correct: &Correct) -> Result<v1::PersonData, Failure> {
    let version = correct.expected_version;
    let request = v1::GetHistoryRequest {
        pin: pin.to_owned(),
        after_version: version - 1,
        consistency: Some(v1::Consistency {
            level: Some(Level::Linearizable(v1::Linearizable {})),
            forward: true,
        }),
        purpose: "correction".to_owned(),
        ..v1::GetHistoryRequest::default()
    };
    let history = session
        .client
        .get_history(session.node.as_deref(), request)
        .await?;
    let mut versions = history.answer.versions.into_iter();
    let read = versions.find(|one| one.version == version).ok_or_else(|| {
        let text = "no person has this number, or the record has no such version yet";
        let missing = Failure::new(Exit::NotFound, text).with_next("banyan person get -");
        if pin.starts_with('R') {
            missing.with_advice("If a PIN has since been assigned, look the person up by PIN.")
        } else {
            missing
        }
    })?;
    if !read.withheld.is_empty() {
        let text = "you cannot correct this record because you may not read all of it";
        let denied = Failure::new(Exit::Denied, text);
        // What may be seen follows from the record as it is now.
        return Err(if correct.write.is_retry() {
            denied.with_advice(
                "The earlier attempt may have taken effect, and moved the person out of your area: ask the centre for the record's history.",
            )
        } else {
            denied
        });
    }
    Ok(read.data.unwrap_or_default())
}

fn command_of(
    correct: &Correct,
    pin: String,
    mut data: v1::PersonData,
    faults: &mut Faults,
) -> v1::Command {
    correct.apply_items(&mut data, faults);
    correct.apply_streets(&mut data, faults);
    let relation = correct.relation.as_deref();
    let relation = relation.map(|words| to_head("--relation", words, faults));
    let (relation, relation_text) = relation.unwrap_or_default();
    let since = correct.since.as_deref();
    let since = since.and_then(|date| faults.date("--since", date));
    let paper = match since {
        _ if correct.by_court => BY_COURT,
        _ if correct.by_certificate => (
            v1::LegalBasis::Correction,
            v1::DocumentKind::BirthCertificate,
        ),
        // What is declared stands on the same form; nobody decides on it.
        Some(_) if correct.is_declared() => {
            (v1::LegalBasis::Correction, v1::DocumentKind::UpdateForm)
        }
        Some(_) => civil(v1::DocumentKind::CivilStatusExtract),
        None => (v1::LegalBasis::Correction, v1::DocumentKind::UpdateForm),
    };
    let record = Kind::CorrectPerson(Box::new(v1::CorrectPerson {
        pin,
        expected_version: correct.expected_version,
        data: Some(data),
        reason: correct.reason.clone(),
        since,
        confirm: correct.confirm.clone(),
        assumed: Vec::new(),
        relation,
        relation_text,
    }));
    correct.paper.carries(paper, record, faults)
}

impl Correct {
    /// A household is corrected only while a form states it. A registration replaces that form's.
    fn apply_items(&self, data: &mut v1::PersonData, faults: &mut Faults) {
        let is_stated = data.household.is_some();
        self.items.apply(data, faults);
        let mut given = self.items.0.iter().map(|(entry, _)| *entry);
        if !is_stated && let Some(entry) = given.find(|it| it.field == PersonField::Household) {
            data.household = None;
            let rule = "no form states this person's household; see `banyan household --help`";
            faults.add(&format!("--{}", flag(entry)), rule);
        }
    }

    fn apply_streets(&self, data: &mut v1::PersonData, faults: &mut Faults) {
        match (&self.street, &mut data.permanent_residence) {
            (Some(street), Some(home)) => home.detail.clone_from(street),
            (Some(_), None) => faults.add("--street", "the person has no permanent residence"),
            (None, _) => {}
        }
        match (&self.stay_street, &mut data.temporary_residence) {
            (Some(street), Some(stay)) => set_stay_street(stay, self.write.day(), street),
            (Some(_), None) => faults.add("--stay-street", "the person has no temporary residence"),
            (None, _) => {}
        }
    }

    /// Whether nothing changes that an office or a court has to decide on.
    fn is_declared(&self) -> bool {
        !self.items.has(|entry| entry.field.info().decided)
    }

    /// The places in `data` that were typed.
    fn places<'a>(&self, data: &'a mut v1::PersonData) -> Vec<&'a mut v1::Place> {
        let places = places_mut(data).into_iter();
        let typed = places.filter(|(field, _)| self.items.has(|entry| entry.field == *field));
        typed.filter_map(|(_, place)| place.as_mut()).collect()
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        correct: Correct,
    }

    fn typed(items: &[&str]) -> Result<Correct, clap::Error> {
        let line = "x 001085000001 --expected-version 3 --reason misspelt --office HT.01.001.00001 --document 7";
        let line = line.split(' ').chain(items.iter().copied());
        Line::try_parse_from(line).map(|line| line.correct)
    }

    fn record() -> v1::PersonData {
        v1::PersonData {
            name: banyan_wire::text::split_name("Nguyễn Văn An"),
            birth_date: Some(v1::Date {
                year: 1985,
                month: 5,
                day: 1,
            }),
            sex: v1::Sex::Male.into(),
            birth_registration_place: banyan_wire::text::place("01").ok(),
            nationalities: vec!["VN".into()],
            religion: "01".into(),
            blood_group: v1::BloodGroup::A.into(),
            ..v1::PersonData::default()
        }
    }

    #[test]
    fn correcting_a_parents_name_keeps_the_pin() {
        let correct = typed(&[
            "--father",
            "Lò Văn Sơn",
            "--mother",
            "Vi Thị Na",
            "--cmnd",
            "187 000 001",
        ])
        .unwrap();
        let mut data = record();
        data.father.get_or_insert_default().pin = "001060000001".into();
        correct.items.apply(&mut data, &mut Faults::default());
        let father = data.father.unwrap();
        assert_eq!(father.pin, "001060000001");
        assert_eq!(father.name.unwrap().given, "Sơn");
        assert_eq!(data.mother.unwrap().name.unwrap().given, "Na");
        assert_eq!(data.cmnd, "187000001");
    }

    #[test]
    fn a_parent_is_replaced_or_removed_whole() {
        let mut data = record();
        data.father.get_or_insert_default().cmnd = "187000001".into();
        data.mother.get_or_insert_default().pin = "001160000001".into();
        let items = [
            "--father",
            "Lò Sơn",
            "--father-pin",
            "001060000002",
            "--mother",
            "",
        ];
        let correct = typed(&items).unwrap();
        correct.items.apply(&mut data, &mut Faults::default());
        let father = data.father.unwrap();
        assert_eq!([father.pin, father.cmnd], ["001060000002", ""]);
        assert_eq!(data.mother, None);
        assert!(typed(&items[2..]).is_err());
    }

    #[test]
    fn a_household_is_corrected_only_while_a_form_states_it() {
        let items = [
            "--head",
            "Lò Sơn",
            "--head-pin",
            "",
            "--household-number",
            "H-2",
        ];
        let correct = typed(&items).unwrap();
        let household = |name: &str, pin: &str, number: &str| v1::Household {
            number: number.into(),
            relation: v1::Relation::Child.into(),
            head: Some(v1::RelatedPerson {
                name: banyan_wire::text::split_name(name),
                pin: pin.into(),
                ..Default::default()
            }),
            ..Default::default()
        };
        let (mut data, mut faults) = (record(), Faults::default());
        data.household = Some(household("Lò San", "001060000001", "H-1"));
        correct.apply_items(&mut data, &mut faults);
        assert!(faults.0.is_empty());
        assert_eq!(data.household, Some(household("Lò Sơn", "", "H-2")));

        let mut registered = record();
        correct.apply_items(&mut registered, &mut faults);
        assert_eq!(faults.0.len(), 1);
        assert_eq!(registered, record());
    }

    #[test]
    fn what_is_not_named_stays() {
        let correct = typed(&["--name", "Nguyễn Văn Ân", "--blood-group", ""]).unwrap();
        let mut faults = Faults::default();
        let command = command_of(&correct, correct.pin.clone(), record(), &mut faults);
        assert!(write::check(&command, faults.0).is_ok());
        let Some(Kind::CorrectPerson(corrected)) = command.kind else {
            panic!("another command");
        };
        let expected = v1::PersonData {
            name: banyan_wire::text::split_name("Nguyễn Văn Ân"),
            blood_group: 0,
            ..record()
        };
        assert_eq!(corrected.data, Some(expected));
        assert_eq!(corrected.expected_version, 3);
    }

    #[test]
    fn a_confirmation_needs_no_other_change() {
        let correct = typed(&["--confirm", "father,marital-status"]).unwrap();
        assert_eq!(correct.confirm, ["father", "marital_status"]);
        let shown = typed(&["--confirm", "nationality,birth registered"]).unwrap();
        assert_eq!(shown.confirm, ["nationalities", "birth_registration_place"]);
        assert!(typed(&["--confirm", "uncle"]).is_err());
    }

    #[test]
    fn a_correction_of_nothing_is_none() {
        assert!(typed(&[]).is_err());
    }

    #[test]
    fn only_places_that_were_typed_are_filled_in() {
        let ward = |code: &str| {
            Some(v1::Place {
                ward: code.to_owned(),
                ..v1::Place::default()
            })
        };
        let mut data = v1::PersonData {
            native_place: ward("00001"),
            current_residence: ward("16663"),
            ..v1::PersonData::default()
        };
        let correct = typed(&["--name", "Siu", "--current-residence", "16663"]).unwrap();
        let places = correct.places(&mut data);
        let wards: Vec<&str> = places.iter().map(|place| place.ward.as_str()).collect();
        assert_eq!(wards, ["16663"], "the others stay as they are on record");
    }
}
