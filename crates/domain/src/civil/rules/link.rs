//! Marriages, parentage, adoptions and guardianships: each is made and ended in both records at once.

use banyan_seeded_bugs::{SeededBug, planted};

use super::death_links::{by_death, died};
use super::link_limits::has_room;
use super::reciprocal_links::{Couple, Others, half_of, holding};
use super::{link_eligibility, naming};
use crate::civil::link::{Link, LinkEnd, LinkEnding, RelationshipKind, RelationshipRole};
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{EndLink, LinkPersons, RegisterBirth};
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::law::Rule;
use crate::law::policy::Resource;
use crate::legacy::level_1::relative_fields;
use crate::person::pin::Pin;
use crate::person::record::Finding;
use crate::person::rules::plausibility;
use crate::person::state::reading::guardianship;
use crate::person::version::PersonVersion;
use crate::values::codes::{FindingCode, Sex};
use crate::values::places::Place;

pub(crate) fn make(work: &Work<'_>, command: &LinkPersons) -> Decided {
    let (one, other) = match both(
        work,
        &command.pin,
        &command.other,
        command.place.is_abroad(),
    )? {
        Ok(couple) => couple,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if command.date > work.today() {
        let field = String::from("date");
        return Ok(Err(Rejection::DateInFuture { field }));
    }
    let confirmed = confirmed(command, &one, &other);
    let [mut judged, judged_other] = [(&one, 0), (&other, 1)].map(|(person, side)| {
        let mut person = person.clone();
        if let Some(places) = confirmed {
            person.links.remove(places[side]);
        }
        person
    });
    if work.has(Feature::GuardianshipLapses) && command.bond == RelationshipKind::Guardianship {
        guardianship::lapse(work.view, &mut judged, command.date)?;
    }
    let findings = match link_eligibility::judge(work, command, &judged, &judged_other)? {
        Ok(findings) => findings,
        Err(rules) => return Ok(Err(Rejection::LinkRefused { rules })),
    };
    let tie = command.bond.tie();
    if !has_room(work, &judged, tie) || !has_room(work, &judged_other, tie.reverse()) {
        return Ok(Err(Rejection::LinksFull));
    }
    let link = |person: &PersonVersion, tie, to: &PersonVersion| Link {
        tie,
        person: to.person,
        pin: to.pin,
        since: command.date,
        place: command.place.clone(),
        recorded: person.version,
        findings: findings.clone(),
        ended: by_death(tie, &one, &other, person),
        from_forms: false,
    };
    // Entered after one of the two had died, it changes what the other's record says from the death on.
    let over = by_death(tie, &one, &other, &one);
    let over = over.map(|end| end.date.latest_by(work.today()).max(command.date));
    let work = &work.counting_from(over.or(work.since));
    let (mut ours, mut theirs) = (work.successor(&one), work.successor(&other));
    let (half, other_half) = (
        link(&ours, tie, &theirs),
        link(&theirs, tie.reverse(), &ours),
    );
    let holds = half.holds();
    if let Some([at, there]) = confirmed {
        (ours.links[at], theirs.links[there]) = (half, other_half);
    } else {
        ours.links.push(half);
        theirs.links.push(other_half);
    }
    if !work.has(Feature::DerivedFamily) {
        relative_fields::follow_new(work, &mut ours, &other, tie, holds)?;
        relative_fields::follow_new(work, &mut theirs, &one, tie.reverse(), holds)?;
    }
    Ok(Ok(both_changed(
        (&one, ours),
        (&other, theirs),
        made(command.bond),
    )))
}

/// The places in both records of the link from forms that this command replaces. A form does not
/// say whether a parent is one by birth or by adoption.
fn confirmed(
    command: &LinkPersons,
    one: &PersonVersion,
    other: &PersonVersion,
) -> Option<[usize; 2]> {
    let tie = match command.bond {
        RelationshipKind::Adoption => RelationshipRole::Parent,
        bond => bond.tie(),
    };
    let at = one.links.iter().position(|link| {
        let lasted = link.ended.iter().all(|end| end.how == LinkEnding::Death);
        link.from_forms && lasted && link.tie == tie && link.person == other.person
    })?;
    Some([at, half_of(one, &one.links[at], other)?])
}

pub(crate) fn end(work: &Work<'_>, command: &EndLink) -> Decided {
    let (one, other) = match both(work, &command.pin, &command.other, false)? {
        Ok(couple) => couple,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if command.date > work.today() {
        let field = String::from("date");
        return Ok(Err(Rejection::DateInFuture { field }));
    }
    let tie = command.bond.tie();
    // A guardian's later appointment for the adult is ended before the one that has lapsed.
    let mut current = one.clone();
    if work.has(Feature::GuardianshipLapses) && command.bond == RelationshipKind::Guardianship {
        guardianship::lapse(work.view, &mut current, command.date)?;
    }
    let Some(at) = holding(&current, tie, &other).or_else(|| endable(command, &one, &other)) else {
        return Ok(Err(Rejection::NotLinked));
    };
    let there = half_of(&one, &one.links[at], &other);
    let begun = (!one.links[at].is_undated()).then_some(one.links[at].since);
    let rules: Vec<Rule> = [
        (
            Rule::EndsAfterBeginning,
            begun.is_some_and(|begun| command.date < begun),
        ),
        (
            Rule::PaperIsNotOlder,
            link_eligibility::is_older(&work.envelope.head.document, command.date),
        ),
    ]
    .into_iter()
    .filter_map(|(rule, broken)| broken.then_some(rule))
    .collect();
    if !rules.is_empty() {
        return Ok(Err(Rejection::LinkRefused { rules }));
    }
    let work = &work.counting_from(work.since.or(begun));
    let (mut ours, mut theirs) = (work.successor(&one), work.successor(&other));
    let end = |person: &PersonVersion| LinkEnd {
        how: command.how,
        date: command.date.into(),
        recorded: person.version,
    };
    ours.links[at].ended = Some(end(&ours));
    if let Some(there) = there {
        theirs.links[there].ended = Some(end(&theirs));
    }
    if work.has(Feature::DerivedFamily) {
        return Ok(Ok(both_changed(
            (&one, ours),
            (&other, theirs),
            ended(command.bond),
        )));
    }
    relative_fields::forget(work, &mut ours, &other, tie)?;
    relative_fields::forget(work, &mut theirs, &one, tie.reverse())?;
    let mut others = Others::default();
    others.put_first(&other, theirs);
    others.put_first(&one, ours);
    others.judge_marriages(work)?;
    let (ours, theirs) = (others.take_first(), others.take_first());
    let mut change = both_changed((&one, ours), (&other, theirs), ended(command.bond));
    change.kin(others.changed());
    Ok(Ok(change))
}

/// The link that a command can end: one that holds; or one that ended by a death which turns out to have come later; or, if there was none at all, or it was
/// entered by mistake, any that has not been annulled.
fn endable(command: &EndLink, one: &PersonVersion, other: &PersonVersion) -> Option<usize> {
    let tie = command.bond.tie();
    let ends_anew = |link: &Link| match (&link.ended, command.how) {
        (_, LinkEnding::Annulment) => !link.is_void(),
        (Some(end), _) => link.is_standing() && !end.date.certainly_before(command.date.into()),
        (None, _) => true,
    };
    holding(one, tie, other).or_else(|| {
        one.links
            .iter()
            .rposition(|link| link.tie == tie && link.person == other.person && ends_anew(link))
    })
}

fn both_changed(
    (one, ours): (&PersonVersion, PersonVersion),
    (other, theirs): (&PersonVersion, PersonVersion),
    event: EventKind,
) -> Change {
    let mut change = Change::new(Vec::new(), Some(one), ours, event);
    if !planted(SeededBug::LinkOneSided) {
        change.also(other, theirs, event);
    }
    change
}

/// Both persons, where the actor may link them or part them.
fn both(
    work: &Work<'_>,
    pin: &Pin,
    other: &Pin,
    abroad: bool,
) -> Result<Result<Couple, Rejection>, ViewFault> {
    let Some(one) = work.person(pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let other = work.person(other)?;
    // Test persons and everybody else do not know each other.
    let Some(other) = other.filter(|other| other.is_test() == one.is_test()) else {
        return Ok(Err(Rejection::OtherPersonNotFound));
    };
    let allowed = work.allowed(&Resource::Couple {
        one: &one.data,
        other: &other.data,
        abroad,
        day: work.today(),
    });
    Ok(allowed.map(|()| (one, other)))
}

pub(crate) const fn made(bond: RelationshipKind) -> EventKind {
    match bond {
        RelationshipKind::Marriage => EventKind::MarriageRegistered,
        RelationshipKind::Parentage => EventKind::ParentageRegistered,
        RelationshipKind::Adoption => EventKind::AdoptionRegistered,
        RelationshipKind::Guardianship => EventKind::GuardianshipRegistered,
    }
}

pub(crate) const fn ended(bond: RelationshipKind) -> EventKind {
    match bond {
        RelationshipKind::Marriage => EventKind::MarriageEnded,
        RelationshipKind::Parentage => EventKind::ParentageEnded,
        RelationshipKind::Adoption => EventKind::AdoptionEnded,
        RelationshipKind::Guardianship => EventKind::GuardianshipEnded,
    }
}

/// Links a newborn to the parents whom the birth names by number, in their records as well. Gives those, as they were and as they are to be. A number that
/// leads to nobody who could be meant links nobody, and is found: one wrong digit must not make a stranger a father.
pub(crate) fn to_parents(
    work: &Work<'_>,
    birth: &RegisterBirth,
    child: &mut PersonVersion,
) -> Result<Vec<Couple>, ViewFault> {
    let mut parents = Vec::new();
    for (field, sex, named) in [
        ("father", Sex::Male, &birth.father),
        ("mother", Sex::Female, &birth.mother),
    ] {
        let Some((named, pin)) = named.as_ref().and_then(|named| Some((named, named.pin?))) else {
            continue;
        };
        let meant = work.person(&pin)?.filter(|parent| {
            parent.data.sex == sex
                && parent.data.birth_date.year() < birth.birth_date.year()
                && parent.is_test() == child.is_test()
                && has_room(work, parent, RelationshipRole::Child)
                && naming::same_name(work, named, parent)
        });
        let Some(before) = meant else {
            child.findings.push(Finding {
                code: FindingCode::ParentNotLinked,
                field: field.to_owned(),
            });
            continue;
        };
        if sex == Sex::Female {
            child
                .findings
                .extend(plausibility::of_siblings(work, &before, birth.birth_date)?);
        }
        let died = died(&before).is_some_and(|date| date.certainly_before(birth.birth_date.into()));
        let link = |tie, of: &PersonVersion, recorded| Link {
            tie,
            person: of.person,
            pin: of.pin,
            since: birth.birth_date,
            place: Place::default(),
            recorded,
            findings: died
                .then_some(FindingCode::ParentDiedBeforeBirth)
                .into_iter()
                .collect(),
            ended: None,
            from_forms: false,
        };
        let mut after = work.successor(&before);
        child
            .links
            .push(link(RelationshipRole::Parent, &before, child.version));
        after
            .links
            .push(link(RelationshipRole::Child, child, after.version));
        parents.push((before, after));
    }
    Ok(parents)
}
