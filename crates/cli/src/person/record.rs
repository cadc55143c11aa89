//! A person's record as people read it on a terminal.

pub(crate) mod effects;
pub(crate) mod outbox;
pub(crate) mod residence;
mod revision;

use banyan_domain::{CalendarDate, FIELDS, PersonField, Section, Timestamp};
use banyan_wire::person::{Entry, Slot, date_to_wire, slot};
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::moment;
use crate::shell::output::{bare_table, card_table, table, text_of};
use crate::units::names::Named;
use banyan_wire::json::{date, full_name, word};

/// One version with all its items, and where it comes from.
pub(crate) fn card(person: &v1::PersonVersion, units: &Named) -> String {
    let mut rows = items(person, units);
    rows.row("version", &person.version.to_string());
    rows.row(
        "  true since",
        &person.since.as_ref().map(date).unwrap_or_default(),
    );
    if let Some(provenance) = &person.provenance {
        rows.row("changed", &changed(provenance));
    }
    for finding in &person.findings {
        rows.row("finding", &format!("{} in {}", finding.code, finding.field));
    }
    if !person.withheld.is_empty() {
        rows.row("withheld from you", &person.withheld.join(", "));
    }
    rows.text()
}

/// The fields that a purpose released, and the results of its yes/no checks.
pub(crate) fn released(
    person: &v1::PersonVersion,
    response: &v1::QueryPersonResponse,
    units: &Named,
) -> String {
    let mut rows = items(person, units);
    if let Some(date) = &response.death_date {
        rows.row("died", &banyan_wire::json::date(date));
    }
    if response.replaced {
        rows.row(
            "REPLACED",
            "the PIN that you gave is no longer this person's",
        );
    }
    let card = word(response.card().as_str_name(), "CARD_VALIDITY_");
    rows.row("card", &card.replace('_', " "));
    let (undecided, wrong): (Vec<_>, Vec<_>) =
        (response.mismatched.iter().cloned()).partition(|it| response.under_review.contains(it));
    let mut doubted = response.under_review.clone();
    doubted.retain(|it| !undecided.contains(it));
    rows.row("matches", &response.matched.join(", "));
    rows.row("does not match", &wrong.join(", "));
    rows.row("cannot be decided", &undecided.join(", "));
    rows.row("UNDER REVIEW", &doubted.join(", "));
    rows.text()
}

/// An item that two versions do not have alike, as a card shows it. What only one of them has is empty in the other.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Change {
    item: String,
    before: String,
    after: String,
}

/// What differs between two versions of a record, in the order of a card. Of what a record can have several of, such as links, only those that differ are told.
pub(crate) fn difference(
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
    units: &Named,
) -> Vec<Change> {
    let (before, after) = (items(before, units).rows, items(after, units).rows);
    let mut labels: Vec<&str> = Vec::new();
    for (label, _) in before.iter().chain(&after) {
        if !labels.contains(&label.as_str()) {
            labels.push(label);
        }
    }
    let only_in = |these: &[(String, String)], those: &[(String, String)], label: &str| {
        // Links keep their positions, and two of them can read the same.
        let mut there = those.iter().filter(|row| row.0 == label);
        let here = these
            .iter()
            .filter(|row| row.0 == label && there.next() != Some(row));
        let values: Vec<&str> = here.map(|(_, value)| value.as_str()).collect();
        values.join("\n")
    };
    let changes = labels.into_iter().map(|label| Change {
        item: label.to_owned(),
        before: only_in(&before, &after, label),
        after: only_in(&after, &before, label),
    });
    changes
        .filter(|change| change.before != change.after)
        .collect()
}

/// Two versions side by side, where they differ.
pub(crate) fn side_by_side(changes: &[Change], versions: [u32; 2]) -> String {
    let [before, after] = versions.map(|version| format!("version {version}"));
    let mut table = table(["item", &before, &after]);
    for change in changes {
        table.add_row([&change.item, &change.before, &change.after]);
    }
    text_of(&table)
}

