//! The administrative units, as they were and as they are: reforms merge, split, move, rename and end them, each from a day on.
//!
//! Every registry begins with the list of January 2025 that is compiled into the program. Whatever has changed since stands in its state, as a
//! [`Reform`] for each decision, so that all nodes know the same units at the same position (ADR 0050).
//!
//! A place keeps the codes that somebody wrote. It is read by the newest list in which they fit together, for a code may have passed to another
//! area: then the unit is followed to what has become of it.

mod area;
mod claimed;
pub(crate) mod editions;
mod first;
mod latest;
mod named;
mod place;
mod reform;
mod reused;
pub(crate) mod rules;
mod state;
pub(crate) mod withdrawal;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, OnceLock};

use crate::values::date::CalendarDate;
use crate::values::places::{
    AreaCode, CountryCode, CountryNumber, DistrictCode, ProvinceCode, WardCode,
};

pub use area::Area;
pub use editions::{area_differs, edition_of, list_of_edition};
use latest::Latest;
pub use named::{NamedPlace, may_be_unsettled_in};
pub use reform::{
    CountryChange, Reform, ReformNumber, ReformRecord, UnitChange, UnitFault, UnitName, UnitProblem,
};
pub use state::recorded::{PlaceOf, may_settle};
pub use withdrawal::replay_reform;

static FIRST: LazyLock<Arc<Units>> = LazyLock::new(|| Arc::new(first::load()));

/// How many reforms a list knows: the place of a list in their order, and 0 for the first one.
type Edition = u32;

/// All units that there ever were, and what became of them.
#[derive(Debug, Clone)]
pub struct Units {
    /// By the code's number; the place in `units` and one more, zero for a code that no unit has. What a reform leaves alone is shared with the list before it.
    provinces: Arc<Vec<u32>>,
    districts: Arc<Vec<u32>>,
    wards: Arc<Vec<u32>>,
    units: Vec<Arc<Unit>>,
    /// In the order of `units`. Empty while a list is being built.
    latest: Vec<Latest>,
    /// Short ASCII names of the provinces of January 2025.
    slugs: Arc<BTreeMap<ProvinceCode, String>>,
    /// By the province of today, those of which parts belong to it, as the first lists had them that knew the parts. Put together when it is first asked for.
    origins: OnceLock<BTreeMap<AreaCode, Vec<AreaCode>>>,
    /// The inverse of [`Life::above`] over all lives, built on first use.
    below: OnceLock<BTreeMap<AreaCode, BTreeSet<AreaCode>>>,
    /// With which digits numbers open of those who were registered abroad, as far as somebody has entered that; none come with the program. The last one counts.
    countries: Vec<CountryChange>,
    /// Since when each reform is in force, in their order.
    since: Vec<CalendarDate>,
    /// The reforms themselves. A withdrawn one changes no unit.
    entered: Vec<Arc<Reform>>,
    digest: [u8; 32],
}

/// A code, and what it has stood for.
#[derive(Debug, Clone)]
struct Unit {
    code: AreaCode,
    /// Oldest first, at least one. None overlaps another.
    lives: Vec<Life>,
}

/// The time between two changes of a unit.
#[derive(Debug, Clone)]
struct Life {
    from: Edition,
    /// The first edition in which it is over.
    until: Edition,
    name: Arc<str>,
    /// The unit above, and an edition that has it: what has become of it since counts.
    above: Option<(AreaCode, Edition)>,
    /// Whose the area is when it is over, all of it or most; none where no unit took its place: it belongs to the one above.
    heir: Option<AreaCode>,
    /// Who else got a part of the area then.
    others: Vec<AreaCode>,
    /// Other units that gave area to it when this began.
    took: Vec<AreaCode>,
}

/// The units by the list of one day.
#[derive(Debug, Clone, Copy)]
pub struct UnitsOn<'a> {
    units: &'a Units,
    now: Edition,
}

/// Two lists with the same digest have the same units.
impl PartialEq for Units {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
}

impl Eq for Units {}

impl Default for Units {
    fn default() -> Self {
        Self::clone(Self::first())
    }
}

impl Units {
    /// The day of the first list.
    pub const FIRST_DAY: CalendarDate = CalendarDate::constant(2025, 1, 1);

