//! What the loss of each site would stop.

use banyan_wire::forecast::word;
use banyan_wire::v1::{Certainty, GetOverviewRequest, Stop};
use maud::{Html, html};

use super::alerts::diagnosis;
use super::status::{LEADER_TIMEOUT, View, site_title};
use crate::{Page, ui};

pub(super) fn render(page: &Page, view: &View) -> Html {
    let Some(forecast) = &view.status.forecast else {
        return html! {};
    };
    let rows = html! {
        @if !forecast.now.is_empty() {
            tr { th scope="row" { (page.t("cluster.loss_now")) } td { (stops(page, &forecast.now)) } }
        }
        @for loss in &forecast.losses {
            tr {
                th scope="row" { (site_title(page, &loss.lost)) }
                td {
                    @if loss.stops.is_empty() { span.tag.good { (page.t("cluster.loss_harmless")) } }
                    (stops(page, &loss.stops))
                }
            }
        }
    };
    let (title, heads) = (
        page.t("cluster.losses"),
        ["cluster.loss", "cluster.loss_effect"],
    );
    html! { h2 id="forecast" { (title) } (ui::table(title, &heads.map(|key| page.t(key)), rows)) }
}

fn stops(page: &Page, stops: &[Stop]) -> Html {
    html! {
        @for stop in stops {
            @let is_grave = stop.certainty() == Certainty::Certain && !stop.by_design;
            div {
                span.tag.(if is_grave { "bad" } else { "warn" }) {
                    (page.label("certainty", &word(stop.certainty().as_str_name())))
                }
                " " (page.label("cluster_service", &word(stop.service().as_str_name())))
                " " (stop.node)
                (diagnosis(page, &stop.cause))
            }
        }
    }
}

/// Asks the leader what would not work without these members.
pub(super) async fn without(page: &Page, lost_node_ids: Vec<u64>) -> Option<Vec<Stop>> {
    let request = GetOverviewRequest {
        at_leader: true,
        lost_node_ids,
        ..Default::default()
    };
    Some(
        page.call_within(LEADER_TIMEOUT, request)
            .await
            .ok()?
            .loss?
            .stops,
    )
}
