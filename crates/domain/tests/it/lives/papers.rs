//! The law that a paper states no value that was only inferred. A paper certifies what
//! [`Reading::certainty`](banyan_domain::person::Reading::certainty) calls stated.

use std::collections::BTreeSet;

use banyan_domain::PersonField::{self, Father, MaritalStatus, Mother, Spouse};
use banyan_domain::person::{Certainty, read};
use banyan_domain::{
    CalendarDate, Command, MemoryView, PersonData, PersonId, PersonVersion, RelationshipKind,
    RelationshipRole, Sex, View as _,
};

use super::Verdict;
use super::town::{Town, links};

/// The test's own notes of what the accepted commands have stated. Nothing is ever struck out.
#[derive(Default)]
pub(super) struct Papers {
    /// The fields in which a form, an office or a court has named somebody.
    named: BTreeSet<(PersonId, PersonField)>,
    /// The codes of the marital statuses that forms have given.
    statuses: BTreeSet<(PersonId, i32)>,
}

fn parent(sex: Sex) -> PersonField {
    if sex == Sex::Male { Father } else { Mother }
}

/// A record, and all that were ever merged with it.
fn records(person: &PersonVersion) -> impl Iterator<Item = PersonId> {
    let merged = person.links.iter().filter(|it| it.tie.is_of_records());
    merged.map(|it| it.person).chain([person.person])
}

impl Papers {
    /// Notes an accepted command, and checks the records that it has changed.
    pub(super) fn check(
        &mut self,
        command: Option<&Command>,
        view: &MemoryView,
        [before, town]: [&Town; 2],
        verdict: &mut Verdict,
    ) {
        if let Some(command) = command {
            self.note(command, before, town);
        }
        let today = CalendarDate::in_viet_nam(view.counters().unwrap().last_time);
        for person in town.open() {
            let old = before.records.get(person.person.0 as usize - 1);
            if !verdict.applies || old.is_some_and(|it| it.version == person.version) {
                continue;
            }
            let reading = read(view, person, today).unwrap();
            for field in [Father, Mother, Spouse, MaritalStatus] {
                verdict.subject(format!("{field:?} of person {}", person.person));
                verdict.law(
                    "no paper states a value that was only inferred",
                    reading.certainty(field) != Certainty::Stated
                        || self.has_source(town, person, field),
                );
            }
        }
    }

    fn has_source(&self, town: &Town, person: &PersonVersion, field: PersonField) -> bool {
        let has_named = |who: &PersonVersion, field: PersonField| {
            records(who).any(|it| self.named.contains(&(it, field)))
        };
        let mut spouses = links(person, RelationshipRole::Spouse);
        match (field, person.data.marital_status) {
            (Father | Mother, _) => has_named(person, field),
            (MaritalStatus, Some(status))
                if records(person).any(|it| self.statuses.contains(&(it, status.code()))) =>
            {
                true
            }
            _ => {
                has_named(person, Spouse)
                    || spouses.any(|it| has_named(town.record(it.person), Spouse))
            }
        }
    }

    /// Notes the values of a form, or those that a correction changes in the `shown` data.
    fn note_form(&mut self, person: PersonId, data: &PersonData, shown: Option<&PersonData>) {
        let is_new =
            |field: PersonField| shown.is_none_or(|it| it.value(field) != data.value(field));
        // The status and the spouse are entered together.
        let states_marriage = is_new(Spouse) || is_new(MaritalStatus);
        let fields = [
            (Father, is_new(Father)),
            (Mother, is_new(Mother)),
            (Spouse, states_marriage),
        ];
        for (field, is_entered) in fields {
            if is_entered && !data.value(field).is_empty() {
                self.named.insert((person, field));
            }
        }
        let status = data.marital_status.filter(|_| states_marriage);
        self.statuses.extend(status.map(|it| (person, it.code())));
    }

    fn note(&mut self, command: &Command, before: &Town, town: &Town) {
        let newest = PersonId(town.records.len() as u64);
        if let Some(form) = command.registration() {
            self.note_form(newest, &form.data, None);
        }
        if let Some(birth) = command.birth() {
            self.named
                .extend(birth.father.as_ref().map(|_| (newest, Father)));
            self.named
                .extend(birth.mother.as_ref().map(|_| (newest, Mother)));
        }
        let Some(subject) = command.subject().and_then(|it| before.holder(*it.pin()?)) else {
            return;
        };
        let other = command.others().next().and_then(|it| before.holder(*it));
        let (bond, other) = match (command, other) {
            (Command::CorrectPerson(it), _) => {
                // A parting gives the correction to the record whose PIN it was entered under.
                let records = before.records.iter();
                let named = records.filter(|record| record.pin.as_ref() == it.whose.pin());
                for person in named.map(|record| record.person).chain([subject.person]) {
                    self.note_form(person, &it.data, Some(&subject.data));
                }
                return;
            }
            (Command::NameForeigner(it), _) => {
                self.named
                    .insert((subject.person, it.parent.map_or(Spouse, parent)));
                return;
            }
            (Command::LinkPersons(it), Some(other)) => (it.bond, other),
            (Command::EndLink(it), Some(other)) if it.bond == RelationshipKind::Marriage => {
                (it.bond, other)
            }
            _ => return,
        };
        match bond {
            RelationshipKind::Marriage => {
                self.named
                    .extend([subject, other].map(|it| (it.person, Spouse)));
            }
            RelationshipKind::Parentage | RelationshipKind::Adoption => {
                self.named.insert((subject.person, parent(other.data.sex)));
            }
            RelationshipKind::Guardianship => {}
        }
    }
}
