//! Checks each caller against the replicated directory.

use banyan_domain::law::policy::Denial;
use banyan_domain::sharing::directory::{Details, DirectoryView as _, EntryId, EntryKind, Subject};
use banyan_domain::{
    Actor, CalendarDate, FeatureLevel, PersonId, PersonRef, Pin, Principal, Role, Timestamp,
    View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::command::Kind;
use banyan_wire::v1::get_person_request::Number;

use super::standing::{Standing, covers};
use crate::documents::parents::as_parent;
use crate::pipeline::errors;
use crate::pipeline::operation::Operation as _;
use crate::pipeline::redaction::denied;
use crate::{CallContext, Service, ServiceParts};

fn no_account() -> ErrorDetail {
    ErrorDetail::new(Code::Suspended, "the caller is suspended or has no account")
}

fn exceeds_entry() -> ErrorDetail {
    let text = "the certificate's role or area exceeds the officer's entry in the directory; \
                reissue the certificate to match the entry";
    ErrorDetail::new(Code::Suspended, text).because("account.exceeded", &[])
}

impl ServiceParts {
    /// Reads this node's state. A failure is logged, and damage is reported for repair. So a caller
    /// that only labels or offers something may fall back to a default; one that decides may not.
    pub(crate) fn read_local<T>(
        &self,
        read: impl FnOnce(&ReadView) -> Result<T, ViewFault>,
    ) -> Result<T, ErrorDetail> {
        // `map_err` and its closure would be compiled for each caller.
        match read(&*self.view()?) {
            Ok(found) => Ok(found),
            Err(fault) => Err(errors::view_detail(&self.stores.fault(), fault)),
        }
    }
}

impl Service {
    /// The officer who signs in with a token subject. Each call checks for suspension, so that the
    /// refusal is recorded under the officer's name.
    ///
    /// # Errors
    /// There is no such officer.
    pub fn officer_by_subject(&self, subject: &str) -> Result<(Principal, Role), ErrorDetail> {
        let subject = Subject::new(subject).map_err(|_| no_account())?;
        let found = self.read_local(|view| {
            let id = view.subject_holder(&subject)?;
            id.map_or(Ok(None), |id| view.entry(EntryKind::Officer, &id))
        })?;
        let entry = found.ok_or_else(no_account)?.entry;
        let role = entry.officer().ok_or_else(no_account)?.role;
        Ok((entry.id, role))
    }

    /// An officer's office code, if the directory has one and can be read.
    #[must_use]
    pub fn office_of(&self, officer: &Principal) -> Option<String> {
        let standing = self.standings.of(&self.view().ok()?, officer);
        let standing = standing.map_err(|fault| errors::view_detail(&self.stores.fault(), fault));
        let standing = standing.ok()?;
        standing.office.map(|it| it.to_string())
    }

    /// Whether the directory lists an officer in this organisation. False if it cannot be read.
    #[must_use]
    pub fn belongs_to(&self, actor: &Actor, organisation: &str) -> bool {
        let standing = self.standing_of(actor);
        standing.is_ok_and(|it| it.organisation.as_deref() == Some(organisation))
    }

    /// An officer's role, if the directory gives them this office code.
    #[must_use]
    pub fn role_in_office(&self, officer: &str, code: &str) -> Option<Role> {
        let id = EntryId::new(officer).ok()?;
        let found = self
            .read_local(|view| view.entry(EntryKind::Officer, &id))
            .ok()??;
        let role = found.entry.officer()?.role;
        (found.terms.office?.as_str() == code).then_some(role)
    }

    /// The caller as a command records them. Before feature level 3, that omits how they
    /// authenticated.
    pub(crate) fn recorded_actor(&self, context: &CallContext) -> Result<Actor, ErrorDetail> {
        let level = self.read_local(|view| view.features())?.level;
        let how = context.caller.authentication();
        Ok(Actor {
            authentication: how.filter(|_| level >= FeatureLevel::RELEASE_0_3),
            ..context.actor().clone()
        })
    }

    /// The title of an organisation or purpose. Any caller may see it.
    #[must_use]
    pub fn directory_title(&self, kind: EntryKind, id: &str) -> Option<String> {
        let id = EntryId::new(id).ok()?;
        match self
            .read_local(|view| view.entry(kind, &id))
            .ok()??
            .entry
            .details
        {
            Details::Organisation(it) => Some(it.title.as_str().to_owned()),
            Details::Purpose(it) => Some(it.title.as_str().to_owned()),
            Details::Officer(_) => None,
        }
    }

    /// The citizen who holds a PIN.
    ///
    /// # Errors
    /// It is not the current PIN of a living person.
    pub fn citizen_by_pin(&self, pin: &str) -> Result<(Principal, Role), ErrorDetail> {
        let pin = Pin::parse(pin).map_err(|_| no_account())?;
        let found = self.read_local(|view| view.get_by_pin(&pin))?;
        let found = found.filter(|person| !person.is_gone() && person.pin == Some(pin));
        let record = found.ok_or_else(no_account)?.person.get();
        let principal = Principal::new(&format!("{}{record}", Actor::CITIZEN_PREFIX));
        Ok((principal.map_err(|_| no_account())?, Role::Citizen))
    }

    /// Adds the caller's organisation to the context. Refuses callers whom the directory does not
    /// allow, calls above the rate limit, and a citizen's calls about anybody else.
    pub(crate) fn check_account(
        &self,
        context: &mut CallContext,
        method: &Method,
    ) -> Result<(), ErrorDetail> {
        let actor = &context.caller.actor;
        if actor.role == Role::Citizen {
            self.rates
                .admit(actor, method.row().effect, self.clock.now_ms())?;
            return self.check_citizen(actor, method);
        }
        let refusal = self.look_up_account(context)?;
        self.rates
            .admit(context.actor(), method.row().effect, self.clock.now_ms())?;
        refusal.map_or(Ok(()), Err)
    }

    /// Adds the caller's organisation and office to the context. Returns the refusal of a caller
    /// who is suspended, or whose credential exceeds their entry.
    pub(crate) fn look_up_account(
        &self,
        context: &mut CallContext,
    ) -> Result<Option<ErrorDetail>, ErrorDetail> {
        let standing = self.standing_of(context.actor())?;
        let refusal = self.refusal(context.actor(), &standing)?;
        (context.organisation, context.office) = (standing.organisation, standing.office);
        Ok(refusal)
    }

    /// The refusal that every call of this officer gets, if there is one. If the directory cannot
    /// be read, each call fails with that error instead.
    #[must_use]
    pub fn account_refusal(&self, actor: &Actor) -> Option<ErrorDetail> {
        self.refusal(actor, &self.standing_of(actor).ok()?).ok()?
    }

    fn standing_of(&self, actor: &Actor) -> Result<Standing, ErrorDetail> {
        let standing = self.standings.of(&self.view()?, &actor.principal);
        standing.map_err(|fault| errors::view_detail(&self.stores.fault(), fault))
    }

    fn refusal(
        &self,
        actor: &Actor,
        standing: &Standing,
    ) -> Result<Option<ErrorDetail>, ErrorDetail> {
        let shown = actor.role;
        Ok(match standing.role {
            _ if !standing.is_active => Some(no_account()),
            Some(role) if role != shown && !covers(self.units()?.list(), role, shown) => {
                Some(exceeds_entry())
            }
            _ => None,
        })
    }

    /// Refuses a caller who is suspended or exceeds their entry.
    pub(crate) fn check_active(&self, context: &mut CallContext) -> Result<(), ErrorDetail> {
        self.look_up_account(context)?.map_or(Ok(()), Err)
    }

    fn check_citizen(&self, actor: &Actor, method: &Method) -> Result<(), ErrorDetail> {
        let own = actor.citizen().ok_or_else(no_account)?;
        let record = self.read_local(|view| view.version(own))?;
        if record.is_none_or(|record| record.is_gone()) {
            return Err(no_account());
        }
        // Handlers check policy too, but they would tell an unknown number from a stranger's.
        let asked = match method {
            Method::GetPerson(request) => match &request.number {
                Some(Number::Pin(pin)) => pin.as_str(),
                _ => "",
            },
            Method::GetResidence(request) => &request.pin,
            Method::GetCards(request) => &request.pin,
            Method::IssueDocument(request) => &request.pin,
            Method::IssueConfirmation(request) => &request.pin,
            Method::ListFollowers(request) if !request.pin.is_empty() => &request.pin,
            Method::ListCorrections(request) if !request.pin.is_empty() => &request.pin,
            Method::Submit(request) => {
                match request.command.as_ref().and_then(|it| it.kind.as_ref()) {
                    Some(Kind::RequestCorrection(command)) => &command.pin,
                    Some(Kind::Card(command)) => &command.pin,
                    _ => "",
                }
            }
            _ => return Ok(()),
        };
        let today = CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms()));
        let is_allowed = self.read_local(|view| match holder(view, asked)? {
            Some(id) if id == own => Ok(true),
            Some(id) if matches!(method, Method::IssueDocument(_) | Method::ListFollowers(_)) => {
                match view.version(id)? {
                    Some(child) => Ok(as_parent(view, actor, &child, today)?.is_some()),
                    None => Ok(false),
                }
            }
            _ => Ok(false),
        })?;
        if !is_allowed {
            return Err(denied(actor, Denial::Role));
        }
        match method {
            Method::Submit(request) if !request.dry_run => {
                self.rates
                    .admit_write(own, &request.idempotency_key, self.clock.now_ms())
            }
            _ => Ok(()),
        }
    }
}

/// Gives the commands that name no office the caller's. Apply refuses any other.
pub(crate) fn fill_office(method: &mut Method, office: &str) {
    let fill = |typed: &mut String| {
        if typed.is_empty() {
            office.clone_into(typed);
        }
    };
    let submissions = match method {
        Method::Submit(it) => std::slice::from_mut(it),
        Method::SubmitBatch(it) => &mut it.submissions,
        Method::VerifyCardHolder(it) => return fill(&mut it.office),
        _ => return,
    };
    for command in submissions.iter_mut().flat_map(|it| &mut it.command) {
        fill(&mut command.office);
    }
}

fn holder(view: &ReadView, number: &str) -> Result<Option<PersonId>, ViewFault> {
    match PersonRef::parse(number) {
        Ok(PersonRef::Pin(pin)) => view.person_by_pin(&pin),
        Ok(PersonRef::Record(person)) => Ok(Some(person)),
        Err(_) => Ok(None),
    }
}
