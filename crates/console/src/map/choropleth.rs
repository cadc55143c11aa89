//! Draws the provinces in force: shaded by a figure, or with one of them highlighted.

use std::collections::BTreeMap;

use banyan_domain::ProvinceCode;
use banyan_wire::v1;
use maud::{Html, html};

use super::boundaries::{BUILT_IN, Boundaries, project};
use super::page::Selection;
use crate::{Failure, Page};

const SHADES: usize = 5;
const MARGIN: i32 = 20;
/// The built-in boundaries have no shapes for these.
const ARCHIPELAGOS: [(&str, f64, f64); 2] = [("Hoàng Sa", 112.0, 16.5), ("Trường Sa", 114.0, 10.0)];

/// Boundaries grouped by the provinces in force.
pub(super) struct Map<'a> {
    configured: Option<&'a Boundaries>,
    provinces: BTreeMap<String, Vec<ProvinceCode>>,
}

impl<'a> Map<'a> {
    pub(super) async fn in_force(
        page: &Page,
        configured: Option<&'a Boundaries>,
    ) -> Result<Self, Failure> {
        let units = configured
            .unwrap_or(&BUILT_IN)
            .codes()
            .map(|code| code.to_string())
            .collect();
        let mut provinces = BTreeMap::<_, Vec<_>>::new();
        for unit in page
            .call(v1::GetUnitsRequest {
                units,
                ..Default::default()
            })
            .await?
            .units
        {
            provinces
                .entry(unit.today)
                .or_default()
                .extend(ProvinceCode::new(&unit.unit));
        }
        Ok(Self {
            configured,
            provinces,
        })
    }

    /// The links are not tab stops, because the table below repeats each of them.
    pub(super) fn shaded(&self, page: &Page, selection: &Selection) -> Html {
        let Selection {
            statistics,
            indicator,
            ..
        } = selection;
        let provinces = statistics.parts.iter().filter(|it| !it.unit.is_empty());
        let (drawn, missing): (Vec<_>, Vec<_>) =
            provinces.partition(|it| self.provinces.contains_key(&it.unit));
        let classes = classes(drawn.iter().filter_map(|it| indicator.value(it)).collect());
        let shade = |class: usize| {
            format!(
                "shade-{}",
                class * (SHADES - 1) / (classes.len() - 1).max(1)
            )
        };
        let text = |value| indicator.text(page, statistics, value);
        let shapes = html! {
            @for province in &drawn {
                @let value = indicator.value(province);
                @let class = value.and_then(|value| classes.iter().position(|it| value <= it[1]));
                @let label = format!("{}: {}", province.name, text(value));
                a href=(selection.link(&province.unit)) tabindex="-1" aria-label=(label) {
                    title { (label) }
                    path class=[class.map(shade)] d=(self.path(&province.unit)) {}
                }
            }
        };
        html! {
            .map-frame {
                (self.svg("group", &indicator.title(page, statistics.year), &shapes))
                ul.map-legend aria-label=(page.t("map.legend")) {
                    @for (class, [low, high]) in classes.iter().enumerate().rev() {
                        li class=(shade(class)) { (text(Some(*low))) @if low < high { " – " (text(Some(*high))) } }
                    }
                    @if drawn.iter().any(|it| indicator.value(it).is_none()) {
                        li { (page.t("map.too_few")) }
                    }
                }
            }
            @if !missing.is_empty() {
                @let names = Vec::from_iter(missing.iter().map(|it| it.name.as_str())).join(", ");
                p.notice.warn { (page.tf("map.not_drawn", &[&names])) }
            }
            (self.source(page))
        }
    }

    pub(super) fn locator(&self, page: &Page, province: &str, name: &str) -> Html {
        let shapes = html! {
            @for code in self.provinces.keys() {
                path class=[(code == province).then_some("shade-3")] d=(self.path(code)) {}
            }
        };
        html! { .map-frame { (self.svg("img", name, &shapes)) } (self.source(page)) }
    }

    fn boundaries(&self) -> &Boundaries {
        self.configured.unwrap_or(&BUILT_IN)
    }

    fn path(&self, province: &str) -> String {
        self.boundaries()
            .path(self.provinces.get(province).map_or(&[], Vec::as_slice))
    }

    fn source(&self, page: &Page) -> Html {
        html! { @if self.configured.is_none() { p.muted.map-note { (page.t("map.source")) } } }
    }

    fn svg(&self, role: &str, label: &str, shapes: &Html) -> Html {
        let ([mut left, mut top], [mut right, mut bottom]) =
            (project(102.0, 23.4), project(115.0, 8.5));
        for [x, y] in self.boundaries().points() {
            (left, top, right, bottom) = (left.min(x), top.min(y), right.max(x), bottom.max(y));
        }
        let [width, height] = [right - left, bottom - top].map(|it| it + 2 * MARGIN);
        let frame = format!("{} {} {width} {height}", left - MARGIN, top - MARGIN);
        html! {
            svg.map role=(role) aria-label=(label) viewBox=(frame) {
                (shapes)
                @for (name, east, north) in ARCHIPELAGOS {
                    @let [x, y] = project(east, north);
                    circle cx=(x) cy=(y) r="7" {}
                    text x=(x) y=(y + 48) lang="vi" { (name) }
                }
            }
        }
    }
}

/// The lowest and highest value of each quantile class. Equal values share a class.
fn classes(mut values: Vec<f64>) -> Vec<[f64; 2]> {
    values.sort_by(f64::total_cmp);
    let (mut rest, mut classes) = (&values[..], Vec::new());
    while let Some(&low) = rest.first() {
        let high = rest[rest.len().div_ceil(SHADES - classes.len()) - 1];
        rest = &rest[rest.partition_point(|value| *value <= high)..];
        classes.push([low, high]);
    }
    classes
}

#[cfg(test)]
mod tests {
    use super::classes;

    #[test]
    fn classes_cover_all_values_and_never_split_ties() {
        assert!(classes(Vec::new()).is_empty());
        assert_eq!(classes(vec![0.0; 63]), [[0.0; 2]]);
        let values = [0; 50]
            .into_iter()
            .chain(1..=8)
            .map(f64::from)
            .rev()
            .collect();
        assert_eq!(
            classes(values),
            [[0.0, 0.0], [1.0, 2.0], [3.0, 4.0], [5.0, 6.0], [7.0, 8.0]]
        );
    }
}
