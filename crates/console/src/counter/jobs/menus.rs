//! The counter's menu, a record's actions, and the steps that a record is waiting for.

use banyan_domain::{CommandName, FindingCode, Role};
use banyan_wire::v1;
use maud::{Markup, html};

use super::{Facts, JOBS, Job, Section};
use crate::{Page, person, ui};

const SECTIONS: [(Section, &str); 6] = [
    (Section::Civil, "counter.civil_status"),
    (Section::Permanent, "counter.permanent"),
    (Section::Temporary, "counter.temporary"),
    (Section::Family, "job.family"),
    (Section::Records, "job.records"),
    (Section::Undo, "job.undo"),
];

fn link(page: &Page, job: &Job, person: Option<u64>) -> Markup {
    let title = match job.command {
        CommandName::RegisterBirth if person.is_some() => page.t("job.birth_of_child"),
        _ => page.t(&job.title(page)),
    };
    html! { a href={ "/console/counter/" (job.path) @if let Some(id) = person { "?person=" (id) } } { (title) } }
}

fn items<'a>(page: &Page, jobs: impl Iterator<Item = &'a Job>, person: Option<u64>) -> Markup {
    html! {
        @for job in jobs {
            li {
                (link(page, job, person))
                @if let Some(referral) = job.referral(&page.actor().role) { br; small.muted { (page.t(referral)) } }
            }
        }
    }
}

/// A ward also sees the mistakes that only a higher office can undo, so that it can refer them.
fn is_listed(job: &Job, role: &Role) -> bool {
    job.referral(role).is_none()
        || matches!(
            job.command,
            CommandName::AnnulDeath | CommandName::PartRecords
        )
}

/// The commonest jobs, in the order of their buttons.
const COMMON: [&str; 5] = ["birth", "household", "stay", "marriage", "death"];

fn buttons(page: &Page, jobs: &[&Job], person: Option<u64>) -> Markup {
    let common = COMMON
        .iter()
        .filter_map(|path| jobs.iter().find(|job| job.path == *path));
    html! { @for job in common { li { (link(page, job, person)) } } }
}

fn sections(page: &Page, jobs: &[&Job], person: Option<u64>) -> Markup {
    html! {
        @for (section, title) in SECTIONS {
            @let links = items(page, jobs.iter().copied().filter(|job| job.section == section), person);
            @if !links.0.is_empty() { section.card { h3 { (page.t(title)) } ul.menu { (links) } } }
        }
    }
}

fn listed(page: &Page) -> Vec<&'static Job> {
    Vec::from_iter(JOBS.iter().filter(|job| is_listed(job, &page.actor().role)))
}

/// Every form for the caller's role.
pub(crate) fn menu(page: &Page) -> Markup {
    html! { h2 { (page.t("counter.register")) } .grid.jobs { (sections(page, &listed(page), None)) } }
}

/// The commonest forms as buttons, with the others folded away.
pub(crate) fn short_menu(page: &Page) -> Markup {
    let (common, rare): (Vec<_>, Vec<_>) = listed(page)
        .into_iter()
        .partition(|job| COMMON.contains(&job.path));
    html! {
        h2.visually-hidden { (page.t("counter.register")) }
        ul.common-jobs { (buttons(page, &common, None)) }
        details { summary { (page.t("job.others")) } .grid.jobs { (sections(page, &rare, None)) } }
    }
}