/// What a version says of the person.
fn items<'a>(person: &v1::PersonVersion, units: &'a Named) -> Rows<'a> {
    let mut rows = Rows::new(units);
    rows.row("number (PIN)", &called(person));
    if let Some(data) = person.shown_data() {
        field_rows(&mut rows, data, person.marriage_ended());
    }
    let inferred = Vec::from_iter(person.inferred.iter().map(|it| label(it)));
    rows.row("only inferred", &inferred.join(", "));
    rows.row(
        "life status",
        &word(person.life_status().as_str_name(), "LIFE_STATUS_"),
    );
    if let Some(death) = &person.death {
        rows.row(
            &word(death.kind().as_str_name(), "DEATH_KIND_"),
            &death.date.as_ref().map(date).unwrap_or_default(),
        );
        rows.past_place("  there", death.place.as_ref());
    }
    for link in &person.links {
        let (tie, text) = linked(link);
        rows.row(&tie, &text);
    }
    if let Some(residence) = &person.residence {
        let since = residence.since.as_ref().map(date).unwrap_or_default();
        if residence.household_id == 0 {
            let how = word(residence.ended_by().as_str_name(), "RESIDENCE_ENDING_");
            let how = how.replace('_', " ");
            rows.row("registered nowhere", &format!("since {since} ({how})"));
        } else {
            let household = residence.household_id;
            // Nodes before 0.4 show it only by the form's household.
            let has_form = person.data.iter().any(|data| data.household.is_some());
            let text = match residence.from_forms || has_form {
                true => format!("in household {household}, according to forms"),
                false => format!("since {since} in household {household}"),
            };
            rows.row("registered", &text);
        }
    }
    rows.row("acts as", &person.officer);
    rows.row(
        "open request",
        &revision::request(person).unwrap_or_default(),
    );
    rows
}

/// The places of a version, each with the date that the node gave, or else with that of the
/// document in `history` that introduced it.
pub(crate) fn places(
    person: &v1::PersonVersion,
    history: &[v1::PersonVersion],
) -> impl Iterator<Item = (v1::Place, Option<v1::Date>)> {
    places_of(person).map(|(field, place)| {
        if let Some(date) = person.place_dates.iter().find(|it| it.field == field) {
            return (place, date.written);
        }
        let has = |version: &&v1::PersonVersion| places_of(version).any(|it| it.1 == place);
        let earlier = history
            .iter()
            .rev()
            .filter(|it| it.version <= person.version);
        let first = earlier.skip_while(|it| !has(it)).take_while(has).last();
        let day = first
            .and_then(|first| first.provenance.as_ref())
            .map(written);
        (place, day)
    })
}

/// The date of the source document, or of the entry if the document has none.
fn written(source: &v1::Provenance) -> v1::Date {
    let issued = source
        .document
        .as_ref()
        .and_then(|document| document.issued);
    issued.unwrap_or_else(|| date_to_wire(CalendarDate::in_viet_nam(Timestamp(source.time_ms))))
}

fn places_of(person: &v1::PersonVersion) -> impl Iterator<Item = (&'static str, v1::Place)> {
    let mut data = person.data.clone().unwrap_or_default();
    let earlier = data.temporary_residence.iter().flat_map(|it| &it.earlier);
    let earlier = Vec::from_iter(earlier.map(|term| ("earlier_stay", term.place.clone())));
    let places = FIELDS
        .iter()
        .map(move |info| match slot(&mut data, info.field) {
            Slot::Place(place) => place.take(),
            Slot::Stay(stay) => stay.take()?.place,
            _ => None,
        });
    let death = person.death.iter().map(|death| death.place.clone());
    let fields = FIELDS.iter().map(|it| it.name).chain(["death"]);
    fields
        .zip(places.chain(death))
        .chain(earlier)
        .chain([("current_address", person.known_address().cloned())])
        .filter_map(|(field, place)| Some((field, place?)))
}

fn field_rows(rows: &mut Rows<'_>, mut data: v1::PersonData, marriage_ended: v1::LinkEnding) {
    use Section::{Family, Origin, Personal, Residence};
    let sections = [Personal, Origin, Residence, Family];
    for info in sections.into_iter().flat_map(Section::fields) {
        let title = &label(info.name);
        match slot(&mut data, info.field) {
            status if info.field == PersonField::MaritalStatus => match marriage_ended {
                v1::LinkEnding::Death => rows.row(title, "widowed"),
                v1::LinkEnding::Divorce => rows.row(title, "divorced"),
                v1::LinkEnding::Remarriage => rows.row(title, "marriage ended"),
                _ => rows.row(title, &status.text().replace('_', " ")),
            },
            choice @ Slot::Choice(..) => rows.row(title, &choice.text().replace('_', " ")),
            Slot::Code(code, list) => rows.row(title, &list.describe(code)),
            Slot::Place(place) if info.section == Residence => rows.place(title, place.as_ref()),
            Slot::Place(place) => rows.past_place(title, place.as_ref()),
            Slot::Stay(Some(stay)) => {
                let is_away = info.field == PersonField::TemporaryAbsence;
                let period = if is_away {
                    "  away from, until"
                } else {
                    "  from, until"
                };
                for stay in stay.earlier.iter().chain([&*stay]) {
                    rows.place(title, stay.place.as_ref());
                    rows.row(period, &term(stay));
                    rows.row("  host", stay.host.as_ref().map_or("", |host| &host.name));
                }
            }
            Slot::Relative(relative) => rows.related(title, relative.as_ref()),
            Slot::Household(Some(household)) => household_rows(rows, household),
            Slot::Contact(_) => {
                for entry in Entry::of(info) {
                    rows.row(&label(entry.part), &entry.slot(&mut data).text());
                }
            }
            other => rows.row(title, &other.text()),
        }
    }
}

