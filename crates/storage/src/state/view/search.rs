//! Approximate name search. Index entries are ranked first, and only the best records are read.

use std::collections::{BTreeSet, HashMap};

use banyan_domain::indexes::{NameForm, SearchKey};
use banyan_domain::units::may_be_unsettled_in;
use banyan_domain::{
    AreaCode, BirthDate, CalendarDate, PersonData, PersonId, PersonName, PersonVersion, View as _,
    ViewFault, fold,
};

use super::{Newest, ReadView, fault};
use crate::state::records::Records as _;
use crate::state::schema::{Family, parse_locality, search};

/// The index entries and records that one search reads at most.
const ENTRIES_MAX: usize = 200_000;
const RECORDS_MAX: usize = 2_000;

/// An approximate search.
#[derive(Debug)]
pub struct NameQuery<'a> {
    /// A full name, or a given name alone.
    pub name: &'a PersonName,
    /// A birth date or year.
    pub born: Option<BirthDate>,
    /// The area to search; the whole country if absent.
    pub area: Option<AreaCode>,
    /// The date whose administrative units apply.
    pub today: CalendarDate,
    /// The maximum number of results.
    pub limit: usize,
}

/// How a result differs from the query. Better matches sort first; the default is exact.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct NameMatch {
    /// An earlier version of the record has the name.
    pub former_name: bool,
    /// Diacritics, spaces or punctuation differ.
    pub spelling: bool,
    /// Only the birth year could be compared.
    pub birth_year: bool,
    /// Only the given name was compared.
    pub given_name: bool,
}

/// How a result of [`ReadView::search_names`] was found. Better matches sort first; the default
/// is exact.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Likeness {
    /// The kind of text that matched.
    pub form: NameForm,
    /// How it differs from the query.
    pub how: NameMatch,
}

