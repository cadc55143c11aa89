//! The units of places: what stands above a code that somebody types, what units are called, and where a place lies today.

use banyan_wire::v1::{self, command::Kind};

use crate::shell::failure::Failure;
use crate::shell::session::Session;

/// Fills in the units above those that somebody has typed, as they are on the date of the document or the write: a code alone says less once it has passed to another area.
pub(crate) async fn complete(
    session: &Session,
    on: Option<v1::Date>,
    command: &mut v1::Command,
) -> Result<(), Failure> {
    let on = issued(command).or(on);
    let places = command.kind.as_mut().map(typed).unwrap_or_default();
    fill_in(session, on, places).await
}

pub(crate) fn issued(command: &v1::Command) -> Option<v1::Date> {
    command.document.as_ref()?.issued
}

/// [`complete`] for the places of a command of which only some were typed.
pub(crate) async fn fill_in(
    session: &Session,
    on: Option<v1::Date>,
    mut places: Vec<&mut v1::Place>,
) -> Result<(), Failure> {
    places.retain(|place| {
        let smaller = !place.ward.is_empty() || !place.district.is_empty();
        smaller && place.province.is_empty()
    });
    if places.is_empty() {
        return Ok(());
    }
    let asked = places.iter().map(|place| v1::WrittenPlace {
        place: Some(codes(place)),
        written: None,
    });
    let request = v1::GetUnitsRequest {
        places: asked.collect(),
        on,
        ..v1::GetUnitsRequest::default()
    };
    let answer = session
        .client
        .get_units(session.node.as_deref(), request)
        .await?;
    for (place, named) in places.into_iter().zip(answer.answer.places) {
        // A unit that is gone stays as it was written.
        let smallest = named.today.last().map(|unit| unit.unit.as_str());
        if smallest != Some(&place.ward) && smallest != Some(&place.district) {
            continue;
        }
        for unit in named.today {
            match unit.unit.len() {
                2 => place.province = unit.unit,
                3 => place.district = unit.unit,
                _ => {}
            }
        }
    }
    Ok(())
}

/// The places in a command that somebody has typed. Those of a correction stand beside others that stay as they are on record: whoever corrects fills in the own ones.
fn typed(kind: &mut Kind) -> Vec<&mut v1::Place> {
    let places = match kind {
        Kind::RegisterBirth(birth) => vec![
            birth.birth_registration_place.as_mut(),
            birth.native_place.as_mut(),
            birth.birth_place.as_mut(),
        ],
        Kind::RecordDeath(record) => {
            vec![record.death.as_mut().and_then(|death| death.place.as_mut())]
        }
        Kind::RegisterMarriage(link)
        | Kind::RecogniseParent(link)
        | Kind::RegisterAdoption(link)
        | Kind::AppointGuardian(link) => vec![link.place.as_mut()],
        Kind::MarryForeigner(it) | Kind::RecogniseForeignParent(it) => vec![it.place.as_mut()],
        Kind::RecordUnidentifiedDeath(it) => vec![it.place.as_mut()],
        Kind::RequestMove(request) => vec![request.place.as_mut()],
        Kind::RegisterHousehold(register) => vec![register.place.as_mut()],
        Kind::RegisterStay(register) => vec![register.place.as_mut()],
        Kind::NotifyStay(notify) => vec![notify.place.as_mut()],
        _ => Vec::new(),
    };
    places.into_iter().flatten().collect()
}

/// Places whose units the registry has named.
#[derive(Default)]
pub(crate) struct Named(Vec<(v1::Place, v1::PlaceUnits)>);

