//! Places and offices in the words of documents and cards. [`NamedPlace`] resolves them.

use banyan_domain::cards::Card;
use banyan_domain::engine::Feature;
use banyan_domain::person::card_residence;
use banyan_domain::units::{NamedPlace, PlaceOf};
use banyan_domain::{
    AreaCode, CalendarDate, FIELDS, PersonField, PersonId, PersonVersion, Place, Text, UnitsOn,
    VersionNumber, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::person::date_to_wire;
use banyan_wire::text::country_names;
use banyan_wire::v1::{self, ErrorDetail};

use crate::Service;
use crate::pipeline::errors;

/// The places of one record, by the units of the day of issue.
#[derive(Clone, Copy)]
pub(crate) struct Places<'a> {
    view: &'a ReadView,
    units: UnitsOn<'a>,
    person: &'a PersonVersion,
}

impl<'a> Places<'a> {
    pub(crate) const fn of(
        view: &'a ReadView,
        units: UnitsOn<'a>,
        person: &'a PersonVersion,
    ) -> Self {
        Self {
            view,
            units,
            person,
        }
    }

    /// As a document states it.
    pub(crate) fn certified(self, of: PlaceOf) -> Result<String, ViewFault> {
        self.words(of, country_name).map(|it| it.concat())
    }

    /// As a document states the place of an event that the record's fields do not hold.
    pub(crate) fn of_event(self, place: &Place, day: CalendarDate) -> String {
        let named = NamedPlace::of(self.units, place, Some(day));
        join(place, &named.recorded, country_name)
    }

    /// As a residence statement has it, with the code of a foreign country.
    pub(crate) fn stated(self, field: PersonField) -> Result<String, ViewFault> {
        self.words(PlaceOf::Field(field), |code| code)
            .map(|it| it.concat())
    }

    /// The native place, residence and place of birth registration on a card, which has no room for
    /// the successors of a split ward. A `printed` card keeps the wording of its feature level.
    pub(crate) fn on_card(
        self,
        issued: CalendarDate,
        printed: Option<&Card>,
    ) -> Result<[String; 3], ViewFault> {
        let (data, features) = (&self.person.data, self.view.features()?);
        if !printed.map_or(Feature::DatedCardPlaces.is_on(features), |it| {
            it.has_dated_places
        }) {
            let places = [
                &data.native_place,
                &data.permanent_residence,
                &data.birth_registration_place,
            ];
            return Ok(places.map(|place| {
                let units = self
                    .units
                    .of(place)
                    .filter_map(|it| Some((it, self.units.name(it)?)));
                join(place, &Vec::from_iter(units), |code| code)
            }));
        }
        let words = |field| {
            self.words(PlaceOf::Field(field), |code| code)
                .map(|[text, _]| text)
        };
        Ok([
            words(PersonField::NativePlace)?,
            card_residence(data, issued).map_or(Ok(String::new()), |it| words(it.0))?,
            words(PersonField::BirthRegistrationPlace)?,
        ])
    }

    /// The place, and a note if it is unsettled. Only residences follow reforms.
    fn words(self, of: PlaceOf, country: fn(&str) -> &str) -> Result<[String; 2], ViewFault> {
        use PersonField::{CurrentResidence, PermanentResidence, TemporaryResidence};
        let Some(place) = of.get(self.person) else {
            return Ok(Default::default());
        };
        let named = of.named(self.view, self.units, self.person)?;
        let is_home = matches!(
            of,
            PlaceOf::Field(PermanentResidence | CurrentResidence | TemporaryResidence)
        );
        let units = if is_home {
            named.address()
        } else {
            &named.recorded
        };
        let note = (is_home && !named.successors.is_empty())
            .then(|| format!(" (nay thuộc {})", named.now("hoặc")));
        Ok([join(place, units, country), note.unwrap_or_default()])
    }

    /// The facts as release 0.3.0 worded them: it named the place of an event by the newest meaning
    /// of its codes, which is still the same place.
    pub(crate) fn undated(self, facts: &[v1::DocumentFact]) -> Vec<v1::DocumentFact> {
        let married = facts.iter().find(|it| it.name == "marriage_date");
        let married = married.and_then(|it| CalendarDate::parse(&it.value).ok());
        let mut facts = facts.to_vec();
        for fact in &mut facts {
            let of = match fact.name.as_str() {
                "birth_place" => Some(PlaceOf::Field(PersonField::BirthPlace)),
                "birth_registration_place" => {
                    Some(PlaceOf::Field(PersonField::BirthRegistrationPlace))
                }
                "native_place" => Some(PlaceOf::Field(PersonField::NativePlace)),
                "death_place" => Some(PlaceOf::Death),
                "marriage_place" => married.map(PlaceOf::Marriage),
                _ => None,
            };
            if let Some(place) = of.and_then(|it| it.get(self.person)) {
                let named = NamedPlace::of(self.units, place, None);
                fact.value = join(place, &named.recorded, country_name);
            }
        }
        facts
    }
}

fn country_name(code: &str) -> &str {
    country_names()
        .find(|it| it.0 == code)
        .map_or(code, |it| it.1)
}

fn join(place: &Place, units: &[(AreaCode, &str)], country: fn(&str) -> &str) -> String {
    let mut parts = Vec::from_iter(place.detail.iter().map(Text::as_str));
    parts.extend(units.iter().map(|it| it.1));
    let abroad = place.country.iter().filter(|_| place.is_abroad());
    parts.extend(abroad.map(|it| country(it.as_str())));
    parts.join(", ")
}

/// The dates of a record's places, with which a client has `GetUnits` name them.
pub(crate) fn dates(
    view: &ReadView,
    person: &PersonVersion,
) -> Result<Vec<v1::PlaceDate>, ViewFault> {
    let fields = FIELDS.iter().map(|it| (it.name, PlaceOf::Field(it.field)));
    let mut dates = Vec::new();
    for (field, of) in fields.chain([("death", PlaceOf::Death)]) {
        if let Some(place) = of.get(person).filter(|it| !it.is_empty()) {
            let day = of.recorded_on(view, (person.person, person.version), place)?;
            dates.push(v1::PlaceDate {
                field: field.to_owned(),
                written: day.map(date_to_wire),
            });
        }
    }
    Ok(dates)
}

impl Service {
    /// The date of a place that an operation has already disclosed. This writes no access record,
    /// so use it only to name that place.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn place_date(
        &self,
        person: &v1::PersonVersion,
        of: PlaceOf,
        place: &Place,
    ) -> Result<Option<CalendarDate>, ErrorDetail> {
        let (id, view) = (PersonId(person.person_id), self.view()?);
        let read = || {
            let mut version = VersionNumber(person.version);
            // The preview of a consent has the current values without their version.
            if person.version == 0
                && let Some(current) = view.version(id)?
            {
                version = current.version;
            }
            of.recorded_on(&*view, (id, version), place)
        };
        read().map_err(|fault| errors::view_detail(&self.stores.fault(), fault))
    }
}

/// The office of an area, or of its successor after a reform. Without an area, the centre.
#[must_use]
pub fn office(units: UnitsOn<'_>, area: Option<AreaCode>) -> String {
    let Some(area) = area else {
        return "Trung tâm dữ liệu quốc gia về dân cư".into();
    };
    let chain = std::iter::successors(units.today(area).or(Some(area)), |it| units.above(*it));
    let names = chain.map(|it| units.name(it).unwrap_or(it.as_str()).to_owned());
    format!("Cơ quan đăng ký {}", Vec::from_iter(names).join(", "))
}
