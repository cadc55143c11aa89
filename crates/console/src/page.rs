//! The context of one request: its caller, its language and its service calls.

use std::fmt::Display;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::Extension;
use axum::body::Bytes;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use banyan_domain::law::policy::Denial;
use banyan_domain::{
    Actor, AreaCode, CalendarDate, IdempotencyKey, PersonId, PersonRef, Timestamp,
};
use banyan_service::access::AsRelatives;
use banyan_service::pipeline::CONSOLE_PURPOSE;
use banyan_service::pipeline::admission::Arrival;
use banyan_service::pipeline::erased::Erased;
use banyan_service::pipeline::long_work::Size;
use banyan_service::pipeline::operation::{Effect, Operation, Row};
use banyan_service::{Authenticated, CallContext, Service};
use banyan_wire::errors::Code;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use crate::drafts::{Views, Visit};
use crate::i18n::Language;
use crate::{Console, Failure, layout, ui};

/// Long enough for an election.
const CALL_TIMEOUT: Duration = Duration::from_secs(8);

type Call<'a> = Pin<Box<dyn Future<Output = Result<Erased, ErrorDetail>> + Send + 'a>>;

/// Marks a response as a whole page, unlike a fragment or a download.
#[derive(Clone)]
pub(crate) struct Rendered;

pub(crate) enum Sent {
    Accepted(Box<v1::Accepted>),
    /// In the outbox under this tracking number, and not decided.
    Queued(String),
}

pub(crate) struct Page {
    pub(crate) visit: Arc<Visit>,
    pub(crate) language: Language,
    pub(crate) uri: Uri,
    console: Console,
    caller: Arc<Authenticated>,
    stalest: Mutex<Option<v1::AsOf>>,
}

impl FromRequestParts<Console> for Page {
    type Rejection = StatusCode;

    async fn from_request_parts(parts: &mut Parts, console: &Console) -> Result<Self, StatusCode> {
        Self::new(console, parts).ok_or(StatusCode::UNAUTHORIZED)
    }
}

impl Page {
    pub(crate) fn new(console: &Console, parts: &Parts) -> Option<Self> {
        Some(Self {
            caller: parts.extensions.get().cloned()?,
            language: Language::of(&parts.headers, &parts.uri),
            visit: parts.extensions.get().cloned().unwrap_or_default(),
            uri: parts.uri.clone(),
            console: console.clone(),
            stalest: Mutex::default(),
        })
    }

    pub(crate) fn actor(&self) -> &Actor {
        &self.caller.actor
    }

    pub(crate) fn service(&self) -> &Service {
        &self.console.service
    }

    pub(crate) fn searches(&self) -> &crate::queue::Searches {
        &self.console.searches
    }

    pub(crate) fn views(&self) -> &Views {
        &self.console.views[usize::from(self.actor().citizen().is_some())]
    }

    /// Whether Back, a reload or a link is showing the result of an earlier POST.
    pub(crate) fn is_replay(&self) -> bool {
        self.visit.is_replay()
    }

    /// Whether a write could succeed, as far as this node knows.
    pub(crate) fn can_save(&self) -> bool {
        !self.service().is_cut_off() && self.service().writes_stopped().is_none()
    }

    /// Whether this node's outbox takes the user's forms.
    pub(crate) fn can_queue(&self) -> bool {
        self.service().queues_for(self.actor())
    }

    /// Warns that a job needs feature level 3, unless the cluster has it.
    pub(crate) fn upgrade_notice(&self) -> Html {
        html! { @if !self.service().has_level_three() { p.notice.warn { (self.t("FEATURE_NOT_ENABLED")) } } }
    }

    /// Refuses a page that the caller could fill in but never submit.
    pub(crate) fn require(&self, roles: &[&str]) -> Result<(), Failure> {
        if roles.contains(&self.actor().role.word()) {
            return Ok(());
        }
        Err(ErrorDetail::denied(Denial::Role).into())
    }

