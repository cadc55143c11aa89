//! Which jobs an officer may start, as far as that is known before the form is filled in.
//!
//! A job must first fit the record. Then policy and the rules judge it. What depends on the form,
//! such as a second person or a date, never counts against a job.

pub(crate) mod cards;
mod fit;
pub(crate) mod obstacle;
mod trial;

use crate::engine::rules::reads::Reads;
use crate::engine::rules::work::Work;
use crate::law::Job;
use crate::law::policy::{Denial, fields_of_home_office};
use crate::person::read_for_office;
use crate::registers::rules::officer::is_own_affair;
use crate::sharing::directory::DirectoryRule;
use crate::{
    Actor, AllotPin, AreaCode, CalendarDate, Command, CommandHead, DocumentKind, Envelope,
    Features, Fingerprint, LegalBasis, Link, PersonField, PersonVersion, Position, Rejection, Role,
    SourceDocument, Submitters, Timestamp, View, ViewFault,
};

/// Whether an officer may start a job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Offer {
    /// Nothing that is known stands against it.
    Allowed,
    /// The province or the centre decides it.
    ForProvince,
    /// The centre decides it.
    ForCentre,
    /// The record has nothing that the job could act on.
    Unfit,
    /// It would be rejected, whatever the form says.
    Refused(Rejection),
}

/// Every job with what an office may do with it on some record. Other roles have no jobs.
#[must_use]
pub fn offers_to(features: Features, role: Role) -> Vec<(Job, Offer)> {
    if !matches!(role, Role::Centre | Role::Registrar { .. }) {
        return Vec::new();
    }
    let offer = |job: Job| match role.area() {
        Some(_) if job.command().metadata().submitters == Submitters::Centre => Offer::ForCentre,
        Some(AreaCode::Ward(_)) if job == Job::AnnulDeath => Offer::ForProvince,
        _ if features.level < job.level() => Offer::Refused(Rejection::DirectoryRefused {
            rule: DirectoryRule::NotEnabled,
        }),
        _ => Offer::Allowed,
    };
    Job::ALL.iter().map(|&job| (job, offer(job))).collect()
}

/// [`offers_to`], narrowed to the newest version of a record. The result reveals the record's
/// state, so the actor must be allowed to read all of it.
///
/// # Errors
/// The state cannot be read.
pub fn offers_on(
    view: &dyn View,
    actor: &Actor,
    stored: &PersonVersion,
    now: Timestamp,
) -> Result<Vec<(Job, Offer)>, ViewFault> {
    with_case(view, actor, stored, now, |case| {
        let mut offers = offers_to(case.work.features, actor.role);
        for (job, offer) in &mut offers {
            if !case.fits(*job)? {
                *offer = Offer::Unfit;
            } else if *offer == Offer::Allowed
                && let Err(rejection) = case.judge(*job)?
            {
                *offer = refer(actor.role, rejection);
            }
        }
        Ok(offers)
    })
}

/// The links of a record on which the actor may do a job, such as the parents who can be barred.
///
/// # Errors
/// The state cannot be read.
pub fn links_for(
    view: &dyn View,
    actor: &Actor,
    stored: &PersonVersion,
    job: Job,
    now: Timestamp,
) -> Result<Vec<Link>, ViewFault> {
    with_case(view, actor, stored, now, |case| {
        let mut links = Vec::new();
        for link in case.links(fit::ties(job)) {
            if case.judge_link(job, link)?.is_ok() {
                links.push(link.clone());
            }
        }
        Ok(links)
    })
}

/// The fields of a record that the actor cannot correct, although they may correct others.
///
/// # Errors
/// The state cannot be read.
pub fn uncorrectable_fields(
    view: &dyn View,
    actor: &Actor,
    stored: &PersonVersion,
    now: Timestamp,
) -> Result<Vec<PersonField>, ViewFault> {
    with_case(view, actor, stored, now, |case| {
        let (units, today) = (case.work.units, case.work.today());
        Ok(match actor.role.area() {
            Some(area) if !case.may_settle()? => {
                fields_of_home_office(units, &stored.data, area, today)
            }
            _ => Vec::new(),
        })
    })
}

/// Lets `ask` try commands on the newest version of a record.
fn with_case<T>(
    view: &dyn View,
    actor: &Actor,
    stored: &PersonVersion,
    now: Timestamp,
    ask: impl FnOnce(&Case<'_>) -> Result<T, ViewFault>,
) -> Result<T, ViewFault> {
    let (counters, features) = (view.counters()?, view.features()?);
    let time = counters.last_time.max(now);
    let today = CalendarDate::in_viet_nam(time);
    let (envelope, reads) = (stand_in(actor, stored), Reads::default());
    let work = Work {
        view,
        reads: &reads,
        envelope: &envelope,
        sent: &envelope,
        position: Position::default(),
        time,
        counters,
        features,
        units: view.units()?.on(today),
        since: None,
    };
    let mut shown = stored.clone();
    read_for_office(view, &mut shown, today)?;
    ask(&Case {
        work: &work,
        stored,
        shown,
        is_own_affair: is_own_affair(&work, stored)?,
    })
}

/// A record, and the officer who has opened it.
struct Case<'a> {
    work: &'a Work<'a>,
    stored: &'a PersonVersion,
    /// The record as an office reads it today.
    shown: PersonVersion,
    is_own_affair: bool,
}

/// The envelope in which commands are tried. No rule asks for more than a court's decision.
fn stand_in(actor: &Actor, stored: &PersonVersion) -> Envelope {
    Envelope {
        actor: actor.clone(),
        key: stored.key,
        fingerprint: Fingerprint([0; 16]),
        salt: stored.person.get(),
        head: CommandHead {
            approval: None,
            office: stored.provenance.office.clone(),
            legal_basis: LegalBasis::CourtDecision,
            document: SourceDocument {
                kind: DocumentKind::CourtDecision,
                number: stored.provenance.document.number.clone(),
                issued: None,
            },
        },
        command: Command::AllotPin(AllotPin {
            person: stored.person,
            pin: None,
        }),
    }
}

/// Names the higher office to which a rejection does not apply, if there is one.
fn refer(role: Role, rejection: Rejection) -> Offer {
    match (role.area(), &rejection) {
        (Some(area), Rejection::NotAllowed { denial }) => match denial {
            Denial::OfficeLevel if !matches!(area, AreaCode::Province(_)) => Offer::ForProvince,
            Denial::OfficeLevel | Denial::OwnRecord | Denial::NumberUnconfirmed => Offer::ForCentre,
            _ => Offer::Refused(rejection),
        },
        _ => Offer::Refused(rejection),
    }
}
