//! The persons whom a residence form is about, as one sentence and one table.

use std::collections::BTreeSet;

use banyan_domain::engine::Feature;
use banyan_wire::v1::{self, Relation, command::Kind};
use maud::{Html, html};

use crate::{Page, person, relation, ui};

pub(super) struct Family {
    sentence: String,
    rows: Vec<Row>,
}

struct Row {
    /// 0 if the record could not be read.
    person_id: u64,
    name: String,
    pin: String,
    birth_date: String,
    /// Empty for a temporary residence.
    relation: String,
}

impl Family {
    /// `None` if the command concerns no household, and at most one temporary resident.
    pub(super) async fn of(
        page: &Page,
        command: &v1::Command,
        effects: &v1::Effects,
    ) -> Option<Self> {
        if let Some(household) = effects.households.iter().find(|it| !it.members.is_empty()) {
            return Some(Self::of_household(page, household));
        }
        let (sentence, persons) = match command.kind.as_ref()? {
            Kind::RequestMove(request) => requested(page, request, effects.move_waits)?,
            Kind::EndStay(end) if !end.others.is_empty() => {
                let pins = std::iter::once(&end.pin).chain(&end.others);
                let persons = pins.map(|pin| v1::Newcomer {
                    pin: pin.clone(),
                    ..Default::default()
                });
                (
                    page.t("effects.stays_end").to_owned(),
                    Vec::from_iter(persons),
                )
            }
            _ => return None,
        };
        // Without a table, the review lists the form's answers.
        let pins = persons.iter().map(|it| it.pin.clone()).collect();
        let records = person::read_all(page, pins).await.ok()?;
        let row = |named: &v1::Newcomer| {
            let record = records.get(&named.pin);
            let sex = record.map_or(v1::Sex::Unspecified, person::sex);
            Row {
                person_id: record.map_or(0, |it| it.person_id),
                name: record.map(person::name).unwrap_or_default(),
                pin: named.pin.clone(),
                birth_date: record.map(person::birth_date).unwrap_or_default(),
                relation: relation::label(page, named.relation(), &named.relation_text, sex),
            }
        };
        let rows = persons.iter().map(row).collect();
        Some(Self { sentence, rows })
    }

    /// Shows the relations and the number that the dry run has derived.
    fn of_household(page: &Page, household: &v1::HouseholdEffect) -> Self {
        let number = match household.number.as_str() {
            "" if !page.service().enables(Feature::HouseholdNumbers) => String::new(),
            "" => page.t("effects.no_number").to_owned(),
            number => page.tf("effects.number", &[&number]),
        };
        let (head, place) = (
            ui::name(household.head.as_ref()),
            page.place(household.place.as_ref()),
        );
        let row = |member: &v1::MemberEffect| Row {
            person_id: member.person_id,
            name: ui::name(member.name.as_ref()),
            pin: member.pin.clone(),
            birth_date: ui::date(member.birth_date.as_ref()),
            relation: relation::label(page, member.relation(), &member.relation_text, member.sex()),
        };
        Self {
            sentence: ui::join(
                " ",
                [page.tf("effects.registered", &[&head, &place]), number],
            ),
            rows: household.members.iter().map(row).collect(),
        }
    }

    pub(super) fn persons(&self) -> BTreeSet<u64> {
        self.rows.iter().map(|row| row.person_id).collect()
    }

    pub(super) fn render(&self, page: &Page) -> Html {
        let has_relations = self.rows.iter().any(|row| !row.relation.is_empty());
        let mut heads = vec!["field.name", "field.pin", "field.birth_date"];
        heads.extend(has_relations.then_some("field.relation"));
        let heads = Vec::from_iter(heads.into_iter().map(|key| page.t(key)));
        let rows = html! {
            @for row in &self.rows {
                tr {
                    td { (row.name) } td { (row.pin) } td { (row.birth_date) }
                    @if has_relations { td { (row.relation) } }
                }
            }
        };
        html! {
            h2 { (page.t("effects.persons")) }
            p { (self.sentence) }
            (ui::table(page.t("effects.persons"), &heads, rows))
        }
    }
}

/// The sentence and the persons of a request that `waits` for another area, or is for a stay.
fn requested(
    page: &Page,
    request: &v1::RequestMove,
    waits: bool,
) -> Option<(String, Vec<v1::Newcomer>)> {
    let mut persons = request.members.clone();
    let sentence = match &request.until {
        Some(_) if persons.len() == 1 => return None,
        Some(_) if waits => page.t("effects.stays_requested").to_owned(),
        Some(until) => {
            let place = page.place(request.place.as_ref());
            page.tf("effects.stays", &[&place, &ui::date(Some(until))])
        }
        None => {
            if request.other_pin.is_empty() {
                persons.first_mut()?.set_relation(Relation::Head);
            }
            page.t("effects.requested").to_owned()
        }
    };
    Some((sentence, persons))
}
