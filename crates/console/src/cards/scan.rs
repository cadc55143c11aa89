//! The verdict on a scanned card. It is about the card in hand, never the holder's latest.

use banyan_card::is_garbled_qr;
use banyan_card::scan::{self, Scan};
use banyan_wire::v1::{self, CardValidity as Validity};
use maud::{Html, html};

use super::{file, images};
use crate::{Page, person, ui};

/// Whether the text is meant as a card's QR code or machine-readable zone, even a damaged one.
fn is_scan(text: &str) -> bool {
    let text = text.trim_start_matches(['\u{feff}', ' ']);
    // A name may be typed with two bars between its parts.
    let bars = text.matches('|').count();
    bars > 2
        || bars > 0 && text.starts_with(|it: char| it.is_ascii_digit())
        || text.contains("<<")
        || text.to_ascii_uppercase().starts_with("IDVNM")
}

pub(crate) fn pin(text: &str) -> Option<String> {
    scan::parse(text).ok().map(|it| it.pin)
}

/// Whether the card is valid, and whose it is. `None` if the text is no scan.
pub(crate) async fn verdict(page: &Page, text: &str) -> Option<Html> {
    let unchecked = |why: &str| banner(page, "warn", "verdict.unchecked", html! { p { (why) } });
    let Ok(scan) = scan::parse(text) else {
        let why = if is_garbled_qr(text) {
            "verdict.garbled"
        } else {
            "verdict.unreadable"
        };
        return is_scan(text).then(|| unchecked(page.t(why)));
    };
    let (verdict, file) = match request(&scan, text, page.purpose()) {
        _ if is_garbled_qr(text) => (unchecked(page.t("verdict.garbled")), 0),
        None => (unchecked(page.t("verdict.no_serial")), 0),
        Some(request) => match page.call(request).await {
            Ok(status) => {
                let is_known = status.validity() != Validity::Unknown;
                (
                    judge(page, &scan, &status),
                    if is_known { status.serial / 100 } else { 0 },
                )
            }
            Err(detail) if detail.faults.is_empty() => (unchecked(&page.error_text(&detail)), 0),
            Err(_) => (unchecked(page.t("verdict.unreadable")), 0),
        },
    };
    let holder = Box::pin(holder(page, scan.pin, file)).await;
    Some(html! { (verdict) (holder.unwrap_or_default()) })
}

/// `None` if the scan names only a person, for whom the service would judge their latest card.
fn request(scan: &Scan, text: &str, purpose: String) -> Option<v1::GetCardStatusRequest> {
    let mut request = v1::GetCardStatusRequest {
        pin: scan.pin.clone(),
        serial: scan.serial.unwrap_or(0),
        purpose,
        ..Default::default()
    };
    let date = |year: u32, (month, day): (u8, u8)| v1::Date {
        year,
        month: month.into(),
        day: day.into(),
    };
    if let Some(it) = &scan.holder {
        request.issued = Some(date(
            it.issued.year().unsigned_abs(),
            (it.issued.month().into(), it.issued.day()),
        ));
        request.birth_date = it
            .birth
            .map(|it| date(it.year.into(), it.month.zip(it.day).unwrap_or_default()));
        request.full_name.clone_from(&it.name);
        request.residence.clone_from(&it.residence);
        request.set_sex(match it.sex {
            Some(banyan_card::Sex::Male) => v1::Sex::Male,
            Some(banyan_card::Sex::Female) => v1::Sex::Female,
            _ => v1::Sex::Unspecified,
        });
    } else {
        text.clone_into(&mut request.mrz);
    }
    (request.serial != 0 || request.issued.is_some()).then_some(request)
}

/// The tone, heading and explanation of a status.
fn wording(status: &v1::GetCardStatusResponse, has_serial: bool) -> [&'static str; 3] {
    match status.validity() {
        Validity::Valid if status.outdated => ["warn", "verdict.valid", "verdict.outdated"],
        Validity::Valid if status.holder_matches && status.residence_unconfirmed => [
            "warn",
            "verdict.address_unconfirmed",
            "verdict.compare_address",
        ],
        Validity::Valid if status.holder_matches && status.residence_matches => {
            ["good", "verdict.valid", "verdict.all_match"]
        }
        Validity::Valid if status.holder_matches => ["good", "verdict.valid", "verdict.face"],
        Validity::Valid => ["warn", "verdict.number_valid", "verdict.compare"],
        Validity::Unknown if !has_serial => ["bad", "verdict.unknown", "verdict.not_imported"],
        _ if status.scan_garbled => ["warn", "verdict.unchecked", "verdict.garbled"],
        _ if status.holder_differs => ["bad", "verdict.invalid", "verdict.differs"],
        other => ["bad", "verdict.invalid", other.as_str_name()],
    }
}