    /// Those of January 2025, with which every registry begins: 63 provinces, 696 districts, 10,051 wards.
    #[must_use]
    pub fn first() -> &'static Arc<Self> {
        &FIRST
    }

    /// The same as a list.
    #[must_use]
    pub fn first_list() -> UnitsOn<'static> {
        UnitsOn {
            units: &FIRST,
            now: 0,
        }
    }

    /// The list that is in force on a day. Before the first reform that is the first list.
    #[must_use]
    pub fn on(&self, day: CalendarDate) -> UnitsOn<'_> {
        let reforms = self.since.iter().take_while(|since| **since <= day);
        UnitsOn {
            units: self,
            now: reforms.count().try_into().unwrap_or(Edition::MAX),
        }
    }

    /// Since when each reform is in force, in their order.
    #[must_use]
    pub fn reforms(&self) -> &[CalendarDate] {
        &self.since
    }

    /// BLAKE3 over the first list and all reforms: two nodes with the same one know the same units.
    #[must_use]
    pub const fn digest(&self) -> &[u8; 32] {
        &self.digest
    }

    /// The province in which an area lay when a list first had it: no reform changes that. What is in no list stays what it is.
    #[must_use]
    pub fn origin(&self, area: AreaCode) -> AreaCode {
        let first = self.unit(area).and_then(|unit| unit.lives.first());
        let province = first.and_then(|life| self.upwards(area, life.from).last());
        province.unwrap_or(area)
    }

    /// The [origins](Self::origin) of everything that belongs to the province around an area by the newest list. Empty before the first reform.
    #[must_use]
    pub fn origins_around(&self, area: AreaCode) -> &[AreaCode] {
        if self.since.is_empty() {
            return &[];
        }
        let around = self.newest().province_around(area);
        let origins = self.origins.get_or_init(|| self.all_origins());
        origins.get(&around).map_or(&[], Vec::as_slice)
    }

    /// The units that have ever been entered directly below a unit.
    fn ever_below(&self, code: AreaCode) -> impl Iterator<Item = AreaCode> + '_ {
        let below = self.below.get_or_init(|| {
            let mut below = BTreeMap::<AreaCode, BTreeSet<AreaCode>>::new();
            for unit in &self.units {
                for (above, _) in unit.lives.iter().filter_map(|life| life.above) {
                    below.entry(above).or_default().insert(unit.code);
                }
            }
            below
        });
        below.get(&code).into_iter().flatten().copied()
    }

    fn newest(&self) -> UnitsOn<'_> {
        UnitsOn {
            units: self,
            now: self.since.len().try_into().unwrap_or(Edition::MAX),
        }
    }

    fn place(&self, code: AreaCode) -> Option<usize> {
        let (list, number) = match code {
            AreaCode::Province(code) => (&self.provinces, code.number()),
            AreaCode::District(code) => (&self.districts, code.number()),
            AreaCode::Ward(code) => (&self.wards, code.number()),
        };
        list.get(number)?.checked_sub(1)?.try_into().ok()
    }

    fn unit(&self, code: AreaCode) -> Option<&Unit> {
        self.units.get(self.place(code)?).map(AsRef::as_ref)
    }

    /// What a code stands for by an edition.
    fn life(&self, code: AreaCode, at: Edition) -> Option<&Life> {
        let mut lives = self.unit(code)?.lives.iter();
        lives.find(|life| life.from <= at && at < life.until)
    }

    /// Whether an edition has a code.
    fn exists(&self, code: AreaCode, at: Edition) -> bool {
        match self.latest(code, at) {
            Some(latest) => at < latest.until,
            None => self.life(code, at).is_some(),
        }
    }

    /// What has become of a unit between two editions, of which the first has it. One that was gone and came back out of what had become of it is itself again.
    fn followed(&self, mut code: AreaCode, mut at: Edition, to: Edition) -> Option<AreaCode> {
        loop {
            if self
                .latest(code, at)
                .is_some_and(|it| at.max(to) < it.until)
            {
                return Some(code);
            }
            let lives = &self.unit(code)?.lives;
            let place = lives
                .iter()
                .position(|life| life.from <= at && at < life.until)?;
            let life = &lives[place];
            if to < life.until {
                return Some(code);
            }
            let next = lives.get(place + 1);
            // Of an earlier edition than `to`, so that this comes to an end.
            if let Some(back) = next.filter(|next| life.until < next.from && next.from <= to)
                && let Some(was) = self.followed(code, at, back.from - 1)
                && back.took.contains(&was)
            {
                at = back.from;
                continue;
            }
            // The heir is there from then on. The unit above was there before, and goes its own way.
            (code, at) = match life.heir {
                Some(heir) => (heir, life.until),
                None => life.above?,
            };
        }
    }

    fn above(&self, code: AreaCode, at: Edition) -> Option<AreaCode> {
        let (above, since) = match self.latest(code, at) {
            Some(latest) => latest.above.filter(|_| at < latest.until)?,
            None => self.life(code, at)?.above?,
        };
        self.followed(above, since, at)
    }

    /// A unit and those above it, by an edition.
    fn upwards(&self, code: AreaCode, at: Edition) -> impl Iterator<Item = AreaCode> + '_ {
        std::iter::successors(Some(code), move |code| self.above(*code, at))
    }
}

