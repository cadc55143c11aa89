//! The columns of the list of temporary residents, on its page, its printout and its exports.

use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::json::full_name;
use banyan_wire::person::date_to_wire;
use banyan_wire::text::SEXES;
use banyan_wire::v1;

use crate::Wording;
use crate::row::{self, Dated};
use crate::unit_names::UnitNames;

/// What offices write in place of the number of a paper that has none, such as a host's notice.
pub const UNNUMBERED: &str = "Không số";

/// A column of the list of temporary residents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StayColumn {
    Name,
    Pin,
    BirthDate,
    Sex,
    Address,
    From,
    Until,
    Host,
    Home,
}

/// The columns in their order, with their Vietnamese headings.
pub const STAY_COLUMNS: [(StayColumn, &str); 9] = [
    (StayColumn::Name, "Họ, chữ đệm và tên"),
    (StayColumn::Pin, "Số định danh cá nhân"),
    (StayColumn::BirthDate, "Ngày sinh"),
    (StayColumn::Sex, "Giới tính"),
    (StayColumn::Address, "Nơi tạm trú"),
    (StayColumn::From, "Từ ngày"),
    (StayColumn::Until, "Đến ngày"),
    (StayColumn::Host, "Chủ nhà, cơ sở lưu trú"),
    (StayColumn::Home, "Nơi thường trú"),
];

impl StayColumn {
    /// The key for programs. `None` if the keys of a resident list already hold the value.
    pub(crate) const fn key(self) -> Option<&'static str> {
        match self {
            Self::Address => Some("stay_address"),
            Self::From => Some("stay_from"),
            Self::Until => Some("stay_until"),
            Self::Host => Some("stay_host"),
            Self::Name | Self::Pin | Self::BirthDate | Self::Sex | Self::Home => None,
        }
    }

    pub(crate) fn cell(
        self,
        person: &v1::PersonVersion,
        stay: &v1::Stay,
        units: &UnitNames,
        wording: Wording,
    ) -> String {
        let data = person.data.as_ref();
        match self {
            Self::Name => {
                let name = data.and_then(|it| it.name.as_ref());
                name.map(full_name).unwrap_or_default()
            }
            Self::Pin if person.pin.is_empty() => format!("R{}", person.person_id),
            Self::Pin => person.pin.clone(),
            Self::BirthDate => wording.date(data.and_then(|it| it.birth_date)),
            Self::Sex => wording.word(&SEXES, data.map_or(0, |it| it.sex)),
            Self::Address => units.address(&place(stay), wording),
            Self::From => wording.date(stay.since),
            Self::Until => wording.date(stay.until),
            Self::Host => host_text(stay.host.as_ref()),
            Self::Home => {
                let [home, ..] = row::places(person);
                units.address(&home, wording)
            }
        }
    }
}

/// The cells of a temporary resident, in the order of [`STAY_COLUMNS`].
#[must_use]
pub fn stay_cells(
    person: &v1::PersonVersion,
    stay: &v1::Stay,
    units: &UnitNames,
    wording: Wording,
) -> Vec<String> {
    Vec::from(STAY_COLUMNS.map(|(column, _)| column.cell(person, stay, units, wording)))
}

/// A host's name, followed by the PIN if it is known.
#[must_use]
pub fn host_text(host: Option<&v1::StayHost>) -> String {
    match host {
        None => String::new(),
        Some(host) if host.pin.is_empty() => host.name.clone(),
        Some(host) => format!("{} · {}", host.name, host.pin),
    }
}

/// The day whose list of units names the place of a stay.
#[must_use]
pub fn stay_recorded_on(stay: &v1::Stay) -> Option<v1::Date> {
    let Some(source) = &stay.provenance else {
        return stay.since;
    };
    let entered = date_to_wire(CalendarDate::in_viet_nam(Timestamp(source.time_ms)));
    let issued = source.document.as_ref().and_then(|it| it.issued);
    Some(issued.unwrap_or(entered))
}

pub(crate) fn place(stay: &v1::Stay) -> Dated {
    let place = stay.place.clone().unwrap_or_default();
    (place, stay_recorded_on(stay))
}
