//! The table of application forms, and the steps that they share.
//!
//! A new procedure needs a row in [`FORMS`], a function that returns its questions and its filing,
//! and a sample in `tests/browser/portal.test.mjs`.

mod civil;
mod residence;

use axum::extract::Path;
use banyan_domain::engine::Feature;
use banyan_wire::v1::{self, ErrorDetail, Procedure, applied_command::Kind};
use maud::{Html, html};

use super::extras::{self, Posted, SCANS};
use super::own::Own;
use super::{HOME, application};
use crate::form::{Field, Question, Wizard};
use crate::relation::{self, Entered};
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) struct Row {
    pub(super) path: &'static str,
    procedure: Procedure,
    /// Message keys: of its heading in the menu, and of its title.
    pub(super) group: &'static str,
    pub(super) title: &'static str,
    /// Which papers help the office. Without it, the form takes no note and no scans.
    papers: Option<&'static str>,
    /// Whether a parent can apply for a child.
    lists_children: bool,
    /// Whether the citizen's record allows it.
    pub(super) fits: fn(&Own) -> bool,
    build: fn(&mut Asking<'_>) -> v1::Filing,
}

const RESIDENCE: Row = Row {
    path: "stay",
    procedure: Procedure::TemporaryResidence,
    group: "portal.residence",
    title: "apply.stay",
    papers: Some("apply.papers_dwelling"),
    lists_children: true,
    fits: |_| true,
    build: residence::stay,
};

const CIVIL: Row = Row {
    path: "birth",
    procedure: Procedure::Birth,
    group: "portal.life_events",
    title: "apply.birth",
    papers: Some("apply.papers_birth"),
    lists_children: false,
    fits: |_| true,
    build: civil::birth,
};

/// In the order of the menu.
pub(super) const FORMS: [Row; 10] = [
    Row {
        path: "guests",
        procedure: Procedure::Guests,
        title: "apply.guests",
        papers: None,
        lists_children: false,
        build: residence::guests,
        ..RESIDENCE
    },
    RESIDENCE,
    Row {
        path: "renewal",
        procedure: Procedure::Renewal,
        title: "apply.renewal",
        fits: has_stay,
        build: residence::renewal,
        ..RESIDENCE
    },
    Row {
        path: "end-stay",
        procedure: Procedure::EndOfStay,
        title: "apply.end_stay",
        papers: Some("apply.papers"),
        fits: has_stay,
        build: residence::end_stay,
        ..RESIDENCE
    },
    Row {
        path: "move",
        procedure: Procedure::Move,
        title: "apply.move",
        build: residence::relocation,
        ..RESIDENCE
    },
    Row {
        path: "split",
        procedure: Procedure::Split,
        title: "apply.split",
        papers: Some("apply.papers"),
        fits: |own| own.members().len() > 1,
        build: residence::split,
        ..RESIDENCE
    },
    Row {
        path: "absence",
        procedure: Procedure::Absence,
        title: "apply.absence",
        papers: Some("apply.papers"),
        fits: |own| own.data.permanent_residence.is_some(),
        build: residence::absence,
        ..RESIDENCE
    },
    CIVIL,
    Row {
        path: "marriage",
        procedure: Procedure::Marriage,
        title: "apply.marriage",
        papers: Some("apply.papers"),
        fits: |own| own.spouse().is_none() && !own.is_under_age,
        build: civil::marriage,
        ..CIVIL
    },
    Row {
        path: "death",
        procedure: Procedure::Death,
        title: "apply.death",
        papers: Some("apply.papers_death"),
        build: civil::death,
        ..CIVIL
    },
];

fn has_stay(own: &Own) -> bool {
    !own.residence.stays.is_empty()
}

pub(super) fn are_offered(page: &Page) -> bool {
    page.service().enables(Feature::Applications)
}

/// A form while it is being built. Its filing must depend only on the answers and on the citizen's
/// record, or a retry would differ from the first attempt.
struct Asking<'a> {
    page: &'a Page,
    own: &'a Own,
    input: &'a mut Input,
    questions: Vec<Question>,
}

impl Asking<'_> {
    fn ask(&mut self, heading: &'static str, fields: impl IntoIterator<Item = Field>) {
        self.questions.push(Question::new(heading, fields));
    }

    /// A question that is skipped if the registry has answered it.
    fn confirm(
        &mut self,
        heading: &'static str,
        is_known: bool,
        fields: impl IntoIterator<Item = Field>,
    ) {
        self.questions
            .push(Question::new(heading, fields).known_if(is_known));
    }

    /// Asks for one of several values with their labels. A single one needs no question.
    fn choose(
        &mut self,
        heading: &'static str,
        name: &str,
        label: &str,
        choices: Vec<(String, String)>,
    ) -> String {
        if let [(only, _)] = &choices[..] {
            return only.clone();
        }
        // Another answer may have taken the choice away.
        if choices.iter().all(|it| it.0 != self.input.get(name)) {
            self.input.clear(name);
        }
        self.ask(heading, [Field::radios(name, label, choices)]);
        self.input.get(name).to_owned()
    }

    fn choice(&self, value: &str, key: &str) -> (String, String) {
        (value.to_owned(), self.page.t(key).to_owned())
    }

    fn suggest_today(&mut self, name: &str) {
        self.input.suggest(name, ui::date(Some(&self.page.today())));
    }

    /// Fills in a place that has no answer yet.
    fn prefill(&mut self, name: &str, place: Option<&v1::Place>) {
        if self.input.place(name).is_none() {
            self.input.set_place(name, place);
        }
    }

    /// Requires a ward, since that decides the office.
    fn in_ward(&self, field: Field) -> Field {
        let lacks_ward = self
            .input
            .place(&field.name)
            .is_none_or(|it| it.ward.is_empty());
        field.refuse_if(lacks_ward, "apply.no_ward")
    }

    /// Asks how somebody is related to a head, unless that is `known`. `whose` tells the question
    /// from others of its kind.
    fn relation(&mut self, whose: &str, subject: &str, known: Option<[String; 2]>) -> Entered {
        // Field names appear in links, so they must not contain a PIN.
        let prefix = format!("to{}.", &blake3::hash(whose.as_bytes()).to_hex()[..6]);
        let [choice, text] = relation::fields(self.page, &prefix);
        let is_known = known.is_some();
        if let Some(answers) = known.filter(|_| !self.input.checked(&choice.name)) {
            for (field, answer) in [&choice, &text].into_iter().zip(answers) {
                self.input.set(&field.name, answer);
            }
        }
        let entered = Entered::read(self.input, &prefix);
        let needs_text = entered.relation == v1::Relation::Other as i32 && entered.text.is_empty();
        let fields = [choice, if needs_text { text.required() } else { text }];
        let question = Question::new("apply.relation", fields).about(subject);
        self.questions.push(question.known_if(is_known));
        entered
    }
}

