//! The list that every queue uses: a count, a search box, rows, paging and "next".

mod searches;

use banyan_domain::fold;
use maud::{Html, html};

use crate::{Page, ui};
pub(crate) use searches::{Searches, query, remember, search};

pub(crate) const PAGE_SIZE: usize = 25;

#[derive(Default)]
pub(crate) struct Queue<'a> {
    title: &'a str,
    heads: &'a [&'a str],
    rows: Vec<Html>,
    total: Option<(u64, bool)>,
    cursor: String,
    start: Option<String>,
    searchable: bool,
    empty: &'a str,
}

impl<'a> Queue<'a> {
    /// `title` and `heads` are message keys. A row is the cells of one item.
    pub(crate) fn new(title: &'a str, heads: &'a [&'a str], rows: Vec<Html>) -> Self {
        Self {
            title,
            heads,
            rows,
            empty: "queue.empty",
            ..Self::default()
        }
    }

    /// Searches, counts and pages a complete list. Each row comes with the text to search.
    pub(crate) fn of_all(
        page: &Page,
        title: &'a str,
        heads: &'a [&'a str],
        mut rows: Vec<(String, Html)>,
    ) -> Self {
        let wanted = fold(&query(page));
        rows.retain(|(text, _)| fold(text).contains(&wanted));
        let total = rows.len();
        let from = parameter(page, "cursor").parse().unwrap_or(0).min(total);
        let shown = rows.into_iter().skip(from).take(PAGE_SIZE).map(|it| it.1);
        let next = Some(from + PAGE_SIZE).filter(|it| *it < total);
        Self::new(title, heads, shown.collect())
            .total(total as u64, false)
            .next_page(&next.map(|it| it.to_string()).unwrap_or_default())
            .searchable()
    }

    pub(crate) fn total(mut self, items: u64, at_least: bool) -> Self {
        self.total = Some((items, at_least));
        self
    }

    /// The `cursor` parameter of the next page, or nothing on the last.
    pub(crate) fn next_page(mut self, cursor: &str) -> Self {
        cursor.clone_into(&mut self.cursor);
        self
    }

    /// The page on which to deal with the first item.
    pub(crate) fn start(self, start: Option<String>) -> Self {
        Self { start, ..self }
    }

    pub(crate) fn searchable(mut self) -> Self {
        self.searchable = true;
        self
    }

    pub(crate) fn empty(self, empty: &'a str) -> Self {
        Self { empty, ..self }
    }

    pub(crate) fn render(&self, page: &Page) -> Html {
        let wanted = if self.searchable {
            query(page)
        } else {
            String::new()
        };
        let (is_first, is_last) = (parameter(page, "cursor").is_empty(), self.cursor.is_empty());
        let total = self
            .total
            .or(is_first.then_some((self.rows.len() as u64, !is_last)));
        let empty = match (is_first, is_last) {
            (_, false) => "queue.none_yet",
            (false, _) => "queue.no_more",
            _ if wanted.is_empty() => self.empty,
            _ => "queue.no_match",
        };
        let heads: Vec<_> = self.heads.iter().map(|key| page.t(key)).collect();
        let unsearched = address(page, &[("q", "")]);
        html! {
            .queue-head {
                h2 {
                    (page.t(self.title))
                    @if let Some((items, at_least)) = total { " (" (count(page, items, at_least)) ")" }
                }
                @if self.searchable && (!self.rows.is_empty() || empty != self.empty) {
                    form.no-print method="post" action="/console/search" role="search" aria-label=(page.t("queue.search")) autocomplete="off" {
                        (ui::hidden("in", &unsearched))
                        input type="search" name="query" value=(wanted) aria-label=(page.t("queue.search")) placeholder=(page.t("queue.search_hint"));
                        button.button.secondary { (page.t("counter.search")) }
                    }
                }
                @if !wanted.is_empty() { a href=(unsearched) { (page.t("queue.show_all")) } }
                @if let Some(path) = &self.start { a.button href=(path) { (page.t("queue.start")) } }
            }
            @if self.rows.is_empty() {
                p.empty role="status" { (page.t(empty)) }
            } @else {
                (ui::table(page.t(self.title), &heads, html! { @for row in &self.rows { tr { (row) } } }))
            }
            @if !is_first || !is_last {
                .actions {
                    @if !is_first { a.button.secondary href=(address(page, &[])) { (page.t("queue.first_page")) } }
                    @if !is_last { a.button.secondary rel="next" href=(address(page, &[("cursor", &self.cursor)])) { (page.t("queue.next_page")) } }
                }
            }
        }
    }
}

pub(crate) fn count(page: &Page, items: u64, at_least: bool) -> String {
    page.number(items) + if at_least { "+" } else { "" }
}

/// Links to sibling queues, each given as its text, path, count and whether it is shown.
pub(crate) fn tabs<'a>(
    page: &Page,
    label: &str,
    tabs: impl IntoIterator<Item = (&'a str, String, Option<String>, bool)>,
) -> Html {
    html! {
        nav.tabs.queues aria-label=(page.t(label)) {
            @for (text, path, count, is_current) in tabs {
                a href=(path) aria-current=[is_current.then_some("page")] {
                    (text) @if let Some(count) = count { " " span.count.none[count == "0"] { (count) } }
                }
            }
        }
    }
}

fn parameters(page: &Page) -> form_urlencoded::Parse<'_> {
    form_urlencoded::parse(page.uri.query().unwrap_or_default().as_bytes())
}

pub(crate) fn parameter(page: &Page, name: &str) -> String {
    let found = parameters(page).find(|(key, _)| key == name);
    found.map(|it| it.1.into_owned()).unwrap_or_default()
}

/// The first page of the current list, with some parameters replaced or, if empty, removed.
pub(crate) fn address(page: &Page, changes: &[(&str, &str)]) -> String {
    let kept = parameters(page).filter(|(name, _)| {
        !matches!(
            &**name,
            "cursor" | "lang" | "next" | "done" | "replied" | "saved"
        ) && changes.iter().all(|it| it.0 != name)
    });
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(kept)
        .extend_pairs(changes.iter().filter(|it| !it.1.is_empty()))
        .finish();
    ui::join("?", [page.uri.path(), &query])
}
