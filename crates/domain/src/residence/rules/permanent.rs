//! Households and permanent residences: who is registered where, and with whom (Law 68/2020/QH14 Art. 10, 20 to 26).

use std::sync::Arc;

use super::households::Households;
use super::numbers;
use crate::CommandName;
use crate::civil::link::{Link, RelationshipRole};
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{EndResidence, JoinHousehold, RegisterHousehold};
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::reads::History;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::law::policy::Resource;
use crate::law::{Held, Rule, years_at_most};
use crate::mistakes::revision::Standing;
use crate::person::record::PersonData;
use crate::person::state::reading::certainty::is_stated_parent;
use crate::person::version::PersonVersion;
use crate::residence::household::{Member, RelationToHead, Residence, ResidenceEnding};
use crate::units::UnitsOn;
use crate::values::date::{BirthDate, CalendarDate};
use crate::values::ids::{HouseholdId, VersionNumber};
use crate::values::limits::HOUSEHOLD_MEMBERS_MAX;
use crate::values::places::{CountryCode, Place};

pub(crate) fn register(work: &Work<'_>, command: &RegisterHousehold) -> Decided {
    let persons = match persons(work, command)? {
        Ok(persons) => persons,
        Err(rejection) => return Ok(Err(rejection)),
    };
    match &command.place {
        Some(place) => settle(work, command, place, &persons),
        None => change_head(work, command, &persons),
    }
}

