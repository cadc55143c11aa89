//! What a merge does to the fields and the household of the kept record, and how parting undoes it.

use std::sync::Arc;

use super::{merged_dates, merged_links};
use crate::civil::rules::{families, naming};
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::legacy::level_1::link_reassignment;
use crate::legacy::migration::Repair;
use crate::mistakes::parted::filled_by;
use crate::person::rules::correction;
use crate::person::timeline::Item;
use crate::person::timeline::merged::{HOME, MARRIAGE};
use crate::residence::rules::households::Households;
use crate::values::limits::HOUSEHOLD_MEMBERS_MAX;
use crate::{
    Duplicate, DuplicateStep, EventKind, FIELDS, FieldValue, Finding, FindingCode, MaritalStatus,
    PersonData, PersonField, PersonId, PersonVersion, Place, Rejection, RelationToHead,
    RelationshipRole, TemporaryStay, VersionNumber, ViewFault,
};

/// The officer's choice for a field: whether to take the closed record's value.
pub(crate) fn choice(command: &Duplicate, field: PersonField) -> Option<bool> {
    let together = [MARRIAGE, HOME]
        .into_iter()
        .find(|group| group.contains(&field));
    let names = |list: &[PersonField]| {
        together
            .unwrap_or([field; 2])
            .iter()
            .any(|it| list.contains(it))
    };
    names(&command.take)
        .then_some(true)
        .or(names(&command.keep).then_some(false))
}

/// Whether two places are equal, apart from what their ward implies and one of them leaves out.
fn is_same_place(one: &Place, other: &Place) -> bool {
    let completed = |place: &Place, from: &Place| Place {
        province: place.province.or(place.ward.and(from.province)),
        district: place.district.or(place.ward.and(from.district)),
        country: place.country.filter(|_| place.is_abroad()),
        ..place.clone()
    };
    completed(one, other) == completed(other, one)
}

/// Whether two values can both be true.
fn agree(one: FieldValue<'_>, other: FieldValue<'_>) -> bool {
    fn fits<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
        one.is_none() || other.is_none() || one == other
    }
    match (one, other) {
        (FieldValue::Relative(Some(one)), FieldValue::Relative(Some(other))) => {
            fits(one.pin, other.pin) && naming::names_agree(&one.name, &other.name)
        }
        (FieldValue::Contact(one), FieldValue::Contact(other)) => {
            fits(one.mobile.as_ref(), other.mobile.as_ref())
                && fits(one.email.as_ref(), other.email.as_ref())
        }
        (FieldValue::Place(one), FieldValue::Place(other)) if is_same_place(one, other) => true,
        // The names have been compared, and may differ only in spelling.
        (FieldValue::Name(_), _) => true,
        _ => one.is_empty() || other.is_empty() || one == other,
    }
}

/// The fields in which the two records disagree, and for which the command makes no choice.
pub(crate) fn conflicts(
    command: &Duplicate,
    kept: &PersonVersion,
    closed: &PersonVersion,
) -> Vec<Finding> {
    let differs = |field| match field {
        // Both numbers go on leading to the person.
        PersonField::Cmnd => false,
        _ if prefers_stated(field, kept, closed).is_some() => false,
        PersonField::PermanentResidence if kept.is_emigrant() != closed.is_emigrant() => true,
        _ => !agree(kept.data.value(field), closed.data.value(field)),
    };
    let open = FIELDS
        .iter()
        .filter(|info| choice(command, info.field).is_none() && differs(info.field));
    open.map(|info| Finding::new(FindingCode::MergeConflict, info.name))
        .collect()
}

/// If one record states a field that the other only assumes, whether that is the closed one.
fn prefers_stated(
    field: PersonField,
    kept: &PersonVersion,
    closed: &PersonVersion,
) -> Option<bool> {
    let mut groups = [MARRIAGE, HOME].into_iter();
    let [first, second] = groups.find(|it| it.contains(&field)).unwrap_or([field; 2]);
    let has = |record: &PersonVersion, field| !record.data.value(field).is_empty();
    let is_assumed = |record: &PersonVersion| record.assumed().contains(&first);
    let takes = is_assumed(kept);
    let (stated, assumed) = if takes {
        (closed, kept)
    } else {
        (kept, closed)
    };
    // A spouse or household would be lost with the assumed value.
    let loses = has(assumed, second) && !has(stated, second);
    (takes != is_assumed(closed) && has(stated, first) && !loses).then_some(takes)
}

