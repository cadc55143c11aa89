//! The columns of a file in the officer's words, and the controls that assign them.

use banyan_import::forms::COLUMNS;
use maud::{Html, html};

use crate::i18n::Language;
use crate::{Input, Page};

/// A header's names, each with the column that it is read as, if any.
pub(super) type Header = Vec<(String, Option<String>)>;

/// Keeps an upload below its limit of parts.
const ASSIGNABLE_MAX: usize = 150;

/// The prefixes of the columns that belong to a place or a relative.
const OWNERS: [(&str, &str); 13] = [
    ("birth_registration_", "field.birth_registration_place"),
    ("birth_", "field.birth_place"),
    ("native_", "field.native_place"),
    ("permanent_", "field.permanent_residence"),
    ("temporary_", "field.temporary_residence"),
    ("absence_", "field.temporary_absence"),
    ("current_", "field.current_residence"),
    ("death_", "import.column.death_place"),
    ("father_", "field.father"),
    ("mother_", "field.mother"),
    ("spouse_", "field.spouse"),
    ("representative_", "field.legal_representative"),
    ("head_", "field.head"),
];

/// Translates the name of a column. A name that is no column is the user's own, and is kept.
pub(crate) fn label(language: Language, name: &str) -> String {
    let simple = |name: &str| {
        language
            .find(&format!("import.column.{name}"))
            .or_else(|| language.find(&format!("field.{name}")))
    };
    let owned = |(prefix, owner): &(&str, &str)| {
        Some(format!(
            "{} – {}",
            language.t(owner),
            simple(name.strip_prefix(prefix)?)?
        ))
    };
    simple(name)
        .map(str::to_owned)
        .or_else(|| OWNERS.iter().find_map(owned))
        .unwrap_or_else(|| name.to_owned())
}

/// Everything that a column can be read as.
fn targets() -> Vec<String> {
    let mut all = vec!["-".to_owned()];
    for name in COLUMNS.iter().map(|it| it.name()) {
        let whole = name
            .replace("family", "full")
            .replace("province", "address");
        all.extend((whole != name).then_some(whole));
        all.push(name.to_owned());
    }
    let others = "family_and_middle_name name_continued male_birth_date female_birth_date male_mark female_mark \
        birth_day birth_month birth_year pin_or_cmnd hamlet remark";
    all.extend(others.split(' ').map(str::to_owned));
    all
}

/// The choices made in [`controls`], as positions from 1 and column names.
pub(super) fn assigned(input: &Input) -> impl Iterator<Item = (usize, &str)> {
    input.under("assign").filter_map(|(name, target)| {
        Some((name.rsplit('.').next()?.parse().ok()?, target.as_str()))
    })
}

/// A list of choices for each column. Those that need one are shown first.
pub(super) fn controls(page: &Page, input: &Input, header: &Header) -> Html {
    let choices = Vec::from_iter(
        targets()
            .into_iter()
            .map(|it| (label(page.language, &it), it)),
    );
    let control = |position: usize, name: &str, target: Option<&str>| {
        let id = format!("assign.{position}");
        let found = target.map_or_else(
            || page.t("import.unassigned").into(),
            |it| label(page.language, it),
        );
        html! {
            .field {
                label for=(id) { (page.tf("import.position", &[&position])) " " (name) }
                select id=(id) name=(id) {
                    option value="" { (found) }
                    @for (text, value) in &choices { option value=(value) selected[value == input.get(&id)] { (text) } }
                }
            }
        }
    };
    let (mut open, mut known) = (Vec::new(), Vec::new());
    for (position, (name, target)) in (1..=ASSIGNABLE_MAX).zip(header) {
        let is_open = target.is_none() && !name.is_empty()
            || target.as_deref() == Some("remark")
            || input.checked(&format!("assign.{position}"));
        if target.as_ref() != Some(name) {
            let list = if is_open { &mut open } else { &mut known };
            list.push(control(position, name, target.as_deref()));
        }
    }
    html! {
        .narrow data-columns {
            @for it in open { (it) }
            @if !known.is_empty() { details { summary { (page.t("import.columns")) } @for it in known { (it) } } }
        }
    }
}

#[cfg(test)]
mod tests {
    use banyan_import::forms::Mapping;

    use super::*;

    #[test]
    fn every_choice_is_a_column_with_a_label_of_its_own() {
        for language in [Language::English, Language::Vietnamese] {
            let mut labels = std::collections::BTreeSet::new();
            for target in targets() {
                assert!(format!("1={target}").parse::<Mapping>().is_ok(), "{target}");
                let text = label(language, &target);
                assert!(text != target && labels.insert(text), "{target}");
            }
        }
    }
}
