//! Files an application.
//!
//! The outcome depends only on the applicant's own record and on what they typed. Whatever is found
//! out about another person goes into fields that the applicant is not shown.

use std::collections::BTreeSet;

use super::{Stop, require, set, steps, store};
use crate::applications::{
    ASKED_MAX, Agreement, Applicant, Application, ApplicationAction, ApplicationCommand,
    ApplicationRule as Rule, ApplicationState, ApplicationView as _, DecidingOffice, Filing,
    GUEST_REPORTS_MAX, LISTED_MAX, MONTHLY_MAX, OPEN_MAX, Party, PartyRole, Procedure, speaks_for,
};
use crate::engine::rules::nested;
use crate::engine::rules::work::Work;
use crate::registers::rules::Read;
use crate::registers::state::parents::holding;
use crate::residence::rules::notice;
use crate::sharing::directory::{DirectoryKey, DirectoryValue, DirectoryView as _};
use crate::{
    AreaCode, CalendarDate, Command, Counters, Domicile, Host, Locality, Mutation, NotifyStay,
    PersonId, PersonVersion, Pin, Place, Rejection, RelationshipRole, Text, Timestamp,
};

/// The period of [`MONTHLY_MAX`].
const MONTH_DAYS: u16 = 30;
/// The days for which an applicant's requests do not reach a person who has declined one.
const QUIET_DAYS: u16 = 365;

pub(super) fn file(
    work: &Work<'_>,
    command: &ApplicationCommand,
    applicant: &PersonVersion,
    counters: &mut Counters,
) -> Result<Vec<Mutation>, Stop> {
    let mut filing = command.filing.clone().ok_or(Rule::OtherCommand)?;
    check_command(work, &filing)?;
    // The day on which they expired would tell whether an office had to look at the report.
    require(
        command.scans.is_empty() || filing.procedure != Procedure::Guests,
        Rule::TooManyScans,
    )?;
    let own = own_subject(work, &filing, applicant)?;
    filing.place = office(work, &filing, &own)?;
    require(
        work.view.application(command.id)?.is_none(),
        Rule::AlreadyFiled,
    )?;
    check_limits(work, &filing, &work.view.filed_by(applicant)?)?;
    let mut application = Application {
        id: command.id,
        applicant: applicant.person,
        portal: command.portal.clone(),
        parties: parties(work, &filing, applicant, &own)?,
        filing,
        state: ApplicationState::Submitted,
        since: work.today(),
        until: work.today(),
        scans: Vec::new(),
        history: Vec::new(),
        result: None,
        move_number: None,
        entered_guests: Vec::new(),
    };
    let mut mutations = steps::add_scans(work, &mut application, applicant, &command.scans)?;
    application.record(work, ApplicationAction::File, command.note.clone(), None);
    mutations.extend(enter_guests(work, &mut application, applicant, counters)?);
    let state = match &application.filing.command {
        Command::NotifyStay(report) if report.guests.len() == application.entered_guests.len() => {
            ApplicationState::Received
        }
        _ if application.parties.iter().all(Party::has_agreed) => ApplicationState::Submitted,
        _ => ApplicationState::AwaitingAgreement,
    };
    application.start(work, state)?;
    mutations.extend(ask(work, &mut application, applicant)?);
    mutations.push(list_for_applicant(work, &application)?);
    mutations.extend(store(None, application));
    Ok(mutations)
}

