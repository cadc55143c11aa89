//! Decides which registered facts a correction may change: a street address, a relation to the
//! head, and a parent whom a birth has linked.

use std::sync::Arc;

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::law::policy::{self, Action, Denial, Resource};
use crate::registers::rules::officer;
use crate::residence::rules::permanent::is_newborn_of;
use crate::{
    CalendarDate, Command, CommandName, CorrectPerson, DocumentKind, Envelope, Link, PersonData,
    PersonField, PersonVersion, Place, Rejection, RelatedPerson, RelationToHead, RelationshipRole,
    TemporaryStay, ViewFault,
};

/// What a correction enters.
pub(super) struct Corrected {
    pub(super) data: Arc<PersonData>,
    /// The requested data without the changes that this module has allowed.
    pub(super) rest: Arc<PersonData>,
}

pub(super) fn decide(
    work: &Work<'_>,
    command: &CorrectPerson,
    current: &PersonVersion,
) -> Result<Result<Corrected, Rejection>, ViewFault> {
    let (mut data, mut rest) = (Arc::clone(&command.data), Arc::clone(&command.data));
    if !work.has(Feature::ResidenceCorrections) {
        return Ok(Ok(Corrected { data, rest }));
    }
    if let Some(home) = corrected_home(work, current, &data.permanent_residence) {
        let data = Arc::make_mut(&mut data);
        if data.current_residence == current.data.permanent_residence {
            data.current_residence.clone_from(&home);
        }
        data.permanent_residence = home;
        Arc::make_mut(&mut rest).copy_field(PersonField::PermanentResidence, &current.data);
    }
    if let Some(to_head) = &command.to_head {
        if let Err(rejection) = may_correct_relation(work, command, current)? {
            return Ok(Err(rejection));
        }
        // A form states the relation. That of a registered member is only in the household.
        if let Some(stated) = &command.data.household {
            let (head, members) = (stated.head().cloned(), stated.members().to_vec());
            Arc::make_mut(&mut data).household =
                to_head.in_household(stated.number(), head, members);
        }
    }
    if proves_parent(work.envelope.head.document.kind) {
        for (field, parent) in wrong_parents(work, current, &command.data)? {
            if let Err(rejection) = may_unlink(work, command, current, &parent)? {
                return Ok(Err(rejection));
            }
            Arc::make_mut(&mut rest).copy_field(field, &current.data);
        }
    }
    Ok(Ok(Corrected { data, rest }))
}

/// Returns a registered home with the corrected street address. The units stay as recorded, so
/// that no count of an earlier day changes.
fn corrected_home(work: &Work<'_>, current: &PersonVersion, asked: &Place) -> Option<Place> {
    let home = &current.data.permanent_residence;
    current.official_residence()?.household()?;
    let is_street = asked.detail.is_some()
        && asked.detail != home.detail
        && work.units.is_same_commune(home, asked);
    (is_street && !current.is_gone()).then(|| Place {
        detail: asked.detail.clone(),
        ..home.clone()
    })
}

fn may_correct_relation(
    work: &Work<'_>,
    command: &CorrectPerson,
    current: &PersonVersion,
) -> Result<Result<(), Rejection>, ViewFault> {
    let field = String::from(Rejection::RELATION);
    if command.since.is_some() {
        return Ok(Err(Rejection::NotChangeable { field }));
    }
    let area = work.envelope.actor.role.area();
    if area.is_some_and(|it| !policy::is_at_home(work.units, &current.data, it, work.today())) {
        let denial = Denial::HomeElsewhere;
        return Ok(Err(Rejection::NotAllowed { denial }));
    }
    let is_member = match (&command.data.household, current.household()) {
        (Some(stated), _) => stated.head().is_some(),
        (None, Some(id)) if current.official_residence().is_some() => {
            let household = work.household(id)?;
            let mut seats = household.members.iter();
            seats.any(|it| it.person == current.person && it.to_head != RelationToHead::HEAD)
        }
        (None, Some(_)) => false,
        (None, None) => return Ok(Err(Rejection::NotInHousehold)),
    };
    Ok(match is_member && !current.is_gone() {
        true => Ok(()),
        false => Err(Rejection::HeldByLink { field }),
    })
}