/// Whether the closed record's value replaces the kept one's unless the officer says otherwise.
fn is_taken(field: PersonField, kept: &PersonVersion, closed: &PersonVersion) -> bool {
    if let Some(takes) = prefers_stated(field, kept, closed) {
        return takes;
    }
    let (ours, theirs) = (&kept.data, &closed.data);
    let adds = |field| match (ours.value(field), theirs.value(field)) {
        (one @ FieldValue::Relative(Some(named)), other @ FieldValue::Relative(Some(fuller))) => {
            named.pin.is_none() && fuller.pin.is_some() && agree(one, other)
        }
        (one, other) => one.is_empty() && !other.is_empty(),
    };
    if MARRIAGE.contains(&field) {
        // "Never married" is overtaken by any marriage.
        let was_married = theirs.spouse.is_some()
            || theirs
                .marital_status
                .is_some_and(|it| it != MaritalStatus::NeverMarried);
        return match ours.marital_status {
            None => ours.spouse.is_none() || adds(PersonField::Spouse),
            Some(MaritalStatus::NeverMarried) => was_married,
            status => status == theirs.marital_status && adds(PersonField::Spouse),
        };
    }
    if HOME.contains(&field) {
        // A registered household outranks one from a form, and any household a mere address.
        let rank = |person: &PersonVersion| match person.household() {
            _ if person.official_residence().is_some() => 3,
            Some(_) => 2,
            None => u8::from(!person.data.permanent_residence.is_empty()),
        };
        let adds_household = is_same_place(&ours.permanent_residence, &theirs.permanent_residence)
            && adds(PersonField::Household);
        let keeps_address = closed.household().is_none() && rank(kept) > 0;
        return rank(closed) > rank(kept) && !keeps_address || rank(kept) < 2 && adds_household;
    }
    adds(field)
}

/// Whether a merge with `kept` would take a value that `closed` has for this item.
pub(crate) fn would_take(item: Item, kept: &PersonVersion, closed: &PersonVersion) -> bool {
    let (ours, theirs) = (&kept.data.contact, &closed.data.contact);
    match item {
        Item::Field(field) => !closed.data.value(field).is_empty() && is_taken(field, kept, closed),
        Item::Mobile => ours.mobile.is_none() && theirs.mobile.is_some(),
        Item::Email => ours.email.is_none() && theirs.email.is_some(),
    }
}

