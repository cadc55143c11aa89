//! Finds whom a rejection is about. This explains a dry run and is no part of any stored outcome.

use super::reads::Reads;
use super::work::Work;
use super::{ApplyContext, unwrapped, with_dated_places};
use crate::civil::rules::link_eligibility;
use crate::law::Rule;
use crate::law::policy::{Denial, Resource};
use crate::residence::moves::Destination;
use crate::residence::rules::permanent::{is_newborn_of, is_newest};
use crate::residence::rules::stay_end;
use crate::{
    CalendarDate, Command, Envelope, PersonId, PersonRef, PersonVersion, Rejection, View, ViewFault,
};

impl Command {
    /// The persons whom the command is about, each with the path of the field that names them.
    #[must_use]
    pub fn parties(&self) -> Vec<(String, PersonRef)> {
        if let Self::NotifyStay(notice) = self
            && notice.sole_pin().is_none()
        {
            return notice
                .pins()
                .map(|(row, pin)| (format!("guests[{row}].pin"), PersonRef::Pin(*pin)))
                .collect();
        }
        let (subject, members) = match self {
            Self::RegisterHousehold(it) => (self.subject(), &it.members[..]),
            Self::RequestMove(it) => (None, &it.members[..]),
            _ => (self.subject(), &[][..]),
        };
        let members = members.iter().enumerate();
        let members =
            members.map(|(at, it)| (format!("members[{at}].pin"), PersonRef::Pin(it.pin)));
        let other = self.judged_with().map(|it| ("other_pin".to_owned(), it));
        let subject = subject.map(|it| ("pin".to_owned(), it));
        let tenants = self.others().filter(|_| matches!(self, Self::EndStay(_)));
        let tenants = tenants.enumerate();
        let tenants = tenants.map(|(at, pin)| (format!("others[{at}]"), PersonRef::Pin(*pin)));
        let all = subject.into_iter().chain(members).chain(tenants);
        all.chain(other).collect()
    }
}

/// Those of [`Command::parties`] whom a rejection, or one `rule` of it, is about.
///
/// # Errors
/// The state could not be read.
pub fn persons_concerned(
    view: &dyn View,
    context: &ApplyContext,
    envelope: &Envelope,
    rejection: &Rejection,
    rule: Option<Rule>,
) -> Result<Vec<(String, PersonId)>, ViewFault> {
    let counters = view.counters()?;
    let time = counters.last_time.max(context.time);
    let plain = unwrapped(envelope, envelope.key);
    let reads = Reads::default();
    let work = Work {
        view,
        reads: &reads,
        envelope: &plain,
        sent: envelope,
        position: context.position,
        time,
        counters,
        features: view.features()?,
        units: view.units()?.on(CalendarDate::in_viet_nam(time)),
        since: None,
    };
    let dated = with_dated_places(&work)?;
    let work = Work {
        envelope: dated.as_ref().unwrap_or(&plain),
        ..work
    };
    let (mut paths, mut persons, mut found) = (Vec::new(), Vec::new(), Vec::new());
    for (path, whose) in envelope.command.parties() {
        if let Some(person) = work.named(&whose)? {
            paths.push(path);
            persons.push(person);
        }
    }
    let obstacle = match &envelope.command {
        Command::EndStay(it) if !it.others.is_empty() && persons.len() > it.others.len() => {
            stay_end::terms(&work, it, &persons).err()
        }
        _ => None,
    };
    for (at, path) in paths.into_iter().enumerate() {
        let is_concerned = match rule {
            _ if let Some(obstacle) = &obstacle => obstacle.at == at,
            Some(rule) => breaks(&work, rule, &persons, at)?,
            None if let Rejection::MoveRefused { field, .. } = rejection => *field == path,
            None => is_about(&work, rejection, &persons, at),
        };
        found.extend(is_concerned.then_some((path, persons[at].person)));
    }
    Ok(found)
}

fn breaks(
    work: &Work<'_>,
    rule: Rule,
    persons: &[PersonVersion],
    at: usize,
) -> Result<bool, ViewFault> {
    let person = &persons[at];
    Ok(match (&work.envelope.command, rule) {
        (
            _,
            Rule::PaperIsNotOlder
            | Rule::InVietNam
            | Rule::HouseholdSize
            | Rule::EverybodyNamed
            | Rule::NumberIsFree
            | Rule::ResidenceConsent
            | Rule::StayLength
            | Rule::NoticeLength,
        ) => false,
        (Command::LinkPersons(command), _) if let [one, other] = persons => {
            link_eligibility::is_due_to(work, command, rule, [one, other], at == 0)?
        }
        (Command::EndLink(_), _) => true,
        (Command::AnswerMove(_), _) => false,
        (_, Rule::HeadIsThere) => at + 1 == persons.len(),
        (Command::JoinHousehold(_), _) => at == 0,
        (Command::RequestMove(it), Rule::StayElsewhere) => {
            let home = &person.data.permanent_residence;
            matches!(&it.destination, Destination::Temporary(place, _) if work.units.is_same_commune(place, home))
        }
        (Command::RegisterHousehold(it), Rule::EndsAfterBeginning) => !is_newest(person, it.date),
        (Command::RequestMove(_), Rule::StayCount) => false,
        (_, Rule::ResidentsLive) => person.death.is_some(),
        (_, Rule::NamedOnce) => persons[..at].iter().any(|it| it.person == person.person),
        _ => at == 0,
    })
}

fn is_about(work: &Work<'_>, rejection: &Rejection, persons: &[PersonVersion], at: usize) -> bool {
    let (person, command) = (&persons[at], &work.envelope.command);
    let joins = matches!(command, Command::JoinHousehold(_) | Command::RequestMove(_));
    let is_host = command.judged_with().is_some() && at + 1 == persons.len();
    match rejection {
        Rejection::NotAllowed { denial } => match (denial, command) {
            (_, Command::RegisterHousehold(it)) if let Some(place) = &it.place => {
                let with_parent = at > 0 && persons.iter().any(|it| is_newborn_of(person, it));
                let residence = Resource::Residence {
                    person,
                    place,
                    with_parent,
                    day: work.today(),
                };
                *denial == Denial::HomeElsewhere && work.allowed(&residence).is_err()
            }
            // The address is outside the area, not the person.
            (Denial::OutsideArea, Command::RegisterStay(_) | Command::NotifyStay(_)) => false,
            (Denial::OutsideArea, _) if joins => is_host,
            (Denial::OutsideArea, _) => at == 0 || command.judged_with().is_some(),
            (Denial::HomeElsewhere | Denial::DeathUnproven | Denial::NumberUnconfirmed, _) => {
                at == 0
            }
            _ => false,
        },
        Rejection::NotInHousehold if joins => is_host,
        Rejection::NotLinked | Rejection::NotMergeable { .. } | Rejection::LinksFull => true,
        Rejection::PersonAlreadyDeceased
        | Rejection::PersonNotDeceased
        | Rejection::DeathBeforeBirth
        | Rejection::DateBeforeBirth { .. }
        | Rejection::NotInHousehold
        | Rejection::PinNotDue
        | Rejection::NotResident
        | Rejection::VersionConflict { .. }
        | Rejection::BirthPlaceUnknown { .. }
        | Rejection::CardRefused { .. }
        | Rejection::VoidRefused { .. }
        | Rejection::CorrectionPending
        | Rejection::CorrectionNotOpen => at == 0,
        _ => false,
    }
}
