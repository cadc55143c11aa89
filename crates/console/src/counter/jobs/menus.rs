//! The counter's menu, a record's actions, and the steps that a record is waiting for.

use banyan_domain::{CommandName, FindingCode};
use banyan_wire::v1;
use maud::{Html, html};

use super::{JOBS, Job, Offers, Section};
use crate::{Page, person, ui};

const SECTIONS: [(Section, &str); 6] = [
    (Section::Civil, "counter.civil_status"),
    (Section::Permanent, "counter.permanent"),
    (Section::Temporary, "counter.temporary"),
    (Section::Family, "job.family"),
    (Section::Records, "job.records"),
    (Section::Undo, "job.undo"),
];

fn link(page: &Page, job: &Job, person: Option<u64>) -> Html {
    let title = match job.command {
        CommandName::RegisterBirth if person.is_some() => page.t("job.birth_of_child"),
        _ => page.t(&job.title(page)),
    };
    html! { a href={ "/console/counter/" (job.path) @if let Some(id) = person { "?person=" (id) } } { (title) } }
}

fn items<'a>(
    page: &Page,
    offers: &Offers,
    jobs: impl Iterator<Item = &'a Job>,
    person: Option<u64>,
) -> Html {
    html! {
        @for job in jobs {
            li {
                (link(page, job, person))
                @if let Some(referral) = offers.referral(job.path) { br; small.muted { (page.t(referral)) } }
            }
        }
    }
}

/// The jobs that the caller may start. A ward also sees the mistakes that only a higher office can
/// undo, so that it can refer them.
fn listed(offers: &Offers) -> Vec<&'static Job> {
    let is_referred = |job: &Job| {
        let undoes = matches!(
            job.command,
            CommandName::AnnulDeath | CommandName::PartRecords
        );
        undoes && offers.referral(job.path).is_some()
    };
    Vec::from_iter(
        JOBS.iter()
            .filter(|job| offers.allows(job.path) || is_referred(job)),
    )
}

/// The commonest jobs, in the order of their buttons.
const COMMON: [&str; 5] = ["birth", "household", "stay", "marriage", "death"];

fn buttons(page: &Page, jobs: &[&Job], person: Option<u64>) -> Html {
    let common = COMMON
        .iter()
        .filter_map(|path| jobs.iter().find(|job| job.path == *path));
    html! { @for job in common { li { (link(page, job, person)) } } }
}

fn sections(page: &Page, offers: &Offers, jobs: &[&Job], person: Option<u64>) -> Html {
    html! {
        @for (section, title) in SECTIONS {
            @let links = items(page, offers, jobs.iter().copied().filter(|job| job.section == section), person);
            @if !ui::is_empty(&links) { section.card { h3 { (page.t(title)) } ul.menu { (links) } } }
        }
    }
}

/// Every form for the caller's role.
pub(crate) fn menu(page: &Page) -> Html {
    let offers = &Offers::to_role(page);
    html! { h2 { (page.t("counter.register")) } .grid.jobs { (sections(page, offers, &listed(offers), None)) } }
}

/// The commonest forms as buttons, with the others folded away.
pub(crate) fn short_menu(page: &Page) -> Html {
    let offers = &Offers::to_role(page);
    let (common, rare): (Vec<_>, Vec<_>) = listed(offers)
        .into_iter()
        .partition(|job| COMMON.contains(&job.path));
    html! {
        h2.visually-hidden { (page.t("counter.register")) }
        ul.common-jobs { (buttons(page, &common, None)) }
        details { summary { (page.t("job.others")) } .grid.jobs { (sections(page, offers, &rare, None)) } }
    }
}

/// The jobs on a record: the commonest as buttons, and the others folded away, with the grave ones
/// apart.
pub(crate) fn actions(page: &Page, person: &v1::PersonVersion, offers: &Offers) -> Html {
    let (common, rare): (Vec<_>, Vec<_>) = listed(offers)
        .into_iter()
        .partition(|job| COMMON.contains(&job.path));
    let (grave, routine): (Vec<_>, Vec<_>) = rare.into_iter().partition(|job| job.is_grave());
    let id = person.person_id;
    html! {
        section.record-actions.no-print {
            h2.visually-hidden { (page.t("counter.register")) }
            @if let Some(refusal) = offers.refusal("correct") { p.notice { (page.error_text(&refusal)) } }
            @if !person::is_closed(person) {
                ul.common-jobs {
                    (buttons(page, &common, Some(id)))
                    @if offers.allows("correct") { li { a href={ (ui::person_path(id)) "/correct" } { (page.t("command.CorrectPerson")) } } }
                    li.on-phone { a href="#papers" { (page.t("job.papers")) } }
                }
            }
            @if !routine.is_empty() || !grave.is_empty() {
                details {
                    summary { (page.t("job.others")) }
                    .grid.jobs {
                        (sections(page, offers, &routine, Some(id)))
                        @if !grave.is_empty() { section.card.grave { h3 { (page.t("job.grave")) } ul.menu { (items(page, offers, grave.into_iter(), Some(id))) } } }
                    }
                }
            }
        }
    }
}

/// Says who acts next on a record that waits for a decision, with links to the caller's own steps.
pub(crate) fn next_steps(page: &Page, person: &v1::PersonVersion, offers: &Offers) -> Html {
    let finding = |code: FindingCode| person.findings.iter().find(|it| it.code == code.label());
    let is_blocked = finding(FindingCode::PinMissing).is_some_and(|it| it.field != "pin");
    let steps: [(bool, &str, &[&str]); 4] = [
        (
            person.death.is_none() && page.unsettled_home(person).is_some(),
            "job.unsettled",
            &["household"],
        ),
        (
            person.pin.is_empty() && finding(FindingCode::PersonUnidentified).is_none(),
            if is_blocked {
                "job.pin_blocked"
            } else {
                "job.pin_ready"
            },
            &["allot-pin"],
        ),
        (
            finding(FindingCode::PinReestablishmentDue).is_some(),
            "job.pin_due",
            &["replace-pin"],
        ),
        (
            finding(FindingCode::VoidRequested).is_some(),
            "job.void_waits",
            &["void", "withdraw-void"],
        ),
    ];
    html! {
        @for (_, text, paths) in steps.into_iter().filter(|step| step.0 && !person::is_closed(person)) {
            p.notice.next-step {
                (page.t(text))
                @for job in paths.iter().filter_map(|path| Job::at(path)).filter(|job| offers.allows(job.path)) {
                    " " (link(page, job, Some(person.person_id)))
                }
            }
        }
    }
}
