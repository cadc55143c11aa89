//! The scope of a scan: which persons it visits, and in which order.

use std::sync::OnceLock;

use banyan_domain::law::policy::Resource;
use banyan_domain::units::{Area, may_settle};
use banyan_domain::values::limits::HOUSEHOLD_NUMBER_CHARS_MAX;
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_domain::{
    AreaCode, CalendarDate, ImportId, LifeStatus, Locality, PersonId, PersonVersion, Pin,
    ProvinceCode, Task, Text, UnitsOn, View as _, ViewFault,
};
use banyan_storage::{Guest, ReadView, Series, schema};
use banyan_wire::person::{self, date_to_wire};
use banyan_wire::v1::{self, ScanPersonsRequest};

use super::residents::{self, Resident};
use crate::pipeline::validation::Faults;
use crate::residence::guests::Guests;

pub(crate) enum Scope {
    /// By number: those that open with the province, or all.
    Numbers(Option<ProvinceCode>),
    /// By units and household: everyone whose domicile is in the area, or those of one household there.
    Residents {
        area: AreaCode,
        household: Option<Text<HOUSEHOLD_NUMBER_CHARS_MAX>>,
        /// Instead, those whose ward was split and who may now live in the area.
        unsettled: bool,
        /// What lies in the area, of all that the state has residents of. Found with the first page, and the same for all.
        places: OnceLock<Vec<Locality>>,
    },
    /// Those who are to get a number: a first one, or another one.
    Due,
    /// By record: those who died without a number. No index has them, so every record is read.
    DeceasedWithoutPin,
    /// By units: those who stay in the area.
    Guests(Guests),
    /// By record: those that an import made, or that an update corrected.
    Import(ImportId),
    /// By units and day: what offices in the area have to look at.
    Tasks { area: AreaCode, by: CalendarDate },
}

/// Where a person stands in a scope. Pages begin behind one.
#[derive(Clone, Copy)]
pub(crate) enum Stand {
    Number(Pin),
    Resident(Resident),
    Record(PersonId),
    Task(Task, PersonId),
    Guest(Guest),
}

impl Stand {
    /// The `resume` value of a scan. Each kind has its own length.
    pub(crate) fn encode(self) -> Vec<u8> {
        match self {
            Self::Number(pin) => pin.as_str().into(),
            Self::Resident(resident) => resident.encode(),
            Self::Record(person) => person.get().to_be_bytes().into(),
            Self::Task(task, person) => schema::task_key(&task, person).into(),
            Self::Guest(guest) => guest.key().into(),
        }
    }

    pub(crate) fn decode(bytes: &[u8], scope: &Scope) -> Option<Self> {
        // Storage continues at the following record, so there must be one.
        let last = u64::from_be_bytes(*bytes.last_chunk()?);
        last.checked_add(1)?;
        match scope {
            Scope::Numbers(_) => Pin::parse(str::from_utf8(bytes).ok()?)
                .ok()
                .map(Self::Number),
            Scope::Residents { .. } => Resident::decode(bytes).map(Self::Resident),
            Scope::Due | Scope::DeceasedWithoutPin | Scope::Import(_) => {
                (bytes.len() == 8).then_some(Self::Record(PersonId(last)))
            }
            Scope::Guests(_) => Guest::parse(bytes).map(Self::Guest),
            Scope::Tasks { .. } => schema::parse_task_key(bytes).map(|it| Self::Task(it.0, it.1)),
        }
    }

    /// How many persons should be on one page from here on: a household, or only this one.
    pub(crate) fn together(self) -> usize {
        match self {
            Self::Resident(resident) => resident.opens.max(1),
            _ => 1,
        }
    }

    /// What is to be done, where a scan is about that.
    pub(crate) fn task(self) -> Option<v1::Task> {
        let Self::Task(task, _) = self else {
            return None;
        };
        Some(v1::Task {
            kind: task.kind.code(),
            by: task.day.map(date_to_wire),
            other: String::new(),
        })
    }
}

