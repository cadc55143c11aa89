//! Says what an application asks for. Persons are named only from the reader's own record.

use banyan_wire::v1::{self, Procedure, applied_command::Kind};

use super::own::Own;
use crate::counter::guests;
use crate::person::{self, Row};
use crate::{Page, relation, ui};

type Rows = Vec<(&'static str, String)>;

pub(super) async fn describe(page: &Page, own: &mut Own, it: &v1::Application) -> Vec<Row> {
    let filing = it.filing.clone().unwrap_or_default();
    let is_civil = matches!(
        filing.procedure(),
        Procedure::Birth | Procedure::Death | Procedure::Marriage | Procedure::Guests
    );
    if !is_civil {
        // Without this, a child who lives elsewhere is shown by number.
        drop(own.read_children(page).await);
    }
    let mut rows = vec![("portal.applicant", ui::name(it.applicant_name.as_ref()))];
    if let Some(kind) = filing.command.as_ref().and_then(|it| it.kind.as_ref()) {
        rows.extend(of_command(page, own, kind));
    }
    if let Some(household) = &filing.household {
        let relation = relation_label(page, household.relation(), &household.relation_text, "");
        rows.push(("portal.joins", own.name_of(&household.other_pin)));
        rows.push(("field.relation", relation));
    }
    rows.push(("portal.office", page.place(filing.place.as_ref())));
    rows.into_iter()
        .map(|(key, value)| (page.t(key), value))
        .collect()
}

fn relation_label(page: &Page, relation: v1::Relation, text: &str, pin: &str) -> String {
    relation::label(page, relation, text, relation::sex_in_pin(pin))
}

fn of_command(page: &Page, own: &Own, kind: &Kind) -> Rows {
    let names = |pins: Vec<&String>| ui::join("\n", pins.iter().map(|it| own.name_of(it)));
    let member = |pin: &str, relation, text: &str| {
        ui::join(
            " · ",
            [own.name_of(pin), relation_label(page, relation, text, pin)],
        )
    };
    let place = |it: &Option<v1::Place>| page.place(it.as_ref());
    let date = |it: Option<v1::Date>| ui::date(it.as_ref());
    let host =
        |it: &Option<v1::StayHost>| it.as_ref().map(|it| it.name.clone()).unwrap_or_default();
    match kind {
        Kind::RegisterBirth(it) => vec![
            ("counter.child", ui::name(it.name.as_ref())),
            ("field.birth_date", date(it.birth_date)),
            ("field.sex", person::word(page, it.sex().as_str_name())),
            ("field.birth_place", place(&it.birth_place)),
            ("field.mother", person::related(page, &it.mother)),
            ("field.father", person::related(page, &it.father)),
        ],
        Kind::RecordDeath(it) => {
            let death = it.death.clone().unwrap_or_default();
            vec![
                ("apply.deceased", own.name_of(&it.pin)),
                ("job.death_date", date(death.date)),
                ("counter.death_place", place(&death.place)),
            ]
        }
        Kind::RegisterMarriage(it) => vec![("portal.persons", names(vec![&it.pin, &it.other_pin]))],
        Kind::RegisterHousehold(it) => {
            let members = it.members.iter();
            let members = members.map(|it| member(&it.pin, it.relation(), &it.relation_text));
            vec![
                ("field.head", own.name_of(&it.pin)),
                ("counter.other_members", ui::join("\n", members)),
                ("apply.address", place(&it.place)),
                ("counter.first_day", date(it.date)),
            ]
        }
        Kind::JoinHousehold(it) => vec![
            (
                "portal.persons",
                member(&it.pin, it.relation(), &it.relation_text),
            ),
            ("portal.joins", own.name_of(&it.other_pin)),
            ("counter.first_day", date(it.date)),
        ],
        Kind::RequestMove(it) => {
            let members = it.members.iter();
            let members = members.map(|it| member(&it.pin, it.relation(), &it.relation_text));
            vec![
                ("portal.persons", ui::join("\n", members)),
                ("portal.joins", own.name_of(&it.other_pin)),
                ("apply.address", place(&it.place)),
                ("counter.first_day", date(it.date)),
                ("counter.last_day", date(it.until)),
                ("report.host", host(&it.host)),
            ]
        }
        Kind::RegisterStay(it) => vec![
            ("portal.persons", own.name_of(&it.pin)),
            (
                "counter.ground",
                person::word(page, it.absence().as_str_name()),
            ),
            ("apply.address", place(&it.place)),
            ("counter.first_day", date(it.from)),
            ("counter.last_day", date(it.until)),
            ("report.host", host(&it.host)),
        ],
        Kind::EndStay(it) => vec![
            (
                "portal.persons",
                names([&it.pin].into_iter().chain(&it.others).collect()),
            ),
            ("counter.first_day", date(it.from)),
            ("counter.last_day", date(it.last_day)),
        ],
        Kind::NotifyStay(it) => {
            let all = it
                .all_guests()
                .into_iter()
                .map(|guest| match &guest.passport {
                    Some(passport) => {
                        format!("{} · {}", passport.name, guests::paper(page, &guest))
                    }
                    None => own.name_of(&guest.pin),
                });
            vec![
                ("job.guests", ui::join("\n", all)),
                ("job.stay_place", place(&it.place)),
                ("job.arrived", ui::time(it.arrived_ms)),
                ("counter.last_day", date(it.until)),
                ("job.stay_reason", it.reason.clone()),
            ]
        }
    }
}
