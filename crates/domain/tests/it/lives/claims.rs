//! True claims are never contradicted, even if the record lacks them or knows them less well.

use std::sync::Arc;

use banyan_domain::PersonField::{self, Father, LegalRepresentative, Mother, Spouse};
use banyan_domain::person::read;
use banyan_domain::sharing::{Claim, ClaimedRelative, Comparer};
use banyan_domain::values::Agreement;
use banyan_domain::{
    AreaCode, BirthDate, CalendarDate, CommandName, MemoryView, PersonVersion, Place,
    RelationshipRole, Sex, VersionNumber, View as _,
};

use super::Verdict;
use super::town::Town;

const HOME: PersonField = PersonField::PermanentResidence;

pub(crate) fn check(view: &MemoryView, town: &Town, day: CalendarDate, verdict: &mut Verdict) {
    for person in town.open() {
        let mut facts = read(view, person, day).unwrap();
        let mut truths = own_truths(view, &facts.record, day);
        truths.extend(linked_relatives(town, &facts.record));
        truths.extend(collected_parents(view, town, person));
        for knows_less in [false, true] {
            if knows_less {
                forget(&mut facts.record);
            }
            let comparer = Comparer {
                view,
                facts: &facts,
                day,
                fold_names: false,
            };
            for (what, claim) in &truths {
                if comparer.compare(claim).unwrap() == Agreement::Contradicted {
                    verdict.subject(format!("the {what} of person {}", person.person));
                    verdict.law("a true claim is never contradicted", false);
                }
            }
        }
    }
}

/// Leaves what a poorer form would have said.
fn forget(record: &mut PersonVersion) {
    let data = Arc::make_mut(&mut record.data);
    data.birth_date = BirthDate::YearOnly(data.birth_date.year());
    data.permanent_residence.ward = None;
    data.permanent_residence.detail = None;
    data.marital_status = None;
}

fn own_truths(
    view: &MemoryView,
    person: &PersonVersion,
    day: CalendarDate,
) -> Vec<(&'static str, Claim)> {
    let data = &person.data;
    let year = BirthDate::YearOnly(data.birth_date.year());
    let mut today = Place::default();
    for unit in view.units().unwrap().on(day).of(&data.permanent_residence) {
        match unit {
            AreaCode::Province(code) => today.province = Some(code),
            AreaCode::District(code) => today.district = Some(code),
            AreaCode::Ward(code) => today.ward = Some(code),
        }
    }
    let recorded = data.permanent_residence.clone();
    let mut truths = vec![
        ("name", Claim::Name(data.name.clone())),
        ("birth date", Claim::BirthDate(data.birth_date)),
        ("birth year", Claim::BirthDate(year)),
        ("recorded address", Claim::Place(HOME, recorded)),
        ("present ward", Claim::Place(HOME, today)),
    ];
    if let Some(status) = data.marital_status {
        let claim = Claim::Code(PersonField::MaritalStatus, status.code());
        truths.push(("marital status", claim));
    }
    truths
}

fn relative(field: PersonField, person: &PersonVersion) -> (&'static str, Claim) {
    let claimed = ClaimedRelative {
        name: Some(person.data.name.clone()),
        pin: person.pin,
        cmnd: person.data.cmnd,
        nationality: person.data.nationalities.codes().last().copied(),
    };
    (field.info().name, Claim::Relative(field, claimed))
}

fn linked_relatives(town: &Town, person: &PersonVersion) -> Vec<(&'static str, Claim)> {
    use RelationshipRole::{AdoptiveParent, Guardian, Parent};
    let links = person.links.iter().filter(|it| it.holds());
    let claims = links.filter_map(|link| {
        let other = Some(town.record(link.person)).filter(|it| !it.is_closed())?;
        let field = match (link.tie, other.data.sex) {
            (Parent | AdoptiveParent, Sex::Male) => Father,
            (Parent | AdoptiveParent, Sex::Female) => Mother,
            (RelationshipRole::Spouse, _) => Spouse,
            (Guardian, _) => LegalRepresentative,
            _ => return None,
        };
        Some(relative(field, other))
    });
    claims.collect()
}

/// Both parents of a child of the first three families, of whom a list names only the head.
fn collected_parents(
    view: &MemoryView,
    town: &Town,
    child: &PersonVersion,
) -> Vec<(&'static str, Claim)> {
    let Some(number) = collected(view, child).filter(|it| it % 5 >= 2) else {
        return Vec::new();
    };
    let father = number - number % 5;
    let parents = town.open().filter_map(|it| match collected(view, it)? {
        other if other == father => Some(relative(Father, it)),
        other if other == father + 1 => Some(relative(Mother, it)),
        _ => None,
    });
    parents.collect()
}

/// A person's place among the first 15, while no event has changed the record. Their PINs end in
/// 700002, 700004 and so on, and each family has a father, a mother and three children.
fn collected(view: &MemoryView, person: &PersonVersion) -> Option<usize> {
    let serial: usize = person.pin?.as_str()[6..].parse().ok()?;
    let number = (0..15_usize).find(|it| serial == 700_002 + 2 * it)?;
    let is_registration = |version| {
        let version = view.version_at(person.person, VersionNumber(version));
        version.unwrap().unwrap().provenance.command == CommandName::RegisterPerson
    };
    (1..=person.version.get())
        .all(is_registration)
        .then_some(number)
}
