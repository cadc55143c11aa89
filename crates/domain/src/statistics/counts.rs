//! What each record, move and card contributes to the stored counts.
//!
//! Apply, the migration and `banyan verify` share these functions, so their results are part of the
//! storage format.

use crate::cards::Card;
use crate::indexes::Measure;
use crate::values::codes::coded;
use crate::{AreaCode, Locality, PersonData, Place, ProvinceCode, Sex, Units};

/// The first year whose births, deaths and moves are counted. Earlier years would miss everyone who
/// died before the first collection, and would double the cost of importing an adult.
pub const FIRST_YEAR: u16 = 2020;

/// Birth years per row. A write rewrites its row, and a report reads every row of a place.
const COHORT_YEARS: u16 = 5;

/// The place that a row counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scope {
    /// Exactly these units.
    Locality(Locality),
    /// The sum of all localities with this [province](Self::province).
    Province(Option<ProvinceCode>),
}

impl Scope {
    /// The province that the address names, or else that of its units in the first list.
    #[must_use]
    pub fn province(self) -> Option<ProvinceCode> {
        match self {
            Self::Province(province) => province,
            Self::Locality(locality) => {
                locality
                    .province
                    .or_else(|| match locality.part_of(Units::first_list(), None)? {
                        AreaCode::Province(province) => Some(province),
                        _ => None,
                    })
            }
        }
    }
}

/// The years that a row counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Period {
    /// The residents born in the five years from this one.
    Cohort(u16),
    /// The births, deaths and moves of this year.
    Events(u16),
}

/// The key of a stored row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RowKey(pub Scope, pub Period);

coded! {
    /// How a person enters or leaves the population of a locality.
    Movement {
        /// Born to its population.
        Birth = 1 "BIRTH",
        /// Died as a resident.
        Death = 2 "DEATH",
        /// Moved in from another commune, from abroad or after having no residence.
        Arrival = 3 "ARRIVAL",
        /// Moved to another commune or abroad, or was deregistered.
        Departure = 4 "DEPARTURE",
    }
}

/// One count in a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cell {
    /// Residents, by birth year within the cohort and sex.
    Residents(u8, Sex),
    /// Residents with a current card, by birth year within the cohort and age at its expiry.
    CardHolders(u8, u8),
    /// Residents to whom a quality measure applies.
    Quality(Measure),
    /// Births registered here.
    Births,
    /// Deaths of residents.
    Deaths,
    /// Moves from another province.
    MovedIn(ProvinceCode),
    /// Moves to another province.
    MovedOut(ProvinceCode),
    /// Changes to the population in a month, from 1.
    Monthly(u8, Movement),
}

/// A row's counts, sorted by cell and without zeros.
pub type Counts = Vec<(Cell, u32)>;

/// Something that adds one to a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fact {
    pub(crate) locality: Locality,
    pub(crate) period: Period,
    /// The cell.
    pub cell: Cell,
}

impl Fact {
    /// The departure and the arrival of a move, if it leads to another province.
    pub(crate) fn flow(from: Locality, to: Locality, year: u16) -> Option<[Self; 2]> {
        let origin = Scope::Locality(from).province()?;
        let destination = Scope::Locality(to).province()?;
        if origin == destination {
            return None;
        }
        Some([
            Self::event(from, year, Cell::MovedOut(destination))?,
            Self::event(to, year, Cell::MovedIn(origin))?,
        ])
    }

    /// The fact that a person holds this card, if it is current.
    #[must_use]
    pub fn of_card(holder: &PersonData, card: &Card) -> Option<Self> {
        let born = holder.birth_date.year();
        let last_age = card
            .expires()
            .and_then(|day| day.year().saturating_sub(born).try_into().ok());
        card.state.is_current().then(|| Self {
            cell: Cell::CardHolders((born % COHORT_YEARS) as u8, last_age.unwrap_or(u8::MAX)),
            ..Self::resident(holder)
        })
    }

    /// The rows that count it: its locality's and its province's.
    #[must_use]
    pub fn rows(self) -> [RowKey; 2] {
        let scope = Scope::Locality(self.locality);
        [scope, Scope::Province(scope.province())].map(|scope| RowKey(scope, self.period))
    }

    pub(crate) fn resident(data: &PersonData) -> Self {
        let born = data.birth_date.year();
        Self {
            locality: Locality::of(&data.permanent_residence, &data.birth_registration_place),
            period: Period::Cohort(born - born % COHORT_YEARS),
            cell: Cell::Residents((born % COHORT_YEARS) as u8, data.sex),
        }
    }

    pub(crate) fn birth(data: &PersonData) -> Option<Self> {
        let place = locality(&data.birth_registration_place);
        Self::event(place, data.birth_date.year(), Cell::Births)
    }

    pub(crate) fn event(locality: Locality, year: u16, cell: Cell) -> Option<Self> {
        let period = Period::Events(year);
        (year >= FIRST_YEAR).then_some(Self {
            locality,
            period,
            cell,
        })
    }
}

pub(crate) fn locality(place: &Place) -> Locality {
    Locality::of(place, &Place::default())
}
