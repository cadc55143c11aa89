//! What a command does to other records, households and cards, as far as a caller may see it.

use std::collections::BTreeSet;

use banyan_domain::cards::{Card, CardId, CardKey, CardValue, CardView as _};
use banyan_domain::law::policy::{Action, Fields, Resource, decide};
use banyan_domain::mistakes::{cites_used_certificate, repeats_entry};
use banyan_domain::residence::moves::MoveState;
use banyan_domain::sharing::directory::DirectoryValue;
use banyan_domain::{
    Accepted, Actor, CalendarDate, CommandName, Envelope, Finding, HouseholdVersion, Mutation,
    Outcome, PersonId, PersonRef, PersonVersion, UnitsOn, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::person::name_to_wire;
use banyan_wire::v1;

use crate::pipeline::redaction::{ResponseBudget, is_successor, with_fields};
use crate::units::preview;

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
        let record = Resource::record(self.actor, person, self.day);
        decide(self.units, self.actor, Action::ReadPerson, &record).ok()
    }

    /// A stored record, if the caller may read all of it.
    pub(super) fn record(&self, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        let Some(record) = self.view.version(person)? else {
            return Ok(None);
        };
        let sees_all = self.fields(&record) == Some(Fields::All)
            || is_successor(self.view, self.units, self.actor, &record)?;
        Ok(sees_all.then_some(record))
    }

    /// An office also sees the applications that it is processing.
    fn sees_card(&self, card: &Card) -> Result<bool, ViewFault> {
        let areas = card.processed_in().zip(self.actor.role.area());
        Ok(
            areas.is_some_and(|(office, area)| self.units.is_within(office, area))
                || self.record(card.person)?.is_some(),
        )
    }

    /// The readable members whose entered relation stops being shown. Adds the persons whom that
    /// names to `named`.
    fn overruled(
        &self,
        before: Option<&HouseholdVersion>,
        after: &HouseholdVersion,
        named: &mut Vec<PersonId>,
    ) -> Result<Vec<v1::OverruledRelation>, ViewFault> {
        let mut all = Vec::new();
        for member in after.living() {
            let is_known = before.is_some_and(|it| it.members.contains(member));
            let Some(entered) = member.overruled().filter(|_| !is_known) else {
                continue;
            };
            let Some(record) = self.record(member.person)? else {
                continue;
            };
            let head = after.head().map_or(Ok(None), |head| self.record(head))?;
            named.extend(head.iter().chain([&record]).map(|it| it.person));
            all.push(v1::OverruledRelation {
                name: Some(name_to_wire(&record.data.name)),
                entered: entered.relation().code(),
                head: head.map(|head| name_to_wire(&head.data.name)),
            });
        }
        Ok(all)
    }

    /// Adds the number, the head, and the members whose address, head or relation changes.
    fn describe_destination(
        &self,
        before: Option<&HouseholdVersion>,
        after: &HouseholdVersion,
        effect: &mut v1::HouseholdEffect,
        named: &mut Vec<PersonId>,
    ) -> Result<(), ViewFault> {
        let unmoved = before.filter(|it| it.place == after.place && it.head() == after.head());
        // If no seat changes, as when only the number does, the command is about everybody.
        let unmoved = unmoved.filter(|it| it.members != after.members);
        for member in after.living() {
            let is_head = Some(member.person) == after.head();
            let changes = unmoved.is_none_or(|it| !it.members.contains(member));
            if !is_head && !changes {
                continue;
            }
            // Of a newborn from another area, the caller may read only the identity so far.
            let record = self.view.version(member.person)?;
            let Some(shown) = record.and_then(|it| Some(with_fields(&it, self.fields(&it)?)))
            else {
                continue;
            };
            let data = shown.data.unwrap_or_default();
            named.push(member.person);
            if is_head {
                effect.head.clone_from(&data.name);
            }
            if changes {
                let words = member.to_head.words();
                effect.members.push(v1::MemberEffect {
                    person_id: shown.person_id,
                    pin: shown.pin,
                    name: data.name,
                    birth_date: data.birth_date,
                    sex: data.sex,
                    relation: member.to_head.relation().code(),
                    relation_text: words.map_or("", |it| it.as_str()).to_owned(),
                });
            }
        }
        let number = after.number.as_ref();
        effect.number = number.map(|it| it.as_str().to_owned()).unwrap_or_default();
        Ok(())
    }

    /// A readable member's old and new relation to the head, if they differ.
    fn relation(
        &self,
        before: &HouseholdVersion,
        after: &HouseholdVersion,
        person: PersonId,
    ) -> Result<Option<v1::RelationEffect>, ViewFault> {
        let relation_in = |household: &HouseholdVersion| {
            let to_head = &household.living().find(|it| it.person == person)?.to_head;
            let words = to_head.words().map_or("", |it| it.as_str());
            Some((to_head.relation().code(), words.to_owned()))
        };
        let pair = relation_in(before).zip(relation_in(after));
        let Some(((before, before_text), (after, after_text))) =
            pair.filter(|(old, new)| old != new)
        else {
            return Ok(None);
        };
        Ok(self.record(person)?.map(|record| v1::RelationEffect {
            name: Some(name_to_wire(&record.data.name)),
            sex: record.data.sex.code(),
            before,
            before_text,
            after,
            after_text,
        }))
    }

    /// `arrival` is a person whom the command registers in a household, or makes its head.
    /// `corrected` is one whose record it corrects.
    fn household(
        &self,
        after: &HouseholdVersion,
        arrival: Option<PersonId>,
        corrected: Option<PersonId>,
        named: &mut Vec<PersonId>,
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
        if !is_visible {
            return Ok(None);
        }
        let mut effect = v1::HouseholdEffect {
            overruled: self.overruled(before.as_ref(), after, named)?,
            household_id: before.as_ref().map_or(0, |it| it.household.get()),
            members_before: before.as_ref().map_or(0, count),
            members_after: count(after),
            head_changes: before.as_ref().is_some_and(|it| it.head() != after.head()),
            head_missing: after.task().is_some(),
            place: banyan_wire::person::place_to_wire(&after.place),
            ..Default::default()
        };
        if after.living().any(|it| Some(it.person) == arrival) {
            self.describe_destination(before.as_ref(), after, &mut effect, named)?;
        }
        if let (Some(before), Some(person)) = (&before, corrected) {
            effect.corrected = self.relation(before, after, person)?;
        }
        Ok(Some(effect))
    }
}