fn check_command(work: &Work<'_>, filing: &Filing) -> Result<(), Rejection> {
    let command = &filing.command;
    let is_with_parent = filing.household.as_ref().is_none_or(|household| {
        command.birth().is_some() && command.applied_for().contains(&household.with)
    });
    // Only an office holds reserved PINs, or names a record by its id.
    let is_for_offices = matches!(command, Command::BirthWithPin(..))
        || command.subject().is_some_and(|whose| whose.pin().is_none());
    let belongs = (filing.procedure.row().accepts)(command) && is_with_parent && !is_for_offices;
    require(belongs, Rule::OtherCommand)?;
    let persons = command.applied_for();
    if BTreeSet::from_iter(&persons).len() < persons.len() {
        return Err(Rule::NamedTwice.into());
    }
    let field = match command {
        Command::RegisterBirth(birth) if birth.birth_date > work.today() => "birth_date",
        Command::RecordDeath(record) if record.death.date.certainly_after(work.today()) => {
            "death.date"
        }
        _ => return Ok(()),
    };
    let field = field.to_owned();
    Err(Rejection::DateInFuture { field })
}

/// Returns the record by which the applicant may apply: their own, or that of their child.
fn own_subject(
    work: &Work<'_>,
    filing: &Filing,
    applicant: &PersonVersion,
) -> Result<PersonVersion, Stop> {
    let mut named = Vec::new();
    for pin in filing.command.applied_for() {
        named.extend(work.person(&pin)?);
    }
    let is_named = named.iter().any(|person| person.person == applicant.person);
    let may_apply = match filing.procedure.row().applicant {
        Applicant::NamedOrParent if !is_named => {
            for child in named {
                if speaks_for(work.view, applicant, child.person, work.today())? {
                    return Ok(child);
                }
            }
            false
        }
        Applicant::Named | Applicant::NamedOrParent => is_named,
        Applicant::Informant => !is_named,
        Applicant::Host => {
            let stays = applicant.data.temporary_residence.iter();
            let stay = stays
                .filter_map(|stay| stay.on(work.today()))
                .map(|term| term.place());
            let address = filing.command.address();
            stay.chain([&applicant.data.permanent_residence])
                .any(|home| {
                    address.is_some_and(|address| work.units.is_same_commune(home, address))
                })
        }
    };
    require(may_apply, Rule::NotEntitled)?;
    Ok(applicant.clone())
}

/// Returns the units of the office that decides. `own` is a record that the applicant may see.
fn office(work: &Work<'_>, filing: &Filing, own: &PersonVersion) -> Result<Place, Rejection> {
    let stated = Some(&filing.place).filter(|place| !place.is_empty());
    let typed = match filing.procedure.row().office {
        DecidingOffice::Address => filing
            .command
            .address()
            .filter(|place| !place.is_empty())
            .or(stated),
        DecidingOffice::Stated => stated.or(filing.command.address()),
        DecidingOffice::Stay => {
            return Ok(stay_of(work, &filing.command, own)
                .ok_or(Rule::NoStay)?
                .place());
        }
        DecidingOffice::Home => return Ok(Domicile::of(&own.data).locality.place()),
    };
    let typed = typed.ok_or(Rule::NoWard)?;
    let place = work
        .units
        .disambiguated(typed, work.today())
        .unwrap_or_else(|| typed.clone());
    let has_ward = work
        .units
        .of(&place)
        .any(|unit| matches!(unit, AreaCode::Ward(_)));
    require(has_ward || own.is_test(), Rule::NoWard)?;
    Ok(Locality::of(&place, &place).place())
}

/// The units of the temporary residence that a command ends.
pub(super) fn stay_of(
    work: &Work<'_>,
    command: &Command,
    person: &PersonVersion,
) -> Option<Locality> {
    let stay = person.data.temporary_residence.as_ref()?;
    let day = match command {
        Command::EndStay(end) => end.from,
        _ => None,
    };
    let place = stay.on(day.unwrap_or(work.today())).unwrap_or(stay).place();
    Some(Locality::of(place, place))
}

/// Whether an application still counts towards the limit on new ones.
fn is_recent(work: &Work<'_>, application: &Application) -> bool {
    let days = if application.is_report() {
        1
    } else {
        MONTH_DAYS
    };
    work.today() < CalendarDate::in_viet_nam(application.filed()).days_later(days)
}

