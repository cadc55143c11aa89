//! The JSON form of card files.

use std::collections::BTreeMap;

use banyan_domain::cards::CardState;
use schemars::JsonSchema;
use serde::Serialize;

use super::{AsOf, Provenance, date, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct Card {
    pub card: u64,
    pub pin: String,
    pub version: u32,
    pub state: String,
    pub ground: String,
    pub office: String,
    pub overdue: bool,
    pub expired: bool,
    pub outdated: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub province: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// Why the file was returned or rejected, as the applicant is told.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objection: Option<String>,
    /// Only an imported card lacks `applied` and `due`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub applied: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub due: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issued: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease_until: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub captured_by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub features: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub serial: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub missing: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub screening: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub retake: Vec<String>,
    pub needs_holder_check: bool,
    /// Present if the card was issued before the registry. Its `ground` is then a placeholder.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub imported: Option<bool>,
    /// Present if the state is not `held`, but a hold that awaits its release applies to the card.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub still_held: Option<bool>,
    /// The id of the document signer, if it was recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signer: Option<String>,
    /// Present if a development CSCA issued that signer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub specimen: Option<bool>,
    /// Present if the card is not valid: its signer is revoked, or a specimen in a real cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signer_revoked: Option<bool>,
    /// The file of the same person, possibly this one, whose biometric findings stop all of theirs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped_by: Option<u64>,
    /// Present if those findings are confirmed, so that they need `biometric resolve`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_confirmed: Option<bool>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    history: Vec<Event>,
}

#[derive(Serialize, JsonSchema)]
struct Event {
    version: u32,
    state: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    spoiled_serial: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<Provenance>,
}

#[derive(Serialize, JsonSchema)]
pub struct Outcome {
    pub card: u64,
    pub version: u32,
    pub state: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub serial: Option<u64>,
}

pub fn state(state: v1::CardState) -> String {
    word(state.as_str_name(), "CARD_STATE_")
}

pub fn cause(cause: v1::CardCause) -> Option<String> {
    given(word(cause.as_str_name(), "CARD_CAUSE_"))
}

impl Outcome {
    pub fn of(outcome: &v1::CardOutcome) -> Self {
        Self {
            card: outcome.card,
            version: outcome.version,
            state: state(outcome.state()),
            serial: given(outcome.serial),
        }
    }
}

impl Card {
    pub fn of(card: &v1::Card) -> Self {
        let images = card.capture.iter().flat_map(|capture| &capture.images);
        let missing = images.filter(|image| image.missing != 0).map(|image| {
            (
                word(image.position().as_str_name(), "IMAGE_POSITION_"),
                word(image.missing().as_str_name(), "MISSING_REASON_"),
            )
        });
        let history = card.history.iter().map(|event| Event {
            version: event.version,
            state: state(event.state()),
            cause: cause(event.cause()),
            spoiled_serial: given(event.spoiled_serial),
            provenance: event.provenance.as_ref().map(Provenance::of),
        });
        Self {
            card: card.card,
            pin: card.pin.clone(),
            version: card.version,
            state: state(card.state()),
            ground: word(card.ground().as_str_name(), "CARD_GROUND_"),
            office: card.office.clone(),
            overdue: card.overdue,
            expired: card.expired,
            outdated: card.outdated,
            province: given(card.province.clone()),
            cause: cause(card.cause()),
            objection: given(word(card.objection().as_str_name(), "CARD_OBJECTION_")),
            applied: card.applied.as_ref().filter(|_| !card.imported).map(date),
            due: card.due.as_ref().filter(|_| !card.imported).map(date),
            issued: card.issued.as_ref().map(date),
            expires: card.expires.as_ref().map(date),
            lease_until: timestamp(card.lease_until_ms),
            captured_by: given(card.captured_by.clone()),
            features: card
                .capture
                .as_ref()
                .and_then(|capture| given(capture.features.clone())),
            serial: given(card.serial),
            replaces: given(card.replaces),
            missing: missing.collect(),
            screening: given(word(card.screening().as_str_name(), "SCREENING_")),
            retake: card.retake().map(super::biometrics::kind).collect(),
            needs_holder_check: card.needs_holder_check,
            imported: given(card.imported),
            signer: given(card.signer.clone()),
            specimen: given(card.specimen),
            signer_revoked: given(card.signer_revoked),
            stopped_by: given(card.stopped_by),
            stop_confirmed: given(card.stop_confirmed),
            still_held: given(card.on_hold && card.state() != v1::CardState::Held),
            history: history.collect(),
        }
    }
}

#[derive(Default, Serialize, JsonSchema)]
pub struct Progress {
    pub province: String,
    pub name: String,
    pub open: u64,
    /// Persons who hold a card: active or held, including expired ones, unless its signer is revoked.
    pub holders: u64,
    /// Present if active or held cards have a revoked signer: their number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signer_revoked: Option<u64>,
    pub delivered: u64,
    pub target: u64,
    pub states: BTreeMap<String, u64>,
    /// Present if the counts by state are rounded down to a multiple of this number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rounded_to: Option<u32>,
}

impl Progress {
    fn add(&mut self, province: &v1::ProvinceCards) {
        self.target += province.target;
        self.rounded_to = self.rounded_to.or(given(province.rounded_to));
        let mut current = 0;
        for count in &province.counts {
            let cards_if = |test: fn(CardState) -> bool| {
                count.cards * u64::from(CardState::from_code(count.state).is_some_and(test))
            };
            self.open += cards_if(CardState::is_open);
            current += cards_if(CardState::is_current);
            self.delivered += cards_if(CardState::was_delivered);
            *self.states.entry(state(count.state())).or_default() += count.cards;
        }
        // Each count is rounded on its own, so the part can exceed the whole.
        self.holders += current - province.signer_revoked.min(current);
        self.signer_revoked = given(self.signer_revoked.unwrap_or(0) + province.signer_revoked);
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Stats {
    pub provinces: Vec<Progress>,
    pub total: Progress,
    pub holidays: Vec<String>,
    /// Weekend days that are worked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub working_days: Vec<String>,
    /// The room for a card's files on its chip.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chip_bytes: Option<u32>,
    /// The days for which a rejected, withdrawn or cancelled file keeps its images, unless for ever.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_retention_days: Option<u32>,
    as_of: Option<AsOf>,
}

impl Stats {
    pub fn of(counts: &v1::CountCardsResponse) -> Self {
        let mut total = Progress {
            name: "total".to_owned(),
            ..Progress::default()
        };
        let mut provinces = Vec::new();
        for counted in &counts.provinces {
            let mut province = Progress {
                province: counted.province.clone(),
                name: counted.name.clone(),
                ..Progress::default()
            };
            province.add(counted);
            total.add(counted);
            provinces.push(province);
        }
        Self {
            provinces,
            total,
            holidays: counts.holidays.iter().map(date).collect(),
            working_days: counts.working_days.iter().map(date).collect(),
            chip_bytes: given(counts.chip_bytes),
            image_retention_days: given(counts.image_retention_days),
            as_of: counts.as_of.as_ref().map(AsOf::of),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Status {
    valid: bool,
    validity: String,
    serial: Option<u64>,
    expires: Option<String>,
    outdated: bool,
    /// Present if a scanned name or birth date was compared with the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    holder_matches: Option<bool>,
    /// Present if the scanned address is the one that the card was printed with.
    #[serde(skip_serializing_if = "Option::is_none")]
    residence_matches: Option<bool>,
    /// Present if the card has a printed address that the scan did not confirm.
    #[serde(skip_serializing_if = "Option::is_none")]
    residence_unconfirmed: Option<bool>,
    /// Present if the name or address looks damaged by the scanner. Scan the card again.
    #[serde(skip_serializing_if = "Option::is_none")]
    scan_garbled: Option<bool>,
    /// Present if the card is a specimen, which has no legal effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    specimen: Option<bool>,
    as_of: Option<AsOf>,
}

impl Status {
    pub fn of(status: &v1::GetCardStatusResponse) -> Self {
        Self {
            valid: status.validity() == v1::CardValidity::Valid,
            validity: word(status.validity().as_str_name(), "CARD_VALIDITY_"),
            serial: given(status.serial),
            expires: status.expires.as_ref().map(date),
            outdated: status.outdated,
            holder_matches: (status.holder_matches || status.holder_differs)
                .then_some(status.holder_matches),
            residence_matches: given(status.residence_matches),
            residence_unconfirmed: given(status.residence_unconfirmed),
            scan_garbled: status.scan_garbled.then_some(true),
            specimen: given(status.specimen),
            as_of: status.as_of.as_ref().map(AsOf::of),
        }
    }
}