/// The label of a field. `person history --compare --json` prints these, so they do not change.
pub(crate) fn label(name: &str) -> String {
    let label = match name {
        "birth_date" => "born",
        "birth_place" => "born at",
        "birth_registration_place" => "birth registered",
        "cmnd" => "old card (CMND)",
        "current_residence" => "lives at",
        "email" => "e-mail",
        "nationalities" => "nationality",
        "other_name" => "also called",
        "temporary_absence" => "temporarily absent, at",
        name => name,
    };
    label.replace('_', " ")
}

/// From when until when somebody stays or is away, and why.
fn term(stay: &v1::TemporaryStay) -> String {
    let days = [stay.from.as_ref(), stay.until.as_ref()];
    let [from, until] = days.map(|day| day.map_or_else(|| "?".to_owned(), date));
    let case = word(stay.absence().as_str_name(), "ABSENCE_CASE_");
    let case = if case.is_empty() {
        case
    } else {
        format!(" ({})", case.replace('_', " "))
    };
    format!("{from}, {until}{case}")
}

fn household_rows(rows: &mut Rows<'_>, household: &v1::Household) {
    rows.row("household", &household.number);
    let relation = word(household.relation().as_str_name(), "RELATION_").replace('_', " ");
    let words = &household.relation_text;
    rows.row(
        "relation to head",
        if words.is_empty() { &relation } else { words },
    );
    rows.related("head of household", household.head.as_ref());
    for member in &household.members {
        rows.related("member", Some(member));
    }
}

/// By what a person is called up: the number, or the record as long as there is none.
pub(crate) fn called(person: &v1::PersonVersion) -> String {
    if person.pin.is_empty() {
        format!("none yet: R{}", person.person_id)
    } else {
        person.pin.clone()
    }
}

/// Persons, one line each.
pub(crate) fn list(persons: &[v1::PersonVersion]) -> String {
    list_with(
        persons,
        "version",
        persons.iter().map(|person| person.version.to_string()),
    )
}

/// The same with another last column.
pub(crate) fn list_with(
    persons: &[v1::PersonVersion],
    header: &str,
    column: impl Iterator<Item = String>,
) -> String {
    let mut table = bare_table();
    table.set_header(IDENTITY.into_iter().chain([header]).collect::<Vec<_>>());
    for (person, last) in persons.iter().zip(column) {
        table.add_row(
            identity(person)
                .into_iter()
                .chain([last])
                .collect::<Vec<_>>(),
        );
    }
    text_of(&table)
}

/// The headings of the cells of [`identity`].
pub(crate) const IDENTITY: [&str; 5] = ["number (PIN)", "name", "born", "sex", "status"];

/// The cells that describe a person in a list.
pub(crate) fn identity(person: &v1::PersonVersion) -> [String; 5] {
    let data = person.data.as_ref();
    [
        called(person),
        data.and_then(|data| data.name.as_ref())
            .map(full_name)
            .unwrap_or_default(),
        data.and_then(|data| data.birth_date.as_ref())
            .map(date)
            .unwrap_or_default(),
        data.map(|data| word(data.sex().as_str_name(), "SEX_"))
            .unwrap_or_default(),
        word(person.life_status().as_str_name(), "LIFE_STATUS_"),
    ]
}

/// Versions of one record, one line each.
pub(crate) fn history(history: &v1::GetHistoryResponse) -> String {
    let versions = &history.versions;
    let mut table = table([
        "version",
        "when (Viet Nam)",
        "what",
        "by",
        "office",
        "document",
        "name then",
        "why",
    ]);
    for version in versions {
        let provenance = version.provenance.clone().unwrap_or_default();
        let document = provenance
            .document
            .as_ref()
            .map(|document| document.number.clone());
        let basis = word(provenance.legal_basis().as_str_name(), "LEGAL_BASIS_").replace('_', " ");
        let why = match provenance.reason.as_str() {
            "" => basis,
            reason => format!("{basis}: {reason}"),
        };
        table.add_row([
            version.version.to_string(),
            when(&provenance),
            provenance.command + &revision::remarks(version, &history.relations),
            provenance.principal,
            provenance.office,
            document.unwrap_or_default(),
            version
                .data
                .as_ref()
                .and_then(|data| data.name.as_ref())
                .map(full_name)
                .unwrap_or_default(),
            why,
        ]);
    }
    let open = versions.last().and_then(revision::request);
    text_of(&table)
        + &open
            .map(|it| format!("\n\nOpen request: {it}."))
            .unwrap_or_default()
}