/// Fills the kept record from the closed one, and gives it the closed one's place in a household
/// if it takes that address.
pub(crate) fn fill(
    work: &Work<'_>,
    command: &Duplicate,
    closed: &PersonVersion,
    ours: &mut PersonVersion,
    households: &mut Households,
) -> Result<Result<(), Rejection>, ViewFault> {
    let kept = ours.clone();
    let later = merged_dates::later(work, &kept, closed)?;
    let has_later_move = merged_dates::has_later_move(work, &kept, closed);
    let by_date = |item: Item| {
        let found = later.iter().find(|it| it.item.name() == item.name());
        found.map(|it| it.is_closed)
    };
    let moves = choice(command, PersonField::PermanentResidence).unwrap_or_else(|| {
        has_later_move || is_taken(PersonField::PermanentResidence, &kept, closed)
    });
    // Otherwise the closed record adds a PIN, or a spouse whom the kept one does not name.
    let marriages_differ = kept.data.marital_status != closed.data.marital_status
        || !agree(
            kept.data.value(PersonField::Spouse),
            closed.data.value(PersonField::Spouse),
        );
    let takes = |field: PersonField| {
        let dated = match field {
            _ if HOME.contains(&field) => Some(moves),
            _ if MARRIAGE.contains(&field) => {
                by_date(Item::Field(PersonField::MaritalStatus)).filter(|_| marriages_differ)
            }
            // It has changed with a move that the merge may leave behind.
            PersonField::CurrentResidence => by_date(Item::Field(field)).filter(|_| moves),
            _ => by_date(Item::Field(field)),
        };
        let decided = choice(command, field).or(dated);
        decided.unwrap_or_else(|| is_taken(field, &kept, closed))
    };
    let mut data = PersonData::clone(&kept.data);
    for info in FIELDS
        .iter()
        .filter(|info| info.field != PersonField::Cmnd && takes(info.field))
    {
        data.copy_field(info.field, &closed.data);
    }
    // A stay that has not begun does not end the one in force.
    if work.has(Feature::StayTerms) && choice(command, PersonField::TemporaryResidence).is_none() {
        let mut stays = [&kept, closed]
            .into_iter()
            .flat_map(|it| &it.data.temporary_residence);
        let chosen = data.temporary_residence.as_ref();
        let joined = stays.find_map(|stay| chosen?.after_current(stay, work.today()));
        data.temporary_residence = joined.or(data.temporary_residence);
    }
    let contact = &closed.data.contact;
    if choice(command, PersonField::Contact).is_none() {
        data.contact.mobile = data.contact.mobile.or_else(|| contact.mobile.clone());
        data.contact.email = data.contact.email.or_else(|| contact.email.clone());
        for item in [Item::Mobile, Item::Email] {
            match by_date(item) {
                Some(true) => item.copy(&closed.data, &mut data),
                Some(false) => item.copy(&kept.data, &mut data),
                None => {}
            }
        }
    }
    // A later move ends a registered residence.
    let bound = PersonVersion {
        residence: kept.residence.filter(|_| !has_later_move),
        ..kept.clone()
    };
    let held = match correction::held(work, &bound, &data)? {
        None if moves && bound.official_residence().is_some() => Some("data.permanent_residence"),
        held => held,
    };
    if let Some(field) = held {
        return Ok(Err(Rejection::HeldByLink {
            field: field.to_owned(),
        }));
    }
    let data = Arc::new(data);
    ours.data = Arc::clone(&data);
    if work.has(Feature::DerivedFamily) {
        merged_links::take_entered(work, closed, ours, takes, |it| choice(command, it))?;
    }
    for &field in kept.assumed().iter().chain(closed.assumed()) {
        let states = |it: &PersonVersion| {
            it.data.value(field) == data.value(field) && !it.assumed().contains(&field)
        };
        ours.set_assumed(field, !states(&kept) && !states(closed));
    }
    if moves {
        let head = closed
            .household()
            .map(|it| work.household(it))
            .transpose()?
            .and_then(|it| it.head());
        let stays_head = work.has(Feature::DerivedFamily) && head == Some(kept.person);
        households.leave(work, &kept)?;
        ours.residence = closed.residence;
        if let Some(household) = closed.household() {
            let members = &households.of(work, household)?.members;
            let seat = members.iter().find(|member| member.person == closed.person);
            if let Some(to_head) = seat.map(|member| member.entered().clone()) {
                let to_head = if stays_head {
                    RelationToHead::HEAD
                } else {
                    to_head
                };
                households.enter(work, ours, to_head)?;
            }
        }
    }
    Ok(Ok(()))
}

/// Fills a record that a merge below feature level 3 left as it was. What has changed since the
/// merge stays, and so does an address: no officer is there to choose.
pub(crate) fn complete(
    work: &Work<'_>,
    merged: VersionNumber,
    kept: &PersonVersion,
    closed: &PersonVersion,
) -> Result<Option<Change>, ViewFault> {
    let (Some(pin), Some(reason)) = (kept.pin, work.provenance().reason) else {
        return Ok(None);
    };
    let then = work.version_at(kept.person, merged)?;
    let fields = FIELDS.iter().map(|info| info.field);
    let mut keep = Vec::from_iter(fields.filter(|it| then.data.value(*it) != kept.data.value(*it)));
    if closed.residence.is_some() || kept.residence.is_some() {
        keep.extend(HOME);
    }
    if kept
        .links
        .iter()
        .any(|link| link.tie == RelationshipRole::Spouse)
    {
        keep.extend(MARRIAGE);
    }
    let (step, other) = (DuplicateStep::Merge, closed.whose());
    let command = Duplicate {
        step,
        pin,
        other,
        expected: None,
        reason,
        take: Vec::new(),
        keep,
    };
    let mut ours = work.successor(kept);
    let is_filled = fill(
        work,
        &command,
        closed,
        &mut ours,
        &mut Households::default(),
    )?
    .is_ok();
    let changes = is_filled && ours.data != kept.data;
    Ok(changes.then(|| Change::new(Vec::new(), Some(kept), ours, EventKind::PersonCorrected)))
}