    pub(crate) async fn call<O: Operation>(&self, request: O) -> Result<O::Response, ErrorDetail> {
        if request.row().effect == Effect::Writes {
            self.before_write()?;
        }
        self.call_within(CALL_TIMEOUT, request).await
    }

    fn before_write(&self) -> Result<(), ErrorDetail> {
        if self.is_replay() {
            return Err(ErrorDetail::new(Code::NotAuthorised, "a link cannot write")
                .because("console.replay", &[]));
        }
        self.visit.note_write();
        Ok(())
    }

    pub(crate) async fn serve<O: Operation>(&self, request: O) -> Result<O::Response, ErrorDetail> {
        self.call_within(CALL_TIMEOUT, request).await
    }

    /// Like [`Self::serve`], this has no guard against replays, so it must not submit a command.
    pub(crate) async fn call_within<O: Operation>(
        &self,
        timeout: Duration,
        request: O,
    ) -> Result<O::Response, ErrorDetail> {
        let (row, service) = (request.row(), self.service());
        let execute = move |context| -> Call<'_> {
            Box::pin(async move { request.execute(service, context).await.map(Erased::new) })
        };
        let call = self.admit(row, timeout, Box::new(execute));
        call.await.map(Erased::restore)
    }

    /// The steps of [`Service::call`], compiled once for all operations.
    fn admit<'a>(
        &'a self,
        row: &'static Row,
        timeout: Duration,
        execute: Box<dyn FnOnce(CallContext) -> Call<'a> + Send + 'a>,
    ) -> Call<'a> {
        Box::pin(async move {
            let (gate, caller) = (&self.console.gate, Arc::clone(&self.caller));
            let admitted = gate.admit(row, caller, Some(timeout), Arrival::Direct)?;
            admitted.run(execute).await
        })
    }

    /// Renders or computes something, off the request threads unless it is small.
    pub(crate) async fn compute<T>(&self, size: Size, work: impl FnOnce() -> T) -> T {
        self.service().compute(self.actor(), size, work).await
    }

    /// The purpose in the access records of console reads.
    pub(crate) fn purpose(&self) -> String {
        CONSOLE_PURPOSE.to_owned()
    }

    /// The caller's office code: the directory's, or else their area or role.
    pub(crate) fn office(&self) -> String {
        let role = &self.actor().role;
        let default = || {
            role.area()
                .as_ref()
                .map_or(role.word(), AreaCode::as_str)
                .to_owned()
        };
        self.service()
            .office_of(&self.actor().principal)
            .unwrap_or_else(default)
    }

    /// Names an office whose code is a unit, a role or the caller's own.
    pub(crate) fn office_name(&self, code: &str) -> String {
        self.office_name_of(self.actor().principal.as_str(), code)
    }

    /// Names the office under whose code an officer acted. A code from the directory is named after
    /// the officer's area. One that an API caller chose freely has no name.
    pub(crate) fn office_name_of(&self, officer: &str, code: &str) -> String {
        let role = self.service().role_in_office(officer, code);
        let area = role.and_then(|it| it.area());
        let seat = role.map_or(code, |it| area.as_ref().map_or(it.word(), AreaCode::as_str));
        self.office_name_in(seat, code)
    }

    /// Names an office after its seat, a unit or a role, and adds its code if that differs.
    pub(crate) fn office_name_in(&self, seat: &str, code: &str) -> String {
        let name = self.label("role", &self.unit_name(seat)).to_owned();
        if seat == code {
            name
        } else {
            format!("{name} ({code})")
        }
    }

    pub(crate) fn country(&self, code: &str) -> String {
        ui::country(self.language, code).to_owned()
    }

    /// Notes a read. The page reports the freshness of its stalest one.
    pub(crate) fn saw(&self, as_of: Option<&v1::AsOf>) {
        let age = |as_of: Option<&v1::AsOf>| as_of.map(|it| it.staleness_ms.unwrap_or(u64::MAX));
        let mut stalest = self.stalest.lock().unwrap_or_else(PoisonError::into_inner);
        if age(as_of) > age(stalest.as_ref()) {
            *stalest = as_of.cloned();
        }
    }

    /// Reads a record by its key. One that the caller may not read in full is not found.
    pub(crate) async fn person(&self, id: u64) -> Result<v1::PersonVersion, Failure> {
        let number = self.number_of(id)?;
        self.look_up(&number).await?.ok_or(Failure::NotFound)
    }

    /// The number by which to request a record that the caller may read in full.
    pub(crate) fn number_of(&self, id: u64) -> Result<String, Failure> {
        let reference = self
            .service()
            .person_reference(self.actor(), PersonId(id))?;
        Ok(reference.ok_or(Failure::NotFound)?.text())
    }

    /// Reads a record by PIN or record number.
    pub(crate) async fn look_up(
        &self,
        number: &str,
    ) -> Result<Option<v1::PersonVersion>, ErrorDetail> {
        let response = self.call(self.person_request(number)).await?;
        self.saw(response.as_of.as_ref());
        Ok(response.person)
    }

    /// Reads somebody whom another person's page or form names. They do not learn who read.
    pub(crate) async fn relative(
        &self,
        number: &str,
    ) -> Result<Option<v1::PersonVersion>, ErrorDetail> {
        let response = self.call(AsRelatives(self.person_request(number))).await?;
        self.saw(response.as_of.as_ref());
        Ok(response.person)
    }

    pub(crate) fn person_request(&self, number: &str) -> v1::GetPersonRequest {
        v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(number.to_owned())),
            purpose: self.purpose(),
            inferred: true,
            ..Default::default()
        }
    }

    /// Reads a record only to name its person. An incomplete number is not looked up.
    pub(crate) async fn holder(&self, number: &str) -> Option<v1::PersonVersion> {
        PersonRef::parse(number).ok()?;
        self.look_up(number).await.ok()?
    }

    /// Returns an idempotency key for a hidden field.
    pub(crate) fn new_key(&self) -> String {
        let mut random = [0; 10];
        self.service()
            .randomness
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .fill_bytes(&mut random);
        hex::encode(IdempotencyKey::new(Timestamp(self.now_ms()), random).as_bytes())
    }

    /// Submits a command, then waits for this node to apply it, so that the next page shows it.
    pub(crate) async fn submit(
        &self,
        key: &str,
        command: v1::Command,
    ) -> Result<v1::Accepted, ErrorDetail> {
        let outcome = self.send(key, command, false).await?;
        self.catch_up(outcome.token.clone()).await;
        accepted(outcome)
    }

    pub(crate) async fn dry_run(
        &self,
        key: &str,
        command: v1::Command,
    ) -> Result<v1::Accepted, ErrorDetail> {
        accepted(self.send(key, command, true).await?)
    }

    pub(crate) async fn send(
        &self,
        key: &str,
        command: v1::Command,
        dry_run: bool,
    ) -> Result<v1::Outcome, ErrorDetail> {
        let request = self.request(key, command, dry_run)?;
        Ok(self.serve(request).await?.outcome.unwrap_or_default())
    }

    /// Like [`Self::submit`], but leaves the command in the outbox if no leader decides it.
    pub(crate) async fn submit_or_queue(
        &self,
        key: &str,
        command: v1::Command,
        sent_before: bool,
    ) -> Result<Sent, ErrorDetail> {
        let request = v1::SubmitRequest {
            queue: true,
            sent_before,
            ..self.request(key, command, false)?
        };
        let response = self.serve(request).await?;
        if let Some(item) = response.queued {
            return Ok(Sent::Queued(item.tracking));
        }
        let outcome = response.outcome.unwrap_or_default();
        self.catch_up(outcome.token.clone()).await;
        Ok(Sent::Accepted(accepted(outcome)?.into()))
    }

    fn request(
        &self,
        key: &str,
        mut command: v1::Command,
        dry_run: bool,
    ) -> Result<v1::SubmitRequest, ErrorDetail> {
        if !dry_run {
            self.before_write()?;
        }
        if self.actor().citizen().is_none() {
            command.office = self.office();
        }
        let idempotency_key = hex::decode(key).unwrap_or_default().into();
        Ok(v1::SubmitRequest {
            idempotency_key,
            command: Some(command),
            dry_run,
            hint_leader: false,
            queue: false,
            sent_before: false,
        })
    }

    pub(crate) async fn catch_up(&self, token: Bytes) {
        if self.service().is_relaying() {
            return;
        }
        let level = Some(v1::consistency::Level::Session(v1::Session { token }));
        let consistency = Some(v1::Consistency {
            level,
            forward: false,
        });
        // The write is committed even if this fails. The next page then warns of stale data.
        let _ = self
            .call(v1::GetUnitsRequest {
                consistency,
                ..Default::default()
            })
            .await;
    }

    pub(crate) fn now_ms(&self) -> i64 {
        self.service().clock.now_ms()
    }

    pub(crate) fn today(&self) -> v1::Date {
        date_to_wire(CalendarDate::in_viet_nam(Timestamp(self.now_ms())))
    }

    pub(crate) fn t(&self, key: &str) -> &'static str {
        self.language.t(key)
    }

    pub(crate) fn tf(&self, key: &str, arguments: &[&dyn Display]) -> String {
        self.language.tf(key, arguments)
    }

    /// Translates `prefix.code`, or returns a code that this release does not know.
    pub(crate) fn label<'a>(&self, prefix: &str, code: &'a str) -> &'a str {
        self.language
            .find(&format!("{prefix}.{code}"))
            .unwrap_or(code)
    }

    pub(crate) fn number(&self, number: u64) -> String {
        self.language.number(number)
    }

    pub(crate) fn error_text(&self, detail: &ErrorDetail) -> String {
        self.language.error_text(detail)
    }

    /// Adds names to the unit codes in the refusal of a reform.
    pub(crate) fn with_unit_names(&self, detail: &ErrorDetail) -> ErrorDetail {
        let mut detail = detail.clone();
        let of_faults = detail.faults.iter_mut().flat_map(|it| &mut it.cause);
        let causes = detail.causes.iter_mut().chain(of_faults);
        let of_units = causes.filter(|it| it.reason.starts_with("unit."));
        for code in of_units.flat_map(|it| &mut it.arguments) {
            let name = self.unit_name(code);
            if name != *code {
                *code = format!("{name} ({code})");
            }
        }
        detail
    }

    /// Returns a unit's name, or its code if it is unknown.
    pub(crate) fn unit_name(&self, code: &str) -> String {
        let units = self.service().units().ok();
        let name = units
            .as_ref()
            .and_then(|units| units.list().name(AreaCode::parse(code).ok()?));
        name.unwrap_or(code).to_owned()
    }

    /// Renders a page under a heading. Browsers keep titles, so they must not name a person.
    pub(crate) fn render(&self, title: &str, body: Html) -> Response {
        self.render_bare(title, html! { h1 { (title) } (body) })
    }

    /// Renders a page whose body has its own heading.
    pub(crate) fn render_bare(&self, title: &str, body: Html) -> Response {
        let as_of = self
            .stalest
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        let document = layout::signed_in(self, title, as_of.as_ref(), body);
        (
            Extension(Rendered),
            axum::response::Html(document.into_string()),
        )
            .into_response()
    }
}

/// Turns a rejection into an error, since pages show both alike.
pub(crate) fn accepted(outcome: v1::Outcome) -> Result<v1::Accepted, ErrorDetail> {
    match outcome.result {
        Some(v1::outcome::Result::Accepted(accepted)) => Ok(accepted),
        Some(v1::outcome::Result::Rejected(rejected)) => Err(ErrorDetail::rejected(rejected)),
        None => Err(ErrorDetail::new(
            Code::OutcomeUnknown,
            "the response has no outcome",
        )),
    }
}
