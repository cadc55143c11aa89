//! The columns of lists of persons. The screen, the printout and the download share them.

use banyan_domain::PersonField;
use banyan_domain::units::PlaceOf;
use banyan_reports::Households;
use banyan_wire::v1::{self, Relation};
use maud::{Markup, html};

use super::frame::measure;
use crate::{Page, person, ui};

/// What a row is made from.
pub(super) struct Entry<'a> {
    pub(super) person: &'a v1::PersonVersion,
    pub(super) data: &'a v1::PersonData,
    pub(super) missing: &'a [String],
    pub(super) stay: Option<&'a v1::ShortStay>,
    pub(super) households: &'a Households,
}

/// A message key and the text of a cell.
pub(super) struct Column(pub(super) &'static str, fn(&Page, &Entry<'_>) -> String);

/// Every list begins with these.
static IDENTITY: [Column; 4] = [
    Column("field.name", |_, it| person::name(it.person)),
    Column("field.pin", |_, it| person::number(it.person)),
    Column("field.birth_date", |_, it| person::birth_date(it.person)),
    Column("field.sex", |page, it| {
        person::word(page, it.data.sex().as_str_name())
    }),
];
pub(super) const HOME: Column = Column("field.permanent_residence", |page, it| {
    let note = match it.person.life_status() {
        _ if !it.person.withheld.is_empty() => "",
        status @ v1::LifeStatus::Missing => page.t(status.as_str_name()),
        _ if it.data.permanent_residence.is_none() => page.t("report.no_home"),
        _ => "",
    };
    ui::join(" · ", [&*page.home(it.person), note])
});
pub(super) const HEAD: Column = Column("field.head", |_, it| it.membership().2);
pub(super) const RELATION: Column = Column("field.relation", |page, it| {
    let (relation, text, _) = it.membership();
    crate::relation::label(page, relation, &text, it.data.sex())
});
pub(super) const STATUS: Column =
    Column("field.status", |page, it| match it.person.life_status() {
        status if status != v1::LifeStatus::Voided && person::is_closed(it.person) => {
            page.t("report.merged").to_owned()
        }
        status => person::word(page, status.as_str_name()),
    });
pub(super) const MISSING: Column = Column("report.missing", |page, it| {
    ui::join("; ", it.missing.iter().map(|item| measure(page, item)))
});
pub(super) const FINDINGS: Column = Column("field.findings", |page, it| {
    ui::join(
        "; ",
        it.person
            .findings
            .iter()
            .map(|it| person::finding_text(page, it)),
    )
});
pub(super) const TEMPORARY: Column = Column("field.temporary_residence", |page, it| {
    stay(
        page,
        it,
        PersonField::TemporaryResidence,
        it.data.temporary_residence.as_ref(),
    )
});
pub(super) const ABSENCE: Column = Column("field.temporary_absence", |page, it| {
    stay(
        page,
        it,
        PersonField::TemporaryAbsence,
        it.data.temporary_absence.as_ref(),
    )
});
pub(super) const LODGING: Column = Column("report.lodging", |page, it| {
    it.stay
        .map(|it| page.dated_place(it.place.as_ref(), it.from))
        .unwrap_or_default()
});
pub(super) const NIGHTS: Column = Column("report.period", |page, it| {
    let Some(stay) = it.stay else {
        return String::new();
    };
    let late = if stay.late { page.t("report.late") } else { "" };
    ui::join(
        " · ",
        [
            &*person::period(page, stay.from.as_ref(), stay.until.as_ref()),
            late,
        ],
    )
});

/// A host ward can read a temporary residence only while it is in force.
fn stay(
    page: &Page,
    entry: &Entry<'_>,
    field: PersonField,
    stay: Option<&v1::TemporaryStay>,
) -> String {
    let Some(stay) = stay else {
        return page.t("report.not_in_force").to_owned();
    };
    let order = |it: v1::Date| (it.year, it.month, it.day);
    let is_over = stay.until.is_some_and(|it| order(it) < order(page.today()));
    let period = person::period(page, stay.from.as_ref(), stay.until.as_ref());
    ui::join(
        " · ",
        [
            &*page.place_of(entry.person, PlaceOf::Field(field), stay.place.as_ref()),
            &period,
            if is_over {
                page.t("report.not_in_force")
            } else {
                ""
            },
        ],
    )
}

impl Entry<'_> {
    /// The relation to the head, its wording and the head's name.
    fn membership(&self) -> (Relation, String, String) {
        let it = self.households.of(self.person).unwrap_or_default();
        let head = match it.relation() {
            Relation::Head => person::name(self.person),
            _ => ui::name(it.head.as_ref().and_then(|it| it.name.as_ref())),
        };
        (it.relation(), it.relation_text, head)
    }

    pub(super) fn row(&self, page: &Page, columns: &[Column]) -> Row {
        let (relation, household) = (self.membership().0, Households::id_of(self.person));
        let unlinked = self.data.household.as_ref().filter(|_| household == 0);
        Row {
            ward: self
                .data
                .permanent_residence
                .as_ref()
                .map(|it| it.ward.clone()),
            household: (household, unlinked.map(|it| it.number.clone())),
            rank: [relation != Relation::Head, relation != Relation::Spouse],
            born: self.data.birth_date.map(|it| (it.year, it.month, it.day)),
            cells: IDENTITY
                .iter()
                .chain(columns)
                .map(|it| it.1(page, self))
                .collect(),
            record: self
                .person
                .withheld
                .is_empty()
                .then_some(self.person.person_id),
        }
    }
}

/// Sorts by ward and household; then head, spouse and the others by age.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Row {
    ward: Option<String>,
    household: (u64, Option<String>),
    rank: [bool; 2],
    born: Option<(u32, u32, u32)>,
    pub(super) cells: Vec<String>,
    /// Set if the user may open it.
    record: Option<u64>,
}

pub(super) fn heads(columns: &[Column]) -> Vec<&'static str> {
    IDENTITY.iter().chain(columns).map(|it| it.0).collect()
}

/// Numbers the rows from `seen + 1`.
pub(super) fn table(page: &Page, columns: &[Column], rows: &[Row], seen: usize) -> Markup {
    let keys = heads(columns);
    let link = |key: &str, row: &Row| match key {
        "field.name" => row.record.map(ui::person_path),
        "field.head" if row.household.0 != 0 => {
            Some(format!("/console/lists/household/{}", row.record?))
        }
        _ => None,
    };
    let rows = html! {
        @for (number, row) in (seen + 1..).zip(rows) {
            tr {
                td { (number) }
                @for (key, cell) in keys.iter().zip(&row.cells) {
                    td {
                        @if let Some(path) = link(key, row).filter(|_| !cell.is_empty()) { a href=(path) { (cell) } } @else { (cell) }
                        @if *key == NIGHTS.0 { (stay_actions(page, &row.cells[1])) }
                    }
                }
            }
        }
    };
    let heads = Vec::from_iter(["report.row"].iter().chain(&keys).map(|key| page.t(key)));
    html! { .report-list { (ui::table(page.t("report.lists"), &heads, rows)) } }
}

/// The host ward may not open a guest's record, so the forms get the number instead.
fn stay_actions(page: &Page, pin: &str) -> Markup {
    html! {
        form.stay-actions.no-print method="post" {
            (ui::hidden("pin", pin))
            button formaction="/console/counter/amend-short-stay" { (page.t("command.AmendStay")) }
            button formaction="/console/counter/withdraw-short-stay" { (page.t("command.WithdrawStay")) }
        }
    }
}