impl ReadView {
    /// Returns the persons whom the index lists under a full or given name, best first, and whether
    /// there may be more. No record is read, so a hash collision adds a stranger. Needs feature
    /// level 2.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn bearers(&self, query: &NameQuery<'_>) -> Result<(Vec<PersonId>, bool), ViewFault> {
        let (candidates, stopped) = self.candidates(NameForm::Whole, query)?;
        let mut seen = BTreeSet::new();
        let persons = candidates.into_iter().map(|(_, person)| person);
        let mut persons = Vec::from_iter(persons.filter(|it| seen.insert(*it)));
        let more = stopped || persons.len() > query.limit;
        persons.truncate(query.limit);
        Ok((persons, more))
    }

    /// Returns the best matches among the records that `may_see` admits, and whether there may be
    /// more. Needs feature level 2, and level 4 for other names and partial names. The index of
    /// each form is read only if the better forms give too few results.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn search_names(
        &self,
        query: &NameQuery<'_>,
        may_see: impl Fn(&PersonVersion) -> bool,
    ) -> Result<(Vec<(Likeness, PersonVersion)>, bool), ViewFault> {
        let (mut found, mut seen, mut more) = (Vec::new(), BTreeSet::new(), false);
        let mut newest = Newest::of(self.reader(), true);
        'forms: for form in NameForm::ALL {
            let (candidates, stopped) = self.candidates(form, query)?;
            more |= stopped;
            for (_, person) in candidates {
                if !seen.insert(person) {
                    continue;
                }
                if seen.len() > RECORDS_MAX {
                    more = true;
                    break 'forms;
                }
                let version = newest.version(person)?;
                if may_see(&version)
                    && let Some(how) = self.compare(form, query, &version)?
                {
                    found.push((Likeness { form, how }, version));
                }
                if found.len() > query.limit {
                    break 'forms;
                }
            }
        }
        more |= found.len() > query.limit;
        found.sort_by_key(|(how, _)| *how);
        found.truncate(query.limit);
        Ok((found, more))
    }

    /// The persons that the index lists, best first, and whether the scan stopped early.
    fn candidates(
        &self,
        form: NameForm,
        query: &NameQuery<'_>,
    ) -> Result<(Vec<(NameMatch, PersonId)>, bool), ViewFault> {
        let (name, typed) = form.hashes(&query.name.full());
        let units = self.units()?.on(query.today);
        let born = query.born.map(SearchKey::date);
        let mut inside = HashMap::new();
        let mut is_inside = |place: &[u8; 6], area| {
            *inside.entry(*place).or_insert_with(|| {
                parse_locality(*place).is_some_and(|place| {
                    place.lies_in(units, area) || may_be_unsettled_in(units, &place.place(), area)
                })
            })
        };
        let (mut candidates, mut read, mut exact) = (Vec::new(), 0, 0);
        // A person has up to four entries, one for each province.
        let enough = 4 * (query.limit + 1);
        let mut stopped = false;
        for [from, until] in self.ranges(query, name)? {
            self.records
                .scan(Family::Indexes, &from, &until, |key, value| {
                    let (key, spelling, places) = search::parse(key, value)
                        .ok_or_else(|| fault("a SEARCH entry does not parse"))?;
                    let how = NameMatch {
                        former_name: key.province == SearchKey::ANYWHERE,
                        spelling: spelling != typed,
                        birth_year: born.is_some_and(|born| born != key.born),
                        given_name: false,
                    };
                    let both_have_days = key.born[3] != 0 && born.is_some_and(|born| born[3] != 0);
                    if !(how.birth_year && both_have_days)
                        && (how.former_name
                            || query.area.is_none_or(|area| {
                                places.iter().any(|place| is_inside(place, area))
                            }))
                    {
                        candidates.push((how, key.person));
                        exact += usize::from(how == NameMatch::default());
                    }
                    read += 1;
                    stopped = read == ENTRIES_MAX || exact == enough;
                    Ok(!stopped)
                })?;
            if stopped {
                break;
            }
        }
        candidates.sort_unstable();
        Ok((candidates, stopped))
    }

    /// For each province to search, the keys of the birth year, or of all years.
    fn ranges(&self, query: &NameQuery<'_>, name: [u8; 4]) -> Result<Vec<[Vec<u8>; 2]>, ViewFault> {
        let units = self.units()?;
        let provinces = match query.area {
            Some(area) => SearchKey::provinces(units, units.on(query.today), area),
            None => (0..=SearchKey::ANYWHERE).collect(),
        };
        let years = query
            .born
            .map_or([0, u16::MAX], |born| [born.year(), born.year() + 1]);
        let range = |province| {
            years.map(|year| {
                let [high, low] = year.to_be_bytes();
                search::key(&SearchKey {
                    name,
                    province,
                    born: [high, low, 0, 0],
                    person: PersonId(0),
                })
            })
        };
        Ok(provinces.into_iter().map(range).collect())
    }

    /// Compares the record itself, since the index holds only hashes.
    fn compare(
        &self,
        form: NameForm,
        query: &NameQuery<'_>,
        version: &PersonVersion,
    ) -> Result<Option<NameMatch>, ViewFault> {
        let (folded, spelling) = (
            query.name.folded(),
            PersonName::spelling(&query.name.full()),
        );
        let compare = |data: &PersonData, former_name| {
            let texts = form.texts(data);
            let text = texts.iter().find(|text| fold(text) == folded)?;
            Some(NameMatch {
                former_name,
                spelling: PersonName::spelling(text) != spelling,
                birth_year: query
                    .born
                    .is_some_and(|born| born != version.data.birth_date),
                given_name: form == NameForm::Whole && *text != data.name.full(),
            })
        };
        let mut how = compare(&version.data, false);
        if how.is_none() {
            self.scan_versions(version.person, |earlier| {
                how = compare(&earlier.data, true);
                how.is_none()
            })?;
        }
        Ok(how)
    }
}