fn check_limits(
    work: &Work<'_>,
    filing: &Filing,
    earlier: &[Application],
) -> Result<(), Rejection> {
    let is_report = filing.procedure == Procedure::Guests;
    let alike = || {
        earlier
            .iter()
            .filter(|other| other.is_report() == is_report)
    };
    let open = || alike().filter(|other| other.shown_state().is_open());
    let repeats = |other: &Application| match filing.command.birth() {
        // Twins have the same parents.
        Some(birth) => other
            .filing
            .command
            .birth()
            .is_some_and(|other| other.name == birth.name),
        None => {
            other.filing.procedure == filing.procedure
                && other.filing.command.named() == filing.command.named()
        }
    };
    require(!open().any(repeats), Rule::AlreadyFiled)?;
    require(open().count() < OPEN_MAX, Rule::TooManyOpen)?;
    let most = if is_report {
        GUEST_REPORTS_MAX
    } else {
        MONTHLY_MAX
    };
    require(
        alike().filter(|other| is_recent(work, other)).count() < most,
        Rule::TooManyFiled,
    )
}

/// Returns those who must agree. Their number and roles do not depend on any stranger's record.
fn parties(
    work: &Work<'_>,
    filing: &Filing,
    applicant: &PersonVersion,
    own: &PersonVersion,
) -> Result<Vec<Party>, Stop> {
    let (row, command, day) = (filing.procedure.row(), &filing.command, work.today());
    let living = |pin: &Pin| {
        let fits =
            |person: &PersonVersion| !person.is_gone() && person.is_test() == applicant.is_test();
        Read::Ok(work.person(pin)?.filter(fits))
    };
    let others = row.others.into_iter().flat_map(|role| {
        command
            .applied_for()
            .into_iter()
            .map(move |pin| (role, pin))
    });
    let mut parties = Vec::new();
    for (role, pin) in others.chain(command.host().map(|pin| (PartyRole::Host, pin))) {
        let person = living(&pin)?.map(|person| person.person);
        let is_covered = match (role, person) {
            (_, None) => false,
            (_, Some(person)) if person == applicant.person => true,
            (PartyRole::Parent, Some(person)) => {
                holding(applicant, RelationshipRole::Spouse).contains(&person)
            }
            (PartyRole::Member, Some(person)) => speaks_for(work.view, applicant, person, day)?,
            _ => false,
        };
        let agreement = Agreement::Waiting;
        parties.extend((!is_covered).then_some(Party {
            role,
            pin,
            person,
            agreement,
        }));
    }
    let member = filing.household.as_ref().map(|household| household.with);
    if let Some(pin) = member
        .or(command.joined())
        .or(own.pin.filter(|_| row.asks_own_head))
    {
        // A household in another ward is not asked, so that the office learns nothing of it.
        let is_here = |member: &PersonVersion| {
            let home = &member.data.permanent_residence;
            Locality::of(home, home).place() == filing.place
                || work.units.is_same_commune(home, &filing.place)
        };
        let member = living(&pin)?;
        let is_own = member
            .as_ref()
            .is_some_and(|member| member.person == own.person);
        let member = member.filter(|member| member.household().is_some() && is_here(member));
        require(member.is_some() || !is_own, Rule::NoHousehold)?;
        let person = member.map_or(Ok(None), |member| head_of(work, &member))?;
        let agreement = match person == Some(applicant.person) {
            true => Agreement::Agreed,
            false => Agreement::Waiting,
        };
        parties.push(Party {
            role: PartyRole::Head,
            pin,
            person,
            agreement,
        });
    }
    Ok(parties)
}

pub(super) fn head_of(work: &Work<'_>, member: &PersonVersion) -> Read<Option<PersonId>> {
    let household = member
        .household()
        .map(|id| work.household(id))
        .transpose()?;
    Ok(household.and_then(|household| household.head()))
}

