//! A bar chart of one scenario's pauses. Each bar has a line at the objective that its drill had.

use banyan_wire::v1::{DrillOutcome, DrillPause, DrillRecord, DrillResult};
use maud::{Html, html};

use crate::{Page, ui};

const LEFT: u64 = 52;
const RIGHT: u64 = 436;
const TOP: u64 = 20;
const BOTTOM: u64 = 140;
/// Half the width of a run, at most.
const HALF_MAX: u64 = 40;

/// The top of the axis: twice a round number, so that the middle is round too.
fn ceiling(highest_ms: u64) -> u64 {
    let unit = 10_u64.pow(highest_ms.max(100).ilog10()) / 5;
    (highest_ms / unit).saturating_add(1).saturating_mul(unit)
}

fn y(ms: u64, ceiling: u64) -> u64 {
    BOTTOM - ((BOTTOM - TOP) as f64 * ms as f64 / ceiling as f64) as u64
}

pub(super) fn legend(page: &Page) -> Html {
    html! {
        ul.pause-legend {
            li { svg aria-hidden="true" { rect.writes width="100%" height="100%" {} } (page.t("cluster.write_pause")) }
            li { svg aria-hidden="true" { rect.reads width="100%" height="100%" {} } (page.t("cluster.read_pause")) }
            li { svg aria-hidden="true" { line.objective x2="100%" y1="50%" y2="50%" {} } (page.t("cluster.objective")) }
            li { b { "×" } (page.t("cluster.failed")) }
            li { b { "?" } (page.t("cluster.not_measured")) }
        }
    }
}

/// Draws the runs from the oldest to the newest. Empty if none of them has a pause.
pub(super) fn draw(page: &Page, title: &str, runs: &[(&DrillRecord, DrillResult)]) -> Html {
    let pauses = runs
        .iter()
        .flat_map(|(_, it)| it.writes.iter().chain(&it.reads));
    let highest = pauses
        .map(|it| it.objective_ms.max(it.measured_ms.unwrap_or(0)))
        .max();
    let Some(top) = highest.map(ceiling) else {
        return html! {};
    };
    let half = ((RIGHT - LEFT) / runs.len() as u64 / 2).min(HALF_MAX);
    let passed = runs
        .iter()
        .filter(|it| it.0.outcome() == DrillOutcome::Passed)
        .count();
    html! {
        svg.pause-plot role="img" viewBox="0 0 440 162" aria-label=(page.tf("cluster.plot_label", &[&title, &passed, &runs.len()])) {
            @for ms in [0, top / 2, top] {
                line x1=(LEFT) x2=(RIGHT) y1=(y(ms, top)) y2=(y(ms, top)) {}
                text.axis x=(LEFT - 6) y=(y(ms, top) + 4) { (page.number(ms)) }
            }
            @for (index, (record, result)) in (0..).zip(runs) {
                @let middle = LEFT + half * (2 * index + 1);
                (bar("writes", result.writes, middle - half * 3 / 4, half * 3 / 4, top))
                (bar("reads", result.reads, middle, half * 3 / 4, top))
                @match record.outcome() {
                    DrillOutcome::Failed => { text.mark x=(middle) y=(TOP - 5) { "×" } }
                    DrillOutcome::Unfinished => { text.mark x=(middle) y=(BOTTOM - 6) { "?" } }
                    _ => {}
                }
                // The day and the month.
                text x=(middle) y=(BOTTOM + 16) { (String::from_iter(ui::time(record.began_ms).chars().take(5))) }
            }
        }
    }
}

fn bar(class: &str, pause: Option<DrillPause>, x: u64, width: u64, top: u64) -> Html {
    html! {
        @if let Some(pause) = pause {
            @if let Some(ms) = pause.measured_ms {
                @let from = y(ms, top).min(BOTTOM - 1);
                rect.(class) x=(x) y=(from) width=(width.saturating_sub(1)) height=(BOTTOM - from) {}
            } @else {
                text.mark x=(x + width / 2) y=(BOTTOM - 6) { "?" }
            }
            @let limit = y(pause.objective_ms, top);
            line.objective x1=(x) x2=(x + width) y1=(limit) y2=(limit) {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missed_pause_rises_above_its_objective_and_an_unmeasured_one_has_no_bar() {
        let drawn = |measured_ms| {
            let pause = DrillPause {
                objective_ms: 5_000,
                measured_ms,
            };
            bar("writes", Some(pause), 60, 10, 10_000).into_string()
        };
        let missed = drawn(Some(7_500));
        assert!(
            missed.contains(r#" y="50""#) && missed.contains(r#"y1="80""#),
            "{missed}"
        );
        assert!(!drawn(None).contains("<rect") && drawn(None).contains('?'));
        assert_eq!([1, 6_000, 11_300].map(ceiling), [20, 6_200, 12_000]);
        assert_eq!(y(u64::MAX, ceiling(u64::MAX)), TOP);
    }
}