fn filing(kind: Kind) -> v1::Filing {
    v1::Filing {
        command: Some(v1::AppliedCommand { kind: Some(kind) }),
        ..Default::default()
    }
}

pub(super) async fn fill_in(
    page: Page,
    Path(path): Path<String>,
    Posted(mut input, file): Posted,
) -> Reply {
    let row = FORMS
        .iter()
        .find(|it| it.path == path)
        .ok_or(Failure::NotFound)?;
    let mut own = Own::read(&page).await?;
    if !are_offered(&page) || !(row.fits)(&own) {
        let body = html! {
            p.lead { (page.t(if are_offered(&page) { "apply.unfit" } else { "apply.not_yet" })) }
            a.button.secondary href=(HOME) { (page.t("failure.home")) }
        };
        return Ok(page.render(page.t(row.title), body));
    }
    if row.lists_children {
        own.read_children(&page).await?;
    }
    let file = file.filter(|_| row.papers.is_some());
    let problem = Box::pin(extras::update(&page, &mut input, file)).await;
    let (questions, filing) = build(row, &page, &own, &mut input);
    let wizard = Wizard::new(row.title, "apply.send", HOME, questions, &input);
    if let Some(text) = problem {
        return Ok(wizard.refuse(&page, &input, SCANS, text));
    }
    let request = |dry_run| v1::FileApplicationRequest {
        idempotency_key: hex::decode(input.get("key")).unwrap_or_default().into(),
        filing: Some((*filing).clone()),
        note: input.get("note").to_owned(),
        scans: extras::uploads(&input),
        dry_run,
        ..Default::default()
    };
    let preview = Box::pin(async {
        let tried = page.serve(request(true)).await.map_err(with_field_names)?;
        Ok(outlook(&page, &own, &tried.application.unwrap_or_default()))
    });
    let submit = Box::pin(async { page.call(request(false)).await.map_err(with_field_names) });
    let filed = Box::pin(wizard.run(&page, &input, preview, submit)).await?;
    let id = filed.application.map(|it| it.id).unwrap_or_default();
    page.catch_up(filed.token).await;
    Ok(ui::redirect(&format!("{}?sent=1", application::path(&id))))
}

fn build(row: &Row, page: &Page, own: &Own, input: &mut Input) -> (Vec<Question>, Box<v1::Filing>) {
    let mut asking = Asking {
        page,
        own,
        input,
        questions: Vec::new(),
    };
    let mut filing = (row.build)(&mut asking);
    filing.set_procedure(row.procedure);
    let Asking {
        mut questions,
        input,
        ..
    } = asking;
    questions.extend(
        row.papers
            .map(|hint| extras::question(page, input, "apply.extras", hint)),
    );
    (questions, Box::new(filing))
}

/// Fields are named by their paths in the command, without the request's prefix.
fn with_field_names(mut detail: ErrorDetail) -> ErrorDetail {
    for fault in &mut detail.faults {
        if let Some(path) = fault.field.strip_prefix("filing.") {
            fault.field = path.to_owned();
        }
    }
    detail
}

/// What the dry run says will happen.
fn outlook(page: &Page, own: &Own, it: &v1::Application) -> Html {
    let place = it.filing.as_ref().and_then(|it| it.place.as_ref());
    let next = match it.state() {
        v1::ApplicationState::AwaitingAgreement => {
            page.tf("apply.after_agreement", &[&ui::date(it.lapses.as_ref())])
        }
        v1::ApplicationState::Received => page.t("apply.no_decision").to_owned(),
        _ => application::next_step(page, it),
    };
    html! {
        h2 { (page.t("portal.next")) }
        (person::recorded(vec![
            (page.t("portal.applicant"), own.name()),
            (page.t("portal.office"), page.place(place)),
        ]))
        p { (next) }
        (application::parties(page, own, it, false))
        p.notice { (page.t("apply.declaration")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_procedure_has_one_form_with_a_sample_of_its_review() {
        let samples = include_str!("../../tests/browser/portal.test.mjs");
        for procedure in (1..).map_while(|code| Procedure::try_from(code).ok()) {
            let rows = Vec::from_iter(FORMS.iter().filter(|it| it.procedure == procedure));
            assert_eq!(rows.len(), 1, "{procedure:?}");
            assert!(
                samples.contains(&format!(", {:?}, {{", rows[0].path)),
                "{procedure:?}"
            );
        }
    }
}