/// Puts the application on the list of each party who can be asked, and forgets the others.
fn ask(
    work: &Work<'_>,
    application: &mut Application,
    applicant: &PersonVersion,
) -> Read<Vec<Mutation>> {
    let mut mutations = Vec::new();
    for party in application
        .parties
        .iter_mut()
        .filter(|party| !party.has_agreed())
    {
        let Some(person) = party.person else {
            continue;
        };
        let key = DirectoryKey::AskedOf(person);
        let mut ids = work.view.application_ids(&key)?;
        if ids.len() >= ASKED_MAX {
            let pending = work
                .view
                .applications(&key)?
                .into_iter()
                .filter(|other| other.state.is_pending());
            ids = pending.map(|other| other.id).collect();
        }
        if ids.len() >= ASKED_MAX || has_declined(work, &work.record(person)?, applicant)? {
            party.person = None;
            continue;
        }
        ids.push(application.id);
        mutations.push(set(key, DirectoryValue::Applications(ids)));
    }
    Ok(mutations)
}

fn has_declined(work: &Work<'_>, person: &PersonVersion, applicant: &PersonVersion) -> Read<bool> {
    for record in person.all_records() {
        for asker in applicant.all_records() {
            if let Some(time) = work.view.number(&DirectoryKey::Declined(record, asker))?
                && work.today()
                    < CalendarDate::in_viet_nam(Timestamp(time.cast_signed()))
                        .days_later(QUIET_DAYS)
            {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Adds it to the applicant's list. A full list drops the oldest one that no limit counts.
fn list_for_applicant(work: &Work<'_>, application: &Application) -> Read<Mutation> {
    let key = DirectoryKey::FiledBy(application.applicant);
    let mut ids = work.view.application_ids(&key)?;
    if ids.len() >= LISTED_MAX {
        let is_spent =
            |other: &Application| !other.shown_state().is_open() && !is_recent(work, other);
        let oldest = work.view.applications(&key)?.into_iter().find(is_spent);
        ids.retain(|id| oldest.as_ref().is_none_or(|oldest| oldest.id != *id));
    }
    ids.push(application.id);
    Ok(set(key, DirectoryValue::Applications(ids)))
}

/// Enters each guest of a report whom no rule refuses. One guest's record must not decide on
/// another's stay, which that guest can see.
fn enter_guests(
    work: &Work<'_>,
    application: &mut Application,
    host: &PersonVersion,
    counters: &mut Counters,
) -> Result<Vec<Mutation>, Stop> {
    let Command::NotifyStay(report) = &mut application.filing.command else {
        return Ok(Vec::new());
    };
    let name = Text::new(&host.data.name.full()).ok();
    report.host = name.map(|name| Host {
        name,
        pin: host.pin,
    });
    report.told = Some(work.time);
    // The host's own mistakes come first, so that no refusal depends on a guest's record.
    for (row, guest) in report.guests.iter().enumerate() {
        notice::is_born(row, guest, work.today())?;
    }
    let with = |guests| NotifyStay {
        guests,
        ..(**report).clone()
    };
    notice::record(work, &with(Vec::new()))??;
    let (mut guests, mut persons) = (Vec::new(), BTreeSet::new());
    for (row, guest) in (0..).zip(&report.guests) {
        let person = guest.pin().map_or(Ok(None), |pin| work.person(pin))?;
        if notice::record(work, &with(vec![guest.clone()]))?.is_ok()
            && person.is_none_or(|person| persons.insert(person.person))
        {
            guests.push(guest.clone());
            application.entered_guests.push(row);
        }
    }
    if guests.is_empty() {
        return Ok(Vec::new());
    }
    let accepted = with(guests);
    let command = Command::NotifyStay(Box::new(accepted.clone()));
    let entered = nested::run(work, &[], counters, command, |work| {
        notice::record(work, &accepted)
    })?;
    if entered.is_err() {
        application.entered_guests.clear();
    }
    Ok(entered.unwrap_or_default())
}
