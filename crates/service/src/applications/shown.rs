//! An application as its office, its applicant or a person who is asked may see it.

use std::collections::BTreeMap;

use banyan_domain::applications::{
    Application, ApplicationAction, ApplicationId, ApplicationRule, ApplicationState,
    ApplicationView as _, KEPT_DAYS, speaks_for,
};
use banyan_domain::cards::Calendar;
use banyan_domain::registers::kept_record;
use banyan_domain::sharing::directory::Correction;
use banyan_domain::{CalendarDate, Domicile, PersonId, PersonVersion};
use banyan_wire::applications::{application_to_wire, filing_to_wire};
use banyan_wire::errors::Code;
use banyan_wire::person::{date_to_wire, name_to_wire, pin_to_wire, place_to_wire};
use banyan_wire::v1::{self, ErrorDetail};

use super::Caller;
use crate::pipeline::access_log::{Access, Purpose};
use crate::pipeline::consistency::ReadSnapshot;
use crate::registers::attachments::refused;
use crate::sharing::directory::corrections;
use crate::{CallContext, Service};

/// The working days in which an office answers a correction request.
const CORRECTION_DAYS: u8 = 3;

/// Shows applications to one caller, and remembers whose data that has disclosed.
pub(super) struct Viewer<'a> {
    pub(super) reading: &'a ReadSnapshot,
    pub(super) context: &'a CallContext,
    pub(super) caller: Caller,
    pub(super) today: CalendarDate,
    persons: Vec<PersonId>,
    parties: Vec<PersonId>,
    /// The deadlines of correction requests by their day, since a calendar is costly to build.
    correction_deadlines: BTreeMap<CalendarDate, CalendarDate>,
}

impl<'a> Viewer<'a> {
    pub(super) fn new(
        service: &Service,
        context: &'a CallContext,
        reading: &'a ReadSnapshot,
        caller: Caller,
    ) -> Self {
        Self {
            reading,
            context,
            persons: Vec::from_iter(caller.citizen().map(|citizen| citizen.person)),
            parties: Vec::new(),
            correction_deadlines: BTreeMap::new(),
            caller,
            today: service.reading_day(reading),
        }
    }

    /// The access record. That of a person who is asked does not name the applicant, whose access
    /// log would otherwise show that the person exists.
    pub(super) fn access(mut self, method: &'static str, purpose: Purpose) -> Access {
        self.persons.sort_unstable();
        self.persons.dedup();
        Access::new(method, purpose, self.persons).naming(self.parties)
    }

    /// Reads and shows an application. One that the caller may not see looks like none.
    pub(super) fn get(
        &mut self,
        id: ApplicationId,
    ) -> Result<(Application, v1::Application), ErrorDetail> {
        let unknown = || refused(ApplicationRule::Unknown);
        let application = self
            .reading
            .read(|view| view.application(id))?
            .ok_or_else(unknown)?;
        let shown = self.show(&application)?.ok_or_else(unknown)?;
        Ok((application, shown))
    }

    pub(super) fn show(
        &mut self,
        application: &Application,
    ) -> Result<Option<v1::Application>, ErrorDetail> {
        let applicant = self.person(application.applicant)?;
        let mut shown = match &self.caller {
            Caller::Office => {
                let (units, area) = (self.reading.units()?, self.context.actor().role.area());
                if area.is_some_and(|area| !units.lies_in(&application.filing.place, area)) {
                    return Ok(None);
                }
                self.for_office(application, &applicant)?
            }
            Caller::Citizen(citizen, _) if citizen.person == applicant.person => {
                self.for_applicant(application)
            }
            Caller::Citizen(citizen, _) => match self.for_party(application, citizen)? {
                Some(shown) => shown,
                None => return Ok(None),
            },
            Caller::Portal(portal) if application.portal.as_ref() == Some(portal) => {
                self.for_applicant(application)
            }
            Caller::Portal(_) => return Ok(None),
        };
        if shown.is_applicant || matches!(self.caller, Caller::Office) {
            // An office sees only some reports of guests, so a record of its read would tell the
            // host that a guest's PIN is wrong. It sees nothing that the report does not state.
            let is_logged = shown.is_applicant || !application.is_report();
            self.persons.extend(is_logged.then_some(applicant.person));
            shown.taken_back = !application.is_report()
                && self.reading.read(|view| application.is_taken_back(view))?;
            if shown.taken_back {
                shown.document.clear();
            }
            shown.overdue = shown.due.is_some() && application.until < self.today;
        }
        shown.applicant_name = Some(name_to_wire(&applicant.data.name));
        Ok(Some(shown))
    }

    pub(super) fn person(&self, record: PersonId) -> Result<PersonVersion, ErrorDetail> {
        let person = self.reading.read(|view| kept_record(view, record))?;
        person.ok_or_else(|| ErrorDetail::new(Code::PersonNotFound, "the record is missing"))
    }

