//! Parts two merged records, and gives each later event to the PIN that it was entered under.
//!
//! The other person's events and those that depend on them are taken back, the records are parted,
//! and the events are entered again with their own documents and authors. Whatever stays with the
//! kept record gives a task.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::event::{Event, HouseholdPast, Party, standing};
use super::links::Pair;
use super::{Stop, amend, fields, separate, stays};
use crate::civil::entered::household_number;
use crate::civil::rules::{death, families, link};
use crate::engine::rules::change::Change;
use crate::engine::rules::reads::Reads;
use crate::engine::rules::work::{Decided, Work};
use crate::mistakes::revision::EventEffect;
use crate::mistakes::rules::duplicate;
use crate::mistakes::rules::merged_links::moved_by_closing;
use crate::person::rules::correction;
use crate::person::timeline::Item;
use crate::residence::number::HouseholdNumber;
use crate::residence::rules::{permanent, stay, stay_end};
use crate::{
    Accepted, Command, CommandHead, CommandName, CorrectPerson, Duplicate, EndLink, EndResidence,
    EntryRef, Envelope, Finding, FindingCode, HouseholdId, HouseholdVersion, JoinHousehold,
    Mutation, NewMember, OverlayView, PersonField, PersonId, PersonRef, PersonVersion, Pin,
    RecordDeath, RegisterHousehold, Rejection, RelationshipRole, RevertEvent, RevertRule,
    RevertStep, VersionNumber, ViewFault,
};

/// Returns the PIN by which the command names a person, unless it is the record's own.
pub(super) fn other_pin(work: &Work<'_>, person: &PersonVersion) -> Result<Option<Pin>, ViewFault> {
    let (command, subject) = (&work.envelope.command, work.envelope.command.subject());
    for &pin in subject
        .iter()
        .filter_map(|it| it.pin())
        .chain(command.others())
    {
        if Some(pin) != person.pin && work.view.person_by_pin(&pin)? == Some(person.person) {
            return Ok(Some(pin));
        }
    }
    Ok(None)
}

/// Returns the PIN under which an event was entered for one of its persons.
pub(super) fn pin_of(party: &Party) -> Option<Pin> {
    party.made.revision.entered_under.or(party.next.pin)
}

pub(crate) fn part(work: &Work<'_>, command: &Duplicate) -> Decided {
    let mut plain = match duplicate::decide(work, command)? {
        Ok(change) => change,
        refused => return Ok(refused),
    };
    let [kept, closed] = [0, 1].map(|at| plain.records[at].after.person);
    let (versions, theirs) = (work.history(kept)?, work.history(closed)?);
    let merged = versions[0]
        .closed_records()
        .find(|it| it.person == closed)
        .map_or(VersionNumber(1), |it| it.recorded);
    let merged = work.version_at(kept, merged)?;
    let is_theirs = |it: &PersonVersion| {
        it.revision
            .entered_under
            .is_some_and(|pin| theirs.iter().any(|it| it.pin == Some(pin)))
    };
    let later = Vec::from_iter(standing(&versions).filter(|it| it.0.version > merged.version));
    let has_birth = versions.iter().any(|it| {
        it.version > merged.version && it.provenance.command == CommandName::RegisterBirth
    });
    let is_used = has_birth
        || has_newcomer(work, &merged)?
        || crate::registers::rules::used_since(work, &versions[0], merged.provenance.time)?;
    let select = |moves: &dyn Fn(&PersonVersion, EventEffect) -> bool| {
        let moved = later.iter().filter(|it| moves(it.0, it.1));
        Vec::from_iter(moved.map(|it| it.0.version))
    };
    let named = select(&|it, _| is_theirs(it));
    let all = select(&|it, effect| {
        is_theirs(it) || is_about_closed(it, effect, &versions, &merged, &theirs[0])
    });
    // If the events cannot all move, those under the other PIN still do, or at least a death.
    let deaths = select(&|it, effect| is_theirs(it) && effect == EventEffect::Death);
    let mut attempts = vec![all, named.clone(), deaths];
    attempts.dedup();
    for moved in attempts.into_iter().filter(|it| !it.is_empty()) {
        let needs_officer = is_used || moved.len().min(named.len()) < later.len();
        let steps = Steps {
            outer: Work { ..*work },
            view: OverlayView::new(work.view),
            reads: Reads::default(),
            mutations: Vec::new(),
            author: None,
        };
        let handed = steps.hand_over(command, (kept, theirs[0].pin), &moved, needs_officer);
        if let Ok(change) = separate(handed)? {
            return Ok(Ok(change));
        }
    }
    flag(&mut plain, is_used || !later.is_empty());
    Ok(Ok(plain))
}

