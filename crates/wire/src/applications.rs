//! Online applications between the wire and the domain.

use banyan_domain::applications::{
    Application, ApplicationAction as Action, ApplicationCommand, ApplicationId, ApplicationState,
    Approval, Figures, Filing, HistoryEntry, NewbornHousehold, Party, Portal, Procedure, SCANS_MAX,
};
use banyan_domain::registers::attachments::Upload;
use banyan_domain::sharing::directory::EntryId;
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{Command, CommandName, PersonId, Pin, Principal, Reason, VersionNumber};

use crate::command::{kind_to_wire, read_kind, read_to_head, words};
use crate::gather::Gather;
use crate::person::{date_to_wire, pin_to_wire, place_to_wire, read_place_or_none};
use crate::v1::{self, applied_command, command::Kind};

type Faults = Vec<Fault>;

macro_rules! applicable {
    ($($name:ident),+) => {
        /// A command as an application holds it, if citizens can apply for it.
        #[must_use]
        pub fn applied(kind: Kind) -> Option<v1::AppliedCommand> {
            let kind = match kind {
                $(Kind::$name(command) => applied_command::Kind::$name(*command),)+
                _ => return None,
            };
            Some(v1::AppliedCommand { kind: Some(kind) })
        }

        /// The inverse of [`applied`].
        #[must_use]
        pub fn kind_of(command: &v1::AppliedCommand) -> Option<Kind> {
            Some(match command.kind.clone()? {
                $(applied_command::Kind::$name(command) => Kind::$name(Box::new(command)),)+
            })
        }
    };
}

applicable! {
    RegisterBirth, RecordDeath, RegisterMarriage, RegisterHousehold, JoinHousehold, RegisterStay,
    EndStay, NotifyStay, RequestMove
}

/// Paths begin inside the command, as they do at the counter.
fn read_applied(gather: &mut Gather, command: Option<&v1::AppliedCommand>) -> Option<Command> {
    let Some(kind) = command.and_then(kind_of) else {
        gather.missing("command");
        return None;
    };
    gather.nested("", read_kind(&kind))
}

fn read_household(household: &v1::NewbornHousehold) -> Result<NewbornHousehold, Faults> {
    let mut gather = Gather::default();
    let with = gather.value("other_pin", Pin::parse(&household.other_pin));
    let to_head = read_to_head(&mut gather, household.relation, &household.relation_text);
    let (with, to_head) = gather.finish(with.zip(to_head))?;
    Ok(NewbornHousehold { with, to_head })
}

fn household_to_wire(household: &NewbornHousehold) -> v1::NewbornHousehold {
    v1::NewbornHousehold {
        other_pin: household.with.as_str().into(),
        relation: household.to_head.relation().code(),
        relation_text: words(&household.to_head),
    }
}

pub(crate) fn read_filing(filing: &v1::Filing) -> Result<Filing, Faults> {
    let mut gather = Gather::default();
    let procedure = gather.code("procedure", filing.procedure, Procedure::from_code);
    let command = read_applied(&mut gather, filing.command.as_ref());
    let household = gather.maybe("household", filing.household.as_ref(), read_household);
    let place = read_place_or_none(&mut gather, "place", filing.place.as_ref());
    let (procedure, command) = gather.finish(procedure.zip(command))?;
    Ok(Filing {
        procedure,
        command,
        household,
        place,
    })
}

/// A filing for the wire.
#[must_use]
pub fn filing_to_wire(filing: &Filing) -> v1::Filing {
    v1::Filing {
        procedure: filing.procedure.code(),
        command: applied(kind_to_wire(&filing.command)),
        household: filing.household.as_ref().map(household_to_wire),
        place: place_to_wire(&filing.place),
    }
}

/// Returns the approval for the command's head, and the command.
pub(crate) fn read_approval(
    approve: &v1::ApproveApplication,
) -> Result<(Approval, Command), Faults> {
    let mut gather = Gather::default();
    let id = gather.value("id", ApplicationId::parse(&approve.id));
    if approve.expected_version == 0 {
        gather.missing("expected_version");
    }
    let command = read_applied(&mut gather, approve.command.as_ref());
    let household = gather.maybe("household", approve.household.as_ref(), read_household);
    let (id, command) = gather.finish(id.zip(command))?;
    let expected_version = VersionNumber(approve.expected_version);
    Ok((
        Approval {
            id,
            expected_version,
            household,
        },
        command,
    ))
}

pub(crate) fn approval_to_kind(approval: &Approval, command: Kind) -> Kind {
    Kind::ApproveApplication(Box::new(v1::ApproveApplication {
        id: approval.id.to_string(),
        expected_version: approval.expected_version.get(),
        command: applied(command),
        household: approval.household.as_ref().map(household_to_wire),
    }))
}

pub(crate) fn read_portal(
    gather: &mut Gather,
    organisation: &str,
    purpose: &str,
) -> Option<Portal> {
    let organisation = gather.optional("organisation", organisation, EntryId::new)?;
    let purpose = gather.value("purpose", EntryId::new(purpose))?;
    Some(Portal {
        organisation,
        purpose,
    })
}

