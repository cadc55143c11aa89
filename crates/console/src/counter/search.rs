//! The counter's search box, which also takes the scan of a card or a document.

use banyan_domain::MobileNumber;
use banyan_import::values;
use banyan_wire::v1::{self, ErrorDetail, WorkQueue};
use maud::{Html, html};

use super::{OFFICES, jobs};
use crate::queue::{self, PAGE_SIZE, Queue, parameter};
use crate::{Failure, Input, Page, Reply, person, ui};

const PATH: &str = "/console/counter";
const HEADS: &[&str] = &[
    "field.name",
    "field.birth_date",
    "field.sex",
    "field.pin",
    "field.permanent_residence",
];

#[derive(Debug, PartialEq)]
enum Query {
    /// A PIN or a record number.
    Number(String),
    Cmnd(String),
    Name(v1::PersonName, Option<v1::Date>),
}

/// Returns a message key if the text is none of the accepted forms.
fn parse(text: &str) -> Result<Query, &'static str> {
    let number = values::compact(text).to_uppercase();
    match (values::is_digits(&number), number.len()) {
        (true, 12) => return Ok(Query::Number(number)),
        (true, 9) => return Ok(Query::Cmnd(number)),
        _ if MobileNumber::parse(text).is_ok() => return Err("finder.no_mobile"),
        (true, _) => return Err("counter.bad_number"),
        _ if number.strip_prefix('R').is_some_and(values::is_digits) => {
            return Ok(Query::Number(number));
        }
        _ => {}
    }
    let (name, date) = text.split_at(
        text.find(|sign: char| sign.is_ascii_digit())
            .unwrap_or(text.len()),
    );
    let name = values::split_name(name.trim_end_matches([' ', ','])).ok_or("counter.bad_query")?;
    let date = (!date.is_empty())
        .then(|| values::date(date))
        .transpose()
        .or(Err("counter.bad_date"))?;
    Ok(Query::Name(name, date))
}

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    let typed = input.get("query");
    if let Some(item) = crate::applications::find(typed).or_else(|| crate::outbox::find(typed)) {
        return Ok(ui::redirect(&item));
    }
    if input.posted {
        return queue::remember(&page, PATH, input.get("query"));
    }
    let text = queue::query(&page);
    let scanned = match Box::pin(crate::documents::scanned(&page, &text)).await? {
        Some(verdict) => Some(("documents.verify", verdict)),
        None => crate::cards::scan::verdict(&page, &text)
            .await
            .map(|verdict| ("verdict.title", verdict)),
    };
    if let Some((title, verdict)) = scanned {
        // The box comes first, so that its focus cannot scroll the verdict out of view.
        let title = page.t(title);
        let body = html! { .person-header { h1 { (title) } (quick(&page, true)) } (verdict) };
        return Ok(page.render_bare(title, body));
    }
    let result = match text.as_str() {
        "" if input.checked("q") => Err(page.t("finder.forgotten").to_owned()),
        "" => Ok(html! {}),
        text => match Box::pin(find(&page, text)).await {
            Ok(result) => result.map_err(|key| page.t(key).to_owned()),
            Err(Failure::Service(detail)) => Err(match detail.faults.first() {
                Some(fault) => page.language.fault_text(&detail, fault),
                None => page.error_text(&detail),
            }),
            Err(other) => return Err(other),
        },
    };
    let body = html! {
        (form(&page, &text, result.as_ref().err().map(String::as_str)))
        @if let Ok(results) = &result { (results) }
        (jobs::menu(&page))
    };
    Ok(page.render(page.t("counter.title"), body))
}

pub(crate) fn form(page: &Page, text: &str, error: Option<&str>) -> Html {
    html! {
        .card { form method="post" action=(PATH) role="search" autocomplete="off" {
            .field.invalid[error.is_some()] {
                label for="query" { (page.t("counter.find")) }
                div id="query-help" {
                    p.hint { (page.t("counter.find_hint")) }
                    @if let Some(error) = error { p.error role="alert" { (error) } }
                }
                .search-box {
                    input type="search" id="query" name="query" value=(text) autofocus spellcheck="false"
                        aria-describedby="query-help" aria-invalid=(error.is_some());
                    button.button { (page.t("counter.search")) }
                }
            }
        } }
    }
}

/// The small box beside a page's heading.
pub(super) fn quick(page: &Page, has_focus: bool) -> Html {
    html! {
        form.quick-search.no-print method="post" action=(PATH) role="search" autocomplete="off" {
            input type="search" id="query" name="query" autofocus[has_focus] spellcheck="false"
                aria-label=(page.t("counter.find")) placeholder=(page.t("finder.hint"));
            button.button.secondary { (page.t("counter.search")) }
        }
    }
}

