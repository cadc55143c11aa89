//! Decides who a row of an office's list is, and what it says that the registry does not know.
//!
//! A dry run, an import and an update all use [`Classifier::classify`]. It only reads: its caller
//! submits the registration or correction that follows from the verdict.
//!
//! Four laws hold. A row that describes a registered person never registers another one. A row
//! never overwrites a value that was entered after the row was written. A row that knows less than
//! the record changes nothing. Mending a refused row never changes its household. Rows of one run
//! do not affect each other's verdicts, so a dry run finds what the run finds.

mod age;
mod changes;
mod content;
mod heads;
pub(crate) mod likeness;
mod mended;
mod namesakes;
mod nation;
mod overlay;
pub(crate) mod precision;
mod referrals;
mod registered;
mod source;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::civil::entered::as_entered;
use crate::engine::gates::Feature;
use crate::person::timeline::Item;
use crate::values::codes::coded;
use crate::{
    AllotPin, AreaCode, BirthDate, CalendarDate, CommandHead, CorrectPerson, Envelope, ImportId,
    PersonData, PersonField, PersonId, PersonName, PersonVersion, Reason, RegisterPerson, UnitsOn,
    VersionNumber, View, ViewFault, WardCode,
};
use namesakes::Bearers;
pub use namesakes::Namesakes;
pub use nation::{Description, PossibleMatch};
use overlay::Overlay;
pub use referrals::{referral_id, referral_prefix};

/// The rivals of one row that are compared. A row with so many may have more.
pub const RIVALS_MAX: usize = 32;

coded! {
    /// What ties a row to a record, or to another row.
    RowKey {
        /// The PIN.
        Pin = 1 "pin",
        /// The number of the old identity card.
        Cmnd = 2 "cmnd",
        /// The office and form number.
        FormNumber = 3 "form_number",
        /// Name, birth date, sex and home.
        Content = 4 "content",
    }
}

/// What is known of a row apart from its form.
#[derive(Debug, Clone, Default)]
pub struct RowTerms {
    /// The form number only gives the row's position in its list.
    pub is_numbered_by_position: bool,
    /// The version of the record from which the row was exported.
    pub exported_version: Option<VersionNumber>,
    /// When that version was recorded. A restore can give its number to a later one.
    pub exported_time: Option<crate::Timestamp>,
    /// The list names no heads, so its reader took the head from another row.
    pub is_head_inferred: bool,
    /// Fields whose values come from a flag, a heading or a default.
    pub assumed: Vec<PersonField>,
    /// Places whose street is a cell, but whose units are not.
    pub assumed_units: Vec<PersonField>,
    /// Places whose units are cells, but whose street is not.
    pub assumed_streets: Vec<PersonField>,
    /// Fields that an export marks as inferred.
    pub inferred: Vec<PersonField>,
    /// The row is from an export, even if it names no version.
    pub is_exported: bool,
    /// The birth date in the row of the household's head.
    pub head_birth_date: Option<BirthDate>,
    /// What the row shares with an earlier row of the list.
    pub repeats: Option<RowKey>,
    /// The names and birth dates of other rows that a record of this row's person could describe.
    /// Those with the row's own name and birth date come first.
    pub rivals: Vec<(PersonName, BirthDate)>,
    /// An officer has confirmed that a row which only resembles a record is another person.
    pub is_distinct: bool,
    /// The reason for corrections. `None` if the row may only register.
    pub update: Option<Reason>,
    /// The office of the officer who updates from the list.
    pub office: Option<crate::Office>,
    /// The number that the officer gave the list, a slash and the row's position.
    pub list_number: Option<crate::DocumentNumber>,
}

