//! Takes back a link or its end, or corrects the date of either.

use std::sync::Arc;

use super::event::{Event, Party, last_move};
use super::{Stop, blocked_by};
use crate::civil::entered::DERIVED_FIELDS;
use crate::civil::rules::death_links::died;
use crate::civil::rules::{link, link_eligibility};
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::law::Rule;
use crate::mistakes::revision::EventEffect;
use crate::{
    CalendarDate, CommandName, Link, LinkEnd, LinkEnding, LinkPersons, MaritalStatus, PersonId,
    PersonVersion, Rejection, RelationshipKind, RelationshipRole as Role, RevertRule,
    VersionNumber,
};

/// A link in the records of the event's two persons.
pub(super) struct Pair {
    pub(super) bond: RelationshipKind,
    /// Each party and the link's place in its record. The child or ward comes first.
    pub(super) halves: [(usize, usize); 2],
}

impl Pair {
    pub(super) fn of(event: &Event) -> Result<Self, Stop> {
        let place = |at: usize| {
            let made = &event.parties.get(at)?.made;
            Some((
                at,
                if event.effect == EventEffect::Link {
                    made.link_made()?
                } else {
                    made.link_ended()?
                },
            ))
        };
        let (one, other) = place(0).zip(place(1)).ok_or(RevertRule::NoEvent)?;
        let pair = [[one, other], [other, one]].into_iter().find_map(|halves| {
            let tie = event.parties[halves[0].0].made.links[halves[0].1].tie;
            Some(Self {
                bond: *RelationshipKind::ALL.iter().find(|it| it.tie() == tie)?,
                halves,
            })
        });
        Ok(pair.ok_or(RevertRule::NoEvent)?)
    }

    pub(super) fn link<'a>(&self, event: &'a Event) -> &'a Link {
        &event.parties[self.halves[0].0].next.links[self.halves[0].1]
    }

    /// Returns the command that would register the link on a day.
    pub(super) fn command(&self, event: &Event, date: CalendarDate) -> Option<LinkPersons> {
        let [pin, other] = self
            .halves
            .map(|it| super::parting::pin_of(&event.parties[it.0]));
        let place = self.link(event).place.clone();
        Some(LinkPersons {
            bond: self.bond,
            pin: pin?,
            other: other?,
            date,
            place,
            parents_consent: true,
            child_consents: true,
        })
    }

    /// Refuses if a later ruling or merge has ended the link, and that end `matters`.
    fn check_end(
        &self,
        event: &Event,
        matters: impl Fn(&Link, &LinkEnd) -> bool,
    ) -> Result<(), Stop> {
        let (party, link) = (&event.parties[self.halves[0].0], self.link(event));
        let end = link.ended.as_ref().filter(|end| {
            !link.is_standing() && end.recorded != party.made.version && matters(link, end)
        });
        blocked_by(end.and_then(|it| party.version(it.recorded)))
    }
}

pub(super) fn revert(work: &Work<'_>, mut event: Event) -> Result<Change, Stop> {
    let pair = Pair::of(&event)?;
    pair.check_end(&event, |_, _| true)?;
    for (at, place) in pair.halves {
        let party = &mut event.parties[at];
        // A merge drops the closed record's copy of a link that the kept one has.
        let link = &party.next.links[place];
        for merge in party
            .next
            .closed_records()
            .filter(|it| it.recorded > link.recorded)
        {
            let had_it = work
                .record(merge.person)?
                .links
                .iter()
                .any(|it| (it.tie, it.person) == (link.tie, link.person));
            blocked_by(party.version(merge.recorded).filter(|_| had_it))?;
        }
        if let Some(from_forms) = party.before.links.get(place) {
            party.next.links[place] = from_forms.clone();
            continue;
        }
        check_seat(work, party, link)?;
        party.next.links[place].ended = Some(struck_out(work, party.next.version));
        party.next.links[place].findings.clear();
    }
    Ok(event.into_change(link::ended(pair.bond), None))
}

fn struck_out(work: &Work<'_>, recorded: VersionNumber) -> LinkEnd {
    LinkEnd {
        how: LinkEnding::Corrected,
        date: work.today().into(),
        recorded,
    }
}