impl Named {
    /// Asks for the units of places, each with the day on which it was written down, as far as that is known. Nothing else of a place is sent. Where the node does not
    /// answer, places are told by their codes: whoever is asked about is told of all the same.
    pub(crate) async fn of(
        session: &Session,
        places: impl Iterator<Item = (v1::Place, Option<v1::Date>)>,
    ) -> Self {
        let places: Vec<_> = places.collect();
        let asked = places.iter().map(|(place, written)| v1::WrittenPlace {
            place: Some(codes(place)),
            written: *written,
        });
        let asked: Vec<_> = asked.collect();
        if asked.is_empty() {
            return Self::default();
        }
        let request = v1::GetUnitsRequest {
            places: asked,
            ..v1::GetUnitsRequest::default()
        };
        let answer = session
            .client
            .get_units(session.node.as_deref(), request)
            .await;
        let Ok(answer) = answer else {
            return Self::default();
        };
        Self(
            places
                .into_iter()
                .map(|(place, _)| place)
                .zip(answer.answer.places)
                .collect(),
        )
    }

    /// [`Self::of`] for many places, which asks once for each combination of units.
    pub(crate) async fn of_many(
        session: &Session,
        mut places: Vec<(v1::Place, Option<v1::Date>)>,
    ) -> Self {
        let mut seen = std::collections::BTreeSet::new();
        places.retain_mut(|(it, _)| {
            it.detail.clear();
            seen.insert([&it.province, &it.district, &it.ward, &it.country].map(String::clone))
        });
        places.truncate(banyan_domain::values::limits::GET_UNITS_MAX);
        Self::of(session, places.into_iter()).await
    }

    /// Names the units of the places in a command.
    pub(crate) async fn of_command(session: &Session, command: Option<v1::Command>) -> Self {
        let mut command = command.unwrap_or_default();
        let on = issued(&command);
        let places = command.kind.as_mut().map(typed).unwrap_or_default();
        Self::of(session, places.into_iter().map(|it| (it.clone(), on))).await
    }

    /// An address under today's units, followed by the recorded ones that have changed. A split
    /// ward keeps its recorded name, because nobody has said which successor has the address.
    pub(crate) fn describe(&self, place: &v1::Place) -> String {
        let named = self.units_of(place);
        if !named.or_in.is_empty() || !has_changed(&named) {
            return self.describe_past(place);
        }
        let kept = named.written.iter().zip(&named.today);
        let kept = kept.take_while(|(then, now)| then == now).count();
        let (told, former) = (words(place, &named, &named.today), &named.written[kept..]);
        format!("{told} (formerly: {})", names(former))
    }

    /// The place of a birth, an origin or a death under its recorded units, followed by today's.
    pub(crate) fn describe_past(&self, place: &v1::Place) -> String {
        let named = self.units_of(place);
        let mut told = words(place, &named, &named.written);
        if has_changed(&named) {
            told.push_str(&format!(" (today: {})", names(&named.today)));
        }
        if !named.or_in.is_empty() {
            told.push_str(&format!(" (or in: {})", names(&named.or_in)));
        }
        told
    }

    fn units_of(&self, place: &v1::Place) -> v1::PlaceUnits {
        let find = |place: &v1::Place| self.0.iter().find(|(known, _)| known == place);
        let named = find(place).or_else(|| find(&codes(place)));
        named.map(|(_, named)| named.clone()).unwrap_or_default()
    }
}

fn has_changed(named: &v1::PlaceUnits) -> bool {
    !named.today.is_empty() && named.written.iter().any(|it| !named.today.contains(it))
}

/// The names of units, smallest first.
fn names(units: &[v1::Unit]) -> String {
    Vec::from_iter(units.iter().rev().map(|unit| unit.name.as_str())).join(", ")
}

/// A place under these units. A code that no list has is shown as it is.
fn words(place: &v1::Place, named: &v1::PlaceUnits, units: &[v1::Unit]) -> String {
    let mut parts = vec![place.detail.clone(), names(units)];
    let codes = [&place.ward, &place.district, &place.province];
    let unknown = codes
        .into_iter()
        .filter(|code| !code.is_empty() && !named.written.iter().any(|unit| unit.unit == **code));
    parts.extend(unknown.map(|code| format!("[{code}]")));
    if place.country != "VN" {
        parts.push(place.country.clone());
    }
    parts.retain(|it| !it.is_empty());
    parts.join(", ")
}

/// The units that a place names, and nothing else.
fn codes(place: &v1::Place) -> v1::Place {
    v1::Place {
        detail: String::new(),
        ..place.clone()
    }
}