pub(crate) fn read_scans(gather: &mut Gather, scans: &[String]) -> Vec<Upload> {
    if scans.len() > SCANS_MAX {
        gather.add("scans", reasons::AT_MOST.with(&[&SCANS_MAX]));
        return Vec::new();
    }
    let read =
        |(at, scan): (usize, &String)| gather.value(&format!("scans[{at}]"), Upload::parse(scan));
    scans.iter().enumerate().filter_map(read).collect()
}

pub(crate) fn read_step(step: &v1::ApplicationStep) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let id = gather.value("id", ApplicationId::parse(&step.id));
    let action = gather.code("action", step.action, Action::from_code);
    let is_of_office = action.is_some_and(|action| action.name() == CommandName::DecideApplication);
    let citizen = (action.is_some() && !is_of_office)
        .then(|| gather.value("pin", Pin::parse(&step.pin)))
        .flatten();
    if is_of_office && step.expected_version == 0 {
        gather.missing("expected_version");
    }
    let note = gather.optional("note", &step.note, Reason::new);
    let needs_note = match action {
        Some(Action::Ask | Action::Refuse | Action::Invite | Action::PaperConsent) => true,
        Some(Action::Supply) => step.scans.is_empty(),
        _ => false,
    };
    if needs_note && step.note.is_empty() {
        gather.missing("note");
    }
    if !step.scans.is_empty() && !matches!(action, Some(Action::File | Action::Supply)) {
        gather.add("scans", reasons::AT_MOST.with(&[&0]));
    }
    let filing = step.filing.as_ref();
    let filing = (action == Some(Action::File))
        .then(|| gather.required("filing", filing, read_filing))
        .flatten();
    let portal = read_portal(&mut gather, &step.organisation, &step.purpose);
    let scans = read_scans(&mut gather, &step.scans);
    let (id, action) = gather.finish(id.zip(action))?;
    Ok(Command::Application(Box::new(ApplicationCommand {
        id,
        action,
        citizen,
        portal,
        filing,
        note,
        scans,
        expected_version: VersionNumber(step.expected_version),
        party: step.party,
    })))
}

pub(crate) fn step_to_kind(step: &ApplicationCommand) -> Kind {
    let portal = step.portal.as_ref();
    Kind::ApplicationStep(Box::new(v1::ApplicationStep {
        id: step.id.to_string(),
        action: step.action.code(),
        pin: pin_to_wire(step.citizen.as_ref()),
        organisation: portal
            .map_or("", |portal| portal.organisation.as_str())
            .into(),
        purpose: portal.map_or("", |portal| portal.purpose.as_str()).into(),
        filing: step.filing.as_ref().map(filing_to_wire),
        note: step.note.as_ref().map_or("", Reason::as_str).into(),
        scans: step.scans.iter().map(Upload::to_string).collect(),
        expected_version: step.expected_version.get(),
        party: step.party,
    }))
}

/// An application for the wire, without names and without anything that depends on the caller.
#[must_use]
pub fn application_to_wire(application: &Application) -> v1::Application {
    let party = |party: &Party| v1::ApplicationParty {
        role: party.role.code(),
        pin: party.pin.as_str().into(),
        agreement: party.agreement.code(),
        person_id: party.person.map_or(0, PersonId::get),
        ..Default::default()
    };
    let entry = |entry: &HistoryEntry| v1::ApplicationEntry {
        action: entry.action.code(),
        time_ms: entry.time.get(),
        by: entry.by.as_ref().map_or("", Principal::as_str).into(),
        note: entry.note.as_ref().map_or("", Reason::as_str).into(),
        party: entry.party,
    };
    let scan = |scan: &Upload| v1::ApplicationScan {
        id: scan.id.to_string(),
        media_type: scan.file.format.media_type().into(),
        size_bytes: scan.file.bytes,
    };
    let (state, until) = (application.state, || date_to_wire(application.until));
    v1::Application {
        id: application.id.to_string(),
        filing: Some(filing_to_wire(&application.filing)),
        state: state.code(),
        filed_ms: application.filed().get(),
        due: (state == ApplicationState::Submitted).then(until),
        lapses: state.waits_for_citizen().then(until),
        parties: application.parties.iter().map(party).collect(),
        scans: application.scans.iter().map(scan).collect(),
        history: application.history.iter().map(entry).collect(),
        result_person_id: application.result.map_or(0, PersonId::get),
        r#move: application.move_number.unwrap_or(0),
        ..Default::default()
    }
}

/// Figures for the wire, without their unit and procedure.
#[must_use]
pub fn figures_to_wire(figures: &Figures) -> v1::ApplicationFigures {
    v1::ApplicationFigures {
        filed: figures.filed,
        decided: figures.decided,
        refused: figures.refused,
        late: figures.late,
        working_days: figures.working_days,
        registered: figures.registered,
        registered_online: figures.registered_online,
        ..Default::default()
    }
}
