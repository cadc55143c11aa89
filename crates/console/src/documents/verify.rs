//! The form and the verdict of a verification, and their page for signed-in users.

use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse as _;
use banyan_document::{Invalid, KeySet, is_legacy};
use banyan_wire::v1::{self, DocumentValidity as Validity};
use maud::{Html, html};

use super::{title, wording};
use crate::i18n::Language;
use crate::{Input, Page, Reply, outbox, ui};

pub(super) const KEY_SET_TYPE: &str = "application/jwk-set+json";

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(&[
        "registrar",
        "centre",
        "agency",
        "citizen",
        "auditor",
        "planner",
    ])?;
    let (code, mut result) = (input.get("code").to_owned(), html! {});
    let is_office = page.require(&["registrar", "centre"]).is_ok();
    if input.posted
        && is_office
        && let Some(card) = crate::cards::scan::verdict(&page, &code).await
    {
        result = card;
    } else if input.posted && !code.is_empty() {
        let item = outbox::find(&code).filter(|_| is_office);
        let response = page
            .call(v1::VerifyDocumentRequest {
                code,
                purpose: page.purpose(),
            })
            .await?;
        page.saw(response.as_of.as_ref());
        result = html! {
            (verdict(page.language, &response))
            @if let Some(item) = item.filter(|_| response.outbox_state() != v1::OutboxState::Unspecified) {
                .actions { a.button href=(item) { (page.t("outbox.open")) } }
            }
        };
    }
    let body =
        html! { .narrow { (result) (form(page.language, "/console/documents/keys.json", true)) } };
    Ok(page.render(page.t("documents.verify"), body))
}

/// The verdict on text from a search box, if it is a document's code.
pub(crate) async fn scanned(page: &Page, text: &str) -> Result<Option<Html>, v1::ErrorDetail> {
    if !is_code(text) {
        return Ok(None);
    }
    let request = v1::VerifyDocumentRequest {
        code: text.to_owned(),
        purpose: page.purpose(),
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(Some(verdict(page.language, &response)))
}

/// Whether the text is a document's code or the start of one, regardless of its signer.
pub(crate) fn is_code(text: &str) -> bool {
    // Every code begins with `{"alg"` in Base64.
    text.contains("eyJhbGci")
        || is_legacy(text)
        || KeySet::default().verify(text).err() != Some(Invalid::Malformed)
}

pub(super) async fn keys(page: Page) -> Reply {
    let keys = page.call(v1::GetDocumentKeysRequest {}).await?;
    Ok(([(CONTENT_TYPE, KEY_SET_TYPE)], keys.key_set).into_response())
}

/// `for_scanner` puts the cursor into the field, for a counter's hand scanner.
pub(super) fn form(language: Language, keys_path: &str, for_scanner: bool) -> Html {
    html! {
        .card {
            form id="verify" method="post" autocomplete="off" data-scanner[for_scanner] {
                .field {
                    label for="code" { (language.t("documents.code")) }
                    p.hint id="code-help" { (language.t("documents.code_hint")) }
                    input id="code" name="code" type="text" required maxlength="4096" spellcheck="false" aria-describedby="code-help";
                }
                .actions {
                    button.button { (language.t("documents.verify_button")) }
                    button.button.secondary id="choose-pdf" type="button" hidden { (language.t("documents.choose")) }
                }
                input type="file" accept="application/pdf" hidden;
            }
        }
        p.hint { a href=(keys_path) download="document-keys.json" { (language.t("documents.keys")) } }
    }
}

pub(super) fn verdict(language: Language, response: &v1::VerifyDocumentResponse) -> Html {
    let (validity, document) = (response.validity(), response.document.as_ref());
    // Anybody could paste a code without facts onto another page.
    let is_bare = validity == Validity::Valid && document.is_some_and(|it| it.facts.is_empty());
    let (key, tone) = match validity {
        _ if is_bare => ("documents.bare", "warn"),
        Validity::Valid => ("documents.valid", "good"),
        Validity::Authentic => ("documents.authentic", "warn"),
        Validity::Outdated => ("documents.outdated", "bad"),
        Validity::Expired => ("documents.expired", "bad"),
        // Text that is no code, such as the printed number, says nothing about the paper.
        Validity::Invalid if response.reason == Invalid::Malformed.word() => {
            ("documents.unread", "warn")
        }
        Validity::Invalid | Validity::Unspecified => ("documents.invalid", "bad"),
    };
    let is_specimen = document.is_some_and(|it| it.specimen);
    let tone = if is_specimen && tone == "good" {
        "warn"
    } else {
        tone
    };
    html! {
        @if is_specimen {
            .notice.bad role="alert" {
                h2 { (wording(language).label("specimen")) }
                p { (wording(language).label("specimen.help")) }
            }
        }
        @if response.outbox_state.is_some() {
            (outbox::verdict(language, response))
            @if response.reason == "cut_off" { p.notice { (language.t("documents.authentic.help")) } }
        } @else {
            div class={ "notice document-verdict " (tone) } role="alert" {
                h2 { (language.t(key)) }
                @if let Some(reason) = language.find(&format!("{key}.{}", response.reason)) { p { (reason) } }
                p { (language.t(&format!("{key}.help"))) }
            }
        }
        @if let Some(document) = document {
            section.card {
                h2 { (title(language, &document.kind).unwrap_or_default()) }
                @if tone == "bad" { p.hint { (language.t("documents.as_issued")) } }
                (ui::summary(wording(language).rows(document)))
                @if let Some(members) = wording(language).members(&document.facts) {
                    h3 { (members.title) }
                    (ui::table(members.title, &members.heads, html! {
                        @for row in &members.rows { tr { @for cell in row { td { (cell) } } } }
                    }))
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_code_that_was_read_is_called_not_valid() {
        for &cause in Invalid::ALL {
            let response = v1::VerifyDocumentResponse {
                validity: Validity::Invalid.into(),
                reason: cause.word().into(),
                ..Default::default()
            };
            let shown = verdict(Language::English, &response).into_string();
            assert_eq!(shown.contains("Not valid"), cause != Invalid::Malformed);
        }
    }

    #[test]
    fn a_code_is_told_from_a_search() {
        assert!(is_code("BNY1.AAAA"));
        assert!(is_code("https://example.org/verify#eyJhbGciOiJFUzI1NiIs"));
        for text in ["", "Lê Văn Mẫu 3.4.1990", "001090123456", "77/2019"] {
            assert!(!is_code(text), "{text}");
        }
    }
}
