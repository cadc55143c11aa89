//! The stored form of applications, their lists and their figures.

use banyan_domain::applications::{
    Agreement, Application, ApplicationAction, ApplicationId, ApplicationState, Figures,
    HistoryEntry, Party, PartyRole,
};
use banyan_domain::registers::attachments::Upload;
use banyan_domain::sharing::directory::DirectoryValue;
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{PersonId, Pin, Principal, Reason, Timestamp};

use crate::applications::{application_to_wire, read_filing, read_portal, read_scans};
use crate::gather::Gather;
use crate::internal_v1::{StoredApplication, StoredApplicationIds};
use crate::person::{date_to_wire, read_date};
use crate::v1;

type Faults = Vec<Fault>;

pub(super) fn to_stored(application: &Application) -> StoredApplication {
    let portal = application.portal.as_ref();
    StoredApplication {
        application: Some(v1::Application {
            applicant_id: application.applicant.get(),
            portal: portal
                .map_or("", |portal| portal.organisation.as_str())
                .into(),
            due: None,
            lapses: None,
            scans: Vec::new(),
            ..application_to_wire(application)
        }),
        purpose: portal.map_or("", |portal| portal.purpose.as_str()).into(),
        entered_guests: application.entered_guests.clone(),
        since: Some(date_to_wire(application.since)),
        until: Some(date_to_wire(application.until)),
        scans: application.scans.iter().map(Upload::to_string).collect(),
    }
}

pub(super) fn read_application(stored: StoredApplication) -> Result<DirectoryValue, Faults> {
    let (mut gather, wire) = (Gather::default(), stored.application.unwrap_or_default());
    let id = gather.value("id", ApplicationId::parse(&wire.id));
    let state = gather.code("state", wire.state, ApplicationState::from_code);
    let portal = read_portal(&mut gather, &wire.portal, &stored.purpose);
    let scans = read_scans(&mut gather, &stored.scans);
    let (id, state) = gather.finish(id.zip(state))?;
    Ok(DirectoryValue::Application(Box::new(Application {
        id,
        applicant: PersonId(wire.applicant_id),
        portal,
        filing: read_filing(&wire.filing.unwrap_or_default())?,
        state,
        since: read_date(&stored.since.unwrap_or_default())?,
        until: read_date(&stored.until.unwrap_or_default())?,
        parties: wire
            .parties
            .iter()
            .map(read_party)
            .collect::<Result<_, _>>()?,
        scans,
        history: wire
            .history
            .iter()
            .map(read_entry)
            .collect::<Result<_, _>>()?,
        entered_guests: stored.entered_guests,
        result: record(wire.result_person_id),
        move_number: Some(wire.r#move).filter(|number| *number > 0),
    })))
}

fn record(id: u64) -> Option<PersonId> {
    (id > 0).then_some(PersonId(id))
}

fn read_party(party: &v1::ApplicationParty) -> Result<Party, Faults> {
    let mut gather = Gather::default();
    let role = gather.code("role", party.role, PartyRole::from_code);
    let pin = gather.value("pin", Pin::parse(&party.pin));
    let agreement = gather.code("agreement", party.agreement, Agreement::from_code);
    let ((role, pin), agreement) = gather.finish(role.zip(pin).zip(agreement))?;
    Ok(Party {
        role,
        pin,
        person: record(party.person_id),
        agreement,
    })
}

fn read_entry(entry: &v1::ApplicationEntry) -> Result<HistoryEntry, Faults> {
    let mut gather = Gather::default();
    let action = gather.code("action", entry.action, ApplicationAction::from_code);
    let by = gather.optional("by", &entry.by, Principal::new);
    let note = gather.optional("note", &entry.note, Reason::new);
    Ok(HistoryEntry {
        action: gather.finish(action)?,
        time: Timestamp(entry.time_ms),
        by,
        note,
        party: entry.party,
    })
}

pub(super) fn ids_to_stored(
    ids: &[ApplicationId],
    state: Option<ApplicationState>,
) -> StoredApplicationIds {
    StoredApplicationIds {
        ids: Vec::from_iter(ids.iter().flat_map(|id| *id.as_bytes())).into(),
        state: state.map_or(0, ApplicationState::code),
    }
}

/// Reads a list or, if there is a state, the subject of an event.
pub(super) fn read_ids(stored: StoredApplicationIds) -> Result<DirectoryValue, Faults> {
    let (ids, rest) = stored.ids.as_chunks();
    let ids = Vec::from_iter(ids.iter().copied().map(ApplicationId::from_bytes));
    match (ApplicationState::from_code(stored.state), &ids[..], rest) {
        (Some(state), [id], []) => Ok(DirectoryValue::ApplicationEvent(*id, state)),
        (None, _, []) if stored.state == 0 => Ok(DirectoryValue::Applications(ids)),
        _ => Err(vec![Fault::new("ids", reasons::INCOMPLETE)]),
    }
}

pub(super) fn figures_from_stored(stored: &v1::ApplicationFigures) -> DirectoryValue {
    DirectoryValue::Figures(Box::new(Figures {
        filed: stored.filed,
        decided: stored.decided,
        refused: stored.refused,
        late: stored.late,
        working_days: stored.working_days,
        registered: stored.registered,
        registered_online: stored.registered_online,
    }))
}
