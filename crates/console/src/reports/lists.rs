//! The lists of persons: one page at a time, whole for printing, or as a file.

use axum::extract::Path;
use banyan_domain::AreaCode;
use banyan_reports::{Export, Format, Households, Seat, UnitNames, Wording, sort_by_household};
use banyan_service::pipeline::erased::spawn_blocking;
use banyan_service::pipeline::long_work::Size;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ErrorDetail, ScanPersonsRequest, StayFilter};
use maud::html;

use super::columns::{
    self, ABSENCE, Column, Entry, FINDINGS, HEAD, HOME, HOST, IDENTITY, LODGING, MISSING, NIGHTS,
    NUMBER, RELATION, Row, STATUS,
};
use super::scan::Scan;
use super::{figures, frame};
use crate::counter::OFFICES;
use crate::download::{self, unwritable};
use crate::filter::{self, Filter, Output};
use crate::form::Field;
use crate::{Failure, Input, Page, Reply, person, ui};

const PAGE_SIZE: u32 = 50;
const HOUSEHOLD: &[Column] = &[NUMBER, HEAD, RELATION, HOME];
/// The choices of temporary residences: the value in the form, its label and its filter.
const STAYS: [(&str, &str, StayFilter); 4] = [
    ("in_force", "report.stays_in_force", StayFilter::Unspecified),
    ("ending", "report.stays_ending", StayFilter::Ending),
    ("lapsed", "report.stays_lapsed", StayFilter::Lapsed),
    ("coming", "report.stays_coming", StayFilter::Coming),
];

/// The name in URLs, the title, the scan's `only` filter and the columns after the identity.
struct List(&'static str, &'static str, &'static str, &'static [Column]);

#[rustfmt::skip]
static LISTS: [List; 11] = [
    List("residents", "report.residents", "", HOUSEHOLD),
    List("temporary", "report.temporary", "temporary", &[]),
    List("absent", "report.absent", "absent", &[ABSENCE, HOME]),
    List("short-stays", "report.short_stays", "short_stays", &[LODGING, HOST, NIGHTS]),
    List("unsettled", "report.unsettled", "unsettled", &[HOME]),
    List("incomplete", "map.incomplete", "incomplete", &[MISSING, HOME]),
    List("findings", "map.with_findings", "findings", &[FINDINGS, HOME]),
    List("duplicates", "map.open_duplicates", "duplicates", &[HOME]),
    List("born", "report.born", "", &[STATUS, HOME]),
    List("due", "report.due", "", &[FINDINGS, HOME]),
    List("import", "report.import", "", &[STATUS, HOME]),
];

