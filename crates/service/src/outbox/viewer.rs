//! Decides which items a caller may see, redacts them, and logs whom they name.

use std::collections::BTreeSet;
use std::sync::Arc;

use banyan_domain::indexes::Term;
use banyan_domain::law::policy::{Action, Denial, Fields};
use banyan_domain::outbox::{Receipt, Tracking, receipt, sees};
use banyan_domain::values::limits::TERM_RECORDS_MAX;
use banyan_domain::{
    Actor, CalendarDate, PersonId, PersonVersion, Position, Role, Timestamp, View as _, ViewFault,
};
use banyan_outbox::Item;
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::outbox::item_from_receipt;
use banyan_wire::token::Token;
use banyan_wire::v1::{self, ErrorDetail, OutboxReason, OutboxState};

use crate::cards::biometrics::gallery::kept_record;
use crate::pipeline::access_log::{Access, Logged, Purpose};
use crate::pipeline::errors;
use crate::pipeline::redaction::{denied, is_found, judge, show};
use crate::{CallContext, KnownUnits, Service};

/// Whether an accepted item lacks its receipt for a reason other than lag, such as a restore. It is
/// shown as waiting until the job has compared it with the leader's state.
pub(super) fn may_be_undone(
    service: &Service,
    view: &ReadView,
    item: &Item,
) -> Result<bool, ViewFault> {
    if item.state() != OutboxState::Accepted
        || item.receipt(view)?.is_some_and(|it| it.is_accepted())
    {
        return Ok(false);
    }
    Ok(decided_at(service, item).is_none() || service.consensus.staleness().is_none())
}

/// The log index of an item's outcome, if it belongs to this incarnation of the cluster.
pub(super) fn decided_at(service: &Service, item: &Item) -> Option<u64> {
    // An item that was refused without reaching the log has no token.
    let token = Token::decode(&item.stored.outcome.as_ref()?.token).ok()?;
    (token.incarnation == service.consensus.incarnation()).then_some(token.position.index)
}

pub(super) struct Viewer<'a> {
    service: &'a Service,
    context: &'a CallContext,
    view: Arc<ReadView>,
    units: KnownUnits,
    day: CalendarDate,
    persons: BTreeSet<PersonId>,
    identity_only: Vec<PersonId>,
}

