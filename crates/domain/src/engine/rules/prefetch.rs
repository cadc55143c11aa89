//! Predicts the keys that a command will read, so that the store can prefetch them.
//!
//! A store finds a thousand keys at once for a fraction of what it costs to find them one by one, so it looks up those of a whole group before it
//! applies the first command. It is told by the first list of units. That is a hint and nothing more: apply asks for whatever it needs, foreseen or not, and gets the same answer.

use super::form_key;
use crate::civil::rules::birth;
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::provenance::{FormKey, Principal};
use crate::engine::command::{Command, Envelope, Numbering};
use crate::indexes::book::{book_year, in_book};
use crate::indexes::{Numbers, Term, streets};
use crate::person::person_ref::PersonRef;
use crate::person::pin::{Cmnd, Pin, PinBucket};
use crate::person::pin_page::PinPage;
use crate::person::record::PersonData;
use crate::person::rules::allotment::bucket_of;
use crate::person::version::PersonVersion;
use crate::residence::domicile::Locality;
use crate::statistics::{Fact, RowKey};
use crate::units::Units;
use crate::values::codes::Sex;
use crate::values::date::{BirthDate, CalendarDate};
use crate::values::level::FeatureLevel;
use crate::values::places::Place;

/// A look-up in an index, by the method of [`View`](crate::View) that makes it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LookUp {
    /// [`outcome`](crate::View::outcome).
    Outcome(Principal, IdempotencyKey),
    /// [`person_by_form`](crate::View::person_by_form).
    Form(FormKey),
    /// [`person_by_cmnd`](crate::View::person_by_cmnd).
    Cmnd(Cmnd),
    /// [`person_by_pin`](crate::View::person_by_pin).
    Pin(Pin),
    /// [`used_in_page`](crate::View::used_in_page).
    UsedInPage(PinPage),
    /// [`full_pages`](crate::View::full_pages).
    FullPages(PinBucket),
    /// [`residents`](crate::View::residents).
    Residents(Locality),
    /// [`first_by_term`](crate::View::first_by_term).
    Term(Term),
    /// [`quality`](crate::View::quality).
    Quality(Locality),
    /// [`statistics_row`](crate::View::statistics_row).
    Statistics(RowKey),
}

/// Calls `each` with what [`apply`](crate::engine::rules) looks up as a rule: of a registration that nothing stands in the way of, everything; of what changes a record,
/// what leads to it. `record` is the newest version of the command's subject, where the store has read that ahead: it tells which number an allotment tries.
pub fn prefetch_keys(
    envelope: &Envelope,
    record: Option<&PersonVersion>,
    mut each: impl FnMut(LookUp),
) {
    let principal = envelope.actor.principal.clone();
    each(LookUp::Outcome(principal, envelope.key));
    if let Some(PersonRef::Pin(pin)) = envelope.command.subject() {
        each(LookUp::Pin(pin));
    }
    for pin in envelope.command.others() {
        each(LookUp::Pin(*pin));
    }
    match envelope.command.plain() {
        Command::RegisterPerson(register) | Command::ImportPerson(register, _) => {
            let data = &register.data;
            registration(envelope, data, &mut each);
            family(data, &mut each);
            if let Some(cmnd) = data.cmnd {
                each(LookUp::Cmnd(cmnd));
            }
            match register.number {
                Numbering::Issued(pin) => number(pin, &mut each),
                Numbering::Later => {}
                Numbering::Now => {
                    let place = &data.birth_registration_place;
                    allotment(envelope, place, data.birth_date, data.sex, false, &mut each);
                }
            }
        }
        Command::RegisterBirth(register) => {
            registration(envelope, &birth::record(register), &mut each);
            let place = &register.birth_registration_place;
            let born = BirthDate::Full(register.birth_date);
            allotment(envelope, place, born, register.sex, true, &mut each);
        }
        Command::BirthWithPin(register, _) => {
            registration(envelope, &birth::record(register), &mut each);
        }
        Command::AllotPin(command) if command.pin.is_none() => {
            if let Some(PersonVersion { data, .. }) = record {
                let place = &data.birth_registration_place;
                // No form can have named a PIN before it was drawn.
                let mut each = |it| {
                    if !matches!(it, LookUp::Term(_)) {
                        each(it);
                    }
                };
                allotment(envelope, place, data.birth_date, data.sex, false, &mut each);
            }
        }
        _ => {}
    }
}

/// What every first registration reads.
fn registration(envelope: &Envelope, data: &PersonData, each: &mut impl FnMut(LookUp)) {
    let home = Locality::of(&data.permanent_residence, &data.birth_registration_place);
    each(LookUp::Residents(home));
    each(LookUp::Quality(home));
    let facts = Fact::birth(data).into_iter().chain([Fact::resident(data)]);
    for row in facts.flat_map(Fact::rows) {
        each(LookUp::Statistics(row));
    }
    each(LookUp::Term(Term::of_document(
        &envelope.head.office,
        &envelope.head.document,
    )));
    for term in Term::of_identity(data) {
        each(LookUp::Term(term));
    }
    let year = book_year(
        &envelope.head.document,
        CalendarDate::in_viet_nam(envelope.key.made()),
    );
    let own = in_book(
        form_key(Units::first(), envelope),
        year,
        FeatureLevel::LATEST,
    );
    if own.area.is_some() {
        each(LookUp::Form(FormKey {
            area: None,
            ..own.clone()
        }));
    }
    each(LookUp::Form(own));
}

/// What linking a form to its family looks up.
fn family(data: &PersonData, each: &mut impl FnMut(LookUp)) {
    let head = data
        .household
        .as_ref()
        .and_then(|household| household.head());
    let relatives = [&data.father, &data.mother, &data.spouse]
        .into_iter()
        .flatten();
    for pin in relatives.chain(head).filter_map(|relative| relative.pin) {
        each(LookUp::Pin(pin));
        each(LookUp::Term(Term::of_named(pin)));
    }
    let name = head.map_or(&data.name, |head| &head.name);
    let members = Term::of_members(data, name, Numbers::ByMeaning);
    let heads = Term::of_heads(data, Numbers::ByMeaning);
    let at_street = streets::searched(data).into_iter().flatten();
    for term in at_street.chain(heads).chain(members) {
        each(LookUp::Term(term));
    }
}

fn number(pin: Pin, each: &mut impl FnMut(LookUp)) {
    each(LookUp::Term(Term::of_named(pin)));
    each(LookUp::Pin(pin));
    each(LookUp::UsedInPage(PinPage::of(&pin)));
}

/// The first number that is tried, which nearly always is free.
fn allotment(
    envelope: &Envelope,
    place: &Place,
    birth_date: BirthDate,
    sex: Sex,
    may_be_test: bool,
    each: &mut impl FnMut(LookUp),
) {
    let Ok(bucket) = bucket_of(Units::first_list(), place, birth_date, sex, may_be_test) else {
        return;
    };
    each(LookUp::FullPages(bucket));
    if let Some(serial) = bucket.serials(envelope.salt).next() {
        number(Pin::in_bucket(bucket, serial), each);
    }
}
