//! What a reform will make of each unit.

use banyan_wire::v1;
use maud::{Html, html};

use crate::{Page, ui};

pub(crate) fn render(page: &Page, effects: &v1::Effects) -> Html {
    if effects.units.is_empty() {
        return html! {};
    }
    let heads = [
        "effects.unit_before",
        "effects.unit_after",
        "report.residents",
    ];
    let rows = html! { @for it in &effects.units { (row(page, it)) } };
    html! {
        @for it in effects.units.iter().filter(|it| !it.namesakes.is_empty()) {
            @let unit = it.after.as_ref().map(label).unwrap_or_default();
            @let others = ui::join("; ", it.namesakes.iter().map(label));
            p.notice.warn { (page.tf("effects.unit_namesakes", &[&unit, &others])) }
        }
        p { strong { (page.tf("effects.unit_residents", &[&page.number(effects.residents)])) } }
        (ui::table(page.t("effects.title"), &heads.map(|key| page.t(key)), rows))
        @if effects.more { p.muted { (page.t("effects.more_units")) } }
    }
}

fn row(page: &Page, effect: &v1::UnitEffect) -> Html {
    let mut before = effect.before.as_ref().map(label).unwrap_or_default();
    let mut residents = page.number(effect.residents);
    if effect.part {
        before = page.tf("effects.unit_part", &[&before]);
        residents = page.tf("effects.at_most", &[&residents]);
    }
    let after = effect
        .after
        .as_ref()
        .map_or_else(|| page.t("effects.unit_ends").to_owned(), label);
    html! { tr { td { (before) } td { (after) } td { (residents) } } }
}

fn label(unit: &v1::NamedUnit) -> String {
    format!(
        "{} ({})",
        ui::join(", ", [&unit.name, &unit.above_name]),
        unit.unit
    )
}