impl Scope {
    /// Without a fault there is a scope.
    pub(crate) fn parse(
        request: &ScanPersonsRequest,
        units: UnitsOn<'_>,
        faults: &mut Faults,
    ) -> Option<Self> {
        // A task can name a person whose record the caller may not read, or filter by.
        if !request.only.is_empty() && request.tasks_by.is_some() {
            faults
                .0
                .push(Fault::new("only", "cannot be combined with `tasks_by`"));
        }
        if matches!(&*request.only, "temporary" | "short_stays") {
            return Guests::parse(request, faults).map(Self::Guests);
        }
        if request.only == "deceased_without_pin" {
            let others = [
                &request.province,
                &request.unit,
                &request.household,
                &request.import_id,
            ];
            if request.due || others.iter().any(|it| !it.is_empty()) {
                let rule = "cannot be combined with another scope";
                faults.0.push(Fault::new("only", rule));
            }
            return Some(Self::DeceasedWithoutPin);
        }
        let unsettled = request.only == "unsettled";
        if unsettled && request.unit.is_empty() {
            faults.0.push(Fault::new("only", "requires `unit`"));
        }
        if !request.import_id.is_empty() {
            let others = [&request.province, &request.unit, &request.household];
            if request.due || request.tasks_by.is_some() || others.iter().any(|it| !it.is_empty()) {
                faults.0.push(Fault::new(
                    "import_id",
                    "cannot be combined with another scope",
                ));
            }
            return faults
                .take("import_id", ImportId::parse(&request.import_id))
                .map(Self::Import);
        }
        if request.due {
            if request.tasks_by.is_some() {
                let rule = "cannot be combined with `due`";
                faults.0.push(Fault::new("tasks_by", rule));
            }
            for (field, given) in [
                ("province", &request.province),
                ("unit", &request.unit),
                ("household", &request.household),
            ] {
                if !given.is_empty() {
                    let rule = "cannot be combined with `due`";
                    faults.0.push(Fault::new(field, rule));
                }
            }
            return Some(Self::Due);
        }
        // One of spaces alone is at fault, and not everybody's.
        let household = (!request.household.is_empty()).then(|| Text::new(&request.household));
        let household = household.and_then(|household| faults.take("household", household));
        let by = request.tasks_by.as_ref();
        let by = by.and_then(|by| faults.take_all(person::date_from_wire(by, "tasks_by")));
        if request.unit.is_empty() {
            if request.tasks_by.is_some() {
                let rule = "requires `unit`";
                faults.0.push(Fault::new("tasks_by", rule));
            }
            if !request.household.is_empty() {
                let rule = "requires `unit`";
                faults.0.push(Fault::new("household", rule));
            }
            let province = faults.take("province", province(&request.province, units));
            return province.map(Self::Numbers);
        }
        if !request.province.is_empty() {
            let rule = "cannot be combined with `province`";
            faults.0.push(Fault::new("unit", rule));
        }
        let area = faults.take("unit", AreaCode::parse(&request.unit))?;
        if request.tasks_by.is_some() {
            if !request.household.is_empty() {
                let rule = "cannot be combined with `tasks_by`";
                faults.0.push(Fault::new("household", rule));
            }
            return by.map(|by| Self::Tasks { area, by });
        }
        Some(Self::Residents {
            area,
            household,
            unsettled,
            places: OnceLock::new(),
        })
    }

    /// What policy judges before the first person is read.
    pub(crate) fn resource(&self) -> Resource<'static> {
        match self {
            Self::Numbers(province) => Resource::Scope(*province),
            Self::Residents { area, .. } | Self::Tasks { area, .. } => Resource::Residents(*area),
            Self::Due | Self::DeceasedWithoutPin => Resource::Scope(None),
            Self::Guests(guests) => Resource::Residents(guests.area),
            Self::Import(_) => Resource::UnreadRecord,
        }
    }

    /// Who else than the centre may scan it, in words.
    pub(crate) fn for_whom(&self) -> &'static str {
        match self {
            Self::Numbers(_) => {
                "only the centre and a whole province's registrars may scan its numbers"
            }
            Self::Due => "only the centre may list persons awaiting a PIN",
            Self::DeceasedWithoutPin => "only the centre may list persons who died without a PIN",
            Self::Import(_) => "only offices may list the records of an import",
            Self::Tasks { .. } => {
                "only the centre and the area's registrars may list a unit's tasks"
            }
            Self::Residents { .. } | Self::Guests(_) => {
                "only the centre and the area's registrars may list a unit's residents"
            }
        }
    }

    /// Calls `visit` with everyone behind `after`, in order, until it returns false. The last argument: whether the person is to be shown there.
    pub(crate) fn visit(
        &self,
        view: &ReadView,
        units: UnitsOn<'_>,
        after: Option<Stand>,
        mut visit: impl FnMut(Stand, PersonVersion, bool) -> bool,
    ) -> Result<(), ViewFault> {
        match self {
            Self::Numbers(province) => {
                let after = match after {
                    Some(Stand::Number(pin)) => Some(pin),
                    _ => None,
                };
                view.visit_persons(*province, after.as_ref(), |pin, person| {
                    // Whoever has had several numbers stands at the one that holds, once.
                    let holds = person.pin == Some(*pin) && !person.is_voided();
                    visit(Stand::Number(*pin), person, holds)
                })
            }
            Self::Guests(guests) => guests.visit(view, units, after, visit),
            Self::DeceasedWithoutPin => visit_deceased_without_pin(view, after, visit),
            Self::Due | Self::Import(_) => {
                let after = match after {
                    Some(Stand::Record(person)) => Some(person),
                    _ => None,
                };
                let visit =
                    |person: PersonVersion| visit(Stand::Record(person.person), person, true);
                match self {
                    Self::Import(import) => view.visit_import(*import, after, visit),
                    _ => view.visit_due(after, visit),
                }
            }
            Self::Tasks { area, by } => {
                let after = match after {
                    Some(Stand::Task(task, person)) => Some((task, person)),
                    _ => None,
                };
                let area = Area::new(units, Some(*area));
                view.visit_all_tasks(&area, *by, after, |task, person| {
                    Ok(visit(
                        Stand::Task(task, person),
                        view.existing(person)?,
                        true,
                    ))
                })
            }
            Self::Residents {
                area,
                household,
                unsettled,
                places,
            } => {
                let after = match after {
                    Some(Stand::Resident(resident)) => Some(resident),
                    _ => None,
                };
                let number = household.as_ref().map(Text::as_str);
                // A household's members may be recorded under any code of today's ward. Policy still
                // judges each record.
                let searched = match area {
                    AreaCode::Ward(_) if number.is_some() && !*unsettled => {
                        units.today(*area).unwrap_or(*area)
                    }
                    _ => *area,
                };
                let places = found(places, || places_in(searched, *unsettled, view, units))?;
                let mut read = Ok(());
                residents::visit(view, units, places, number, after, |resident, person| {
                    let shown = match *unsettled {
                        true => may_settle(view, units, &person, *area),
                        false => Ok(true),
                    };
                    match shown {
                        Ok(shown) => visit(Stand::Resident(resident), person, shown),
                        Err(fault) => {
                            read = Err(fault);
                            false
                        }
                    }
                })?;
                read
            }
        }
    }
}