impl Units {
    /// The first of these changes after which two countries would have the same digits.
    pub(crate) fn taken(&self, changes: &[CountryChange]) -> Option<usize> {
        let mut known: BTreeMap<CountryCode, CountryNumber> = BTreeMap::new();
        for change in self.countries.iter().chain(changes) {
            known.insert(change.country, change.number);
        }
        changes.iter().position(|change| {
            let mut others = known
                .iter()
                .filter(|(country, _)| **country != change.country);
            others.any(|(_, number)| *number == change.number)
        })
    }
}

impl<'a> UnitsOn<'a> {
    /// The last edition until now by which a unit was there on some day; none if it is in no list yet.
    fn last(self, code: AreaCode) -> Option<Edition> {
        let latest = self.units.latest(code, self.now);
        if latest.is_some_and(|it| self.now < it.until) {
            return Some(self.now);
        }
        let lives = self.units.unit(code)?.lives.iter();
        let life = lives.take_while(|life| life.from <= self.now).last()?;
        if self.now < life.until {
            return Some(self.now);
        }
        // Of several reforms on one day only the last one was ever in force.
        let since = &self.units.since;
        let lasted = |edition: &Edition| {
            let next = *edition as usize;
            next == 0 || since.get(next) > since.get(next - 1)
        };
        let end = life.until - 1;
        let there = |edition: &Edition| self.units.exists(code, *edition);
        let mut editions = (0..=end).rev();
        let last = editions.find(|edition| lasted(edition) && there(edition));
        Some(last.unwrap_or(end))
    }

    /// The newest edition until now that has a code, in force on a day or not; zero for one that no list has.
    fn newest(self, code: AreaCode) -> Edition {
        if let Some(latest) = self.units.latest(code, self.now) {
            return (latest.until - 1).min(self.now);
        }
        let lives = self.units.unit(code).map_or(&[][..], |unit| &unit.lives);
        let begun = lives.iter().take_while(|life| life.from <= self.now);
        let last = begun.last().map_or(0, |life| life.until - 1);
        last.min(self.now)
    }

    /// The last reform in this list, and the list before it.
    pub(crate) fn last_reform(self) -> Option<(ReformNumber, Self)> {
        let now = self.now.checked_sub(1)?;
        Some((ReformNumber(self.now), Self { now, ..self }))
    }

    /// The list of another day.
    #[must_use]
    pub fn of_day(self, day: CalendarDate) -> Self {
        self.units.on(day)
    }

    /// With which digits numbers open of those whose birth was registered in a country; none as long as nobody has entered that.
    #[must_use]
    pub fn number_of(self, country: CountryCode) -> Option<CountryNumber> {
        let mut known = self.units.countries.iter().rev();
        let change = known.find(|change| change.country == country);
        change.map(|change| change.number)
    }

    /// Whether there is such a unit.
    #[must_use]
    pub fn has(self, unit: AreaCode) -> bool {
        self.units.exists(unit, self.now)
    }

    /// Whether there is, or was, such a unit.
    #[must_use]
    pub fn knows(self, unit: AreaCode) -> bool {
        self.last(unit).is_some()
    }

