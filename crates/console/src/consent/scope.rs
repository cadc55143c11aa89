//! What a consent allows, in words.

use banyan_domain::EventKind;
use banyan_wire::v1::{Consent, ConsentMethod, ConsentScope};

use crate::audit::words;
use crate::{Page, ui};

pub(crate) fn fields(page: &Page, names: &[String]) -> String {
    let labels = names
        .iter()
        .map(|name| words::data(page.language, name).unwrap_or(name));
    ui::join("; ", labels)
}

/// One line for each thing that the agency may do besides reading the released fields.
pub(crate) fn further(page: &Page, scope: &ConsentScope) -> Vec<String> {
    let kinds = scope
        .kinds
        .iter()
        .filter(|kind| *kind != EventKind::ListingEnded.label());
    let labels = kinds.map(|kind| {
        page.language
            .find(&format!("admin.event.{kind}"))
            .unwrap_or(kind)
    });
    let events = ui::join("; ", labels);
    let verified = fields(page, &scope.verified);
    let lines = [
        (
            !verified.is_empty(),
            page.tf("consent.may_verify", &[&verified]),
        ),
        (
            !events.is_empty(),
            page.tf("consent.may_follow", &[&events]),
        ),
        (
            scope.card_status,
            page.t("consent.may_check_card").to_owned(),
        ),
        (
            scope.biometric_verify,
            page.t("consent.may_check_prints").to_owned(),
        ),
    ];
    let allowed = lines.into_iter().filter(|(is_allowed, _)| *is_allowed);
    allowed.map(|(_, line)| line).collect()
}

/// How a consent was given.
pub(crate) fn method(page: &Page, consent: &Consent) -> String {
    match consent.method() {
        ConsentMethod::Unspecified => String::new(),
        method => page.tf(method.as_str_name(), &[&consent.form]),
    }
}
