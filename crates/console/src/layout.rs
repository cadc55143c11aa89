//! The frame around every page: header, navigation and freshness.

use axum::http::{HeaderMap, Uri};
use banyan_wire::v1::AsOf;
use maud::{DOCTYPE, Html, html};

use crate::group::navigation;
use crate::i18n::Language;
use crate::router::ASSET_VERSION;
use crate::{Page, ui};

/// Older data gets a warning at the top of the page.
pub(crate) const STALE_MS: u64 = 5000;

pub(crate) fn signed_in(page: &Page, title: &str, as_of: Option<&AsOf>, body: Html) -> Html {
    let actor = page.actor();
    let here = match page.uri.path().split('/').nth(2) {
        Some("persons" | "scans" | "documents") => "/console/counter",
        _ => page.uri.path(),
    };
    let is_citizen = actor.citizen().is_some();
    let current = navigation(&actor.role)
        .map(|link| link.path)
        .filter(|path| here.starts_with(path))
        .max();
    let header = html! {
        .account {
            span {
                strong { (page.label("role", actor.role.word())) }
                @if let Some(area) = actor.role.area() { " · " (page.unit_name(area.as_str())) }
                @if !is_citizen { " " small { (actor.principal.as_str()) } }
            }
            (language_switch(page))
            form method="post" action="/console/sign-out" { button.link { (page.t("shell.sign_out")) } }
        }
    };
    let content = html! {
        nav.primary aria-label=(page.t("shell.navigation")) {
            .container {
                @for link in navigation(&actor.role) {
                    a href=(link.path) aria-current=[(Some(link.path) == current).then_some("page")] { (page.t(link.label)) }
                }
            }
        }
        main.container id="main" {
            (warnings(page, as_of))
            @if page.visit.is_lost() { p.notice.warn role="status" { (page.t("draft.lost")) } }
            (body)
        }
        dialog id="timeout" role="alertdialog" aria-labelledby="timeout-title" aria-describedby="timeout-text" {
            h2 id="timeout-title" { (page.t("session.ending")) }
            p id="timeout-text" { (page.t("session.ending.help")) " " strong role="timer" {} }
            button.button { (page.t("session.stay")) }
        }
        footer.site {
            .container {
                span { @if let Some(as_of) = as_of.filter(|_| !is_citizen) { (freshness(page, as_of)) } }
                span { "Banyan " (banyan_service::VERSION) @if page.actor().citizen().is_none() { " · " (page.service().facts.name) } }
            }
        }
    };
    document(page.language, title, header, content)
}

/// Says what this node cannot do at the moment, and how old its data is.
fn warnings(page: &Page, as_of: Option<&AsOf>) -> Html {
    let is_citizen = page.actor().citizen().is_some();
    let writes = is_citizen || page.require(crate::counter::OFFICES).is_ok();
    let stale = stale_warning(page, as_of);
    html! {
        @if page.service().is_cut_off() && !is_citizen {
            .notice.warn role="status" {
                @let cause = if page.service().is_central() { "outbox.no_quorum" } else { "outbox.cut_off" };
                strong { (page.t(cause)) } " "
                @if page.can_queue() {
                    (page.t("outbox.cut_off.help"))
                } @else if writes {
                    (page.t("shell.cannot_save")) " " (page.t("shell.cannot_save.help")) " "
                    (page.t("outbox.cut_off.others"))
                }
                @if let Some(stale) = stale { br; (stale) }
            }
        } @else {
            @if writes && !page.can_save() {
                .notice.bad role="status" { strong { (page.t("shell.cannot_save")) } " " (page.t("shell.cannot_save.help")) }
            }
            @if let Some(stale) = stale {
                .notice.warn role="status" {
                    (stale)
                    @if writes && page.service().is_relaying() { br; (page.t("outbox.relayed")) }
                }
            }
        }
    }
}

/// Says how old the data is, unless it is fresh.
pub(crate) fn stale_warning(page: &Page, as_of: Option<&AsOf>) -> Option<Html> {
    let stale = as_of.filter(|it| it.staleness_ms.is_none_or(|ms| ms > STALE_MS));
    stale.map(|it| html! { strong { (page.t("shell.stale")) } " " (freshness(page, it)) })
}

/// A page for a visitor without a session, with an optional sign-in link.
pub(crate) fn notice(headers: &HeaderMap, key: &str, links: &[(&str, String)]) -> Html {
    let language = Language::of(headers, &Uri::default());
    let content = html! {
        main.container id="main" {
            .card.narrow {
                h1 { (language.t(key)) }
                @if let Some(help) = language.find(&format!("{key}.help")) { p.lead { (help) } }
                .actions { @for (label, path) in links { a.button href=(path) { (language.t(label)) } } }
            }
        }
    };
    document(language, language.t(key), html! {}, content)
}

fn freshness(page: &Page, as_of: &AsOf) -> String {
    match as_of.staleness_ms {
        Some(ms) => {
            let time = ui::time(page.now_ms().saturating_sub_unsigned(ms));
            page.tf(
                "shell.fresh",
                &[&time, &page.number(ms.div_ceil(1000).max(1))],
            )
        }
        None => page.tf("shell.age_unknown", &[&ui::time(as_of.commit_time_ms)]),
    }
}

fn language_switch(page: &Page) -> Html {
    let other = page.language.other();
    let address = ui::with_query(&page.visit.address(), &format!("lang={}", other.tag()));
    // The address of a page that was not found can be anything.
    let address = if ui::is_console_path(&address) {
        &address
    } else {
        "/console"
    };
    html! { a id="language" href=(address) lang=(other.tag()) { (other.t("shell.language")) } }
}

pub(crate) fn document(language: Language, title: &str, header: Html, content: Html) -> Html {
    let asset = |name: &str| format!("/console/assets/{name}?v={}", *ASSET_VERSION);
    html! {
        (DOCTYPE)
        html lang=(language.tag()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " – Banyan" }
                link rel="icon" href=(asset("logo.svg"));
                link rel="stylesheet" href=(asset("console.css"));
                script type="module" src=(asset("console.js")) {}
            }
            body data-offline-text=(language.t("shell.offline")) data-search-text=(language.t("form.type_to_search")) data-no-option-text=(language.t("form.no_option")) {
                a.skip href="#main" { (language.t("shell.skip")) }
                header.site {
                    .container {
                        a.brand href="/console" {
                            img src=(asset("logo.svg")) alt="" width="36" height="36";
                            span { strong { "Banyan" } small { (language.t("shell.name")) } }
                        }
                        (header)
                    }
                }
                (content)
            }
        }
    }
}
