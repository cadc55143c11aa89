//! What a version says about mistakes, in words.

use banyan_wire::json::{date, word};
use banyan_wire::v1;

/// Returns what an amendment makes of its event.
pub(super) fn result(amendment: v1::Amendment) -> String {
    amendment.date.map_or_else(
        || "taken back".to_owned(),
        |it| format!("re-dated to {}", date(&it)),
    )
}

/// Describes the open request, if there is one.
pub(super) fn request(person: &v1::PersonVersion) -> Option<String> {
    let revision = person.revision.as_ref()?;
    let (asked, by) = (revision.request?, revision.requested);
    Some(format!(
        "version {by} asks that version {} be {}",
        asked.version,
        result(asked)
    ))
}

/// Returns the remarks that follow a version's command in a history.
pub(super) fn remarks(version: &v1::PersonVersion, relations: &[v1::CorrectedRelation]) -> String {
    let corrected = relations.iter().find(|it| it.version == version.version);
    let revision = version.revision.clone().unwrap_or_default();
    let remarks = [
        revision.amends.map(|it| match it.date {
            Some(day) => format!("of version {}, new date {}", it.version, date(&day)),
            None => format!("of version {}", it.version),
        }),
        (revision.corrects_document != 0)
            .then(|| format!("of version {}", revision.corrects_document)),
        (!revision.entered_under.is_empty())
            .then(|| format!("under PIN {}", revision.entered_under)),
        corrected.map(|it| {
            let [before, after] = [&it.before, &it.after].map(|it| relation(it.as_ref()));
            format!("(relation to head: {after}, was {before})")
        }),
        version.amended.map(|it| format!("({})", result(it))),
    ];
    remarks
        .into_iter()
        .flatten()
        .fold(String::new(), |all, it| all + " " + &it)
}

fn relation(member: Option<&v1::NamedMember>) -> String {
    match member {
        None => "none".to_owned(),
        Some(it) if !it.relation_text.is_empty() => it.relation_text.clone(),
        Some(it) => word(it.relation().as_str_name(), "RELATION_").replace('_', " "),
    }
}