/// Why an officer must decide on a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages document the variants")]
pub enum RowDoubt {
    #[error("is also in an earlier row; if that is another person, add what tells them apart")]
    Repeated,
    #[error(
        "may be another person's, by name and birth date: check it, or use `banyan person correct`"
    )]
    OtherPerson,
    #[error(
        "may be a twin's, because another record has this row's name and birth date: check it, or \
         use `banyan person correct`"
    )]
    Twin,
    #[error(
        "resembles a registered person: look the name up with `banyan person find`, and give that \
         person's PIN, or confirm with --distinct that this is somebody else"
    )]
    Similar,
    #[error(
        "is not the PIN of the registered person with this name and birth date: remove it, or \
         import the row with --distinct and merge the two records"
    )]
    OtherPin,
    #[error("is of a voided record: delete the row, or take that back with `banyan person revert`")]
    Voided,
    #[error("was merged into another or replaced: give the person's current PIN")]
    Replaced,
    #[error("is of a person outside your area")]
    OutsideArea,
    #[error("differs from the record: use `banyan death register`")]
    Death,
    #[error(
        "must be given (or the CMND, if only that is stored), because the record has another name \
         for this relative"
    )]
    OtherRelative,
    #[error("cannot change while the household has no head: use `banyan household head`")]
    Headless,
    #[error(
        "is not the number of the household that an office has registered: correct the cell, or \
         give the number with `banyan household head --number`"
    )]
    RegisteredNumber,
    #[error(
        "differs from the head or relation that an office has registered: correct the row, or use \
         `banyan household head` or `banyan person correct`"
    )]
    RegisteredRelation,
    #[error(
        "is below another head than the record's: keep each household's rows together, or name \
         the head in a column"
    )]
    OtherHead,
    #[error(
        "has a head whose row is in doubt: import this row again with the head's, once that is decided"
    )]
    SimilarHead,
    #[error(
        "has too many namesakes to compare: give the person's PIN, or the ward and full birth \
         date, or confirm with --distinct that this is a new person"
    )]
    TooManyCandidates,
    #[error(
        "may be of a person who is already registered, here or elsewhere: give the citizen's PIN, \
         or confirm with --distinct that this is somebody else"
    )]
    Namesake,
    #[error(
        "may be that of a registered person who has no PIN: enter it with `banyan pin allot --pin`, \
         or confirm with --distinct that this is somebody else"
    )]
    UnclaimedPin,
}

/// The class of a row.
#[derive(Debug, Clone)]
pub enum RowClass {
    /// Nobody on record. This registers the person.
    New(CommandHead, RegisterPerson),
    /// The record says all that the row says.
    Same,
    /// The row has new values, or confirms inferred ones. This is the record's data with them.
    Changed(Arc<PersonData>),
    /// The row differs only in what has changed since it was written.
    Stale,
    /// An officer must decide. The path names the field in doubt, unless that is the row's key.
    Ambiguous(RowDoubt, Option<&'static str>),
}

/// What the registry makes of a row.
#[derive(Debug, Clone)]
pub struct RowVerdict {
    /// The class.
    pub class: RowClass,
    /// What led to a record.
    pub key: RowKey,
    /// That record, if the caller may read it.
    pub record: Option<PersonVersion>,
    /// That record, if the caller may not.
    pub stranger: Option<PersonId>,
    /// An earlier attempt of this very request has registered the person.
    pub is_replay: bool,
    /// The correction that enters the row's new values, unless this run has already entered them.
    pub correction: Option<CorrectPerson>,
    /// The command that enters the row's PIN, unless this run has already entered it.
    pub allotment: Option<AllotPin>,
    /// The fields with new values.
    pub changed: Vec<&'static str>,
    /// The changed fields that lose a value. The others only gain one.
    pub replaced: Vec<&'static str>,
    /// The fields whose inferred values the row states.
    pub confirmed: Vec<&'static str>,
    /// The fields whose values are skipped as out of date.
    pub outdated: Vec<&'static str>,
}

impl RowVerdict {
    const fn of(class: RowClass, key: RowKey) -> Self {
        Self {
            class,
            key,
            record: None,
            stranger: None,
            is_replay: false,
            correction: None,
            allotment: None,
            changed: Vec::new(),
            replaced: Vec::new(),
            confirmed: Vec::new(),
            outdated: Vec::new(),
        }
    }

    const fn too_many_candidates() -> Self {
        let class = RowClass::Ambiguous(RowDoubt::TooManyCandidates, None);
        Self::of(class, RowKey::Content)
    }
}

/// What the classifier needs beyond the [`View`].
pub trait RowContext {
    /// Up to `limit` open records with this full or given name, and this birth date or its year.
    /// They are in the area, or had the name formerly. A few others may be among them.
    ///
    /// # Errors
    /// The state cannot be read.
    fn search(
        &self,
        name: &PersonName,
        born: Option<BirthDate>,
        area: AreaCode,
        limit: usize,
    ) -> Result<Namesakes, ViewFault>;

    /// Up to `limit` open records in the whole country with exactly this name and birth date, and
    /// whether there are more.
    ///
    /// # Errors
    /// The state cannot be read.
    fn find(
        &self,
        name: &PersonName,
        born: BirthDate,
        limit: usize,
    ) -> Result<(Vec<PersonVersion>, bool), ViewFault>;

