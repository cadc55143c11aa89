//! An agency's assertion that a customer has signed a consent form.

use banyan_domain::values::Fault;
use banyan_domain::{DocumentNumber, PersonVersion};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredConsent;
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1::{ConsentMethod, ErrorDetail};

use super::{Batch, Outcome, Row, Tried};
use crate::pipeline::validation::incomplete;
use crate::sharing::consent::gate::{Gate, new_consent};
use crate::sharing::directory::identity::Identity;
use crate::sharing::directory::usage::Used;
use crate::sharing::feed::listings::unless_withdrawn;

impl Batch<'_> {
    pub(super) async fn add_on_paper(
        &mut self,
        identity: &Identity,
        form: &str,
    ) -> Result<Row, ErrorDetail> {
        let form = match self.check_paper(identity, form) {
            Ok(form) => form,
            Err(error) => return Ok(Err(("invalid", error))),
        };
        // This comes first, or an agency at its limit could still tell a used form from a stranger.
        if let Err(error) = self
            .service
            .charge(self.context, self.reading, &self.purpose, Used::default())
            .await
        {
            return Ok(Err(("limit", error)));
        }
        let (holder, person) = identity.find_to_list(self.reading, &self.purpose)?;
        // The dead sign nothing. Nor does the answer tell what became of somebody who has withdrawn.
        let pin = pin_to_wire(person.as_ref().and_then(|person| person.pin.as_ref()));
        let is_barred = self
            .reading
            .read(|view| view.is_pin_withdrawn(&self.list, &pin))?;
        let person = unless_withdrawn(self.reading, &self.list, person)?
            .filter(|person| person.death.is_none() && !is_barred);
        let outcome = match &person {
            None => Outcome::Unmatched,
            Some(person) => match self.paper_outcome(person, &form)? {
                Some(Outcome::AlreadyListed) => {
                    return Ok(Ok(Tried::of(Outcome::AlreadyListed.label(), true)));
                }
                Some(outcome) => outcome,
                None => {
                    let used = Fault::new("consent_form", "was used for a consent that has ended");
                    return Ok(Err(("invalid", ErrorDetail::invalid_fields(&[used]))));
                }
            },
        };
        if let Err(error) = self
            .service
            .charge(
                self.context,
                self.reading,
                &self.purpose,
                Used::query(person.is_some()),
            )
            .await
        {
            return Ok(Err(("limit", error)));
        }
        let is_listed = matches!(outcome, Outcome::Listed | Outcome::Renewed);
        let mut tried = Tried::of(outcome.label(), is_listed);
        let mut access = self.access("AddCustomer", holder, identity.pin);
        access.checked = identity.checked();
        match person {
            None => access = access.refused(Code::NotReleased),
            Some(person) if is_listed => {
                tried.result.current_pin = identity.current_pin(&person);
                let mut new = new_consent(
                    &self.list,
                    &self.purpose,
                    &person,
                    form.as_str().as_bytes(),
                    self.now,
                );
                new.recorded_by = self.context.actor().principal.as_str().into();
                new.continues = matches!(outcome, Outcome::Renewed);
                let consent = new.consent.get_or_insert_default();
                consent.form = form.as_str().into();
                consent.set_method(ConsentMethod::Paper);
                self.consents.insert(person.person, new);
            }
            Some(_) => {}
        }
        self.accesses.push(access);
        Ok(Ok(tried))
    }

    fn check_paper(&self, identity: &Identity, form: &str) -> Result<DocumentNumber, ErrorDetail> {
        if !(self.purpose.needs_consent() && self.purpose.terms.paper_consent) {
            let text = match self.purpose.needs_consent() {
                true => {
                    "this purpose takes no paper consents; the citizen must sign in and consent"
                }
                false => "this purpose has a legal basis and takes no consent form",
            };
            return Err(ErrorDetail::new(Code::NotAuthorised, text));
        }
        if !identity.is_complete() {
            return Err(incomplete(
                "a paper consent needs PIN, name and birth date together",
            ));
        }
        DocumentNumber::new(form)
            .map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("consent_form")]))
    }

    /// Returns `None` if the form belongs to a consent that is no longer live.
    fn paper_outcome(
        &self,
        person: &PersonVersion,
        form: &DocumentNumber,
    ) -> Result<Option<Outcome>, ErrorDetail> {
        let today = self.service.reading_day(self.reading);
        let is_form = |stored: &StoredConsent| {
            stored.consent().form.to_uppercase() == form.as_str().to_uppercase()
        };
        self.reading.read(|view| {
            let mut is_used = false;
            for record in person.all_records() {
                let earlier = view.consents(record)?;
                is_used |= earlier
                    .iter()
                    .any(|stored| stored.list() == self.list && is_form(stored));
            }
            let live = Gate {
                view,
                purpose: &self.purpose,
                today,
            }
            .live(&self.list, person)?;
            Ok(match live {
                _ if self.consents.contains_key(&person.person) => Some(Outcome::AlreadyListed),
                // An assertion does not replace the citizen's own act.
                Some(live) if is_form(&live) || live.consent().method() != ConsentMethod::Paper => {
                    Some(Outcome::AlreadyListed)
                }
                _ if is_used => None,
                Some(_) => Some(Outcome::Renewed),
                None => Some(Outcome::Listed),
            })
        })
    }
}