/// A field that the officer chose to keep, but that a link of the closed record has overwritten.
pub(crate) fn overruled(
    command: &Duplicate,
    kept: &PersonVersion,
    ours: &PersonVersion,
) -> Option<String> {
    let mut chosen = FIELDS
        .iter()
        .filter(|info| choice(command, info.field) == Some(false));
    let changed = chosen.find(|info| kept.data.value(info.field) != ours.data.value(info.field));
    changed.map(|info| format!("data.{}", info.name))
}

/// Takes back what a merge, or its completion, filled in, unless it has been changed since.
pub(crate) fn restore(
    work: &Work<'_>,
    merged: VersionNumber,
    (kept, closed): (&PersonVersion, &PersonVersion),
    ours: &mut PersonVersion,
    households: &mut Households,
) -> Result<(), ViewFault> {
    let merged = filled_by(&work.history(kept.person)?, merged, closed.person);
    let filling = Filling::read(work, kept.person, merged)?;
    let (before, kept) = (&filling.before, &families::opened(work, kept)?);
    let (is_derived, mut returns) = (filling.is_derived, filling.holds_home(kept));
    // The registered household that the record left for the closed one's later move.
    let left = before
        .official_residence()
        .and_then(|it| it.household())
        .filter(|it| work.has(Feature::MergeKeepsDates) && filling.then.household() != Some(*it));
    if let Some(id) = left {
        returns &= work.household(id)?.members.len() < HOUSEHOLD_MEMBERS_MAX;
    }
    filling.undo(kept, ours, returns);
    let then = &filling.then.data;
    if work.has(Feature::StayTerms) && kept.data.temporary_residence != then.temporary_residence {
        let stay = TemporaryStay::without_change(&kept.data, &before.data, then, work.today());
        Arc::make_mut(&mut ours.data).temporary_residence = stay;
    }
    for (item, late) in merged_dates::superseded(work, ours)? {
        item.copy(item.stated_by(&late), Arc::make_mut(&mut ours.data));
    }
    if returns {
        if is_derived && before.household() != closed.household() {
            households.pass_relation(work, kept, closed)?;
        }
        households.leave(work, kept)?;
        if let Some(id) = left {
            Arc::make_mut(&mut ours.data).permanent_residence = work.household(id)?.place;
            households.reenter_as(work, ours, false)?;
        }
    }
    // The seat from the record's own form. Level 3 matches the form again if it is taken.
    if let (true, Some(id), Some(stated)) = (
        returns && left.is_none(),
        before.household(),
        &before.data.household,
    ) {
        let (household, to_head) = (households.of(work, id)?, RelationToHead::stated(stated));
        let is_head = to_head == RelationToHead::HEAD;
        let has_room = household.members.len() < HOUSEHOLD_MEMBERS_MAX;
        if has_room && is_derived {
            ours.residence = before.residence;
            households.reenter(work, ours)?;
        } else if has_room && household.head().is_none() == is_head {
            ours.residence = before.residence;
            households.enter(work, ours, to_head)?;
        }
    }
    if !is_derived {
        link_reassignment::follow_later_links(work, merged, kept, ours)?;
    }
    Ok(())
}

/// The kept record before and after a merge filled it. All versions hold entered values.
pub(crate) struct Filling {
    pub(crate) before: PersonVersion,
    pub(crate) then: PersonVersion,
    is_derived: bool,
}

fn is_same(one: &PersonVersion, other: &PersonVersion, fields: &[PersonField]) -> bool {
    fields
        .iter()
        .all(|field| one.data.value(*field) == other.data.value(*field))
}

