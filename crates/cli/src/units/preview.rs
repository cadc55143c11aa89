//! What the dry run of a reform would make of each unit.

use banyan_wire::v1;

use crate::shell::output::{printable, table, text_of};

/// A table of the units before and afterwards, their residents, and names that are taken.
pub(crate) fn text(effects: &v1::Effects) -> String {
    if effects.units.is_empty() {
        return String::new();
    }
    let (mut rows, mut warnings) = (table(["before", "after", "residents"]), String::new());
    for it in &effects.units {
        let before = it.before.as_ref().map(label).unwrap_or_default();
        let after = it
            .after
            .as_ref()
            .map_or_else(|| "(abolished)".to_owned(), label);
        if !it.namesakes.is_empty() {
            let others = Vec::from_iter(it.namesakes.iter().map(label)).join("; ");
            warnings +=
                &format!("\nWarning: {after} would have the name of {others}, accents aside.");
        }
        let (part, bound) = if it.part {
            ("part of ", "up to ")
        } else {
            ("", "")
        };
        rows.add_row([
            format!("{part}{before}"),
            after,
            format!("{bound}{}", it.residents),
        ]);
    }
    format!(
        "\n\n{}\nResidents of these units: {}{warnings}",
        text_of(&rows),
        effects.residents
    )
}

fn label(unit: &v1::NamedUnit) -> String {
    let text = match unit.above_name.as_str() {
        "" => format!("{} ({})", unit.name, unit.unit),
        above => format!("{}, {above} ({})", unit.name, unit.unit),
    };
    printable(&text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preview_has_the_old_unit_its_residents_and_a_taken_name() {
        let unit = |unit: &str, name: &str| v1::NamedUnit {
            unit: unit.to_owned(),
            name: name.to_owned(),
            above_name: String::new(),
        };
        let shown = text(&v1::Effects {
            units: vec![v1::UnitEffect {
                before: Some(unit("16663", "Xã Cũ")),
                after: Some(unit("16663", "Xã Mới")),
                part: false,
                residents: 12,
                namesakes: vec![unit("16666", "Xã Mới")],
            }],
            residents: 12,
            ..Default::default()
        });
        for part in [
            "Xã Cũ (16663)",
            "these units: 12",
            "the name of Xã Mới (16666)",
        ] {
            assert!(shown.contains(part), "{shown}");
        }
        assert_eq!(text(&v1::Effects::default()), "");
    }
}
