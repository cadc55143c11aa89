//! The age pyramid: a table with bars, so that a screen reader gets the same figures.

use banyan_wire::json::statistics::Statistics;
use maud::{Html, html};

use super::indicator::count;
use crate::Page;

pub(super) fn render(page: &Page, statistics: &Statistics) -> Html {
    let counts = statistics.ages.iter().flat_map(|it| [it.male, it.female]);
    let widest = counts.flatten().fold(1, u64::max);
    let bar = |value: Option<u64>| {
        html! {
            div {
                svg aria-hidden="true" { rect width={ (value.unwrap_or(0) * 100 / widest) "%" } height="100%" {} }
                span { (count(page, statistics, value)) }
            }
        }
    };
    html! {
        table.pyramid {
            caption.visually-hidden { (page.t("map.ages")) }
            thead { tr { @for key in ["SEX_MALE", "map.age", "SEX_FEMALE"] { th scope="col" { (page.t(key)) } } } }
            tbody {
                @for group in statistics.ages.iter().rev() {
                    tr { td { (bar(group.male)) } th scope="row" { (group.label()) } td { (bar(group.female)) } }
                }
            }
        }
    }
}