    /// Whether the caller may read all of a record that says this.
    ///
    /// # Errors
    /// The state cannot be read.
    fn may_read(&self, version: &PersonVersion) -> Result<bool, ViewFault>;
}

/// Classifies rows against one state.
pub struct Classifier<'a, C> {
    view: &'a dyn View,
    context: C,
    units: UnitsOn<'a>,
    today: CalendarDate,
    /// Below feature level 2, no index leads from a row's content to a record.
    has_indexes: bool,
    /// Whether commands may say which values are assumed or confirmed.
    has_origins: bool,
    /// A record without a PIN can take a row's.
    takes_pins: bool,
    /// The codes that each ward's land has had.
    former_wards: RefCell<BTreeMap<AreaCode, Vec<WardCode>>>,
    bearers: RefCell<Bearers>,
}

/// A row, with its places read by its date.
struct Row<'a> {
    sent: &'a Envelope,
    form: &'a RegisterPerson,
    terms: &'a RowTerms,
    import: Option<ImportId>,
    is_numbered_by_position: bool,
    /// How many of its searches were incomplete.
    limits_reached: Cell<usize>,
}

impl Row<'_> {
    /// Whether the row's run made a version. All keys of a run have one time.
    fn has_made(&self, version: &PersonVersion) -> bool {
        version.provenance.actor.principal == self.sent.actor.principal
            && version.key.made() == self.sent.key.made()
    }
}

/// A record that a row may describe, as it was before the row's run changed it.
struct Record {
    newest: PersonVersion,
    /// The newest version, if the run has made any.
    latest: Option<PersonVersion>,
    /// The readable data of the records that were merged into this one.
    merged: Vec<Arc<PersonData>>,
    /// The first version.
    first: PersonVersion,
    /// The versions that the caller may read, oldest first.
    versions: Vec<PersonVersion>,
    is_readable: bool,
}

impl Record {
    /// Whether the record was voided by undoing its import. Below feature level 4 a voiding does
    /// not say, and counts as such.
    fn is_undone(&self) -> bool {
        let voiding = self.versions.iter().find(|it| it.is_voided());
        self.newest.is_voided()
            && (self.newest.revision.releases_pin || voiding.is_some_and(|it| it.entered.is_none()))
    }

    /// Whether another row of the same run made the record, or this row did.
    fn is_from_run(&self, row: &Row<'_>) -> bool {
        match row.import.zip(ImportId::of(&self.first.provenance)) {
            Some((one, other)) => one == other,
            None => row.has_made(&self.first),
        }
    }

    /// Whether an earlier attempt of this very request made the record.
    fn is_from_row(&self, row: &Row<'_>) -> bool {
        row.has_made(&self.first) && self.first.key == row.sent.key && !self.newest.is_voided()
    }

    fn verdict(self, class: RowClass, key: RowKey) -> RowVerdict {
        RowVerdict {
            stranger: (!self.is_readable).then_some(self.newest.person),
            record: self.is_readable.then_some(self.newest),
            ..RowVerdict::of(class, key)
        }
    }

    fn doubt(self, doubt: RowDoubt, key: RowKey) -> RowVerdict {
        self.verdict(RowClass::Ambiguous(doubt, None), key)
    }
}

/// The key under which a row corrects a version. A retry that finds a newer version gets a new
/// key, and so is not answered with the earlier version conflict.
#[must_use]
pub fn correction_key(row: crate::IdempotencyKey, of: VersionNumber) -> crate::IdempotencyKey {
    let hash = blake3::Hasher::new()
        .update(row.as_bytes())
        .update(&of.get().to_be_bytes())
        .finalize();
    crate::IdempotencyKey::new(row.made(), std::array::from_fn(|at| hash.as_bytes()[at]))
}