/// Like [`policy::moves`] for the actor, who may also correct the street address of a temporary
/// residence in their own area.
pub(crate) fn moves(
    work: &Work<'_>,
    before: &PersonData,
    after: &PersonData,
    day: CalendarDate,
) -> bool {
    let Some(area) = work.envelope.actor.role.area() else {
        return false;
    };
    let is_same_stay = |old: &TemporaryStay, new: &TemporaryStay| {
        (old.from(), old.until()) == (new.from(), new.until())
            && old.host() == new.host()
            && (old.place() == new.place()
                || work.units.lies_in(old.place(), area)
                    && work.units.is_same_commune(old.place(), new.place()))
    };
    if work.has(Feature::ResidenceCorrections)
        && let (Some(old), Some(new)) = (&before.temporary_residence, &after.temporary_residence)
        && old.terms().count() == new.terms().count()
        && old
            .terms()
            .zip(new.terms())
            .all(|(old, new)| is_same_stay(old, new))
    {
        let mut rest = after.clone();
        rest.copy_field(PersonField::TemporaryResidence, before);
        return policy::moves(work.units, before, &rest, area, day);
    }
    policy::moves(work.units, before, after, area, day)
}

/// Whether a document says who a child's parents are. A form that anybody can fill in does not,
/// because the link decides who gets the child's documents.
pub(crate) const fn proves_parent(document: DocumentKind) -> bool {
    matches!(
        document,
        DocumentKind::BirthCertificate
            | DocumentKind::CivilStatusExtract
            | DocumentKind::CourtDecision
    )
}

/// Returns the parents whom the birth has linked and `asked` no longer names, with their fields.
pub(crate) fn wrong_parents(
    work: &Work<'_>,
    child: &PersonVersion,
    asked: &PersonData,
) -> Result<Vec<(PersonField, PersonVersion)>, ViewFault> {
    let holder = |named: &Option<RelatedPerson>| {
        let pin = named.as_ref().and_then(|it| it.pin);
        pin.map_or(Ok(None), |pin| work.view.person_by_pin(&pin))
    };
    let mut wrong = Vec::new();
    for (field, before, after) in [
        (PersonField::Father, &child.data.father, &asked.father),
        (PersonField::Mother, &child.data.mother, &asked.mother),
    ] {
        if before != after
            && let Some(person) = holder(before)?
            && holder(after)? != Some(person)
        {
            let parent = work.record(person)?;
            wrong.extend(is_newborn_of(child, &parent).then_some((field, parent)));
        }
    }
    Ok(wrong)
}

/// Returns the places of the links between a parent and a child that a correction has struck out.
pub(crate) fn struck_out(made: &PersonVersion) -> Vec<usize> {
    let is_struck = |link: &Link| {
        made.provenance.command == CommandName::CorrectPerson
            && matches!(link.tie, RelationshipRole::Parent | RelationshipRole::Child)
            && link.is_struck_out()
            && link.ended.iter().any(|end| end.recorded == made.version)
    };
    Vec::from_iter((0..made.links.len()).filter(|place| is_struck(&made.links[*place])))
}

/// Checks that the actor's office could annul the parentage.
pub(crate) fn may_end_parentage(
    work: &Work<'_>,
    child: &PersonVersion,
    parent: &PersonVersion,
    day: CalendarDate,
) -> Result<(), Denial> {
    let couple = Resource::Couple {
        one: &child.data,
        other: &parent.data,
        abroad: false,
        day,
    };
    let (actor, action) = (
        &work.envelope.actor,
        Action::Submit(CommandName::EndParentage),
    );
    policy::decide_with(work.features, work.units, actor, action, &couple).map(drop)
}

/// Checks the office, and that the officer is not close to the parent.
fn may_unlink(
    work: &Work<'_>,
    command: &CorrectPerson,
    child: &PersonVersion,
    parent: &PersonVersion,
) -> Result<Result<(), Rejection>, ViewFault> {
    if let Err(denial) = may_end_parentage(work, child, parent, work.today()) {
        return Ok(Err(Rejection::NotAllowed { denial }));
    }
    let about_parent = CorrectPerson {
        whose: parent.whose(),
        ..command.clone()
    };
    let envelope = &Envelope {
        command: Command::CorrectPerson(Box::new(about_parent)),
        ..work.envelope.clone()
    };
    officer::may_decide(&Work { envelope, ..*work })
}