/// Whether somebody joined the kept record's household during the merge. The event does not say
/// which of the two PINs named the host.
fn has_newcomer(work: &Work<'_>, merged: &PersonVersion) -> Result<bool, ViewFault> {
    let Some(id) = merged.household() else {
        return Ok(false);
    };
    Ok(HouseholdPast::read(work, id, merged)?
        .later
        .iter()
        .any(|(_, it)| {
            it.person != merged.person && it.provenance.command == CommandName::JoinHousehold
        }))
}

/// Whether an event of the kept record is about a link or a household that the merge brought.
/// Those return to the closed record, so the event must follow, under whichever PIN it was entered.
fn is_about_closed(
    event: &PersonVersion,
    effect: EventEffect,
    versions: &[PersonVersion],
    merged: &PersonVersion,
    closed: &PersonVersion,
) -> bool {
    let before = |of: &PersonVersion| versions.iter().find(|it| it.version < of.version);
    let has_their_seat = merged.household().is_some()
        && before(event).is_some_and(|it| it.household() == merged.household())
        && before(merged).is_some_and(|it| it.household() != merged.household());
    match effect {
        _ if closed.pin.is_none() || event.revision.entered_under.is_some() => false,
        EventEffect::LinkEnd => event.link_ended().is_some_and(|at| {
            let link = &event.links[at];
            link.recorded == merged.version
                && moved_by_closing(closed)
                    .any(|(_, it)| (it.tie, it.person) == (link.tie, link.person))
        }),
        EventEffect::Head => has_their_seat,
        EventEffect::Fields => {
            let home = &event.data.permanent_residence;
            has_their_seat && before(event).is_some_and(|it| it.data.permanent_residence != *home)
        }
        _ => false,
    }
}

const fn is_of_home(item: Item) -> bool {
    use PersonField::{CurrentResidence, Household, PermanentResidence};
    matches!(
        item,
        Item::Field(PermanentResidence | CurrentResidence | Household)
    )
}

fn flag(change: &mut Change, needs_officer: bool) {
    let (findings, finding) = (
        &mut change.records[0].after.findings,
        Finding::new(FindingCode::EventsToAssign, "history"),
    );
    if needs_officer && !findings.contains(&finding) {
        findings.push(finding);
    }
}

/// A hand-over stops following dependent events once it has taken back this many.
const DEPENDENTS_MAX: usize = 16;

/// Several changes within one command, each of which sees the earlier ones.
struct Steps<'a> {
    outer: Work<'a>,
    view: OverlayView<'a>,
    /// What has been read since the last step changed `view`.
    reads: Reads,
    mutations: Vec<Mutation>,
    /// The officer who first entered the event that is being entered again.
    author: Option<crate::Actor>,
}

