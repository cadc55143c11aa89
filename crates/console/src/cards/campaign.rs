//! Card holders in each province, against the campaign's targets.

use banyan_wire::json::cards::{Progress, Stats};
use banyan_wire::v1;
use maud::html;

use super::queue::tabs;
use crate::{Page, Reply, ui};

const FIGURES: [&str; 4] = [
    "cards.open",
    "cards.delivered",
    "cards.holders",
    "cards.target",
];

pub(super) async fn show(page: Page) -> Reply {
    let counts = page.call(v1::CountCardsRequest::default()).await?;
    page.saw(counts.as_of.as_ref());
    let stats = Stats::of(&counts);
    let figures = |it: &Progress| {
        [it.open, it.delivered, it.holders, it.target].map(|count| page.number(count))
    };
    let heads = ["field.province"]
        .into_iter()
        .chain(FIGURES)
        .chain(["cards.progress"]);
    let heads: Vec<_> = heads.map(|key| page.t(key)).collect();
    let rows = html! {
        @for province in &stats.provinces {
            @let name = if province.name.is_empty() { page.t("cards.no_province") } else { &province.name };
            tr {
                th scope="row" { (name) }
                @for figure in figures(province) { td { (figure) } }
                td.campaign {
                    @if let Some(percent) = (100 * province.holders).checked_div(province.target) {
                        progress value=(province.holders) max=(province.target) aria-label=(name) {}
                        (percent) "%"
                    } @else {
                        span.muted { (page.t("cards.no_target")) }
                    }
                }
            }
        }
    };
    let body = html! {
        (tabs(&page))
        .grid {
            @for (key, figure) in FIGURES.into_iter().zip(figures(&stats.total)) {
                .stat { strong { (figure) } span { (page.t(key)) } }
            }
        }
        @if let Some(step) = stats.total.rounded_to { p.hint { (page.tf("cards.rounded", &[&step])) } }
        @if stats.provinces.is_empty() {
            p.empty { (page.t("cards.no_campaign")) }
        } @else {
            (ui::table(page.t("cards.campaign"), &heads, rows))
        }
    };
    Ok(page.render(page.t("cards.campaign"), body))
}