/// The effects of uncommitted mutations, and the persons whose data they show. Whatever the caller
/// may not read is left out without a trace.
pub(super) fn of(
    view: &ReadView,
    envelope: &Envelope,
    day: CalendarDate,
    mutations: &[Mutation],
) -> Result<(v1::Effects, Vec<PersonId>), ViewFault> {
    let subject = match envelope.command.subject() {
        Some(PersonRef::Pin(pin)) => view.person_by_pin(&pin)?,
        Some(PersonRef::Record(person)) => Some(person),
        None => None,
    };
    let arrival = subject.filter(|_| {
        matches!(
            envelope.command.name(),
            CommandName::RegisterHousehold
                | CommandName::ChangeHead
                | CommandName::JoinHousehold
                | CommandName::RequestMove
        )
    });
    let corrected = subject.filter(|_| envelope.command.name() == CommandName::CorrectPerson);
    let (reader, counters) = (Reader::new(view, &envelope.actor, day)?, view.counters()?);
    let (mut effects, mut persons, mut room) = (
        v1::Effects::default(),
        Vec::new(),
        ResponseBudget::default(),
    );
    for mutation in last_states(mutations) {
        let (id, after) = match mutation {
            Mutation::PutVersion(after) if let Some(before) = reader.record(after.person)? => {
                let effect = of_record(&before, after, counters.next_person, mutations);
                effects.more = effects.more || !room.takes(&effect);
                if !effects.more {
                    effects.records.push(effect);
                    persons.push(before.person);
                }
                continue;
            }
            Mutation::PutVersion(after) if Some(after.person) == subject => {
                let effect = view.version(after.person)?.and_then(|before| {
                    let fields = reader.fields(&before)?;
                    let [before, after] = [&before, &**after].map(|it| with_fields(it, fields));
                    (before.life_status != after.life_status).then(|| v1::RecordEffect {
                        before: Some(before),
                        after: Some(after),
                        ..Default::default()
                    })
                });
                effects.outside.extend(effect);
                continue;
            }
            // Only the stay's number was sent, so the officer must see whose it is.
            Mutation::PutShortStay(after)
                if after.passport.is_some() && after.version.get() > 1 =>
            {
                effects.visitor = Some(Box::new(banyan_wire::record::short_stay_to_wire(after)));
                continue;
            }
            Mutation::PutHousehold(after) => {
                effects.households.extend(reader.household(
                    after,
                    arrival,
                    corrected,
                    &mut persons,
                )?);
                continue;
            }
            Mutation::SetCardEntry(_, Some(CardValue::Card(after))) => (after.id, Some(&**after)),
            Mutation::SetCardEntry(CardKey::Inherited(_), Some(CardValue::Number(id))) => {
                (CardId(*id), None)
            }
            // A delivery removes this entry too, but replaces the card.
            Mutation::SetCardEntry(key @ CardKey::Inherited(_), None)
                if matches!(
                    envelope.command.name(),
                    CommandName::PartRecords | CommandName::RevertEvent
                ) =>
            {
                (CardId(view.card_number(key)?), None)
            }
            _ => continue,
        };
        if let Some(before) = view.card(id)?
            && reader.sees_card(&before)?
        {
            let passes_back = matches!(mutation, Mutation::SetCardEntry(_, None));
            let (passes, after) = (after.is_none() && !passes_back, after.unwrap_or(&before));
            effects.cards.push(v1::CardEffect {
                card: id.0,
                pin: before.pin.as_str().to_owned(),
                before: before.state.code(),
                after: after.state.code(),
                outdated: after.outdated,
                passes,
                passes_back,
            });
            persons.push(before.person);
        }
    }
    preview::add(view, mutations, &mut effects)?;
    effects.certificate_used = cites_used_certificate(view, mutations)?;
    effects.move_waits = mutations.iter().any(leaves_move_open);
    effects.entry_repeated = repeats_entry(view, mutations)?;
    let mut seen = BTreeSet::new();
    persons.retain(|person| seen.insert(*person));
    Ok((effects, persons))
}