    /// What a unit is called, was last, or will be at first, for instance `Nghệ An` or `Phường Ba Đình`.
    #[must_use]
    pub fn name(self, unit: AreaCode) -> Option<&'a str> {
        let life = match self.last(unit) {
            Some(edition) => self.units.life(unit, edition)?,
            None => self.units.unit(unit)?.lives.first()?,
        };
        Some(&life.name)
    }

    /// Whose the area of a unit is today, all of it or most; the unit itself where it is in force.
    #[must_use]
    pub fn today(self, unit: AreaCode) -> Option<AreaCode> {
        self.units.followed(unit, self.last(unit)?, self.now)
    }

    /// The unit that another one is a part of; none for a province, and for one that is not in force.
    #[must_use]
    pub fn above(self, unit: AreaCode) -> Option<AreaCode> {
        self.units.above(unit, self.now)
    }

    /// All units in force: provinces, districts, wards, each in the order in which they came into the lists.
    pub fn all(self) -> impl Iterator<Item = AreaCode> + 'a {
        let Self { units, now } = self;
        let codes = units.units.iter().map(|unit| unit.code);
        codes.filter(move |code| units.exists(*code, now))
    }

    /// Whether a unit is this area or a part of it. Of an area that is gone: whether all of it was, at its end.
    #[must_use]
    pub fn is_within(self, unit: AreaCode, area: AreaCode) -> bool {
        let (Some(of_unit), Some(of_area)) = (self.last(unit), self.last(area)) else {
            return false;
        };
        self.was_within(unit, of_unit, area, of_area)
    }

    /// Whether what a unit is by one edition lay, or lies, in an area by another one. Looking back, everything that the unit has taken since must have lain there, too:
    /// two that have become one open nobody's records to the neighbour.
    fn was_within(self, unit: AreaCode, at: Edition, area: AreaCode, then: Edition) -> bool {
        let units = self.units;
        if at <= then {
            let moved = units.followed(unit, at, then);
            return moved.is_some_and(|unit| units.upwards(unit, then).any(|one| one == area));
        }
        let Some(known) = units.unit(unit) else {
            return false;
        };
        let goes_on = units.exists(unit, then)
            && units.followed(unit, then, at) == Some(unit)
            && units.upwards(unit, then).any(|one| one == area);
        let since = known.lives.iter();
        let mut since = since.filter(|life| then < life.from && life.from <= at);
        goes_on
            && since.all(|life| {
                let mut took = life.took.iter();
                took.all(|taken| self.was_within(*taken, life.from - 1, area, then))
            })
    }

    /// The province in which an area lies today, as an area; one that is in no list stays what it is.
    #[must_use]
    pub fn province_around(self, area: AreaCode) -> AreaCode {
        let today = self.today(area);
        let province = today.and_then(|unit| self.units.upwards(unit, self.now).last());
        province.unwrap_or(area)
    }

    /// All provinces in force, in the order of their codes, with their names.
    pub fn provinces(self) -> impl Iterator<Item = (ProvinceCode, &'a str)> {
        let every = (0..100).filter_map(|code| ProvinceCode::new(&format!("{code:02}")).ok());
        every.filter_map(move |code| {
            let life = self.units.life(AreaCode::Province(code), self.now)?;
            Some((code, life.name.as_ref()))
        })
    }

    /// Short ASCII name of a province of January 2025 for commands and hosts, for instance `nghe-an`.
    #[must_use]
    pub fn province_slug(self, code: ProvinceCode) -> Option<&'a str> {
        self.units.slugs.get(&code).map(String::as_str)
    }

    /// The district that a ward belongs to; none where wards belong to provinces.
    #[must_use]
    pub fn district_of_ward(self, code: WardCode) -> Option<DistrictCode> {
        match self.above(AreaCode::Ward(code))? {
            AreaCode::District(code) => Some(code),
            AreaCode::Province(_) | AreaCode::Ward(_) => None,
        }
    }

    /// All wards of districts with their district and province, in the order in which they came into the lists.
    pub fn wards(self) -> impl Iterator<Item = (WardCode, DistrictCode, ProvinceCode)> + 'a {
        self.all().filter_map(move |unit| {
            let AreaCode::Ward(ward) = unit else {
                return None;
            };
            let district = self.district_of_ward(ward)?;
            match self.above(AreaCode::District(district))? {
                AreaCode::Province(province) => Some((ward, district, province)),
                AreaCode::District(_) | AreaCode::Ward(_) => None,
            }
        })
    }
}

/// How far a unit stands below the country: 0 for a province.
const fn level(unit: AreaCode) -> usize {
    match unit {
        AreaCode::Province(_) => 0,
        AreaCode::District(_) => 1,
        AreaCode::Ward(_) => 2,
    }
}
