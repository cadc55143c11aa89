//! The record that a form acts on: asks whose it is, reads it, and shows what is being decided.

use axum::response::Response;
use banyan_domain::{CommandName as Name, FindingCode, PersonId, PersonRef};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, Tie};
use maud::{Html, html};

use super::jobs::{Job, Offers};
use super::record::read_residence;
use super::referral;
use crate::form::Field;
use crate::{Failure, Input, Page, person, ui};

#[derive(Default)]
pub(super) struct Subject {
    pub(super) person: v1::PersonVersion,
    /// Read only for the forms of short stays.
    pub(super) residence: Box<v1::PersonResidence>,
    /// The other side of each link that the job can act on.
    pub(super) linked: Vec<(Tie, v1::PersonVersion)>,
    /// The entry that the command decides on, such as a request to void the record.
    entry: Option<v1::Provenance>,
}

/// The other side of each link on which the service lets the caller do the job.
async fn read_linked(
    page: &Page,
    job: &Job,
    person: &v1::PersonVersion,
) -> Result<Vec<(Tie, v1::PersonVersion)>, Failure> {
    let (service, mut linked) = (page.service(), Vec::new());
    for link in service.links_for(page.actor(), PersonId(person.person_id), job.path) {
        let readable = service.person_reference(page.actor(), link.person)?;
        if let Some(whose) = readable.or(link.pin.map(PersonRef::Pin)) {
            let tie = Tie::try_from(link.tie.code()).unwrap_or_default();
            let other = page.relative(&whose.text()).await?;
            linked.extend(other.map(|other| (tie, other)));
        }
    }
    Ok(linked)
}

impl Subject {
    /// Returns a page as the error until the input names a record that the form fits.
    pub(super) async fn read(
        page: &Page,
        job: &Job,
        input: &mut Input,
    ) -> Result<Box<Self>, Failure> {
        let mut it = Box::<Self>::default();
        let number = input.digits("pin");
        let is_stay = matches!(job.command, Name::AmendStay | Name::WithdrawStay);
        // The key also finds a record whose PIN this form has just replaced or voided.
        let (person, offers) = if input.checked("person") {
            Offers::by_key(page, input.number("person")).await?
        } else if PersonRef::parse(&number).is_err() {
            return Err(ask(page, job, input, input.posted.then_some("job.bad_number")).into());
        } else {
            let found = Offers::by_number(page, &number).await?;
            found.ok_or_else(|| ask(page, job, input, Some("job.nobody")))?
        };
        it.person = *person;
        if it.person.withheld.is_empty() {
            input.suggest("person", it.person.person_id);
        } else if !is_stay {
            return Err(ask(page, job, input, Some("job.elsewhere")).into());
        }
        if input.is_new() {
            input.set("pin", person::number(&it.person));
        }
        input.suggest("expected_version", it.person.version);
        if is_stay {
            it.residence = match read_residence(page, &it.person).await {
                // The guest lives elsewhere and has no stay here.
                Err(detail) if detail.known_code() == Some(Code::NotAuthorised) => Box::default(),
                read => read?,
            };
        }
        // Of a guest from elsewhere, the service lists only the stays that this office may change.
        let is_guest = !it.person.withheld.is_empty() && !it.residence.short_stays.is_empty();
        if input.is_new() && !is_guest && !offers.allows(job.path) {
            require_unrefused(page, job, &it.person, &offers)?;
            let is_closed = person::is_closed(&it.person) && job.command != Name::PartRecords;
            let key = format!("job.unfit.{}", if is_closed { "closed" } else { job.path });
            return Err(it.instead_of_form(page, job, page.t(&key)));
        }
        it.linked = Box::pin(read_linked(page, job, &it.person)).await?;
        if let Some(version) = it.decided_version(job.command) {
            let request = v1::GetHistoryRequest {
                pin: person::number(&it.person),
                purpose: page.purpose(),
                after_version: version.saturating_sub(1),
                limit: 1,
                ..Default::default()
            };
            it.entry = page
                .call(request)
                .await?
                .versions
                .pop()
                .and_then(|it| it.provenance);
        }
        Ok(it)
    }