    fn for_office(
        &mut self,
        application: &Application,
        applicant: &PersonVersion,
    ) -> Result<v1::Application, ErrorDetail> {
        let (row, portal) = (
            application.filing.procedure.row(),
            application.portal.as_ref(),
        );
        let mut shown = v1::Application {
            applicant_pin: pin_to_wire(applicant.pin.as_ref()),
            applicant_id: applicant.person.get(),
            version: application.version().get(),
            portal: portal
                .map_or("", |portal| portal.organisation.as_str())
                .into(),
            actions: codes(application.office_actions()),
            legal_basis: row.legal_basis.code(),
            source: row.source.code(),
            filing: Some(filing_to_wire(&application.undecided())),
            ..application_to_wire(application)
        };
        for party in shown.parties.iter_mut().filter(|party| party.person_id > 0) {
            let person = self.person(PersonId(party.person_id))?;
            (party.person_id, party.name) =
                (person.person.get(), Some(name_to_wire(&person.data.name)));
            self.parties.push(person.person);
        }
        Ok(shown)
    }

    fn for_applicant(&self, application: &Application) -> v1::Application {
        let has_document = application.state == ApplicationState::Approved
            && self.today <= application.since.days_later(KEPT_DAYS);
        let document = application
            .filing
            .procedure
            .row()
            .document
            .filter(|_| has_document);
        v1::Application {
            is_applicant: true,
            actions: codes(application.applicant_actions()),
            document: document.unwrap_or_default().into(),
            ..application_to_wire(&application.as_applicant_sees_it())
        }
    }

    fn for_party(
        &self,
        application: &Application,
        citizen: &PersonVersion,
    ) -> Result<Option<v1::Application>, ErrorDetail> {
        let whole = application_to_wire(application);
        let (mut parties, mut actions) = (Vec::new(), Vec::new());
        for (party, shown) in application.parties.iter().zip(whole.parties) {
            if let Some(person) = party.person
                && self
                    .reading
                    .read(|view| speaks_for(view, citizen, person, self.today))?
            {
                actions.extend(application.party_actions(party));
                parties.push(v1::ApplicationParty {
                    is_caller: true,
                    person_id: 0,
                    ..shown
                });
            }
        }
        actions.sort_unstable();
        actions.dedup();
        Ok((!parties.is_empty()).then(|| v1::Application {
            id: whole.id,
            filing: whole.filing,
            state: whole.state,
            filed_ms: whole.filed_ms,
            lapses: whole.lapses,
            parties,
            actions: codes(actions),
            ..Default::default()
        }))
    }

    /// The day by which a correction request is to be answered.
    pub(super) fn correction_due(
        &mut self,
        request: &Correction,
    ) -> Result<CalendarDate, ErrorDetail> {
        let day = CalendarDate::in_viet_nam(request.requested);
        if let Some(due) = self.correction_deadlines.get(&day) {
            return Ok(*due);
        }
        let calendar = self
            .reading
            .read(|view| Calendar::from_year(view, day.year()))?;
        let due = calendar.after(day, CORRECTION_DAYS);
        self.correction_deadlines.insert(day, due);
        Ok(due)
    }

    /// Shows a correction request as a row of a list.
    pub(super) fn correction(
        &mut self,
        person: &PersonVersion,
        request: &Correction,
    ) -> Result<v1::Application, ErrorDetail> {
        let (state, due) = match &request.resolution {
            None => (
                ApplicationState::Submitted,
                Some(self.correction_due(request)?),
            ),
            Some(resolution) if resolution.upheld => (ApplicationState::Approved, None),
            Some(_) => (ApplicationState::Refused, None),
        };
        self.persons.push(person.person);
        let (correction, is_office) = (
            corrections::show(person, request),
            matches!(self.caller, Caller::Office),
        );
        Ok(v1::Application {
            filing: Some(v1::Filing {
                procedure: v1::Procedure::Correction.into(),
                place: place_to_wire(&Domicile::of(&person.data).locality.place()),
                ..Default::default()
            }),
            state: state.code(),
            filed_ms: request.requested.get(),
            due: due.map(date_to_wire),
            overdue: due.is_some_and(|due| due < self.today),
            applicant_name: correction.name.clone(),
            applicant_pin: pin_to_wire(person.pin.as_ref().filter(|_| is_office)),
            applicant_id: if is_office { person.person.get() } else { 0 },
            is_applicant: !is_office,
            correction: Some(correction),
            ..Default::default()
        })
    }
}

fn codes(actions: Vec<ApplicationAction>) -> Vec<i32> {
    actions.into_iter().map(ApplicationAction::code).collect()
}