fn offered(facts: &Facts<'_>, role: &Role) -> Vec<&'static Job> {
    let is_open = !person::is_closed(facts.person);
    let jobs = JOBS
        .iter()
        .filter(|job| is_open || job.command == CommandName::PartRecords);
    jobs.filter(|job| is_listed(job, role) && (job.fits)(facts))
        .collect()
}

/// The forms that fit a person and the caller's role: the commonest as buttons, and the others
/// folded away, with the grave ones apart.
pub(crate) fn actions(
    page: &Page,
    person: &v1::PersonVersion,
    residence: &v1::PersonResidence,
) -> Markup {
    let facts = Facts {
        person,
        residence,
        today: page.today(),
    };
    let (common, rare): (Vec<_>, Vec<_>) = offered(&facts, &page.actor().role)
        .into_iter()
        .partition(|job| COMMON.contains(&job.path));
    let (grave, routine): (Vec<_>, Vec<_>) = rare.into_iter().partition(|job| job.is_grave());
    let id = person.person_id;
    html! {
        section.record-actions.no-print {
            h2.visually-hidden { (page.t("counter.register")) }
            @if !person::is_closed(person) {
                ul.common-jobs {
                    (buttons(page, &common, Some(id)))
                    li { a href={ (ui::person_path(id)) "/correct" } { (page.t("command.CorrectPerson")) } }
                    li.on-phone { a href="#papers" { (page.t("job.papers")) } }
                }
            }
            @if !routine.is_empty() || !grave.is_empty() {
                details {
                    summary { (page.t("job.others")) }
                    .grid.jobs {
                        (sections(page, &routine, Some(id)))
                        @if !grave.is_empty() { section.card.grave { h3 { (page.t("job.grave")) } ul.menu { (items(page, grave.into_iter(), Some(id))) } } }
                    }
                }
            }
        }
    }
}

/// Says who acts next on a record that waits for a decision, with links to the caller's own steps.
pub(crate) fn next_steps(page: &Page, person: &v1::PersonVersion) -> Markup {
    let facts = Facts {
        person,
        residence: &Default::default(),
        today: page.today(),
    };
    let is_blocked = facts
        .finding(FindingCode::PinMissing)
        .is_some_and(|it| it.field != "pin");
    let steps: [(bool, &str, &[&str]); 4] = [
        (
            person.death.is_none() && page.unsettled_home(person).is_some(),
            "job.unsettled",
            &["household"],
        ),
        (
            facts.awaits_pin(),
            if is_blocked {
                "job.pin_blocked"
            } else {
                "job.pin_ready"
            },
            &["allot-pin"],
        ),
        (
            facts.finding(FindingCode::PinReestablishmentDue).is_some(),
            "job.pin_due",
            &["replace-pin"],
        ),
        (
            facts.is_void_requested(),
            "job.void_waits",
            &["void", "withdraw-void"],
        ),
    ];
    html! {
        @for (_, text, paths) in steps.into_iter().filter(|step| step.0 && !person::is_closed(person)) {
            p.notice.next-step {
                (page.t(text))
                @for job in paths.iter().filter_map(|path| Job::at(path)).filter(|job| job.referral(&page.actor().role).is_none()) {
                    " " (link(page, job, Some(person.person_id)))
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use v1::LifeStatus::{Alive, Deceased, Missing, Voided};

    use super::*;

    #[test]
    fn a_record_offers_only_what_fits_the_person_and_the_role() {
        let (ward, centre) = (Role::parse("registrar", "16681").unwrap(), Role::Centre);
        let date = |year| v1::Date {
            year,
            month: 6,
            day: 1,
        };
        for (born, status, finding, role, present, absent) in [
            (
                2026,
                Alive,
                "",
                ward,
                "join parentage",
                "marriage birth household annul-death",
            ),
            (
                2008,
                Alive,
                "",
                ward,
                "marriage foreign-marriage",
                "divorce name-officer",
            ),
            (
                1990,
                Deceased,
                "",
                ward,
                "annul-death",
                "death marriage stay",
            ),
            (1990, Missing, "", ward, "annul-death death", "marriage"),
            (
                1990,
                Alive,
                "VOID_REQUESTED",
                ward,
                "withdraw-void",
                "void request-void",
            ),
            (1990, Alive, "VOID_REQUESTED", centre, "void", "replace-pin"),
            (
                1990,
                Alive,
                "PIN_REESTABLISHMENT_DUE",
                centre,
                "replace-pin",
                "allot-pin",
            ),
            (
                1990,
                Voided,
                "",
                centre,
                "",
                "death duplicate request-void part",
            ),
        ] {
            let person = &v1::PersonVersion {
                pin: "040090123456".into(),
                life_status: status.into(),
                death: matches!(status, Deceased | Missing).then(Default::default),
                findings: vec![v1::Finding {
                    code: finding.into(),
                    field: String::new(),
                }],
                data: Some(v1::PersonData {
                    birth_date: Some(date(born)),
                    ..Default::default()
                }),
                ..Default::default()
            };
            let jobs = offered(
                &Facts {
                    person,
                    residence: &Default::default(),
                    today: date(2026),
                },
                &role,
            );
            let has = |path: &str| jobs.iter().any(|job| job.path == path);
            assert!(present.split_whitespace().all(has), "{present}");
            assert!(!absent.split_whitespace().any(has), "{absent}");
        }
    }
}