pub(super) async fn show(page: Page, Path(name): Path<String>, mut input: Input) -> Reply {
    let list = LISTS
        .iter()
        .find(|it| it.0 == name)
        .ok_or(Failure::NotFound)?;
    let unit = frame::unit_field(&page, &mut input)?;
    // A PIN names a province, and no smaller unit.
    if list.0 == "born" {
        let units = page.service().units()?;
        while let Some(above) = AreaCode::parse(input.get("unit"))
            .ok()
            .and_then(|it| units.list().above(it))
        {
            input.set("unit", above.as_str());
        }
    }
    let counts = frame::counts(&page, input.get("unit")).await?;
    let counted = counts.first().cloned().unwrap_or_default();
    let measures = |label, counts: &[v1::NamedCount]| {
        let choices = counts.iter().map(|it| {
            (
                it.name.clone(),
                format!(
                    "{} ({})",
                    frame::measure(&page, &it.name),
                    page.number(it.count)
                ),
            )
        });
        Field::select("only", label, choices.collect())
    };
    let fields = match list.0 {
        "residents" => vec![unit, Field::text("household", "field.household_number")],
        "incomplete" => vec![unit, measures("report.missing", &counted.missing)],
        "findings" => vec![unit, measures("field.findings", &counted.findings)],
        "temporary" => {
            input.suggest("stays_on", ui::date(Some(&page.today())));
            input.suggest("term", "in_force");
            let choices =
                STAYS.map(|(value, label, _)| (value.to_owned(), page.t(label).to_owned()));
            vec![
                unit,
                Field::text("stays_on", "report.stays_on"),
                Field::select("term", "report.stays", choices.into()),
            ]
        }
        "short-stays" => {
            input.suggest("stays_from", ui::date(Some(&page.today())));
            input.suggest("stays_until", ui::date(Some(&page.today())));
            vec![
                unit,
                Field::text("stays_from", "audit.since"),
                Field::text("stays_until", "audit.until"),
            ]
        }
        "born" => vec![unit, Field::text("province", "report.pin_province")],
        "due" => Vec::new(),
        "import" => vec![Field::text("import", "report.import_id")],
        _ => vec![unit],
    };
    let result = match list.0 {
        "import" if !input.checked("import") => Ok(Output::Shown(html! {
            @if page.require(OFFICES).is_ok() {
                p.notice { a href="/console/import/list" { (page.t("report.choose_import")) } }
            }
        })),
        name if !["due", "import"].contains(&name)
            && !input.checked("unit")
            && !input.checked("province") =>
        {
            let is_counted = list.total(&input, &counted).is_some();
            Ok(Output::Shown(html! {
                p.notice { (page.t("report.choose_unit")) }
                @if is_counted { (figures::by_unit(&page, &counts)) }
            }))
        }
        _ => Box::pin(list.read(&page, &input, list.total(&input, &counted))).await,
    };
    let area = page.actor().role.area();
    let offered = LISTS.iter().filter(|it| match it.0 {
        "born" => area.is_none_or(|it| it.as_str().len() == 2),
        "due" => area.is_none(),
        _ => true,
    });
    let tabs = frame::tabs(
        &page,
        &input,
        "report.lists",
        offered.map(|it| (it.1, format!("/console/lists/{}", it.0))),
    );
    let buttons = html! {
        button.button { (page.t("map.update")) }
        button.button.secondary name="whole" value="1" { (page.t("report.whole")) }
        (download::buttons(&page))
        @if list.0 == "residents" { button.button.secondary name="download" value="xml" { (page.t("report.as_xml")) } }
    };
    Ok(Filter {
        title: list.1,
        tabs,
        fields,
        buttons,
    }
    .render(&page, &input, result))
}

/// The label and the filter of the chosen temporary residences.
fn chosen_stays(input: &Input) -> Option<(&'static str, StayFilter)> {
    let chosen = STAYS.iter().find(|(value, ..)| *value == input.get("term"));
    chosen.map(|(_, label, filter)| (*label, *filter))
}

impl List {
    fn columns(&self) -> Vec<Column> {
        match self.0 {
            "temporary" => columns::of_temporary_residents().into(),
            _ => IDENTITY.iter().chain(self.3).copied().collect(),
        }
    }

    /// Whether it has the order of the exports. The other lists keep that of their scan.
    fn is_by_household(&self) -> bool {
        matches!(self.0, "residents" | "temporary")
    }

    async fn sort(&self, page: &Page, rows: &mut [(Seat, Row)]) {
        if self.is_by_household() {
            let size = Size::Records(rows.len());
            page.compute(size, || sort_by_household(rows)).await;
        }
    }

    /// The length of the list, if the registry keeps a count of it.
    fn total(&self, input: &Input, counted: &v1::UnitQuality) -> Option<u64> {
        let mut named = counted.missing.iter().chain(&counted.findings);
        match (self.0, input.get("only")) {
            _ if input.checked("household") => None,
            ("residents", _) => Some(counted.unit.as_ref()?.residents),
            ("duplicates", _) => Some(counted.open_duplicates),
            ("incomplete", "") => Some(counted.incomplete),
            ("findings", "") => Some(counted.with_findings),
            (_, only) => named.find(|it| it.name == only).map(|it| it.count),
        }
    }

    fn request(&self, page: &Page, input: &Input) -> Result<ScanPersonsRequest, ErrorDetail> {
        let value = |name| input.get(name).to_owned();
        let mut request = ScanPersonsRequest {
            purpose: page.purpose(),
            only: self.2.to_owned(),
            ..Default::default()
        };
        match self.0 {
            "due" => request.due = true,
            "import" => request.import_id = value("import"),
            "born" => {
                request.province = value(if input.checked("province") {
                    "province"
                } else {
                    "unit"
                });
            }
            _ => (request.unit, request.household) = (value("unit"), value("household")),
        }
        if matches!(self.0, "incomplete" | "findings") && input.checked("only") {
            request.only = value("only");
        }
        if self.0 == "temporary" {
            let (_, stays) =
                chosen_stays(input).ok_or_else(|| filter::invalid("term", "filter_choice"))?;
            request.set_stays(stays);
            request.stays_on = filter::day(input, "stays_on")?.map(date_to_wire);
        }
        let days = [
            filter::day(input, "stays_from")?,
            filter::day(input, "stays_until")?,
        ];
        if days[0] > days[1] {
            return Err(filter::invalid("stays_until", "filter_order"));
        }
        [request.stays_from, request.stays_until] = days.map(|it| it.map(date_to_wire));
        Ok(request)
    }