/// Refuses if the person has since been registered with the other one as that kind of relative.
fn check_seat(work: &Work<'_>, party: &Party, link: &Link) -> Result<(), Stop> {
    let Some(id) = party.next.household() else {
        return Ok(());
    };
    let household = work.household(id)?;
    let relies = household.head() == Some(link.person)
        && household.living().any(|it| {
            it.person == party.next.person && Some(it.entered().relation()) == link.relation()
        });
    blocked_by(last_move(&party.stored).filter(|it| relies && it.version > party.made.version))
}

pub(super) fn reopen(work: &Work<'_>, mut event: Event) -> Result<Change, Stop> {
    let pair = Pair::of(&event)?;
    pair.check_end(&event, |_, _| true)?;
    for (at, place) in pair.halves {
        let party = &mut event.parties[at];
        let link = party
            .before
            .links
            .get(place)
            .ok_or(RevertRule::NoEvent)?
            .clone();
        blocked_by(rival(work, party, &link, party.made.version)?)?;
        let now = &mut party.next.links[place];
        (now.ended, now.findings) = (link.ended, link.findings);
    }
    // A former spouse does not follow a correction of the household's address.
    let [one, other] = [0, 1].map(|at| event.parties[at].made.household());
    for party in event
        .own()
        .filter(|_| pair.bond == RelationshipKind::Marriage && one.is_some() && one == other)
    {
        blocked_by(party.later(|old, new| {
            new.provenance.command == CommandName::CorrectPerson
                && new.household() == one
                && old.data.permanent_residence != new.data.permanent_residence
        }))?;
    }
    drop_consequent(work, &mut event);
    // An annulment may have changed the end of a link that the marriage or adoption had ended.
    let open = open_records(&event);
    for party in event
        .parties
        .iter_mut()
        .filter(|it| open.contains(&it.next.person))
    {
        for (now, before) in party.next.links.iter_mut().zip(&party.before.links) {
            let changed_to = match before.ending() {
                Some(LinkEnding::Remarriage) => LinkEnding::Corrected,
                Some(LinkEnding::Adoption) => LinkEnding::Termination,
                _ => continue,
            };
            let was_changed = now
                .ended
                .iter()
                .any(|it| (it.how, it.recorded) == (changed_to, party.made.version));
            if was_changed && open.contains(&now.person) {
                now.clone_from(before);
            }
        }
    }
    Ok(event.into_change(link::made(pair.bond), None))
}

fn open_records(event: &Event) -> Vec<PersonId> {
    let open = event.parties.iter().filter(|it| !it.next.is_closed());
    open.map(|it| it.next.person).collect()
}

/// Ends the links from forms that came with a ruling or a void. Only that had left room for them.
pub(super) fn drop_consequent(work: &Work<'_>, event: &mut Event) {
    let open = open_records(event);
    for party in event.parties.iter_mut().filter(|it| !it.next.is_closed()) {
        for new in &mut party.next.links {
            if new.recorded == party.made.version && new.is_standing() && open.contains(&new.person)
            {
                new.ended = Some(struck_out(work, party.next.version));
            }
        }
    }
}

/// Returns an event after the version `since` that has taken the place of a link.
pub(super) fn rival<'a>(
    work: &Work<'_>,
    party: &'a Party,
    link: &Link,
    since: VersionNumber,
) -> Result<Option<&'a PersonVersion>, Stop> {
    if link.is_ruled() {
        return Ok(None);
    }
    for (place, later) in party.next.links.iter().enumerate().rev() {
        let entered = reopened(party, place, link).unwrap_or(later.recorded);
        if entered <= since || later.is_void() || later.tie.is_of_records() {
            continue;
        }
        let is_rival = match link.tie {
            _ if later.person == link.person => true,
            _ if later.tie != link.tie => false,
            Role::Parent => {
                !later.from_forms
                    && work.record(later.person)?.data.sex == work.record(link.person)?.data.sex
            }
            tie => matches!(tie, Role::Spouse | Role::AdoptiveParent | Role::Guardian),
        };
        if is_rival {
            return Ok(party.version(entered));
        }
    }
    Ok(party.later(|old, new| match link.tie {
        Role::Spouse => {
            // A registered marriage overrides a single status that a merge has filled in.
            let is_overridden = new.provenance.command == CommandName::MergeRecords
                && !link.from_forms
                && old.data.marital_status.is_none()
                && new.data.marital_status != Some(MaritalStatus::Married);
            old.data.spouse != new.data.spouse
                || old.data.marital_status != new.data.marital_status && !is_overridden
        }
        Role::Parent => {
            new.provenance.command == CommandName::RecogniseParent && old.data != new.data
        }
        _ => false,
    }))
}