fn leaves_move_open(mutation: &Mutation) -> bool {
    matches!(
        mutation,
        Mutation::SetDirectory(_, Some(DirectoryValue::Move(request)))
            if request.state == MoveState::Open
    )
}

/// Returns the last state of each record, household, short stay and card entry, in the order of
/// their first change. A parting can change one several times.
fn last_states(mutations: &[Mutation]) -> Vec<&Mutation> {
    use Mutation::{PutHousehold, PutShortStay, PutVersion, SetCardEntry};
    let mut last: Vec<&Mutation> = Vec::new();
    for new in mutations.iter().filter(|it| {
        matches!(
            it,
            PutVersion(_) | PutHousehold(_) | PutShortStay(_) | SetCardEntry(..)
        )
    }) {
        let earlier = last.iter().position(|old| match (*old, new) {
            (PutVersion(old), PutVersion(new)) => old.person == new.person,
            (PutHousehold(old), PutHousehold(new)) => old.household == new.household,
            (SetCardEntry(old, _), SetCardEntry(new, _)) => old == new,
            _ => false,
        });
        match earlier {
            Some(at) => last[at] = new,
            None => last.push(new),
        }
    }
    last
}

fn of_record(
    before: &PersonVersion,
    after: &PersonVersion,
    next_person: u64,
    mutations: &[Mutation],
) -> v1::RecordEffect {
    let mut shown = with_fields(after, Fields::All);
    // A real submission may get other identifiers.
    shown.pin = banyan_wire::person::pin_to_wire(before.pin.as_ref());
    for link in shown
        .links
        .iter_mut()
        .filter(|it| it.person_id >= next_person)
    {
        (link.person_id, link.pin) = (0, String::new());
    }
    let mut tasks = Vec::new();
    for mutation in mutations {
        match mutation {
            Mutation::ListTask { task, person } if *person == after.person => tasks.push(task),
            Mutation::UnlistTask { task, person } if *person == after.person => {
                tasks.retain(|it| *it != task)
            }
            _ => {}
        }
    }
    v1::RecordEffect {
        before: Some(with_fields(before, Fields::All)),
        after: Some(shown),
        new_pin: after.pin.is_some() && after.pin != before.pin,
        pin_due: after.awaits_number() && !before.awaits_number(),
        tasks: tasks.iter().map(|it| it.kind.code()).collect(),
        move_lapses: mutations.iter().any(|it| match it {
            Mutation::SetDirectory(_, Some(DirectoryValue::Move(it))) => {
                it.state == MoveState::Lapsed
                    && it.movers.iter().any(|it| it.person == after.person)
            }
            _ => false,
        }),
    }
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