    async fn read(
        &self,
        page: &Page,
        input: &Input,
        mut total: Option<u64>,
    ) -> Result<Output, ErrorDetail> {
        let request = self.request(page, input)?;
        let (format, seen) = (
            download::format(input),
            input.number::<u32>("seen") as usize,
        );
        let mut name = format!("{}-{}", self.0, input.get("unit"));
        let (stays, day) = (chosen_stays(input), request.stays_on.as_ref());
        if let Some(day) = day {
            // A file has no heading that would say which stays it holds.
            name = format!(
                "{name}-{}-{}",
                input.get("term"),
                banyan_wire::json::date(day)
            );
        }
        if format.is_some() || input.checked("whole") {
            download::check_size(page, total.unwrap_or(0) as usize)?;
        }
        let (rows, cursor) = match format {
            Some(format) => {
                return download::in_turn(Box::pin(self.file(page, &request, &name, format))).await;
            }
            None if input.checked("whole") => (
                download::in_turn(Box::pin(self.all(page, &request))).await?,
                String::new(),
            ),
            // The scan is not in the order of this list, so each page is cut from the whole. A
            // province, whose code has two digits, is too large for that.
            None if self.0 == "temporary" && request.unit.len() > 2 => {
                let all = Box::pin(self.all(page, &request)).await?;
                let has_more = all.len() > seen + PAGE_SIZE as usize;
                total = Some(all.len() as u64);
                let rows = all.into_iter().skip(seen).take(PAGE_SIZE as usize);
                let cursor = if has_more { "more" } else { "" };
                (Vec::from_iter(rows), cursor.to_owned())
            }
            None => {
                let resume = hex::decode(input.get("cursor")).unwrap_or_default().into();
                let found = page
                    .call(ScanPersonsRequest {
                        resumable: true,
                        resume,
                        page_size: PAGE_SIZE,
                        ..request.clone()
                    })
                    .await?;
                page.saw(found.as_of.as_ref());
                let mut rows = self.rows(page, &request, &found).await?;
                self.sort(page, &mut rows).await;
                (rows, hex::encode(&found.resume))
            }
        };
        let size = Size::Records(rows.len());
        let render = || columns::table(page, &self.columns(), &rows, seen);
        let table = page.compute(size, render).await;
        let last = seen + rows.len();
        let total = total.or(cursor.is_empty().then_some(last as u64));
        let period = person::period(
            page,
            request.stays_from.as_ref(),
            request.stays_until.as_ref(),
        );
        let subject = ui::join(
            " · ",
            [
                frame::measure(page, input.get("only")),
                &request.household,
                &request.import_id,
                input.get("province"),
                &period,
                stays.map_or("", |(label, _)| page.t(label)),
                &ui::date(day),
            ],
        );
        let range = format!(
            "{}–{}",
            page.number(seen as u64 + 1),
            page.number(last as u64)
        );
        Ok(Output::Shown(html! {
            (frame::heading(page, if request.due { "" } else { input.get("unit") }, &subject, seen == 0 && cursor.is_empty()))
            @if rows.is_empty() {
                p.empty { (page.t(if !cursor.is_empty() { "report.none_yet" } else if seen > 0 { "report.no_more" } else { "report.none" })) }
            } @else {
                p id="range" {
                    @if let Some(total) = total { (page.tf("report.range_of", &[&range, &page.number(total)])) } @else { (page.tf("report.range", &[&range])) }
                }
                (table)
            }
            (filter::next_page(page, input, "report.next", &cursor, last))
        }))
    }

