//! The centre's review of biometric findings: two captures side by side.

use axum::extract::Path;
use banyan_wire::cards::given;
use banyan_wire::v1::{self, BiometricFinding, FindingKind, ImagePosition, ReviewDecision};
use maud::{Html, html};

use super::file::{self, File, path};
use crate::counter::duplicates::side_by_side;
use crate::{Failure, Input, Page, Reply, person, ui};

fn is_open(finding: &BiometricFinding) -> bool {
    finding.decision() == ReviewDecision::Unspecified
}

/// Shows one finding at a time, because each image of a candidate is a logged access.
pub(super) async fn show(page: Page, Path(id): Path<u64>, input: Input) -> Reply {
    let request = v1::ListBiometricReviewsRequest {
        card: id,
        purpose: page.purpose(),
        ..Default::default()
    };
    let v1::BiometricReview { card, findings } = page
        .call(request)
        .await?
        .reviews
        .pop()
        .ok_or(Failure::NotFound)?;
    let file = File::read(&page, id).await?;
    let shown = input
        .get("finding")
        .parse()
        .ok()
        .or(findings.iter().position(is_open))
        .unwrap_or(0);
    let finding = findings.get(shown).ok_or(Failure::NotFound)?;
    let other = match given(finding.other_card) {
        Some(other) => Some(File::read(&page, other).await?),
        None => None,
    };
    let mut sides = vec![(&file, finding.round)];
    sides.extend(other.as_ref().map(|other| (other, finding.other_round)));
    // The version travels with the decision, so it covers only the findings listed here.
    let card = card.unwrap_or_default();
    let body = html! {
        (file.subtitle(&page))
        (table(&page, &findings, shown))
        p.hint { (page.t("biometrics.score_hint")) }
        h2 { (page.t(finding.kind().as_str_name())) }
        @if matches!(finding.kind(), FindingKind::HolderMismatch | FindingKind::HolderUnverified) {
            .card {
                p { (page.t("biometrics.not_stored")) }
                ol.timeline { @for event in file.card.history.iter().rev().take(3) { (file::event(&page, event)) } }
            }
        }
        @if other.is_some() { p.notice.warn { (page.t("biometrics.face_warning")) } }
        (portraits(&page, &sides))
        @for (heading, codes) in [("cards.right_hand", 1..=5), ("cards.left_hand", 6..=10), ("cards.flat", 13..=15)] {
            section.card {
                h3 { (page.t(heading)) }
                .gallery.prints {
                    @for position in codes.filter_map(|code| ImagePosition::try_from(code).ok()) {
                        figure {
                            figcaption { strong { (page.t(position.as_str_name())) } }
                            @for side in &sides { div { (image(&page, *side, position)) (page.tf("cards.file_number", &[&side.0.card.card])) } }
                        }
                    }
                }
            }
        }
        @if let Some(other) = other.as_ref().filter(|it| it.holder.person_id != file.holder.person_id) {
            (side_by_side(&page, &file.holder, &other.holder))
        } @else {
            .card { (person::details(&page, &file.holder)) }
        }
        (decisions(&page, &findings, &card))
    };
    Ok(page.render(page.t("biometrics.review"), body))
}

fn table(page: &Page, findings: &[BiometricFinding], shown: usize) -> Html {
    let heads = [
        "biometrics.finding",
        "biometrics.compared",
        "biometrics.score",
        "biometrics.officer",
        "field.status",
    ];
    let rows = html! {
        @for (at, it) in findings.iter().enumerate() {
            @let kind = page.t(it.kind().as_str_name());
            tr {
                td { @if at == shown { strong { (kind) } } @else { a href={ "?finding=" (at) } { (kind) } } }
                td { @if it.other_card == 0 { "—" } @else { a href=(path(it.other_card)) { (page.tf("cards.file_number", &[&it.other_card])) } } }
                td { @if it.score_milli == 0 { "—" } @else { (page.tf("biometrics.decimal", &[&(it.score_milli / 1000), &format!("{:02}", it.score_milli % 1000 / 10)])) } }
                td { (it.officer) }
                td { span.tag.warn[is_open(it)] { (page.t(it.decision().as_str_name())) } }
            }
        }
    };
    ui::table(
        page.t("biometrics.review"),
        &heads.map(|key| page.t(key)),
        rows,
    )
}

fn portraits(page: &Page, sides: &[(&File, u32)]) -> Html {
    html! {
        .grid {
            @for (side, heading) in sides.iter().zip(["biometrics.this_file", "biometrics.compared"]) {
                @let File { card, holder } = side.0;
                section.card.gallery.portrait {
                    (image(page, *side, ImagePosition::Portrait))
                    div {
                        h3 { (page.t(heading)) }
                        p { (person::link(holder)) " " (person::status(page, holder)) br; (person::birth_date(holder)) br; (person::number(holder)) }
                        p { (page.tf("cards.file_number", &[&card.card])) " " (file::tags(page, card)) br; (page.tf("biometrics.round", &[&side.1])) }
                    }
                }
            }
        }
    }
}

/// An image of the capture that was compared, which may not be the file's latest.
fn image(page: &Page, (File { card, .. }, round): (&File, u32), position: ImagePosition) -> Html {
    let mut captures = card
        .capture
        .iter()
        .chain(card.history.iter().filter_map(|it| it.superseded.as_ref()));
    let capture = captures.find(|it| it.round == round);
    let missing = capture.and_then(|it| {
        it.images
            .iter()
            .find(|it| it.position() == position && it.missing != 0)
    });
    let source = format!(
        "{}/images/{}?round={round}",
        path(card.card),
        i32::from(position)
    );
    html! {
        @if let Some(image) = missing {
            .no-image { (page.t(image.missing().as_str_name())) }
        } @else {
            a href=(source) { img src=(source) alt={ (page.tf("cards.file_number", &[&card.card])) ": " (page.t(position.as_str_name())) }; }
        }
    }
}

fn decisions(page: &Page, findings: &[BiometricFinding], card: &v1::Card) -> Html {
    let (id, version) = (card.card, card.version);
    let open: Vec<_> = findings.iter().filter(|it| is_open(it)).collect();
    html! {
        @if open.iter().any(|it| it.officer == page.actor().principal.as_str()) {
            p.notice { (page.t("biometrics.own")) }
        } @else if !open.is_empty() {
            h2 { (page.t("biometrics.decision")) }
            @if open.len() > 1 { p.notice.warn { (page.tf("biometrics.covers", &[&open.len()])) } }
            .grid {
                @for (step, label, effect) in [("clear", "CARD_STEP_CLEAR", "biometrics.clear_effect"), ("confirm", "CARD_STEP_CONFIRM", "biometrics.confirm_effect")] {
                    .card {
                        p { a.button.secondary href={ (path(id)) "/steps/" (step) "?version=" (version) } { (page.t(label)) } }
                        p { (page.t(effect)) }
                    }
                }
            }
        } @else if card.stop_confirmed && card.stopped_by == id {
            h2 { (page.t("biometrics.decision")) }
            .card {
                p { a.button.secondary href={ (path(id)) "/steps/resolve?version=" (version) } { (page.t("CARD_STEP_RESOLVE")) } }
                p { (page.t("biometrics.resolve_effect")) }
            }
        }
    }
}