impl Steps<'_> {
    /// `events` are versions of the kept record, newest first.
    fn hand_over(
        mut self,
        parting: &Duplicate,
        (kept, closed): (PersonId, Option<Pin>),
        events: &[VersionNumber],
        needs_officer: bool,
    ) -> Result<Change, Stop> {
        let (head, mut read) = (&self.outer.envelope.head, Vec::new());
        // Of a correction under the kept record's PIN, only the home is the other person's.
        let mut divided = Vec::new();
        for &number in events {
            let mut event = self.take_back(parting, (kept, number), &mut read, 0)?;
            let under = &mut event.parties[0].made.revision.entered_under;
            if under.is_none() && event.effect == EventEffect::Fields {
                divided.push((kept, number));
            }
            *under = under.or(closed);
            read.push(event);
        }
        let parting = Duplicate {
            expected: None,
            ..parting.clone()
        };
        let accepted = self.run(head, self.outer.envelope.command.clone(), |work| {
            let mut change = duplicate::decide(work, &parting)??;
            flag(&mut change, needs_officer);
            Ok(change)
        })?;
        // A household that is founded again has a new number.
        let mut homes = BTreeMap::new();
        for event in read.iter().rev() {
            let source = event.subject().made.provenance.clone();
            self.author = Some(source.actor);
            let head = CommandHead {
                approval: None,
                office: source.office,
                legal_basis: source.legal_basis,
                document: source.document,
            };
            let (work, party) = (&self.work(self.outer.envelope), event.subject());
            let commands = if divided.contains(&(party.made.person, party.made.version)) {
                let (home, rest): (Vec<_>, Vec<_>) = fields::items(party)
                    .into_iter()
                    .partition(|it| is_of_home(*it));
                let shares = [(closed, home), (party.next.pin, rest)].into_iter();
                shares
                    .filter(|it| !it.1.is_empty())
                    .map(|(pin, items)| {
                        correction_of(work, party, pin.ok_or(Rejection::PersonNotFound)?, items)
                    })
                    .collect::<Result<_, _>>()?
            } else if event.effect == EventEffect::Fields && event.own().count() > 1 {
                Vec::from_iter(event.own().map(|party| stays::command_of(work, party)))
            } else {
                vec![command_of(work, event, &homes)?]
            };
            for command in commands {
                self.run(&head, command.ok_or(RevertRule::NotReversible)?, |work| {
                    Ok(match &work.envelope.command {
                        Command::RecordDeath(it) => death::decide(work, it),
                        Command::LinkPersons(it) => link::make(work, it),
                        Command::EndLink(it) => link::end(work, it),
                        Command::CorrectPerson(it) => correction::decide(work, it),
                        Command::RegisterStay(it) => stay::register(work, it),
                        Command::EndStay(it) => stay_end::decide(work, it),
                        Command::RegisterHousehold(it) => permanent::register(work, it),
                        Command::JoinHousehold(it) => permanent::join(work, it),
                        Command::EndResidence(it) => permanent::end(work, it),
                        _ => return Err(RevertRule::NotReversible.into()),
                    }??)
                })?;
            }
            if let (Some(old), Some(pin)) = (party.made.household(), pin_of(party))
                && event.effect == EventEffect::Residence
            {
                let now = self.work(self.outer.envelope).person(&pin)?;
                homes.extend(now.and_then(|it| it.household()).map(|new| (old, new)));
            }
        }
        Ok(Change::finished(
            accepted,
            self.mutations,
            self.outer.counters,
        ))
    }

    /// Takes an event back and returns it. Later events that depend on it, such as a widow's
    /// remarriage, are taken back first and added to `read`.
    fn take_back(
        &mut self,
        parting: &Duplicate,
        (person, number): (PersonId, VersionNumber),
        read: &mut Vec<Event>,
        depth: usize,
    ) -> Result<Event, Stop> {
        let (head, whose) = (&self.outer.envelope.head, PersonRef::Record(person));
        let command = RevertEvent::new(RevertStep::Revert, whose, number, parting.reason.clone());
        let command = Command::RevertEvent(Box::new(command));
        loop {
            let event = Event::read(&self.work(self.outer.envelope), person, number)?;
            let result = self.run(head, command.clone(), |work| {
                amend(work, Event::read(work, person, number)?, None)
            });
            match result {
                Err(Stop::Refused(Rejection::RevertRefused {
                    rule: RevertRule::HasDependent,
                    entry:
                        Some(EntryRef::Event {
                            person, version, ..
                        }),
                })) if read.len() + depth < DEPENDENTS_MAX => {
                    let later = self.take_back(parting, (person, version), read, depth + 1)?;
                    read.push(later);
                }
                result => return result.map(|_| event),
            }
        }
    }

    fn work<'b>(&'b self, envelope: &'b Envelope) -> Work<'b> {
        let since = envelope
            .command
            .since(crate::CalendarDate::in_viet_nam(self.outer.time));
        Work {
            view: &self.view,
            reads: &self.reads,
            envelope,
            sent: envelope,
            since,
            ..self.outer
        }
    }

    fn run(
        &mut self,
        head: &CommandHead,
        command: Command,
        decide: impl FnOnce(&Work<'_>) -> Result<Change, Stop>,
    ) -> Result<Accepted, Stop> {
        let envelope = Envelope {
            head: head.clone(),
            command,
            ..self.outer.envelope.clone()
        };
        let (work, mut counters) = (&self.work(&envelope), self.outer.counters);
        let mut change = decide(work)?;
        families::follow(work, &mut change)??;
        if let Some(author) = &self.author {
            for staged in &mut change.records {
                staged.after.provenance.actor.clone_from(author);
            }
        }
        let (accepted, mutations) = change.finish(work, &mut counters)?;
        self.outer.counters = counters;
        self.view.absorb(mutations.clone());
        self.reads = Reads::default();
        self.mutations.extend(mutations);
        Ok(accepted)
    }
}