/// Returns the version that restored the link at `place`, if it was over when `successor` was made.
fn reopened(party: &Party, place: usize, successor: &Link) -> Option<VersionNumber> {
    let is_over = |it: &PersonVersion| it.links.get(place).is_some_and(|it| !it.is_standing());
    party.version(successor.recorded).filter(|it| is_over(it))?;
    let restored = party.stored.iter().take_while(|it| !is_over(it)).last()?;
    Some(restored.version)
}

pub(super) fn redate(work: &Work<'_>, mut event: Event, day: CalendarDate) -> Result<Change, Stop> {
    let pair = Pair::of(&event)?;
    pair.check_end(&event, |link, end| {
        link.is_void() || end.date.certainly_before(day.into())
    })?;
    if pair.link(&event).since == day {
        return Err(RevertRule::SameDate.into());
    }
    // The rules see the family as it was when the link was entered.
    let [one, other] = pair.halves.map(|(at, _)| {
        let party = &event.parties[at];
        let mut then = party.stored[0].clone();
        then.links.retain(|it| it.recorded < party.made.version);
        let before = party.version(party.before.version).unwrap_or(&party.before);
        for field in DERIVED_FIELDS {
            Arc::make_mut(&mut then.data).copy_field(field, &before.data);
        }
        then
    });
    let command = pair.command(&event, day).ok_or(RevertRule::NoEvent)?;
    let findings = link_eligibility::judge(work, &command, &one, &other)?
        .map_err(|rules| Rejection::LinkRefused { rules })?;
    for (at, place) in pair.halves {
        let link = &mut event.parties[at].next.links[place];
        (link.since, link.findings) = (day, findings.clone());
        // A marriage before the former spouse's death is a second one, and does not end the first.
        let party = &mut event.parties[at];
        for added in party
            .made
            .remarriages()
            .iter()
            .filter(|it| !party.before.remarriages().contains(it))
        {
            if died(&work.record(added.former)?).is_some_and(|it| it.certainly_after(day)) {
                party
                    .next
                    .entered_mut()
                    .remarriages
                    .retain(|it| it != added);
            }
        }
    }
    Ok(event.into_change(link::made(pair.bond), Some(day.into())))
}

pub(super) fn redate_end(mut event: Event, day: CalendarDate) -> Result<Change, Stop> {
    let pair = Pair::of(&event)?;
    pair.check_end(&event, |_, _| true)?;
    for (at, place) in pair.halves {
        let party = &mut event.parties[at];
        let link = &party.next.links[place];
        let has_died = link.tie.ends_with_life()
            && died(&party.next).is_some_and(|it| it.certainly_before(day.into()));
        if has_died || day < link.since && !link.is_undated() {
            let rules = vec![if has_died {
                Rule::BothLive
            } else {
                Rule::EndsAfterBeginning
            }];
            return Err(Rejection::LinkRefused { rules }.into());
        }
        let overtaken = party.date()..Some(day);
        let follows = |it: &&Link| {
            it.recorded > party.made.version
                && !it.is_void()
                && it.tie == link.tie
                && it.tie == pair.bond.tie()
        };
        let next = party
            .next
            .links
            .iter()
            .filter(follows)
            .find(|it| overtaken.contains(&Some(it.since)));
        blocked_by(next.and_then(|it| party.version(it.recorded)))?;
        blocked_by(party.later(|old, new| {
            let marries = old.data.spouse != new.data.spouse
                && new.data.marital_status == Some(MaritalStatus::Married);
            link.tie == Role::Spouse && marries && overtaken.contains(&new.since)
        }))?;
        if let Some(end) = &mut party.next.links[place].ended {
            end.date = day.into();
        }
    }
    Ok(event.into_change(link::ended(pair.bond), Some(day.into())))
}
