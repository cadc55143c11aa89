//! Compares a scanned address or machine-readable zone with what the card was printed with.

use banyan_card::{CardData, PartialDate, Sex, scan};
use banyan_domain::cards::{Card, CardView as _};
use banyan_domain::units::ReformNumber;
use banyan_domain::{CalendarDate, VersionNumber, View as _, ViewFault, fold};
use banyan_storage::ReadView;
use banyan_wire::cards::given;
use banyan_wire::v1;

use super::lookup::printed;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Agreement {
    #[default]
    NotCompared,
    Same,
    /// Neither confirmed nor shown to be false.
    Unconfirmed,
    Differs,
}

#[derive(Default)]
pub(super) struct AsIssued {
    pub(super) residence: Agreement,
    pub(super) mrz: Agreement,
}

/// Compares what was scanned. The registry does not know what an imported card says.
pub(super) fn compare(
    view: &ReadView,
    card: &Card,
    request: &v1::GetCardStatusRequest,
) -> Result<AsIssued, ViewFault> {
    let is_qr = !request.full_name.is_empty() || !request.residence.is_empty();
    let is_mrz = !request.mrz.is_empty();
    let Some(approval) = card
        .approval
        .filter(|_| (is_qr || is_mrz) && !card.imported)
    else {
        return Ok(AsIssued::default());
    };
    let Some(printed) = printed(view, card, approval)? else {
        return Ok(AsIssued::default());
    };
    let residence = if !is_qr {
        Agreement::NotCompared
    } else if address_key(&request.residence) == address_key(&printed.residence) {
        Agreement::Same
    } else if request.residence.is_empty() || has_late_reform(view, card, approval.issued)? {
        Agreement::Unconfirmed
    } else {
        Agreement::Differs
    };
    let mrz = match mrz_data(card, printed).filter(|_| is_mrz) {
        None => Agreement::NotCompared,
        Some(data) if scan::is_mrz_of(&request.mrz, &data) => Agreement::Same,
        Some(_) => Agreement::Differs,
    };
    Ok(AsIssued { residence, mrz })
}

/// The words and numbers without case and diacritics. The QR code has `¦` in place of `|`.
fn address_key(address: &str) -> Vec<String> {
    let is_break = |sign: char| sign.is_whitespace() || sign.is_ascii_punctuation() || sign == '¦';
    let words = address.split(is_break).map(fold);
    words.filter(|word| !word.is_empty()).collect()
}

/// Whether the units of the issue date may have changed since the card was printed.
fn has_late_reform(view: &ReadView, card: &Card, issued: CalendarDate) -> Result<bool, ViewFault> {
    let in_force = view
        .units()?
        .reforms()
        .partition_point(|since| *since <= issued);
    let Some(last) = given(in_force as u32).map(ReformNumber) else {
        return Ok(false);
    };
    let applied = view
        .card_event(card.id, VersionNumber(1))?
        .provenance
        .position;
    Ok(view
        .reform_index(last)?
        .is_some_and(|entered| entered > applied.index))
}

/// The card's data, as far as the machine-readable zone shows it. The dates are valid, so their
/// conversions succeed. Without data, the zone is reported as not compared.
fn mrz_data(card: &Card, printed: v1::PrintedCard) -> Option<CardData> {
    let date = |day: CalendarDate| {
        let month = time::Month::try_from(day.month()).ok()?;
        time::Date::from_calendar_date(day.year().into(), month, day.day()).ok()
    };
    let sex = match printed.sex() {
        v1::Sex::Male => Sex::Male,
        v1::Sex::Female => Sex::Female,
        _ => Sex::Unspecified,
    };
    let (name, born) = (printed.name?, printed.birth_date?);
    Some(CardData {
        serial: card.serial()?.get(),
        pin: card.pin.as_str().to_owned(),
        old_number: None,
        surname: name.family,
        given_names: format!("{} {}", name.middle, name.given),
        birth: PartialDate {
            year: born.year.try_into().ok()?,
            month: given(born.month.try_into().ok()?),
            day: given(born.day.try_into().ok()?),
        },
        sex,
        nationality: String::new(),
        ethnicity: String::new(),
        religion: String::new(),
        native_place: String::new(),
        residence: String::new(),
        features: String::new(),
        father: String::new(),
        mother: String::new(),
        spouse: String::new(),
        issued: date(card.issued()?)?,
        expires: card.expires().and_then(date),
    })
}

#[cfg(test)]
mod tests {
    use super::address_key;

    #[test]
    fn an_address_survives_the_qr_code_but_not_another_house_number() {
        let printed = address_key("Số 3|5,  Phường Cửa Nam");
        assert_eq!(address_key(" Số 3¦5, Phường Cửa Nam"), printed);
        assert_ne!(address_key("Số 4¦5, Phường Cửa Nam"), printed);
        assert_ne!(address_key("Số 35, Phường Cửa Nam"), printed);
    }
}