impl<'a, C: RowContext> Classifier<'a, C> {
    /// Starts to classify rows on a day.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn new(view: &'a dyn View, context: C, today: CalendarDate) -> Result<Self, ViewFault> {
        let features = view.features()?;
        Ok(Self {
            view,
            context,
            units: view.units()?.on(today),
            today,
            has_indexes: Feature::TermIndex.is_on(features),
            has_origins: Feature::ValueOrigins.is_on(features),
            takes_pins: Feature::IssuedPinLater.is_on(features),
            former_wards: RefCell::default(),
            bearers: RefCell::default(),
        })
    }

    /// Classifies the row that `sent` would register. `None` if that is no registration.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn classify(
        &self,
        sent: &Envelope,
        terms: &RowTerms,
    ) -> Result<Option<RowVerdict>, ViewFault> {
        let written = sent.head.document.issued.unwrap_or(self.today);
        let dated = sent.with_dated_places(self.units, written, None);
        let Some(form) = dated.as_ref().unwrap_or(sent).command.registration() else {
            return Ok(None);
        };
        if let Some(key) = terms.repeats {
            let class = RowClass::Ambiguous(RowDoubt::Repeated, None);
            return Ok(Some(RowVerdict::of(class, key)));
        }
        let row = Row {
            sent,
            form,
            terms,
            import: match sent.command {
                crate::Command::ImportPerson(_, import) => Some(import),
                _ => None,
            },
            is_numbered_by_position: terms.is_numbered_by_position && self.has_indexes,
            limits_reached: Cell::new(0),
        };
        let holder = match (form.number.issued(), &form.data.cmnd) {
            (Some(pin), _) => self.view.person_by_pin(pin)?.zip(Some(RowKey::Pin)),
            (None, Some(cmnd)) => self.view.person_by_cmnd(cmnd)?.zip(Some(RowKey::Cmnd)),
            (None, None) => None,
        };
        let mut verdict = match holder {
            Some((person, key)) => self.by_number(&row, self.record(&row, person)?, key)?,
            None => self.by_content(&row)?,
        };
        if let RowClass::New(_, form) = &mut verdict.class
            && self.has_origins
        {
            form.assumed
                .extend(terms.assumed.iter().chain(&terms.inferred));
        }
        // An omitted record could be the row's own, or fit it as well as the one that was found.
        let needs_all = match verdict.class {
            RowClass::New(..) => !terms.is_distinct || terms.update.is_some(),
            RowClass::Changed(_) => true,
            RowClass::Same | RowClass::Stale | RowClass::Ambiguous(..) => false,
        };
        Ok(Some(match needs_all && row.limits_reached.get() > 0 {
            true => RowVerdict::too_many_candidates(),
            false => verdict,
        }))
    }

    /// All versions of a record, oldest first.
    fn history(&self, person: PersonId) -> Result<Vec<PersonVersion>, ViewFault> {
        let newest = self.view.version(person)?;
        let mut versions = Vec::new();
        for number in 1..newest.as_ref().map_or(0, |it| it.version.get()) {
            versions.extend(self.view.version_at(person, VersionNumber(number))?);
        }
        versions.extend(newest);
        Ok(versions)
    }

    fn record(&self, row: &Row<'_>, person: PersonId) -> Result<Record, ViewFault> {
        let mut all = self.history(person)?;
        let of_run = all.iter().skip(1).rev().take_while(|it| row.has_made(it));
        let latest = all.drain(all.len() - of_run.count()..).next_back();
        let (Some(first), Some(newest)) = (all.first().cloned(), all.last().cloned()) else {
            return Err(ViewFault::Unreadable(format!(
                "record {person} has no version"
            )));
        };
        let is_readable = self.context.may_read(&newest)?;
        let readable = |all: Vec<PersonVersion>| {
            let mut versions = Vec::new();
            for version in all {
                if is_readable || self.context.may_read(&version)? {
                    versions.push(version);
                }
            }
            Ok::<_, ViewFault>(versions)
        };
        let mut merged = Vec::new();
        for link in newest.closed_records() {
            for version in readable(self.history(link.person)?)? {
                merged.extend([as_entered(&version), version.data]);
            }
        }
        Ok(Record {
            versions: readable(all)?,
            first,
            newest,
            latest,
            merged,
            is_readable,
        })
    }

    /// A number may be mistyped, so the record must also describe the row's person.
    fn by_number(
        &self,
        row: &Row<'_>,
        record: Record,
        key: RowKey,
    ) -> Result<RowVerdict, ViewFault> {
        let fits = |it: &Arc<PersonData>| likeness::may_hold_number(it, &row.form.data);
        let known = || {
            record
                .versions
                .iter()
                .map(|it| &it.data)
                .chain(&record.merged)
        };
        let is_released = record.is_undone() && record.newest.revision.releases_pin;
        let is_update = row.terms.update.is_some();
        // The record had no PIN before this run if the run has entered the row's.
        let is_replaced = record.newest.merged_into().is_some()
            || key == RowKey::Pin
                && (record.newest.pin.as_ref())
                    .is_some_and(|it| Some(it) != row.form.number.issued());
        let doubt = if is_released && !is_update {
            return self.by_content(row);
        } else if record.newest.is_voided() {
            RowDoubt::Voided
        } else if known().next().is_none() || is_update && !record.is_readable {
            RowDoubt::OutsideArea
        } else if is_replaced && is_update {
            RowDoubt::Replaced
        } else if !known().any(fits) {
            RowDoubt::OtherPerson
        } else {
            return self.compare(row, record, key);
        };
        Ok(record.doubt(doubt, key))
    }

    /// Compares a row with the record of its person.
    fn compare(&self, row: &Row<'_>, record: Record, key: RowKey) -> Result<RowVerdict, ViewFault> {
        if record.is_from_row(row) {
            return Ok(RowVerdict {
                is_replay: true,
                ..record.verdict(RowClass::Same, key)
            });
        }
        if record.newest.is_voided() {
            return Ok(record.doubt(RowDoubt::Voided, key));
        }
        if record.is_from_run(row) && row.terms.update.is_none() {
            return Ok(record.doubt(RowDoubt::Repeated, key));
        }
        if !record.is_readable {
            return Ok(record.verdict(RowClass::Stale, key));
        }
        let mut changes = self.merge(row, &record)?;
        let new_pin = (row.form.number.issued()).filter(|_| record.newest.pin.is_none());
        changes.changed.extend(new_pin.map(|_| "pin"));
        if record.newest.is_closed() {
            return Ok(match changes.changed.is_empty() {
                true => record.verdict(RowClass::Stale, key),
                false => record.doubt(RowDoubt::Replaced, key),
            });
        }
        let stated = row.form.death.as_ref().map(|it| (it.kind, it.date));
        let has_death =
            |it: &PersonVersion| it.death.as_ref().map(|it| (it.kind, it.date)) == stated;
        let of_household = self.doubt_about_household(row, &record, &mut changes.outdated)?;
        let mut doubt = self
            .doubt_about_change(row, &record, &changes.data)?
            .or(of_household);
        if stated.is_some() && !has_death(&record.newest) {
            match record.versions.iter().any(has_death) {
                true => changes.outdated.push("death"),
                false => doubt = Some((RowDoubt::Death, Some("death.date"))),
            }
        }
        let correction = self
            .correction(row, &record, &changes)?
            .filter(|_| doubt.is_none());
        let confirmed = Vec::from_iter(changes.confirmed.iter().map(|it| it.info().name));
        let entered = record.latest.as_ref().and_then(|it| it.pin.as_ref());
        let allotment = new_pin
            .filter(|it| doubt.is_none() && entered != Some(*it))
            .map(|it| AllotPin {
                person: record.newest.person,
                pin: Some(*it),
            });
        let class = match doubt {
            Some((doubt, field)) => RowClass::Ambiguous(doubt, field),
            None if !changes.changed.is_empty() || !confirmed.is_empty() => {
                RowClass::Changed(Arc::new(changes.data))
            }
            None if !changes.outdated.is_empty() => RowClass::Stale,
            None => RowClass::Same,
        };
        Ok(RowVerdict {
            correction,
            allotment,
            changed: changes.changed,
            replaced: changes.replaced,
            confirmed,
            outdated: changes.outdated,
            ..record.verdict(class, key)
        })
    }

    fn doubt_about_change(
        &self,
        row: &Row<'_>,
        record: &Record,
        data: &PersonData,
    ) -> Result<Option<(RowDoubt, Option<&'static str>)>, ViewFault> {
        let (newest, stored) = (&record.newest, &record.newest.data);
        if row.terms.is_head_inferred && content::has_other_head(stored, data) {
            return Ok(Some((RowDoubt::OtherHead, Some("data.household.relation"))));
        }
        if let Some(field) = overlay::other_relative(stored, data, &row.form.data) {
            return Ok(Some((RowDoubt::OtherRelative, Some(field))));
        }
        if newest.residence.is_some() && stored.household.is_none() {
            let (entered, item) = (as_entered(newest), Item::Field(PersonField::Household));
            let overlay = Overlay::new(self.units, &row.form.data);
            if entered.household.is_some()
                && overlay.apply(item, &entered).is_some()
                && !age::is_outdated(row, record, item, &overlay)
            {
                return Ok(Some((RowDoubt::Headless, Some("data.household.relation"))));
            }
        }
        let is_renamed = !data.name.is_spelling_of(&stored.name);
        Ok((is_renamed && self.has_twin(row, newest, &data.name)?)
            .then_some((RowDoubt::Twin, None)))
    }
}
