//! The columns of lists of persons. The screen, the printout and the download share them.

use banyan_domain::PersonField;
use banyan_domain::units::PlaceOf;
use banyan_reports::{
    Households, STAY_COLUMNS, Seat, StayColumn, UnitNames, host_text, stay_recorded_on,
};
use banyan_wire::v1::{self, Relation};
use maud::{Html, html};

use super::frame::measure;
use crate::{Page, person, ui};

/// What a row is made from.
pub(super) struct Entry<'a> {
    pub(super) person: &'a v1::PersonVersion,
    pub(super) data: &'a v1::PersonData,
    pub(super) missing: &'a [String],
    pub(super) stay: Option<&'a v1::ShortStay>,
    /// The temporary residence for which the person is listed.
    pub(super) term: Option<&'a v1::Stay>,
    pub(super) households: &'a Households,
}

/// A message key and the text of a cell.
#[derive(Clone, Copy)]
pub(super) struct Column(pub(super) &'static str, fn(&Page, &Entry<'_>) -> String);

const NAME: Column = Column("field.name", |_, it| match it.passport() {
    Some(passport) => passport.name.clone(),
    None => person::name(it.person),
});
const PIN: Column = Column("field.pin", |page, it| match it.passport() {
    Some(passport) => page.tf(
        "report.passport",
        &[&passport.number, &page.country(&passport.country)],
    ),
    None => person::number(it.person),
});
const BIRTH_DATE: Column = Column("field.birth_date", |_, it| match it.passport() {
    Some(passport) => ui::date(passport.birth_date.as_ref()),
    None => person::birth_date(it.person),
});
const SEX: Column = Column("field.sex", |page, it| {
    person::word(page, it.data.sex().as_str_name())
});
/// Every list begins with these.
pub(super) const IDENTITY: [Column; 4] = [NAME, PIN, BIRTH_DATE, SEX];
pub(super) const HOME: Column = Column("field.permanent_residence", |page, it| {
    let note = match it.person.life_status() {
        _ if !it.person.withheld.is_empty() => "",
        status @ v1::LifeStatus::Missing => page.t(status.as_str_name()),
        _ if it.data.permanent_residence.is_none() => page.t("report.no_home"),
        _ => "",
    };
    ui::join(" · ", [&*page.home(it.person), note])
});
pub(super) const NUMBER: Column = Column("field.household_number", |_, it| it.household().number);
pub(super) const HEAD: Column = Column("field.head", |_, it| {
    let household = it.household();
    match household.relation() {
        Relation::Head => person::name(it.person),
        _ => ui::name(household.head.and_then(|head| head.name).as_ref()),
    }
});
pub(super) const RELATION: Column = Column("field.relation", |page, it| {
    let household = it.household();
    let (relation, text) = (household.relation(), &household.relation_text);
    crate::relation::label(page, relation, text, it.data.sex())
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
pub(super) const ABSENCE: Column = Column("field.temporary_absence", absence);
pub(super) const HOST: Column = Column("report.host", |_, it| {
    let of_guest = it.stay.and_then(|stay| stay.host.as_ref());
    host_text(of_guest.or(it.term.and_then(|term| term.host.as_ref())))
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

/// The columns of the list of temporary residents, which the command line exports too.
pub(super) fn of_temporary_residents() -> [Column; STAY_COLUMNS.len()] {
    STAY_COLUMNS.map(|(column, _)| match column {
        StayColumn::Name => NAME,
        StayColumn::Pin => PIN,
        StayColumn::BirthDate => BIRTH_DATE,
        StayColumn::Sex => SEX,
        StayColumn::Address => Column("report.stay_address", |page, it| {
            let place = it.term.and_then(|term| term.place.as_ref());
            page.dated_place(place, it.term.and_then(stay_recorded_on))
        }),
        StayColumn::From => Column("report.stay_from", |_, it| {
            ui::date(it.term.and_then(|term| term.since.as_ref()))
        }),
        StayColumn::Until => Column("report.stay_until", |_, it| {
            ui::date(it.term.and_then(|term| term.until.as_ref()))
        }),
        StayColumn::Host => HOST,
        StayColumn::Home => HOME,
    })
}

fn absence(page: &Page, entry: &Entry<'_>) -> String {
    let Some(stay) = &entry.data.temporary_absence else {
        return page.t("report.not_in_force").to_owned();
    };
    let order = |it: v1::Date| (it.year, it.month, it.day);
    let is_over = stay.until.is_some_and(|it| order(it) < order(page.today()));
    let period = person::period(page, stay.from.as_ref(), stay.until.as_ref());
    ui::join(
        " · ",
        [
            &*page.place_of(
                entry.person,
                PlaceOf::Field(PersonField::TemporaryAbsence),
                stay.place.as_ref(),
            ),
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
    fn household(&self) -> v1::Household {
        self.households.of(self.person).unwrap_or_default()
    }

    /// Set for a guest who has no record.
    fn passport(&self) -> Option<&v1::Passport> {
        self.stay?.passport.as_ref()
    }

    pub(super) fn row(&self, page: &Page, columns: &[Column], units: &UnitNames) -> (Seat, Row) {
        let visit = self.stay.filter(|it| it.passport.is_some());
        let is_readable = visit.is_none() && self.person.withheld.is_empty();
        let row = Row {
            cells: columns.iter().map(|it| it.1(page, self)).collect(),
            record: is_readable.then_some(self.person.person_id),
            visit: visit.map(|it| it.stay),
            has_household: Households::id_of(self.person) != 0,
        };
        let seat = Seat::of(self.person, &self.household(), self.term, units);
        (seat, row)
    }
}

pub(super) struct Row {
    pub(super) cells: Vec<String>,
    /// Set if the user may open it.
    record: Option<u64>,
    /// The number of the stay of a guest who has no record.
    visit: Option<u64>,
    has_household: bool,
}

pub(super) fn heads(columns: &[Column]) -> Vec<&'static str> {
    columns.iter().map(|it| it.0).collect()
}

/// Numbers the rows from `seen + 1`.
pub(super) fn table(page: &Page, columns: &[Column], rows: &[(Seat, Row)], seen: usize) -> Html {
    let keys = heads(columns);
    let link = |key: &str, row: &Row| match key {
        "field.name" => row.record.map(ui::person_path),
        "field.head" if row.has_household => {
            Some(format!("/console/lists/household/{}", row.record?))
        }
        _ => None,
    };
    let rows = html! {
        @for (number, (_, row)) in (seen + 1..).zip(rows) {
            tr {
                td { (number) }
                @for (key, cell) in keys.iter().zip(&row.cells) {
                    td {
                        @if let Some(path) = link(key, row).filter(|_| !cell.is_empty()) { a href=(path) { (cell) } } @else { (cell) }
                        @if *key == NIGHTS.0 { (stay_actions(page, row)) }
                    }
                }
            }
        }
    };
    let heads = Vec::from_iter(["report.row"].iter().chain(&keys).map(|key| page.t(key)));
    html! { .report-list { (ui::table(page.t("report.lists"), &heads, rows)) } }
}

/// The host ward may not open a guest's record, so the forms get the number instead.
fn stay_actions(page: &Page, row: &Row) -> Html {
    html! {
        form.stay-actions.no-print method="post" {
            @if let Some(stay) = row.visit { (ui::hidden("stay", &stay.to_string())) } @else { (ui::hidden("pin", &row.cells[1])) }
            button formaction="/console/counter/amend-short-stay" { (page.t("command.AmendStay")) }
            button formaction="/console/counter/withdraw-short-stay" { (page.t("command.WithdrawStay")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn temporary_residents_have_the_headings_of_the_command_lines_export() {
        let shown = of_temporary_residents().map(|it| Language::Vietnamese.t(it.0));
        assert_eq!(shown, STAY_COLUMNS.map(|(_, heading)| heading));
    }
}