/// The results, or the key of what is wrong with the text. A number opens its record at once.
async fn find(page: &Page, text: &str) -> Result<Result<Html, &'static str>, Failure> {
    let nobody = html! { p.empty role="status" { (page.t("counter.no_match")) } };
    let mut request = v1::FindPersonsRequest {
        purpose: page.purpose(),
        limit: PAGE_SIZE as u32,
        page: parameter(page, "cursor").parse().unwrap_or(1).max(1),
        approximate: true,
        ..Default::default()
    };
    let persons = match parse(text) {
        Err(key) => return Ok(by_details(page, text).await?.ok_or(key)),
        Ok(_) if !parameter(page, "details").is_empty() => {
            return Ok(Ok(by_details(page, text).await?.unwrap_or(nobody)));
        }
        Ok(Query::Number(number)) => Vec::from_iter(page.look_up(&number).await?),
        Ok(Query::Cmnd(cmnd)) => {
            let found = page
                .call(v1::FindPersonsRequest { cmnd, ..request })
                .await?;
            page.saw(found.as_of.as_ref());
            found.persons
        }
        Ok(Query::Name(name, date)) => {
            (request.name, request.birth_date) = (Some(name), date);
            return match by_name(page, request).await {
                Ok(Some(results)) => Ok(Ok(results)),
                // An address or a document's number can look like a name and a year.
                Ok(None) => Ok(Ok(html! {
                    (nobody)
                    p { a href=(queue::address(page, &[("details", "1")])) { (page.t("finder.try_details")) } }
                })),
                Err(detail) => Ok(Ok(by_details(page, text).await?.ok_or(detail)?)),
            };
        }
    };
    match persons.first() {
        None => Ok(Ok(nobody)),
        Some(only) if only.withheld.is_empty() => {
            Err(ui::redirect(&ui::person_path(only.person_id)).into())
        }
        Some(only) => Ok(Ok(Queue::new(
            "finder.results",
            HEADS,
            vec![row(page, only, None)],
        )
        .render(page))),
    }
}

async fn by_name(
    page: &Page,
    request: v1::FindPersonsRequest,
) -> Result<Option<Html>, ErrorDetail> {
    let number = request.page;
    let found = page.call(request).await?;
    page.saw(found.as_of.as_ref());
    let total = u64::from(found.total).max(found.persons.len() as u64);
    let next = (u64::from(number) * (PAGE_SIZE as u64) < total).then(|| (number + 1).to_string());
    let rows = found
        .persons
        .iter()
        .enumerate()
        .map(|(at, one)| row(page, one, found.matches.get(at)));
    let list = Queue::new("finder.results", HEADS, rows.collect())
        .total(total, found.more)
        .empty("counter.no_match")
        .next_page(&next.unwrap_or_default());
    Ok((total > 0 || found.more).then(|| {
        html! {
            @if found.more { p.notice { (page.t("counter.more_results")) } }
            (list.render(page))
        }
    }))
}

/// Searches the documents that this office registered persons from, and then its residents.
async fn by_details(page: &Page, text: &str) -> Result<Option<Html>, ErrorDetail> {
    let cursor = parameter(page, "cursor");
    let request = |queue: WorkQueue, cursor: &str| v1::ListWorkRequest {
        queue: queue.into(),
        office: page.office(),
        search: text.to_owned(),
        cursor: cursor.to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let mut found = page.call(request(WorkQueue::Registered, "")).await?;
    if found.items.is_empty() {
        found = page.call(request(WorkQueue::Residents, &cursor)).await?;
    } else if !cursor.is_empty() {
        found = page.call(request(WorkQueue::Registered, &cursor)).await?;
    }
    page.saw(found.as_of.as_ref());
    if found.items.is_empty() && found.cursor.is_empty() && cursor.is_empty() {
        return Ok(None);
    }
    let rows = found
        .items
        .iter()
        .flat_map(|it| &it.person)
        .map(|it| row(page, it, None));
    let list = Queue::new("finder.by_details", HEADS, rows.collect());
    Ok(Some(list.next_page(&found.cursor).render(page)))
}

fn row(page: &Page, one: &v1::PersonVersion, how: Option<&v1::NameMatch>) -> Html {
    let data = one.data.clone().unwrap_or_default();
    html! {
        th scope="row" {
            (person::link(one)) " "
            @if one.life_status() != v1::LifeStatus::Alive { (person::status(page, one)) }
            @if how.is_some_and(|it| it.former_name) { span.tag { (page.t("counter.former_name")) } }
            @if how.is_some_and(|it| it.other_name) { span.tag { (page.t("counter.by_other_name")) ": " (data.other_name) } }
        }
        td { (person::birth_date(one)) }
        td { (person::word(page, data.sex().as_str_name())) }
        td { (person::number(one)) }
        @if one.withheld.is_empty() {
            td { (page.home(one)) }
        } @else {
            td.muted { (page.t("counter.withheld")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_box_takes_numbers_and_names() {
        let pin = || Ok(Query::Number("001090123456".into()));
        let name = |date| {
            Ok(Query::Name(
                values::split_name("Lê Văn Mẫu").unwrap(),
                values::date(date).ok(),
            ))
        };
        for (text, expected) in [
            ("001 090 123 456", pin()),
            ("0912 345 678", Err("finder.no_mobile")),
            ("r4711", Ok(Query::Number("R4711".into()))),
            ("123456789", Ok(Query::Cmnd("123456789".into()))),
            ("Lê Văn Mẫu", name("")),
            ("Lê Văn Mẫu 1990", name("1990")),
            ("Lê Văn Mẫu, 3/4/1990", name("1990-04-03")),
            ("1090123456", Err("counter.bad_number")),
            ("Lê Văn Mẫu 4/13/1990", Err("counter.bad_date")),
            ("3/4/1990", Err("counter.bad_query")),
        ] {
            assert_eq!(parse(text), expected, "{text}");
        }
    }

    #[test]
    fn no_short_text_panics_or_yields_a_number_with_other_characters() {
        let pieces = ["", " ", "|", "R", "ẫ", "１", "/", "123456"];
        for bits in 0..1 << 15 {
            let text: String = (0..5).map(|at| pieces[(bits >> (3 * at)) & 7]).collect();
            if let Ok(Query::Number(number)) = parse(&text) {
                assert!(values::is_digits(number.trim_start_matches('R')), "{text}");
            }
        }
    }
}
