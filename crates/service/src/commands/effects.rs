//! What a command does to other records, households and cards, as far as a caller may see it.

use banyan_domain::cards::{CardId, CardKey, CardValue, CardView as _};
use banyan_domain::policy::{Action, Fields, Resource, decide};
use banyan_domain::{
    Accepted, Actor, CalendarDate, Finding, HouseholdVersion, Mutation, Outcome, PersonId,
    PersonVersion, UnitsOn, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::v1;

use crate::pipeline::redaction::{ResponseBudget, with_fields};

/// Decides which records a caller may read.
pub(super) struct Reader<'a> {
    view: &'a ReadView,
    units: UnitsOn<'a>,
    actor: &'a Actor,
    day: CalendarDate,
}

impl<'a> Reader<'a> {
    pub(super) fn new(
        view: &'a ReadView,
        actor: &'a Actor,
        day: CalendarDate,
    ) -> Result<Self, ViewFault> {
        Ok(Self {
            view,
            units: view.units()?.on(day),
            actor,
            day,
        })
    }

    fn fields(&self, person: &PersonVersion) -> Option<Fields> {
        let record = Resource::Record {
            data: &person.data,
            day: self.day,
        };
        decide(self.units, self.actor, Action::ReadPerson, &record).ok()
    }

    /// A stored record, if the caller may read all of it.
    pub(super) fn record(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        Ok(self
            .view
            .version(person)?
            .filter(|it| self.fields(it) == Some(Fields::All)))
    }

    fn household(
        &self,
        after: &HouseholdVersion,
    ) -> Result<Option<v1::HouseholdEffect>, ViewFault> {
        let before = self.view.household(after.household)?;
        // A household is visible through any of its members.
        let mut is_visible = before.is_none()
            && self
                .actor
                .role
                .area()
                .is_none_or(|it| self.units.lies_in(&after.place, it));
        for member in before.iter().flat_map(|it| &it.members) {
            is_visible = is_visible || self.record(member.person)?.is_some();
        }
        let count = |it: &HouseholdVersion| it.living().count() as u32;
        Ok(is_visible.then(|| v1::HouseholdEffect {
            household_id: before.as_ref().map_or(0, |it| it.household.get()),
            members_before: before.as_ref().map_or(0, count),
            members_after: count(after),
            head_changes: before.as_ref().is_some_and(|it| it.head() != after.head()),
            head_missing: after.task().is_some(),
        }))
    }
}

/// The effects of uncommitted mutations, and the persons whose data they show. Whatever the caller
/// may not read is left out without a trace.
pub(super) fn of(
    view: &ReadView,
    actor: &Actor,
    day: CalendarDate,
    mutations: &[Mutation],
) -> Result<(v1::Effects, Vec<PersonId>), ViewFault> {
    let (reader, counters) = (Reader::new(view, actor, day)?, view.counters()?);
    let (mut effects, mut persons, mut room) = (
        v1::Effects::default(),
        Vec::new(),
        ResponseBudget::default(),
    );
    for mutation in mutations {
        let (id, after) = match mutation {
            Mutation::PutVersion(after) if let Some(before) = reader.record(after.person)? => {
                let mut after = with_fields(after, Fields::All);
                // A real submission may get other identifiers.
                after.pin = banyan_wire::person::pin_to_wire(before.pin.as_ref());
                for link in after
                    .links
                    .iter_mut()
                    .filter(|it| it.person_id >= counters.next_person)
                {
                    (link.person_id, link.pin) = (0, String::new());
                }
                let effect = v1::RecordEffect {
                    before: Some(with_fields(&before, Fields::All)),
                    after: Some(after),
                };
                effects.more = effects.more || !room.takes(&effect);
                if !effects.more {
                    effects.records.push(effect);
                    persons.push(before.person);
                }
                continue;
            }
            Mutation::PutHousehold(after) => {
                effects.households.extend(reader.household(after)?);
                continue;
            }
            Mutation::SetCardEntry(_, Some(CardValue::Card(after))) => (after.id, Some(&**after)),
            Mutation::SetCardEntry(CardKey::Inherited(_), Some(CardValue::Number(id))) => {
                (CardId(*id), None)
            }
            _ => continue,
        };
        if let Some(before) = view.card(id)?
            && reader.record(before.person)?.is_some()
        {
            let after = after.unwrap_or(&before);
            effects.cards.push(v1::CardEffect {
                card: id.0,
                pin: before.pin.as_str().to_owned(),
                before: before.state.code(),
                after: after.state.code(),
                outdated: after.outdated,
            });
            persons.push(before.person);
        }
    }
    Ok((effects, persons))
}

/// The records that a new person's findings flag as probable duplicates.
pub(super) fn duplicates(outcome: &Outcome) -> impl Iterator<Item = PersonId> {
    let made = outcome.result.as_ref().ok().and_then(Accepted::version);
    let findings = made
        .filter(|it| it.version.get() == 1)
        .into_iter()
        .flat_map(|it| &it.findings);
    findings.filter_map(Finding::duplicate)
}

/// Those records, as a search by the new person's name and birth date would show them.
pub(super) fn candidates(
    view: &ReadView,
    actor: &Actor,
    outcome: &Outcome,
) -> Result<Vec<v1::PersonVersion>, ViewFault> {
    let reader = Reader::new(view, actor, CalendarDate::in_viet_nam(outcome.time))?;
    let mut shown = Vec::new();
    for person in duplicates(outcome) {
        let record = view.version(person)?;
        shown.extend(record.and_then(|it| Some(with_fields(&it, reader.fields(&it)?))));
    }
    Ok(shown)
}
