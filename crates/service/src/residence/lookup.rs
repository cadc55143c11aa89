//! A person's residences and household, now or at an earlier time.

use banyan_domain::civil::{as_entered, household_number};
use banyan_domain::law::policy::{Action, Denial, Fields, is_at_home};
use banyan_domain::person::current_address;
use banyan_domain::{
    Actor, BirthDate, CalendarDate, HouseholdId, HouseholdVersion, PersonId, PersonRef,
    PersonVersion, Place, Provenance, Role, ShortStay, TemporaryStay, Timestamp, View as _,
    ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::person::{
    date_from_wire, date_to_wire, host_to_wire, household_to_wire, name_to_wire, pin_to_wire,
    place_to_wire, provenance_to_wire,
};
use banyan_wire::record::short_stay_to_wire;
use banyan_wire::v1::{
    self, ErrorDetail, GetResidenceRequest, GetResidenceResponse, HouseholdMember, HouseholdNow,
    PersonResidence, Stay,
};

use super::lodgers;
use super::register::{self, Register};
use crate::mistakes::amendments::visit_standing;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::redaction::{denied, is_found, judge_look_up};
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

/// Short stays that are told of one person: more than anybody has in a year, and far less than an answer holds.
const SHORT_STAYS_MAX: usize = 500;

pub(crate) async fn get_residence(
    service: &Service,
    context: &CallContext,
    request: &GetResidenceRequest,
) -> Result<Logged<GetResidenceResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose);
    let whose = faults.take("pin", PersonRef::parse(&request.pin));
    let true_on = request.true_on.as_ref();
    let true_on = true_on.and_then(|day| faults.take_all(date_from_wire(day, "true_on")));
    let (Some(whose), Some(purpose)) = (whose, faults.none(purpose)?) else {
        return Err(incomplete("a pin is required"));
    };
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let known_at = match request.known_at_ms {
        0 => Timestamp(i64::MAX),
        then => {
            service.check_reached(&reading, Timestamp(then))?;
            Timestamp(then)
        }
    };
    let known_on = (request.known_at_ms != 0).then(|| CalendarDate::in_viet_nam(known_at));
    let day = true_on.or(known_on);
    let day = day.unwrap_or_else(|| service.reading_day(&reading));
    let past = Past {
        known_at,
        true_on,
        day,
    };
    let (mut told, mut subject) = (Told::default(), Vec::new());
    // Who may see it follows from the record as it stands, also of what was known earlier.
    let newest = reading.read(|view| view.get_by(&whose))?;
    let (day, actor) = (reading.day(), context.actor());
    let judged = newest.map(|newest| {
        let fields = judge_look_up(&reading, actor, Action::ReadPerson, &newest)?;
        Ok::<_, ErrorDetail>((newest, fields))
    });
    let found = judged.transpose()?;
    if let Some((newest, fields)) = found.filter(|(_, fields)| is_found(&whose, *fields)) {
        let stays = reading.read(|view| short_stays(view, (actor, day), &newest, past))?;
        let is_now = request.known_at_ms == 0 && true_on.is_none();
        let lapsed = match actor.role {
            Role::Registrar { area } if request.lapsed_stay && is_now && fields != Fields::All => {
                let units = reading.units()?;
                reading.read(|view| Register::lapsed(area).listed(view, units, day, &newest))?
            }
            _ => None,
        };
        if fields == Fields::All {
            told = reading.read(|view| {
                let person = view.record_then(&newest, &whose, known_at)?;
                Told::of(view, person, past)
            })?;
            reading.read(|view| told.add_temporary(view, (actor, day), &newest, past))?;
        } else if stays.is_empty() && lapsed.is_none() {
            return Err(denied(actor, Denial::OutsideArea));
        } else {
            // The office has entered them: that is all it sees.
            told.residence = Some(PersonResidence {
                pin: pin_to_wire(newest.pin.as_ref()),
                life_status: newest.life_status().code(),
                temporary: lapsed.map(|stay| register::row(&stay, fields)),
                ..PersonResidence::default()
            });
        }
        if let Some(residence) = &mut told.residence {
            residence.short_stays = stays;
        }
        subject.push(newest.person);
    }
    let access = Access::new("GetResidence", purpose, subject).naming(told.seen);
    let response = |as_of| GetResidenceResponse {
        residence: told.residence,
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

/// What is told, and whose records that shows.
#[derive(Default)]
struct Told {
    residence: Option<PersonResidence>,
    seen: Vec<PersonId>,
}

/// As of when it is asked.
#[derive(Clone, Copy)]
struct Past {
    known_at: Timestamp,
    /// The day on which it was so. None: as the newest version says that was known.
    true_on: Option<CalendarDate>,
    /// The day on which stays and absences are in force.
    day: CalendarDate,
}

impl Past {
    fn person(self, view: &ReadView, person: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        match self.true_on {
            None => view.known_at(person, self.known_at),
            Some(day) => view.true_on(person, day, self.known_at),
        }
    }

    fn household(
        self,
        view: &ReadView,
        household: HouseholdId,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        match self.true_on {
            None => view.household_known_at(household, self.known_at),
            Some(day) => view.household_true_on(household, day, self.known_at),
        }
    }

    /// Whether a change with this date was in effect by then.
    fn has(self, since: Option<CalendarDate>) -> bool {
        self.true_on.is_none_or(|day| since <= Some(day))
    }
}

/// From which versions the items come that hold.
#[derive(Default)]
struct Sources {
    permanent: Option<Provenance>,
    /// One for each term.
    stays: Vec<Option<Provenance>>,
    absence: Option<Provenance>,
}

impl Told {
    /// Picks the term to lead with from `stays`, and names those who share it now.
    fn add_temporary(
        &mut self,
        view: &ReadView,
        (actor, today): (&Actor, CalendarDate),
        newest: &PersonVersion,
        past: Past,
    ) -> Result<(), ViewFault> {
        let Some(residence) = &mut self.residence else {
            return Ok(());
        };
        let day = today.min(CalendarDate::in_viet_nam(past.known_at));
        let is_open = |stay: &&Stay| {
            let until = stay.until.as_ref();
            let until = until.and_then(|until| date_from_wire(until, "until").ok());
            until.is_none_or(|until| day <= until)
        };
        let stays = &residence.stays;
        residence.temporary = stays.iter().find(is_open).or(stays.last()).cloned();
        let is_now =
            past.true_on.is_none() && past.known_at == Timestamp(i64::MAX) && !stays.is_empty();
        let Some(stay) = newest.data.temporary_residence.as_ref().filter(|_| is_now) else {
            return Ok(());
        };
        let term = stay.on_or_after(today).unwrap_or(stay);
        for lodger in lodgers::of(view, (actor, today), newest, term)? {
            if !self.seen.contains(&lodger.person) {
                self.seen.push(lodger.person);
            }
            residence.lodged_with.push(HouseholdMember {
                pin: pin_to_wire(lodger.pin.as_ref()),
                name: Some(name_to_wire(&lodger.data.name)),
                ..HouseholdMember::default()
            });
        }
        Ok(())
    }

    fn of(view: &ReadView, person: PersonId, past: Past) -> Result<Self, ViewFault> {
        let Some(known) = past.person(view, person)? else {
            return Ok(Self::default());
        };
        if known.is_closed() {
            // Where the person lives is told by the record that stays, to which the number leads.
            let residence = PersonResidence {
                pin: found_by(view, &known)?,
                life_status: known.life_status().code(),
                ..PersonResidence::default()
            };
            return Ok(Self {
                residence: Some(residence),
                seen: Vec::new(),
            });
        }
        let sources = Sources::of(view, &known, past)?;
        let data = &known.data;
        let registered = known.residence.and_then(|it| it.household());
        let ended_by = known.residence.and_then(|it| it.ending());
        // A form does not say since when a person lives at its address.
        let day = known.residence.map(|it| it.since());
        let since = day.filter(|_| registered.is_some() && !known.has_residence_from_form());
        let (ended, ended_by) = (
            day.filter(|_| ended_by.is_some()),
            ended_by.map_or(0, |how| how.code()),
        );
        let household = registered.map(|household| past.household(view, household));
        let household = household.transpose()?.flatten();
        let mut seen = Vec::new();
        let household = match household {
            Some(household) => {
                seen.extend(household.living().map(|member| member.person));
                Some(shown(view, &household, past)?)
            }
            None => None,
        };
        let permanent = (!data.permanent_residence.is_empty()).then(|| Stay {
            place: place_to_wire(&data.permanent_residence),
            since: since.map(date_to_wire),
            provenance: sources.permanent.as_ref().map(provenance_to_wire),
            ..Stay::default()
        });
        let residence = PersonResidence {
            pin: found_by(view, &known)?,
            life_status: known.life_status().code(),
            permanent,
            temporary: None,
            stays: (data.stay_terms().zip(&sources.stays))
                .filter_map(|(term, source)| stay(Some(term), source.as_ref()))
                .collect(),
            lodged_with: Vec::new(),
            absence: stay(data.temporary_absence.as_ref(), sources.absence.as_ref()),
            current: place_to_wire(&current_address(view, &known, past.day)?.0),
            household,
            on_form: as_entered(&known).household.as_ref().map(household_to_wire),
            ended_by,
            ended: ended.map(date_to_wire),
            short_stays: Vec::new(),
        };
        Ok(Self {
            residence: Some(residence),
            seen,
        })
    }
}

impl Sources {
    fn of(view: &ReadView, known: &PersonVersion, past: Past) -> Result<Self, ViewFault> {
        let mut sources = Self {
            stays: vec![None; known.data.stay_terms().count()],
            ..Self::default()
        };
        // On a past day, an item may come from a record that was merged into this one.
        let mut closed = Vec::new();
        for tie in known.closed_records().filter(|_| past.true_on.is_some()) {
            closed.extend(view.known_at(tie.person, past.known_at)?);
        }
        let mut visit = |before: Option<&PersonVersion>,
                         version: &PersonVersion,
                         since: Option<CalendarDate>| {
            let is_merge = version.provenance.command == banyan_domain::CommandName::MergeRecords;
            let new = |same: fn(&PersonVersion, &PersonVersion) -> bool| {
                past.has(since)
                    && before.is_none_or(|before| !same(before, version))
                    && (closed.is_empty() || !is_merge && same(version, known))
            };
            let from = || Some(version.provenance.clone());
            if new(|one, other| {
                one.data.permanent_residence == other.data.permanent_residence
                    && (one.residence == other.residence || other.has_residence_from_form())
            }) {
                sources.permanent = from();
            }
            let counts = past.has(since) && (closed.is_empty() || !is_merge);
            for (term, source) in known.data.stay_terms().zip(&mut sources.stays) {
                if counts && enters(term, before, version, since) {
                    *source = from();
                }
            }
            if new(|one, other| one.data.temporary_absence == other.data.temporary_absence) {
                sources.absence = from();
            }
        };
        for record in closed.iter().chain([known]) {
            visit_standing(view, record, &mut visit)?;
        }
        Ok(sources)
    }
}

/// Whether a version entered or changed a term, other than by cutting it short with a later one.
fn enters(
    term: &TemporaryStay,
    before: Option<&PersonVersion>,
    version: &PersonVersion,
    since: Option<CalendarDate>,
) -> bool {
    let stated_by = |record: &PersonVersion| {
        let mut terms = record.data.stay_terms();
        let same = terms.find(|it| it.overlaps(term) && it.place() == term.place());
        same.map(TemporaryStay::alone)
    };
    let (old, new) = (before.and_then(stated_by), stated_by(version));
    old != new && new.is_some_and(|new| since.is_none_or(|day| !new.is_over(day)))
}

fn stay(stay: Option<&TemporaryStay>, from: Option<&Provenance>) -> Option<Stay> {
    let stay = stay?;
    let place: &Place = stay.place();
    Some(Stay {
        place: place_to_wire(place),
        since: stay.from().map(date_to_wire),
        until: stay.until().map(date_to_wire),
        absence: stay.absence().map_or(0, |case| case.code()),
        provenance: from.map(provenance_to_wire),
        host: stay.host().map(host_to_wire),
    })
}

/// The newest short stays of a person that a reader may know of: whoever acts for the home all of them, and whoever acts for a place those at that place. Those that stand
/// under another record of the same person are among them.
fn short_stays(
    view: &ReadView,
    (actor, day): (&Actor, CalendarDate),
    newest: &PersonVersion,
    past: Past,
) -> Result<Vec<v1::ShortStay>, ViewFault> {
    let units = view.units()?.on(day);
    let sees_all = match &actor.role {
        Role::Registrar { area } => is_at_home(units, &newest.data, *area, day),
        role => matches!(role, Role::Centre | Role::Citizen),
    };
    let mut stays = Vec::new();
    for person in newest.all_records() {
        stays.extend(view.short_stays(person, past.known_at, past.true_on, SHORT_STAYS_MAX)?);
    }
    let area = actor.role.area();
    stays.retain(|stay| sees_all || area.is_some_and(|area| units.lies_in(&stay.place, area)));
    stays.sort_by_key(|stay| std::cmp::Reverse(stay.stay));
    stays.truncate(SHORT_STAYS_MAX);
    let died = newest.death.as_ref().filter(|_| sees_all);
    let after = |stay: &ShortStay| {
        let begun = BirthDate::Full(stay.from);
        died.is_some_and(|death| death.date.certainly_before(begun))
    };
    let shown = stays.iter().map(|stay| v1::ShortStay {
        after_death: after(stay),
        ..short_stay_to_wire(stay)
    });
    Ok(shown.collect())
}

/// By which number somebody is found: that of then, and who had none then may have one now. Empty: none so far.
fn found_by(view: &ReadView, then: &PersonVersion) -> Result<String, ViewFault> {
    Ok(match &then.pin {
        Some(pin) => pin_to_wire(Some(pin)),
        None => {
            let newest = view.version(then.person)?;
            pin_to_wire(newest.and_then(|newest| newest.pin).as_ref())
        }
    })
}

/// A household with the names of its members as they were known then.
fn shown(
    view: &ReadView,
    household: &HouseholdVersion,
    past: Past,
) -> Result<HouseholdNow, ViewFault> {
    let mut members = Vec::with_capacity(household.members.len());
    let mut number = household.number.as_ref().map(|it| it.as_str().to_owned());
    for member in household.living() {
        let Some(person) = past.person(view, member.person)? else {
            continue;
        };
        // Versions from below feature level 5 have no number of their own.
        number = number.or_else(|| household_number(&person).map(str::to_owned));
        let words = member.to_head.words();
        members.push(HouseholdMember {
            pin: found_by(view, &person)?,
            name: Some(name_to_wire(&person.data.name)),
            relation: member.to_head.relation().code(),
            from_form: member.from_form,
            relation_text: words
                .map(|words| words.as_str().to_owned())
                .unwrap_or_default(),
        });
    }
    let (person, version) = household.made_by;
    let made_by = view.version_at(person, version)?;
    Ok(HouseholdNow {
        household_id: household.household.get(),
        number: number.unwrap_or_default(),
        members,
        provenance: made_by.map(|made_by| provenance_to_wire(&made_by.provenance)),
    })
}