impl Filling {
    pub(crate) fn read(
        work: &Work<'_>,
        kept: PersonId,
        filled: VersionNumber,
    ) -> Result<Self, ViewFault> {
        let read = |number| families::opened(work, &work.version_at(kept, number)?);
        let mut filling = Self {
            then: read(filled)?,
            before: read(VersionNumber(filled.get().saturating_sub(1)))?,
            is_derived: work.has(Feature::DerivedFamily),
        };
        if work.has(Feature::DroppedDetails) {
            for [later, earlier] in work.history(kept)?.array_windows().rev() {
                let restores = matches!(
                    Repair::of(later),
                    Some(Repair::RelativeRelinked | Repair::RelativeRestored)
                );
                if restores && later.version > filled {
                    filling.follow_repair(work, earlier, later)?;
                }
            }
        }
        Ok(filling)
    }

    /// Adds what a repair has restored to relatives since, so that it counts as no later change.
    fn follow_repair(
        &mut self,
        work: &Work<'_>,
        unrepaired: &PersonVersion,
        repaired: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let (person, filled) = (self.then.person, self.then.version);
        let unrepaired = families::opened(work, unrepaired)?;
        let shown_before = work.version_at(person, self.before.version)?;
        let shown_then = work.version_at(person, filled)?;
        for (field, _) in families::RELATIVES {
            // If the merge changed the relative, the details may be from the closed record.
            let is_own = is_same(&shown_before, &shown_then, &[field]);
            let before = is_own.then_some(&mut self.before);
            for version in before.into_iter().chain([&mut self.then]) {
                if is_same(version, &unrepaired, &[field]) {
                    Arc::make_mut(&mut version.data).copy_field(field, repaired.stating(field));
                }
            }
        }
        Ok(())
    }

    /// Whether a later version still has a home that the merge gave it.
    pub(crate) fn holds_home(&self, kept: &PersonVersion) -> bool {
        let Self { before, then, .. } = self;
        let took_seat = self.is_derived && before.household() != then.household();
        let took_home = took_seat
            || !is_same(before, then, &HOME)
            || before.official_residence() != then.official_residence();
        // An appointment rewrites the members' forms, and their address follows the head's.
        let has_seat = took_seat
            && then
                .household()
                .is_some_and(|it| kept.household() == Some(it));
        took_home
            && (has_seat || is_same(kept, then, &HOME))
            && kept.official_residence() == then.official_residence()
    }

    /// Gives `ours` its own value wherever `kept` still has the one from the merge. The home
    /// changes only if it `returns`, and without a seat from a form.
    pub(crate) fn undo(&self, kept: &PersonVersion, ours: &mut PersonVersion, returns: bool) {
        let Self { before, then, .. } = self;
        let is_filled =
            |fields: &[PersonField]| is_same(kept, then, fields) && !is_same(before, then, fields);
        let is_at_home =
            |it: &PersonVersion| it.data.current_residence == it.data.permanent_residence;
        if returns {
            ours.residence = before.official_residence();
        }
        for item in Item::all() {
            let is_restored = match item {
                Item::Field(field) if HOME.contains(&field) => returns,
                // It has followed a correction of the other person's address.
                Item::Field(PersonField::CurrentResidence)
                    if returns && self.is_derived && is_at_home(kept) && is_at_home(then) =>
                {
                    before.data.current_residence != then.data.current_residence
                }
                Item::Field(field) if MARRIAGE.contains(&field) => is_filled(&MARRIAGE),
                Item::Mobile | Item::Email if !self.is_derived => {
                    is_filled(&[PersonField::Contact])
                }
                _ => {
                    let filled = item.value(&then.data);
                    item.value(&kept.data) == filled && item.value(&before.data) != filled
                }
            };
            if is_restored {
                item.copy(&before.data, Arc::make_mut(&mut ours.data));
            }
        }
        ours.restore_assumed(before, then);
        if self.is_derived {
            let entered = ours.entered_mut();
            entered
                .listed
                .retain(|it| before.listed().contains(it) || !then.listed().contains(it));
            entered
                .remarriages
                .retain(|it| before.remarriages().contains(it) || !then.remarriages().contains(it));
            if returns {
                entered.is_list_read = before.entered.iter().any(|it| it.is_list_read);
            }
        }
    }
}