    async fn rows(
        &self,
        page: &Page,
        request: &ScanPersonsRequest,
        found: &v1::ScanPersonsResponse,
    ) -> Result<Vec<(Seat, Row)>, ErrorDetail> {
        let (mut households, mut units) = (Households::default(), UnitNames::default());
        if self.is_by_household() {
            Box::pin(units.learn_page(page, found)).await?;
        }
        if self.0 == "residents" {
            for person in &found.persons {
                households.learn(page, person, request).await?;
            }
        }
        let describe = || {
            let columns = self.columns();
            let rows = found.persons.iter().enumerate().filter_map(|(at, person)| {
                let entry = Entry {
                    person,
                    data: person.data.as_ref()?,
                    missing: found.missing.get(at).map_or(&[], |it| &it.items),
                    stay: found.short_stays.get(at),
                    term: found.stays.get(at),
                    households: &households,
                };
                Some(entry.row(page, &columns, &units))
            });
            let (nobody, no_data) = (v1::PersonVersion::default(), v1::PersonData::default());
            let visitors = found.visitors.iter().map(|stay| {
                let entry = Entry {
                    person: &nobody,
                    data: &no_data,
                    missing: &[],
                    stay: Some(stay),
                    term: None,
                    households: &households,
                };
                entry.row(page, &columns, &units)
            });
            Vec::from_iter(rows.chain(visitors))
        };
        let size = Size::Records(found.persons.len() + found.visitors.len());
        Ok(page.compute(size, describe).await)
    }

    async fn all(
        &self,
        page: &Page,
        request: &ScanPersonsRequest,
    ) -> Result<Vec<(Seat, Row)>, ErrorDetail> {
        let (mut scan, mut rows) = (Scan::new(page, request), Vec::new());
        while let Some(found) = scan.next().await? {
            rows.extend(self.rows(page, request, &found).await?);
            download::check_size(page, rows.len())?;
        }
        self.sort(page, &mut rows).await;
        Ok(rows)
    }

    /// Residents are exported with all the columns that an import reads: in Vietnamese for Excel,
    /// and under their keys in CSV.
    async fn file(
        &self,
        page: &Page,
        request: &ScanPersonsRequest,
        name: &str,
        format: Format,
    ) -> Result<Output, ErrorDetail> {
        if self.0 != "residents" {
            let rows = self
                .all(page, request)
                .await?
                .into_iter()
                .map(|(_, row)| row.cells)
                .collect();
            return download::table(
                page,
                name,
                format,
                &columns::heads(&self.columns()),
                rows,
                0..0,
            )
            .await
            .map(Output::File);
        }
        let request = &ScanPersonsRequest {
            place_dates: format != Format::Xml,
            inferred: true,
            ..request.clone()
        };
        let wording = match format {
            Format::Xlsx => Wording::Vietnamese,
            Format::Csv | Format::Xml => Wording::Keys,
        };
        let file = download::File::default();
        let mut export = Export::new(format, wording, request, file).map_err(unwritable)?;
        let (mut scan, mut time_ms) = (Scan::new(page, request), 0);
        while let Some(found) = scan.next().await? {
            time_ms = found.as_of.as_ref().map_or(0, |it| it.commit_time_ms);
            export.learn(page, &found, request).await?;
            let add = move || export.add(&found).map(|()| export);
            export = async { spawn_blocking(add).await? }
                .await
                .map_err(unwritable)?;
            download::check_size(page, export.exported as usize)?;
        }
        download::send(page, name, format, move || export.finish(time_ms))
            .await
            .map(Output::File)
    }
}

/// The members of a person's household, also of one that has no number.
pub(super) async fn household(page: Page, Path(id): Path<u64>) -> Reply {
    page.require(super::OFFICES)?;
    let subject = Box::new(page.person(id).await?);
    let pin = person::number(&subject);
    let read = page
        .call(v1::GetResidenceRequest {
            pin,
            purpose: page.purpose(),
            ..Default::default()
        })
        .await?;
    let residence = read.residence.unwrap_or_default();
    let members = residence.household.ok_or(Failure::NotFound)?.members;
    let heads = ["field.name", "field.pin", "field.relation"].map(|key| page.t(key));
    let body = html! {
        (frame::heading(&page, &page.home(&subject), "", true))
        (ui::table(page.t("field.members"), &heads, html! {
            @for it in &members {
                tr { td { (ui::name(it.name.as_ref())) } td { (it.pin) } td { (crate::relation::of_member(&page, it)) } }
            }
        }))
    };
    Ok(page.render(page.t("field.members"), body))
}
