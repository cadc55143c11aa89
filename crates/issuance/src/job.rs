//! Everything needed to produce one card, fetched before its lease is taken.

use banyan_card::image::Verdict;
use banyan_card::{
    CardData, Images, Package, PartialDate, ProduceError, ProduceOptions, Sex, Signer,
};
use banyan_client::{CallError, Client};
use banyan_wire::cards::given;
use banyan_wire::text::{CodeList, ETHNICITIES, RELIGIONS};
use banyan_wire::v1::{self, ImagePosition};

use crate::{images, requests};

pub(crate) const PURPOSE: &str = "card production";

/// The chip holds one print of each hand: index finger, thumb, middle, ring or little finger.
const PREFERRED: [[i32; 5]; 2] = [[2, 1, 3, 4, 5], [7, 6, 8, 9, 10]];

pub(crate) struct Job {
    pub(crate) card: v1::Card,
    images: Images,
}

/// The latest state of a file, with its printed data.
pub(crate) async fn read_card(client: &Client, card: u64) -> Result<Option<v1::Card>, CallError> {
    let request = v1::GetCardsRequest {
        card,
        printed: true,
        consistency: requests::linearizable(),
        purpose: PURPOSE.to_owned(),
        ..Default::default()
    };
    Ok(client.get_cards(None, request).await?.answer.cards.pop())
}

impl Job {
    /// Returns `None` if the file has changed since it was listed.
    pub(crate) async fn fetch(
        client: &Client,
        listed: &v1::Card,
    ) -> Result<Option<Self>, CallError> {
        let card = read_card(client, listed.card).await?;
        let Some(card) = card.filter(|card| card.version == listed.version) else {
            return Ok(None);
        };
        let capture = card.capture.clone().unwrap_or_default();
        let captured = |finger: &i32| {
            capture
                .images
                .iter()
                .any(|image| image.position == *finger && image.missing == 0)
        };
        let mut positions = vec![ImagePosition::Portrait.into()];
        positions.extend(
            PREFERRED
                .iter()
                .filter_map(|hand| hand.iter().copied().find(captured)),
        );
        let request = v1::GetCardImagesRequest {
            card: card.card,
            round: capture.round,
            positions,
            purpose: PURPOSE.to_owned(),
        };
        let mut images = Images {
            portrait: Vec::new(),
            fingers: Vec::new(),
        };
        for image in images::download(client, None, request).await? {
            match image.position() {
                ImagePosition::Portrait => images.portrait = image.content.into(),
                finger => images.fingers.push((finger as u8, image.content.into())),
            }
        }
        Ok(Some(Self { card, images }))
    }

    pub(crate) fn produce(
        &self,
        serial: u64,
        signer: &Signer,
        options: &ProduceOptions,
    ) -> Verdict<Package, ProduceError> {
        let Some(data) = self.data(serial) else {
            return Ok(Err(ProduceError::Data("the approved data is incomplete")));
        };
        let mut options = options.clone();
        if let Some(printed) = &self.card.printed {
            options.chip_bytes = given(printed.chip_bytes as usize).unwrap_or(options.chip_bytes);
            options.birth_registration_place = printed.birth_registration_place.clone();
        }
        banyan_card::produce(&data, &self.images, signer, &options)
    }

    fn data(&self, serial: u64) -> Option<CardData> {
        let printed = self.card.printed.clone()?;
        let sex = match printed.sex() {
            v1::Sex::Male => Sex::Male,
            v1::Sex::Female => Sex::Female,
            _ => Sex::Unspecified,
        };
        let name = printed.name?;
        Some(CardData {
            serial,
            pin: self.card.pin.clone(),
            old_number: given(printed.cmnd),
            surname: name.family,
            given_names: format!("{} {}", name.middle, name.given).trim().to_owned(),
            birth: partial(printed.birth_date?)?,
            sex,
            nationality: "Việt Nam".to_owned(),
            ethnicity: name_of(&ETHNICITIES, &printed.ethnicity),
            religion: name_of(&RELIGIONS, &printed.religion),
            native_place: printed.native_place,
            residence: printed.residence,
            features: self.card.capture.as_ref()?.features.clone(),
            father: printed.father,
            mother: printed.mother,
            spouse: printed.spouse,
            issued: full(self.card.issued?)?,
            expires: match self.card.expires {
                Some(expires) => Some(full(expires)?),
                None => None,
            },
        })
    }
}

/// A code without a name becomes "other".
fn name_of(list: &CodeList, code: &str) -> String {
    let unlisted = if code.is_empty() { "" } else { "Khác" };
    let entry = list.entries().find(|(known, _)| known == code);
    entry.map_or(unlisted, |(_, name)| name).to_owned()
}

/// `None` for an invalid date, for which production returns the file as incomplete.
fn partial(date: v1::Date) -> Option<PartialDate> {
    Some(PartialDate {
        year: date.year.try_into().ok()?,
        month: given(date.month.try_into().ok()?),
        day: given(date.day.try_into().ok()?),
    })
}

pub(crate) fn full(date: v1::Date) -> Option<time::Date> {
    let PartialDate { year, month, day } = partial(date)?;
    time::Date::from_calendar_date(year.into(), month?.try_into().ok()?, day?).ok()
}