fn judge(page: &Page, scan: &Scan, status: &v1::GetCardStatusResponse) -> Html {
    page.saw(status.as_of.as_ref());
    let [tone, heading, why] = wording(status, scan.serial.is_some());
    let is_dated = matches!(status.validity(), Validity::Valid | Validity::Expired);
    let facts = [
        (
            "field.name",
            scan.holder
                .as_ref()
                .map(|it| it.name.clone())
                .unwrap_or_default(),
        ),
        (
            "cards.serial",
            scan.serial
                .map(|it| format!("{it:011}"))
                .unwrap_or_default(),
        ),
        ("cards.issued", ui::date(status.issued.as_ref())),
        (
            "cards.expires",
            ui::date(status.expires.as_ref().filter(|_| is_dated)),
        ),
    ];
    let content = html! {
        p { (page.t(why)) }
        @if status.specimen { p { strong { (page.t("verdict.specimen")) } } }
        dl { @for (label, value) in facts { @if !value.is_empty() { div { dt { (page.t(label)) } dd { (value) } } } } }
    };
    banner(page, tone, heading, content)
}

fn banner(page: &Page, tone: &str, heading: &str, content: Html) -> Html {
    html! { .verdict.(tone) role="alert" { h2 { (page.t(heading)) } (content) } }
}

/// The person whose number is on the card, with nothing that could pass for a second verdict.
async fn holder(page: &Page, pin: String, card: u64) -> Option<Html> {
    let holder = page.look_up(&pin).await.ok()??;
    let has_other_number = holder.pin != pin;
    let (is_ours, mut scanned) = (holder.withheld.is_empty(), None);
    if is_ours && card != 0 {
        let request = v1::GetCardsRequest {
            pin,
            card,
            purpose: page.purpose(),
            ..Default::default()
        };
        scanned = page.call(request).await.unwrap_or_default().cards.pop();
    }
    let features = scanned
        .iter()
        .flat_map(|it| &it.capture)
        .map(|it| &it.features);
    let status = Some(holder.life_status()).filter(|it| *it != v1::LifeStatus::Alive);
    let rows = vec![
        (page.t("field.name"), person::name(&holder)),
        (page.t("field.birth_date"), person::birth_date(&holder)),
        (page.t("field.pin"), holder.pin.clone()),
        (
            page.t("field.status"),
            person::word(page, status.unwrap_or_default().as_str_name()),
        ),
        (page.t("cards.features"), ui::join("", features)),
    ];
    Some(html! {
        section.card.holder {
            div {
                h2 { (page.t("verdict.holder")) }
                @if has_other_number { p.notice.warn { (page.t("verdict.other_number")) } }
                (person::recorded(rows))
                @if is_ours {
                    .actions {
                        a.button.secondary href=(ui::person_path(holder.person_id)) { (page.t("counter.open_record")) }
                        @if scanned.is_some() { a href=(file::path(card)) { (page.tf("cards.file_number", &[&card])) } }
                    }
                } @else {
                    p.muted { (page.t("counter.withheld")) }
                }
            }
            @if let Some(portrait) = scanned.as_ref().and_then(|it| images::portrait(page, it)) { (portrait) }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn only_a_valid_card_is_green() {
        for validity in (1..).map_while(|code| Validity::try_from(code).ok()) {
            let status = v1::GetCardStatusResponse {
                validity: validity.into(),
                holder_matches: validity == Validity::Valid,
                ..Default::default()
            };
            let [tone, _, why] = wording(&status, true);
            assert_eq!(tone == "good", validity == Validity::Valid);
            assert_eq!(tone == "bad", validity != Validity::Valid);
            assert!(Language::Vietnamese.find(why).is_some(), "{why}");
        }
    }

    #[test]
    fn a_card_whose_holder_was_not_compared_is_not_green() {
        let status = v1::GetCardStatusResponse {
            validity: Validity::Valid.into(),
            ..Default::default()
        };
        assert_eq!(wording(&status, true)[0], "warn");
        let status = v1::GetCardStatusResponse {
            holder_matches: true,
            residence_unconfirmed: true,
            ..status
        };
        assert_eq!(wording(&status, true)[0], "warn");
    }

    #[test]
    fn no_part_of_a_scan_is_taken_for_a_search_or_for_the_latest_card() {
        let text = "001090123456||Lê Văn Mẫu|01011990|Nam|Xã Ví Dụ|29022024|SN:00000000000";
        assert!(
            text.char_indices()
                .skip(13)
                .all(|(end, _)| is_scan(&text[..end]))
        );
        assert!(!is_scan("Lê|Văn|Mẫu"));
        let mut scan = scan::parse(text).unwrap();
        assert!(
            request(&scan, text, String::new())
                .unwrap()
                .issued
                .is_some()
        );
        scan.holder = None;
        assert!(request(&scan, text, String::new()).is_none());
    }
}
