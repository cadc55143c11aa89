//! Operations, refusals, purposes and kinds of data, in words.

use banyan_domain::CommandName;
use banyan_domain::sharing::directory::EntryKind;
use banyan_wire::errors::Code;
use banyan_wire::v1::AccessEntry;

use crate::Page;
use crate::i18n::Language;

pub(super) fn operations(page: &Page) -> Vec<(String, String)> {
    let lines = include_str!("words.txt").lines();
    choices(
        page,
        "operation",
        lines.filter_map(|it| it.strip_prefix("operation.")?.split(' ').next()),
    )
}

pub(super) fn commands(page: &Page) -> Vec<(String, String)> {
    choices(
        page,
        "command",
        CommandName::ALL.iter().map(|it| it.label()),
    )
}

fn choices<'a>(
    page: &Page,
    prefix: &str,
    names: impl Iterator<Item = &'a str>,
) -> Vec<(String, String)> {
    let mut choices =
        Vec::from_iter(names.map(|it| (it.to_owned(), page.label(prefix, it).to_owned())));
    choices.sort_by(|a, b| a.1.cmp(&b.1));
    choices
}

/// The access log has an error's number, and the audit trail its name.
pub(super) fn refusal(page: &Page, code: &str) -> String {
    let known = Code::ALL.iter().find(|it| it.label() == code);
    page.label("refusal", known.map_or(code, |it| it.name()))
        .to_owned()
}

/// An agency's purpose is an entry of the directory. Others are free text, or set by a program.
pub(super) fn purpose(page: &Page, entry: &AccessEntry) -> String {
    // A failed sign-in has its cause in this place.
    if entry.operation == "Authenticate" {
        return page
            .language
            .find(&format!("cause.{}", entry.purpose))
            .unwrap_or_default()
            .to_owned();
    }
    let listed = page
        .service()
        .directory_title(EntryKind::Purpose, &entry.purpose);
    listed
        .filter(|_| entry.role == "agency")
        .unwrap_or_else(|| page.label("read_for", &entry.purpose).to_owned())
}

/// A field, a document or a kind of data that was released or checked.
pub(crate) fn data(language: Language, name: &str) -> Option<&'static str> {
    let find = |prefix| language.find(&format!("{prefix}.{name}"));
    find("released")
        .or_else(|| find("field"))
        .or_else(|| crate::documents::title(language, name))
}

#[cfg(test)]
mod tests {
    use banyan_domain::indexes::Measure;
    use banyan_domain::sharing::directory::SharedField;
    use banyan_service::cluster::health::Check;
    use banyan_service::pipeline::operation::ROWS;
    use banyan_wire::errors::Kind;

    use super::*;
    use crate::i18n::tests::sources;

    /// The string literals that directly follow `marker` in a crate.
    fn literals(package: &str, marker: &str) -> Vec<String> {
        let source = sources(format!("{}/../{package}/src", env!("CARGO_MANIFEST_DIR")).as_ref());
        let found = source
            .split(marker)
            .filter_map(|it| it.trim_start().strip_prefix('"')?.split('"').next());
        let found = Vec::from_iter(found.map(str::to_owned));
        assert!(!found.is_empty(), "{package}: {marker}");
        found
    }

    #[test]
    fn everything_in_logs_and_alerts_has_words() {
        let mut keys = Vec::from_iter(ROWS.iter().map(|it| format!("operation.{}", it.name)));
        keys.extend(CommandName::ALL.iter().map(|it| format!("command.{it}")));
        let refusals = Code::ALL
            .iter()
            .filter(|it| matches!(it.kind(), Kind::Denied | Kind::Rejection));
        keys.extend(refusals.map(|it| format!("refusal.{}", it.name())));
        keys.extend(
            (0..=u8::MAX).filter_map(|it| Some(format!("missing.{}", Measure(it).item()?))),
        );
        for prefix in ["health_check", "health_advice"] {
            keys.extend(Check::ALL.iter().map(|it| format!("{prefix}.{}", it.name)));
        }
        for (prefix, package, marker) in [
            ("operation", "service", "Access::new("),
            ("read_for", "cli", "purpose:"),
            ("read_for", "drill", "purpose:"),
            ("read_for", "issuance", "PURPOSE: &str ="),
            ("background", "service", "Job::new("),
            ("background", "node", "Job::new("),
        ] {
            keys.extend(
                literals(package, marker)
                    .iter()
                    .map(|it| format!("{prefix}.{it}")),
            );
        }
        let sign_ins = literals("node", "=>")
            .into_iter()
            .filter(|it| it.starts_with("sign_in."));
        keys.extend(sign_ins.map(|it| format!("cause.{it}")));
        keys.retain(|key| Language::Vietnamese.find(key).is_none());
        let fields = SharedField::ALL.iter().map(|it| it.label());
        keys.extend(
            fields
                .filter(|it| data(Language::Vietnamese, it).is_none())
                .map(str::to_owned),
        );
        assert!(keys.is_empty(), "{keys:#?}");
    }
}