/// What another person is or was to this one, and who it is.
pub(crate) fn linked(link: &v1::Link) -> (String, String) {
    let tie = word(link.tie().as_str_name(), "TIE_").replace('_', " ");
    let since = link.since.as_ref().map(date).unwrap_or_default();
    // A closed record is called up by its own key, for its number leads to this one.
    let is_closed = link.tie() == v1::Tie::ClosedRecord;
    let whose = match link.pin.as_str() {
        pin if is_closed && !pin.is_empty() => format!("R{}, PIN {pin}", link.person_id),
        "" if link.person_id == 0 => "the new record".to_owned(),
        "" => format!("R{}", link.person_id),
        pin => format!("PIN {pin}"),
    };
    let mut text = match link.from_forms {
        true => format!("{whose}, according to forms"),
        false => format!("{whose}, since {since}"),
    };
    if let Some(end) = &link.ended {
        let how = word(end.how().as_str_name(), "LINK_ENDING_");
        let until = end.date.as_ref().map(date).unwrap_or_default();
        text += &match end.how() {
            v1::LinkEnding::Corrected if !link.from_forms => format!(", taken back on {until}"),
            v1::LinkEnding::Moved if link.tie() == v1::Tie::MayBeSame => {
                format!(", until {until} (records merged)")
            }
            v1::LinkEnding::Moved => {
                format!(", until {until} (link transferred to another record)")
            }
            _ => format!(", until {until} ({how})"),
        };
    }
    (format!("link: {tie}"), text)
}

fn when(provenance: &v1::Provenance) -> String {
    let decided = moment::local(provenance.time_ms);
    match provenance.intake_ms {
        0 => decided,
        intake => format!("{decided} (queued {})", moment::local(intake)),
    }
}

fn changed(provenance: &v1::Provenance) -> String {
    format!(
        "{} by {} at office {} ({}), position {}",
        when(provenance),
        provenance.principal,
        provenance.office,
        provenance.command,
        provenance.position
    )
}

/// Rows of a card; empty values are left out.
struct Rows<'a> {
    rows: Vec<(String, String)>,
    units: &'a Named,
}

impl<'a> Rows<'a> {
    fn new(units: &'a Named) -> Self {
        let rows = Vec::new();
        Self { rows, units }
    }

    fn text(&self) -> String {
        let mut table = card_table();
        for (label, value) in &self.rows {
            table.add_row([label, value]);
        }
        text_of(&table)
    }

    fn row(&mut self, label: &str, value: &str) {
        if !value.is_empty() {
            self.rows.push((label.to_owned(), value.to_owned()));
        }
    }

    fn place(&mut self, label: &str, place: Option<&v1::Place>) {
        if let Some(place) = place {
            let told = self.units.describe(place);
            self.row(label, &told);
        }
    }

    fn past_place(&mut self, label: &str, place: Option<&v1::Place>) {
        if let Some(place) = place {
            let told = self.units.describe_past(place);
            self.row(label, &told);
        }
    }

    fn related(&mut self, label: &str, person: Option<&v1::RelatedPerson>) {
        let Some(person) = person else { return };
        let mut text = person.name.as_ref().map(full_name).unwrap_or_default();
        for (kind, number) in [("PIN", &person.pin), ("CMND", &person.cmnd)] {
            if !number.is_empty() {
                text.push_str(&format!(", {kind} {number}"));
            }
        }
        if !matches!(person.nationality.as_str(), "" | "VN") {
            text.push_str(&format!(", of {}", person.nationality));
        }
        self.row(label, &text);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_that_a_merge_ended_does_not_say_that_the_person_moved() {
        for (tie, ending) in [
            (v1::Tie::MayBeSame, "(records merged)"),
            (v1::Tie::Spouse, "(link transferred to another record)"),
        ] {
            let mut link = v1::Link::default();
            link.set_tie(tie);
            link.ended
                .get_or_insert_default()
                .set_how(v1::LinkEnding::Moved);
            assert!(linked(&link).1.ends_with(ending));
        }
    }
}