/// Returns the command that enters an event again, under the PINs that it was entered under.
fn command_of(
    work: &Work<'_>,
    event: &Event,
    homes: &BTreeMap<HouseholdId, HouseholdId>,
) -> Result<Option<Command>, Stop> {
    let party = event.subject();
    let pin = pin_of(party).ok_or(Rejection::PersonNotFound)?;
    let (whose, date) = (pin.into(), party.date().unwrap_or(party.made.day_entered()));
    Ok(match event.effect {
        EventEffect::Death => party
            .next
            .death
            .clone()
            .map(|death| Command::RecordDeath(Box::new(RecordDeath { whose, death }))),
        EventEffect::Link | EventEffect::LinkEnd => {
            let pair = Pair::of(event)?;
            let link = pair.link(event);
            pair.command(event, link.since).map(|it| {
                match link.ended.as_ref().filter(|_| link.is_ruled()) {
                    Some(end) => Command::EndLink(Box::new(EndLink {
                        bond: it.bond,
                        pin: it.pin,
                        other: it.other,
                        how: end.how,
                        date: end.date.latest(),
                    })),
                    None => Command::LinkPersons(Box::new(it)),
                }
            })
        }
        EventEffect::Fields if let Some(stay) = stays::command_of(work, party) => Some(stay),
        EventEffect::Fields
            if matches!(
                party.made.provenance.command,
                CommandName::CorrectPerson | CommandName::ChangePerson
            ) =>
        {
            correction_of(work, party, pin, fields::items(party))?
        }
        EventEffect::Residence => match party.made.household() {
            None => party
                .made
                .residence
                .and_then(|it| it.ending())
                .map(|how| Command::EndResidence(Box::new(EndResidence { pin, how, date }))),
            Some(id) => {
                let past = HouseholdPast::read(work, id, &party.made)?;
                let household = past.made.ok_or(RevertRule::NoEvent)?;
                let members = Vec::from_iter(household.members.iter().filter_map(|member| {
                    let pin = pin_of(event.own().find(|it| it.next.person == member.person)?)?;
                    Some(NewMember {
                        pin,
                        to_head: member.entered().clone(),
                    })
                }));
                let host = work
                    .household(*homes.get(&id).unwrap_or(&id))?
                    .head()
                    .map(|it| work.record(it))
                    .transpose()?;
                match (&members[..], host.and_then(|it| it.pin)) {
                    ([one], Some(with)) => Some(Command::JoinHousehold(Box::new(JoinHousehold {
                        pin,
                        with,
                        to_head: one.to_head.clone(),
                        date,
                        consented: true,
                    }))),
                    ([head, others @ ..], None) if head.to_head == crate::RelationToHead::HEAD => {
                        Some(Command::RegisterHousehold(Box::new(RegisterHousehold {
                            pin: head.pin,
                            place: Some(household.place.clone()),
                            members: others.to_vec(),
                            number: given_number(&household, party),
                            date,
                            consented: true,
                        })))
                    }
                    _ => None,
                }
            }
        },
        EventEffect::Head => Some(appointment(work, party, pin, date)?),
        EventEffect::Fields | EventEffect::Void => None,
    })
}

/// Returns the command that enters these items of a correction or a dated change under a PIN.
fn correction_of(
    work: &Work<'_>,
    party: &Party,
    pin: Pin,
    items: Vec<Item>,
) -> Result<Option<Command>, Stop> {
    let PersonVersion {
        version, mut data, ..
    } = work.person(&pin)?.ok_or(Rejection::PersonNotFound)?;
    for item in items {
        item.copy(item.stated_by(&party.made), Arc::make_mut(&mut data));
    }
    Ok(party.made.provenance.reason.clone().map(|reason| {
        Command::CorrectPerson(Box::new(CorrectPerson {
            whose: pin.into(),
            expected_version: version,
            since: party.date(),
            data,
            reason,
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        }))
    }))
}

/// Returns the number that an event gave a household, unless the person had it before.
fn given_number(household: &HouseholdVersion, party: &Party) -> Option<HouseholdNumber> {
    let number = household.number.clone();
    number.filter(|it| household_number(&party.before) != Some(it.as_str()))
}

/// Returns the command that makes a person the head, with the relations that the event entered.
fn appointment(
    work: &Work<'_>,
    head: &Party,
    pin: Pin,
    date: crate::CalendarDate,
) -> Result<Command, Stop> {
    let id = head.made.household().ok_or(RevertRule::NoEvent)?;
    let past = HouseholdPast::read(work, id, &head.made)?;
    let household = past.made.or(past.before).ok_or(RevertRule::NoEvent)?;
    let home = work.person(&pin)?.and_then(|it| it.household());
    let mut members = Vec::new();
    for member in household
        .living()
        .filter(|it| it.person != head.made.person)
    {
        // The kept record's place may have gone to the parted one.
        let mut record = work.record(member.person)?;
        for tie in record.links.clone() {
            if tie.tie == RelationshipRole::ClosedRecord && record.household() != home {
                record = work.record(tie.person)?;
            }
        }
        members.push(NewMember {
            pin: record.pin.ok_or(Rejection::PersonNotFound)?,
            to_head: member.entered().clone(),
        });
    }
    Ok(Command::RegisterHousehold(Box::new(RegisterHousehold {
        pin,
        place: None,
        number: given_number(&household, head),
        members,
        date,
        consented: true,
    })))
}