    /// The page that says why the form does not open.
    fn instead_of_form(&self, page: &Page, job: &Job, reason: &str) -> Failure {
        let body = html! {
            (self.summary(page))
            p.notice.narrow { (reason) }
            a.button.secondary href="/console/counter" { (page.t("counter.back")) }
        };
        page.render(page.t(&job.title(page)), body).into()
    }

    fn decided_version(&self, command: Name) -> Option<u32> {
        match command {
            Name::AnnulDeath => Some(self.person.death_recorded).filter(|it| *it > 0),
            Name::VoidRecord | Name::WithdrawVoid => {
                let request = self
                    .person
                    .findings
                    .iter()
                    .find(|it| it.code == FindingCode::VoidRequested.label())?;
                request.field.strip_prefix("versions.")?.parse().ok()
            }
            _ => None,
        }
    }

    pub(super) fn summary(&self, page: &Page) -> Html {
        let person = &self.person;
        let mut rows = vec![
            ("field.birth_date", person::birth_date(person)),
            ("field.pin", person.pin.clone()),
            ("field.officer", person.officer.clone()),
            (
                "counter.death_date",
                ui::date(person.death.as_ref().and_then(|it| it.date.as_ref())),
            ),
        ];
        if let Some(entry) = &self.entry {
            let document = entry.document.clone().unwrap_or_default();
            rows.extend([
                (
                    "job.entry",
                    ui::join(
                        " · ",
                        [
                            page.label("command", &entry.command),
                            &entry.principal,
                            &ui::time(entry.time_ms),
                        ],
                    ),
                ),
                (
                    "form.source",
                    ui::join(
                        " ",
                        [
                            person::word(page, document.kind().as_str_name()),
                            document.number,
                        ],
                    ),
                ),
                ("field.reason", entry.reason.clone()),
            ]);
        }
        html! {
            section.card {
                h2 { (person::link(person)) " " (person::status(page, person)) }
                (person::recorded(rows.into_iter().map(|(key, value)| (page.t(key), value)).collect()))
            }
        }
    }
}

fn ask(page: &Page, job: &Job, input: &Input, problem: Option<&str>) -> Response {
    let field = Field::digits("pin", "field.pin").hint("job.whose_hint");
    let body = html! {
        (help(page, job))
        form.card method="post" action={ "/console/counter/" (job.path) } autocomplete="off" {
            (field.render(page, input, problem.map(|key| page.t(key))))
            .actions {
                button.button { (page.t("form.continue")) }
                a href="/console/counter" { (page.t("counter.find")) }
            }
        }
    };
    page.render(page.t(&job.title(page)), body)
}

pub(super) fn help(page: &Page, job: &Job) -> Html {
    let lead = html! { @if let Some(help) = page.language.find(&format!("counter.help.{}", job.path)) { p.lead { (help) } } };
    if !page.service().has_level_three() {
        if job.command.metadata().level >= banyan_domain::FeatureLevel::RELEASE_0_3
            || matches!(
                job.path,
                "foreign-marriage" | "foreign-parent" | "end-named-marriage"
            )
        {
            return page.upgrade_notice();
        }
        if job.command == Name::MergeRecords {
            return html! { (lead) p.notice.warn { (page.t("job.choices_need_upgrade")) } };
        }
        if matches!(job.path, "household" | "join" | "stay") {
            return html! { p.notice.warn { (page.t("job.moves_need_upgrade")) } };
        }
    }
    lead
}

/// Refuses a form that the caller could fill in for this record, but not save.
pub(super) fn require_unrefused(
    page: &Page,
    job: &Job,
    person: &v1::PersonVersion,
    offers: &Offers,
) -> Result<(), Failure> {
    if let Some(office) = offers.referral(job.path) {
        return Err(referral::instead_of_form(
            page,
            job,
            office,
            Some((person, offers)),
        ));
    }
    let Some(refusal) = offers.refusal(job.path) else {
        return Ok(());
    };
    let subject = Subject {
        person: person.clone(),
        ..Subject::default()
    };
    Err(subject.instead_of_form(page, job, &page.error_text(&refusal)))
}

/// A choice among things in the record. The only one is chosen already.
pub(super) fn one_of(
    input: &mut Input,
    name: &str,
    label: &str,
    choices: Vec<(String, String)>,
) -> Field {
    if let [(only, _)] = &choices[..] {
        input.suggest(name, only);
    }
    Field::radios(name, label, choices)
}