impl<'a> Viewer<'a> {
    pub(super) fn new(service: &'a Service, context: &'a CallContext) -> Result<Self, ErrorDetail> {
        Ok(Self {
            service,
            context,
            view: service.view()?,
            units: service.units()?,
            day: CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms())),
            persons: BTreeSet::new(),
            identity_only: Vec::new(),
        })
    }

    pub(super) fn authorise(&self, officer: &Actor) -> Result<(), ErrorDetail> {
        let actor = self.context.actor();
        match officer.role.area() {
            Some(area) if sees(self.units.list(), actor, area) => Ok(()),
            _ => Err(denied(actor, Denial::OutsideArea)),
        }
    }

    pub(super) fn is_operator(&self) -> bool {
        self.context.actor().role == Role::Operator
    }

    pub(super) fn receipt(&self, tracking: Tracking) -> Result<Option<Receipt>, ErrorDetail> {
        self.read(|view| receipt(view, tracking))
    }

    /// The receipt, unless it is for another command under the same key.
    pub(super) fn receipt_of(&self, item: &Item) -> Result<Option<Receipt>, ErrorDetail> {
        self.read(|view| item.receipt(view))
    }

    /// An item of this node's outbox.
    pub(super) fn item(&mut self, item: &Item) -> Result<v1::OutboxItem, ErrorDetail> {
        self.authorise(&item.queued.officer)?;
        let mut shown = match self.is_operator() {
            true => item.to_wire(),
            false => item.to_wire_personal(),
        };
        shown.node.clone_from(&self.service.facts.name);
        if self.read(|view| may_be_undone(self.service, view, item))? {
            shown.set_state(OutboxState::Waiting);
            (shown.outcome, shown.settled_ms, shown.maybe_sent) = (None, 0, true);
        }
        if self.is_operator() {
            return Ok(shown);
        }
        let mut person = None;
        if shown.state() == OutboxState::Accepted
            && let Some(receipt) = self.receipt_of(item)?
        {
            person = self.read(|view| receipt.person(view))?;
            // Unlike the stored outcome, this one says if the record was voided since.
            if person.as_ref().is_some_and(PersonVersion::is_voided) {
                shown.outcome = self
                    .read(|view| item_from_receipt(view, item.tracking(), &receipt))?
                    .outcome;
            }
        }
        if person.is_none() {
            person = self.subject(item)?;
        }
        self.complete(&mut shown, person);
        Ok(shown)
    }

    /// The name under which an item is listed, without logging it.
    pub(super) fn name(&self, item: &Item) -> Result<String, ErrorDetail> {
        let subject = self.subject(item)?;
        Ok(subject.map_or_else(
            || item.to_wire_personal().person_name,
            |it| it.data.name.full(),
        ))
    }

    /// An item that this node knows only from the replicated state.
    pub(super) fn decided(
        &mut self,
        tracking: Tracking,
        receipt: &Receipt,
    ) -> Result<v1::OutboxItem, ErrorDetail> {
        self.authorise(&receipt.officer)?;
        let mut shown = self.read(|view| item_from_receipt(view, tracking, receipt))?;
        let site = self.service.site_of_node(receipt.officer.admitted_by);
        shown.node = site.map(|it| it.node).unwrap_or_default();
        if self.is_operator() {
            shown.outcome = None;
        } else {
            self.complete(&mut shown, self.read(|view| receipt.person(view))?);
        }
        Ok(shown)
    }

    /// Adds the records that a held birth matches, as a search would show them.
    pub(super) fn add_candidates(
        &mut self,
        shown: &mut v1::OutboxItem,
        receipt: &Receipt,
    ) -> Result<(), ErrorDetail> {
        if self.is_operator() || shown.reason() != OutboxReason::ProbableDuplicate {
            return Ok(());
        }
        for person in &receipt.candidates {
            let record = self.read(|view| kept_record(view, *person))?;
            let (units, actor) = (self.units.list(), self.context.actor());
            let candidate = show(units, actor, Action::ReadPerson, &record, self.day)?;
            self.persons.insert(record.person);
            if !candidate.withheld.is_empty() {
                self.identity_only.push(record.person);
            }
            shown.candidates.push(candidate);
        }
        Ok(())
    }

    /// Adds the readable records that the office registered from the paper of a rejected birth.
    pub(super) fn add_same_paper(
        &mut self,
        shown: &mut v1::OutboxItem,
        item: &Item,
    ) -> Result<(), ErrorDetail> {
        let result = shown.outcome.as_ref().and_then(|it| it.result.as_ref());
        let code = Code::FormAlreadyRegistered.label();
        if item.envelope.command.subject().is_some()
            || !matches!(result, Some(v1::outcome::Result::Rejected(it)) if it.code == code)
        {
            return Ok(());
        }
        let head = &item.envelope.head;
        let term = Term::of_document(&head.office, &head.document);
        let mut found = Vec::from_iter(self.read(|view| view.first_by_term(&term))?);
        found.extend(self.read(|view| view.others_by_term(&term, TERM_RECORDS_MAX))?);
        for person in found {
            let record = self.read(|view| kept_record(view, person))?;
            let (units, actor) = (self.units.list(), self.context.actor());
            let candidate = show(units, actor, Action::ReadPerson, &record, self.day)?;
            if candidate.withheld.is_empty() && self.persons.insert(record.person) {
                shown.candidates.push(candidate);
            }
        }
        Ok(())
    }

    /// Writes one access record for everything that was shown.
    pub(super) async fn log(
        self,
        method: &'static str,
        purpose: Purpose,
    ) -> Result<Logged<()>, ErrorDetail> {
        if self.is_operator() {
            return Ok(Logged::NOTHING);
        }
        let access = Access::new(method, purpose, Vec::from_iter(self.persons))
            .identity_of(self.identity_only);
        let as_of = self.service.as_of(&self.view)?;
        self.service
            .record_access(self.context, access, &as_of)
            .await
    }

    /// The registered person whom a command names, if a look-up would find them.
    fn subject(&self, item: &Item) -> Result<Option<PersonVersion>, ErrorDetail> {
        let Some(whose) = item.envelope.command.subject() else {
            return Ok(None);
        };
        let (units, actor) = (self.units.list(), self.context.actor());
        Ok(self.read(|view| view.get_by(&whose))?.filter(|record| {
            judge(units, actor, Action::ReadPerson, record, self.day)
                .is_ok_and(|fields| is_found(&whose, fields))
        }))
    }

    /// Adds the person's current name and PIN, and the session token.
    fn complete(&mut self, shown: &mut v1::OutboxItem, person: Option<PersonVersion>) {
        if let Some(person) = &person {
            shown.person_name = person.data.name.full();
            let (units, actor) = (self.units.list(), self.context.actor());
            let fields = judge(units, actor, Action::ReadPerson, person, self.day);
            if self.persons.insert(person.person) && fields != Ok(Fields::All) {
                self.identity_only.push(person.person);
            }
        }
        let Some(outcome) = &mut shown.outcome else {
            return;
        };
        outcome.token = self.service.token(Position {
            term: outcome.term,
            index: outcome.position,
        });
        if let Some(v1::outcome::Result::Accepted(made)) = &mut outcome.result
            && made.person_id != 0
        {
            // The replica may not have the child's record yet.
            self.persons.insert(PersonId(made.person_id));
            if let Some(pin) = person.and_then(|it| it.pin) {
                made.pin = pin.as_str().to_owned();
            }
        }
    }

    fn read<T>(
        &self,
        read: impl FnOnce(&ReadView) -> Result<T, ViewFault>,
    ) -> Result<T, ErrorDetail> {
        read(&self.view).map_err(|fault| errors::view_detail(&self.service.stores.fault(), fault))
    }
}