fn visit_deceased_without_pin(
    view: &ReadView,
    after: Option<Stand>,
    mut visit: impl FnMut(Stand, PersonVersion, bool) -> bool,
) -> Result<(), ViewFault> {
    let reserved = view.reserved(Series::Persons)?;
    let end = view.counters()?.next_person;
    let mut next = reserved.at_or_after(match after {
        Some(Stand::Record(person)) => person.get() + 1,
        _ => 1,
    });
    while next < end {
        if let Some(person) = view.version(PersonId(next))? {
            let belongs = person.pin.is_none()
                && person.life_status() == LifeStatus::Deceased
                && !person.is_closed();
            if !visit(Stand::Record(person.person), person, belongs) {
                break;
            }
        }
        next = reserved.at_or_after(next + 1);
    }
    Ok(())
}

/// The places of a scan, looked for once.
pub(crate) fn found(
    places: &OnceLock<Vec<Locality>>,
    look: impl FnOnce() -> Result<Vec<Locality>, ViewFault>,
) -> Result<&[Locality], ViewFault> {
    match places.get() {
        Some(places) => Ok(places),
        None => {
            let found = look()?;
            Ok(places.get_or_init(|| found))
        }
    }
}

fn places_in(
    area: AreaCode,
    unsettled: bool,
    view: &ReadView,
    units: UnitsOn<'_>,
) -> Result<Vec<Locality>, ViewFault> {
    let area = Area::new(units, Some(area));
    let counts = match unsettled {
        true => view.unsettled_counts(&area)?,
        false => view.resident_counts(&area)?,
    };
    Ok(counts
        .into_iter()
        .filter(|it| it.1 > 0)
        .map(|it| it.0)
        .collect())
}

/// A province that there is or was, the test persons, or everyone.
fn province(text: &str, units: UnitsOn<'_>) -> Result<Option<ProvinceCode>, FaultReason> {
    if text.is_empty() {
        return Ok(None);
    }
    let code = ProvinceCode::new(text)?;
    if units.knows(AreaCode::Province(code)) || code == ProvinceCode::TEST {
        Ok(Some(code))
    } else {
        Err(reasons::PROVINCE)
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::{Domicile, HouseholdKey};
    use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

    use super::*;

    #[test]
    fn a_changed_resume_value_is_refused_or_read_exactly() {
        let area = AreaCode::parse("40").unwrap();
        let residents = Scope::Residents {
            area,
            household: None,
            unsettled: false,
            places: OnceLock::new(),
        };
        let domicile = Domicile {
            locality: Locality::default(),
            household: HouseholdKey(7),
        };
        let resident = Resident {
            batch: (domicile, PersonId(2)),
            person: PersonId(3),
            opens: 0,
        };
        let mut rng = StdRng::seed_from_u64(1);
        for (scope, stand) in [
            (residents, Stand::Resident(resident)),
            (Scope::Due, Stand::Record(PersonId(3))),
            (
                Scope::Numbers(None),
                Stand::Number(Pin::parse("040090000001").unwrap()),
            ),
        ] {
            assert!(Stand::decode(&stand.encode(), &scope).is_some());
            assert!(Stand::decode(&[u8::MAX; 8], &scope).is_none());
            for _ in 0..500 {
                let mut bytes = stand.encode();
                let at = rng.random_range(0..bytes.len());
                bytes[at] = rng.random();
                bytes.truncate(rng.random_range(0..60));
                assert!(Stand::decode(&bytes, &scope).is_none_or(|it| it.encode() == bytes));
            }
        }
    }
}