/// The head first, then the others as they are named.
fn persons(
    work: &Work<'_>,
    command: &RegisterHousehold,
) -> Result<Result<Vec<PersonVersion>, Rejection>, ViewFault> {
    let Some(head) = work.person(&command.pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let is_test = head.is_test();
    let mut persons = vec![head];
    for (at, member) in command.members.iter().enumerate() {
        // Test persons and everybody else do not know each other.
        let found = work.person(&member.pin)?;
        let Some(found) = found.filter(|found| found.is_test() == is_test) else {
            let field = format!("members[{at}].pin");
            return Ok(Err(Rejection::MemberNotFound { field }));
        };
        persons.push(found);
    }
    Ok(Ok(persons))
}

/// A household of its own, wherever its members come from.
fn settle(
    work: &Work<'_>,
    command: &RegisterHousehold,
    place: &Place,
    persons: &[PersonVersion],
) -> Decided {
    let day = work.today();
    for (at, person) in persons.iter().enumerate() {
        let allowed = work.allowed(&Resource::Residence {
            person,
            place,
            with_parent: at > 0 && persons.iter().any(|other| is_newborn_of(person, other)),
            day,
        });
        if let Err(rejection) = allowed
            && !work.settles(person)?
        {
            return Ok(Err(rejection));
        }
    }
    if command.date > day {
        return Ok(Err(in_future()));
    }
    let mut held = Held::on(day);
    everybody(&mut held, persons, command.date);
    head_is_of_age(&mut held, persons);
    let livable = persons
        .iter()
        .all(|person| is_livable(work.units, place, person));
    held.to(Rule::InVietNam, livable);
    let is_free = numbers::is_free(work, command.number.as_ref(), persons, place)?;
    held.to(Rule::NumberIsFree, is_free);
    if !command.consented {
        let asked = parts_a_household(work, persons)? || has_child_alone(work, persons, day)?;
        held.to(Rule::ResidenceConsent, !asked);
    }
    if !held.broken.is_empty() {
        let rules = held.broken;
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    let mut versions = persons.iter().map(|person| work.successor(person));
    let Some(mut head) = versions.next() else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let mut households = Households::default();
    let household = households.found(work, place.clone());
    households.leave(work, &head)?;
    enter(work.units, &mut head, household, place, command.date);
    let mut others = Vec::with_capacity(persons.len());
    for mut other in versions {
        households.leave(work, &other)?;
        enter(work.units, &mut other, household, place, command.date);
        others.push(other);
    }
    let founded = households.of(work, household)?;
    founded.members = members(command, persons);
    founded.number = command
        .number
        .clone()
        .or(numbers::kept(work, persons, place)?);
    let event = EventKind::ResidenceRegistered;
    let mut change = Change::new(Vec::new(), persons.first(), head, event);
    for (before, after) in persons.iter().skip(1).zip(others) {
        change.also(before, after, event);
    }
    change.households = households;
    Ok(Ok(change))
}

/// The same household, with another head.
fn change_head(work: &Work<'_>, command: &RegisterHousehold, persons: &[PersonVersion]) -> Decided {
    let Some(head) = persons.first() else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let allowed = work.allowed(&Resource::Record {
        data: &head.data,
        day: work.today(),
    });
    if let Err(rejection) = allowed {
        return Ok(Err(rejection));
    }
    let Some(household) = head.household() else {
        return Ok(Err(Rejection::NotInHousehold));
    };
    if command.date > work.today() {
        return Ok(Err(in_future()));
    }
    let before = work.household(household)?;
    let known = |person: &PersonVersion| before.living().any(|one| one.person == person.person);
    let mut held = Held::on(work.today());
    let all = before.living().count() == persons.len() && persons.iter().all(known);
    held.to(Rule::EverybodyNamed, all);
    // Of strangers nothing else is told.
    if all {
        everybody(&mut held, persons, work.today());
        head_is_of_age(&mut held, persons);
        let is_free = numbers::is_free(work, command.number.as_ref(), persons, &before.place)?;
        held.to(Rule::NumberIsFree, is_free);
        if work.has(Feature::Timeline) {
            let earlier = before
                .last_head()
                .map_or(Ok(History::default()), |it| work.history(it))?;
            let is_later = |it: &PersonVersion| {
                it.provenance.command == CommandName::ChangeHead
                    && it.household() == Some(household)
                    && Standing::of(it, &earlier).date() > Some(command.date)
            };
            held.to(
                Rule::EndsAfterBeginning,
                is_newest(head, command.date) && !earlier.iter().any(is_later),
            );
        }
    }
    if !held.broken.is_empty() {
        let rules = held.broken;
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    let version = work.successor(head);
    let mut households = Households::default();
    if let Some(number) = &command.number {
        households.of(work, household)?.number = Some(number.clone());
    }
    let named = members(command, persons);
    // Everybody keeps the place in the list.
    for member in &mut households.of(work, household)?.members {
        if let Some(named) = named.iter().find(|named| named.person == member.person) {
            (member.to_head, member.entered) = (named.to_head.clone(), None);
        } else if work.has(Feature::DerivedFamily)
            && member.to_head != RelationToHead::HEAD
            && before.last_head() != Some(head.person)
        {
            // A member who returns from the dead has no known relation to the new head.
            (member.to_head, member.entered) = (RelationToHead::member(), None);
        }
    }
    let event = EventKind::HeadChanged;
    let mut change = Change::new(Vec::new(), Some(head), version, event);
    change.households = households;
    Ok(Ok(change))
}

pub(crate) fn join(work: &Work<'_>, command: &JoinHousehold) -> Decided {
    let Some(current) = work.person(&command.pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let with = work.person(&command.with)?;
    let Some(with) = with.filter(|with| with.is_test() == current.is_test()) else {
        return Ok(Err(Rejection::OtherPersonNotFound));
    };
    let allowed = work.allowed(&joined(work, &current, &with, work.today())?);
    if let Err(rejection) = allowed {
        return Ok(Err(rejection));
    }
    let Some(household) = with.household() else {
        return Ok(Err(Rejection::NotInHousehold));
    };
    if command.date > work.today() {
        return Ok(Err(in_future()));
    }
    let before = work.household(household)?;
    let mut held = Held::on(work.today());
    held.to(
        Rule::EndsAfterBeginning,
        is_newest(&current, command.date) && is_founded_by(work, household, command.date)?,
    );
    held.to(Rule::ResidentsLive, current.death.is_none());
    // An office may confirm a member whom only a form names.
    let member = before.living().find(|one| one.person == current.person);
    let is_head = before.head() == Some(current.person);
    held.to(
        Rule::NamedOnce,
        member.is_none_or(|one| one.from_form && !is_head),
    );
    let size = before.living().count() + usize::from(!member.is_some_and(|one| one.from_form));
    held.to(Rule::HouseholdSize, size <= HOUSEHOLD_MEMBERS_MAX);
    held.to(Rule::HeadIsThere, before.head().is_some());
    held.to(Rule::ResidenceConsent, command.consented);
    if !held.broken.is_empty() {
        let rules = held.broken;
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    let mut version = work.successor(&current);
    let mut households = Households::default();
    households.leave(work, &version)?;
    enter(
        work.units,
        &mut version,
        household,
        &before.place,
        command.date,
    );
    households.enter(work, &version, command.to_head.clone())?;
    let event = EventKind::ResidenceRegistered;
    let mut change = Change::new(Vec::new(), Some(&current), version, event);
    change.households = households;
    Ok(Ok(change))
}

/// What policy judges of somebody who joins a household: its place is where its members live.
pub(crate) fn joined<'a>(
    work: &Work<'_>,
    person: &'a PersonVersion,
    with: &'a PersonVersion,
    day: CalendarDate,
) -> Result<Resource<'a>, ViewFault> {
    Ok(Resource::Residence {
        person,
        place: &with.data.permanent_residence,
        with_parent: joins_parent(work, person, with)?,
        day,
    })
}

/// Whether `host`, or a living member of the host's household, is a parent named at birth.
pub(crate) fn joins_parent(
    work: &Work<'_>,
    person: &PersonVersion,
    host: &PersonVersion,
) -> Result<bool, ViewFault> {
    if work.has(Feature::JoinsThroughAnyMember) && host.household().is_some() {
        let parents = person.links.iter();
        for link in parents.filter(|it| it.tie == RelationshipRole::Parent) {
            let parent = work.record(link.person)?;
            if parent.death.is_none()
                && parent.household() == host.household()
                && is_newborn_of(person, &parent)
            {
                return Ok(true);
            }
        }
    }
    Ok(is_newborn_of(person, host))
}

/// Whether a birth has named the other one as a parent, perhaps by a record that was merged into this one since. Nobody but the office that registers births can
/// write that.
pub(crate) fn is_newborn_of(person: &PersonVersion, other: &PersonVersion) -> bool {
    let parents = || {
        person
            .links
            .iter()
            .filter(|link| link.tie == RelationshipRole::Parent && !link.from_forms)
    };
    let is_other = |link: &Link| other.all_records().any(|one| one == link.person);
    parents().any(|link| link.holds() && link.person == other.person)
        && parents().any(|link| link.recorded == VersionNumber(1) && is_other(link))
}

pub(crate) fn end(work: &Work<'_>, command: &EndResidence) -> Decided {
    let current = match work.on_record(&command.pin.into())? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let since = match current.official_residence() {
        _ if current.death.is_some() => return Ok(Err(Rejection::NotResident)),
        Some(Residence::Registered { since, .. }) => Some(since),
        // What a form has said can be ended, too.
        None if !current.data.permanent_residence.is_empty() => None,
        _ => return Ok(Err(Rejection::NotResident)),
    };
    if command.date > work.today() {
        return Ok(Err(in_future()));
    }
    if since.is_some_and(|since| command.date < since) {
        let rules = vec![Rule::EndsAfterBeginning];
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    let rules = against_ground(command, &current.data, work.today());
    if !rules.is_empty() {
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    if command.how == ResidenceEnding::Annulled
        && since.is_some()
        && work.has(Feature::Reversals)
        && let Some(change) = crate::mistakes::rules::reversal::annul_residence(work, &current)?
    {
        return Ok(Ok(change));
    }
    let work = &work.counting_from(work.since.or(since));
    let mut version = work.successor(&current);
    let mut households = Households::default();
    households.leave(work, &version)?;
    let (how, since) = (command.how, command.date);
    version.residence = Some(match how {
        ResidenceEnding::SettledAbroad if work.has(Feature::Emigration) => {
            Residence::Emigrated { since }
        }
        _ => Residence::Ended { how, since },
    });
    let data = Arc::make_mut(&mut version.data);
    if data.current_residence == data.permanent_residence {
        data.current_residence = Place::default();
    }
    data.permanent_residence = Place::default();
    // There is no home any more from which the person could be away.
    data.temporary_absence = None;
    version.drop_stated_household();
    let event = EventKind::ResidenceEnded;
    let mut change = Change::new(Vec::new(), Some(&current), version, event);
    change.households = households;
    Ok(Ok(change))
}

/// What the record says against the ground on which a residence is to end.
fn against_ground(command: &EndResidence, data: &PersonData, today: CalendarDate) -> Vec<Rule> {
    let mut held = Held::on(today);
    let says_where = data
        .stay_terms()
        .chain(&data.temporary_absence)
        .any(|stay| {
            // It must lie in the twelve months before that day, if only in part.
            let silent_for_a_year = stay.until().map(|until| until.months_later(12));
            stay.from().is_none_or(|from| from <= command.date)
                && silent_for_a_year.is_none_or(|day| day > command.date)
        });
    held.to(
        Rule::AwayUnsaid,
        command.how != ResidenceEnding::LongAbsence || !says_where,
    );
    let is_citizen = data.nationalities.codes().contains(&CountryCode::VN);
    held.to(
        Rule::NoCitizen,
        command.how != ResidenceEnding::NationalityLost || !is_citizen,
    );
    held.broken
}

/// What a death, a disappearance, or its annulment does to the household of a person.
pub(crate) fn follow_life(
    work: &Work<'_>,
    person: &PersonVersion,
) -> Result<Households, ViewFault> {
    let mut households = Households::default();
    households.follow_life(work, person)?;
    Ok(households)
}

pub(crate) fn in_future() -> Rejection {
    Rejection::DateInFuture {
        field: String::from("date"),
    }
}

/// What holds of all who are registered together. Whatever an older paper says, the newest residence is the one that is on record.
fn everybody(held: &mut Held, persons: &[PersonVersion], since: CalendarDate) {
    held.to(
        Rule::EndsAfterBeginning,
        persons.iter().all(|person| is_newest(person, since)),
    );
    held.to(
        Rule::ResidentsLive,
        persons.iter().all(|person| person.death.is_none()),
    );
    let twice = persons.iter().enumerate().any(|(at, person)| {
        let mut before = persons[..at].iter();
        before.any(|other| other.person == person.person)
    });
    held.to(Rule::NamedOnce, !twice);
    held.to(Rule::HouseholdSize, persons.len() <= HOUSEHOLD_MEMBERS_MAX);
}

pub(crate) fn head_is_of_age(held: &mut Held, persons: &[PersonVersion]) {
    let day = held.day();
    let mut ages = persons.iter().map(|person| is_child(person, day));
    let head = ages.next().unwrap_or_default();
    held.to(Rule::HeadIsOfAge, !head || ages.all(|child| child));
}

pub(crate) fn is_newest(person: &PersonVersion, day: CalendarDate) -> bool {
    if person.data.birth_date.certainly_after(day) {
        return false;
    }
    match person.official_residence() {
        // What should not have been entered does not count.
        Some(Residence::Ended {
            how: ResidenceEnding::Annulled,
            ..
        })
        | None => true,
        Some(residence) => residence.since() <= day,
    }
}

/// Whether a household existed on a day. One that forms made has no known beginning.
pub(crate) fn is_founded_by(
    work: &Work<'_>,
    household: HouseholdId,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    if work.has(Feature::JoinsAfterFounding)
        && let Some(first) = work.view.first_household(household)?
    {
        let founder = work.version_at(first.made_by.0, first.made_by.1)?;
        if founder.official_residence().is_some() && founder.household() == Some(household) {
            let versions = work.history(founder.person)?;
            return Ok(Standing::of(&founder, &versions).date() <= Some(day));
        }
    }
    Ok(true)
}

fn is_child(person: &PersonVersion, day: CalendarDate) -> bool {
    let of_age = Rule::HeadIsOfAge.on(day);
    let of_age = of_age.map_or(0, |article| article.years_of(person.data.sex));
    years_at_most(person.data.birth_date, BirthDate::Full(day)) < of_age
}

/// Whether a child is registered without any of those who have to care for it, as far as they are linked.
/// A parent whom only a list suggests counts only if the child has no stated carer.
pub(crate) fn has_child_alone(
    work: &Work<'_>,
    persons: &[PersonVersion],
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let cares = |tie| {
        matches!(
            tie,
            RelationshipRole::Parent
                | RelationshipRole::AdoptiveParent
                | RelationshipRole::Guardian
        )
    };
    for child in persons.iter().filter(|it| is_child(it, day)) {
        let (mut stated, mut listed) = (Vec::new(), Vec::new());
        for link in child.links.iter().filter(|it| it.holds() && cares(it.tie)) {
            let is_listed = link.from_forms
                && work.has(Feature::StatedCarers)
                && !is_stated_parent(work.view, child, &work.record(link.person)?)?;
            if is_listed { &mut listed } else { &mut stated }.push(link.person);
        }
        let carers = if stated.is_empty() { listed } else { stated };
        if !carers.is_empty() && !persons.iter().any(|it| carers.contains(&it.person)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether somebody leaves others with whom he was registered.
pub(crate) fn parts_a_household(
    work: &Work<'_>,
    persons: &[PersonVersion],
) -> Result<bool, ViewFault> {
    for household in persons.iter().filter_map(PersonVersion::household) {
        let household = work.household(household)?;
        let goes = |member: &Member| persons.iter().any(|one| one.person == member.person);
        if !household.living().all(goes) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether somebody can live at a place: a known one in the country, and for test persons where they are born.
pub(crate) fn is_livable(units: UnitsOn<'_>, place: &Place, person: &PersonVersion) -> bool {
    units.province_of(place).is_some() || person.is_test() && place.is_of_tests()
}

fn members(command: &RegisterHousehold, persons: &[PersonVersion]) -> Vec<Member> {
    let others = command.members.iter().map(|member| member.to_head.clone());
    let to_head = std::iter::once(RelationToHead::HEAD).chain(others);
    let members = persons.iter().zip(to_head);
    members
        .map(|(person, to_head)| Member {
            person: person.person,
            to_head,
            gone: false,
            from_form: false,
            entered: None,
        })
        .collect()
}

/// Writes down that a person lives there from now on, and what is over by that.
pub(crate) fn enter(
    units: UnitsOn<'_>,
    version: &mut PersonVersion,
    household: HouseholdId,
    place: &Place,
    date: CalendarDate,
) {
    let registered = version.official_residence();
    let data = Arc::make_mut(&mut version.data);
    let stays = data.permanent_residence == *place;
    let since = match registered {
        Some(Residence::Registered { since, .. }) if stays => since,
        _ => date,
    };
    version.residence = Some(Residence::Registered { household, since });
    let same_commune = |other: &Place| units.is_same_commune(place, other);
    // Art. 29(1): whoever is registered where he stayed stays there no more.
    if data.stay_terms().any(|term| same_commune(term.place())) {
        let stay = data.temporary_residence.take();
        data.temporary_residence = stay
            .and_then(|stay| stay.pruned(date, date))
            .and_then(|stay| stay.retain(|term| !same_commune(term.place())));
        data.current_residence = place.clone();
    }
    if !stays {
        // An address that is written anew is no move.
        if !same_commune(&data.permanent_residence) {
            data.temporary_absence = None;
        }
        // What stood there opens the record to the office of the old place.
        data.current_residence = place.clone();
    }
    data.permanent_residence = place.clone();
    version.drop_stated_household();
}
