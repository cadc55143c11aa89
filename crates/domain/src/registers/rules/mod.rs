//! The registers: everything that is stored beside a person's record and belongs to the person.
//!
//! Merge, parting, death, void, import undo, restore and verify ask each register of [`all`]. The
//! trait has no default methods, so a register cannot leave a question unanswered.

pub(crate) mod attachments;
pub(crate) mod correction_request;
pub(crate) mod officer;
pub(crate) mod open_work;
pub(crate) mod parent_bar;

use crate::cards::rules as cards;
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::residence::rules::{moves, notice};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::sharing::rules::drafts;
use crate::{
    Command, Mutation, PersonId, PersonVersion, Pin, Reason, Timestamp, View, ViewFault, VoidRule,
};
use open_work::WorkEntry;

/// The order is that of their mutations, so a new register goes last.
fn all() -> [&'static dyn Register; 9] {
    [
        &cards::Cards,
        &correction_request::Corrections,
        &moves::Moves,
        &notice::ShortStays,
        &drafts::Drafts,
        &attachments::Scans,
        &officer::OfficerLinks,
        &parent_bar::ParentBars,
        &crate::applications::rules::Applications,
    ]
}

pub(crate) type Read<T> = Result<T, ViewFault>;

/// The new versions of one command, each after its predecessor.
pub(crate) type Changed<'a> = [(&'a PersonVersion, &'a PersonVersion)];

/// Receives a key that must be stored, with its value if that is derived. Returns false to stop.
pub(crate) type Expect<'a> = dyn FnMut(DirectoryKey, Option<DirectoryValue>) -> Read<bool> + 'a;

/// A command that a restore repeats.
#[derive(Debug)]
pub struct Carried {
    /// Its line of the report.
    pub line: String,
    /// The command.
    pub command: Command,
    /// The officer in whose name it is applied, if it is the first step of two officers.
    pub author: Option<crate::Principal>,
}

impl From<(String, Command)> for Carried {
    fn from((line, command): (String, Command)) -> Self {
        Self {
            line,
            command,
            author: None,
        }
    }
}

/// Returns the commands that restrict a restored state. It reads that state again, because another
/// discarded history may have restricted it since.
pub type Restriction = Box<dyn FnOnce(&dyn Tables) -> Read<Vec<Carried>> + Send + Sync>;

/// Returns a restriction whose commands the restore applies in its own name.
pub(crate) fn by_restore(
    commands: impl FnOnce(&dyn Tables) -> Read<Vec<(String, Command)>> + Send + Sync + 'static,
) -> Restriction {
    Box::new(|view| Ok(commands(view)?.into_iter().map(Carried::from).collect()))
}

/// The mutations that follow from new versions.
#[derive(Default)]
pub(crate) struct Effects {
    /// Those that the statistics may count.
    pub(crate) counted: Vec<Mutation>,
    /// Those that are written after the statistics.
    pub(crate) last: Vec<Mutation>,
}

/// One kind of entry that belongs to a person. Entries stay under the record that they were made
/// for, so a person's entries are those of [`PersonVersion::all_records`].
pub(crate) trait Register {
    /// The name in reports and tests.
    fn name(&self) -> &'static str;

    /// Returns the rule by which an entry forbids voiding the record.
    fn void_obstacle(&self, view: &dyn View, person: &PersonVersion) -> Read<Option<VoidRule>>;

    /// Whether an entry shows that the record is in use, so that undoing its import must keep it.
    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool>;

    /// Whether an entry from `since` on stays with the kept record when a merge is parted.
    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool>;

    /// Adds the effects of new versions. Compare them: several commands can cause one change.
    fn follow(&self, work: &Work<'_>, changed: &Changed<'_>, effects: &mut Effects) -> Read<()>;

    /// Returns the queue entries of an open record. They must not depend on the time or the units.
    fn open_work(&self, view: &dyn View, person: &PersonVersion) -> Read<Vec<WorkEntry>>;

    /// Returns the records whose open work a mutation of this register can change.
    fn affected(&self, mutation: &Mutation) -> Vec<PersonId>;

    /// Returns what the discarded history `later` restricted after the restore point `since`.
    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        since: Timestamp,
    ) -> Read<Option<Restriction>>;

    /// Returns any one key of each table whose contents [`Self::verify`] lists.
    fn tables(&self) -> Vec<DirectoryKey>;

    /// Lists each key that those tables must hold, once. Returns false if entries contradict.
    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool>;
}

/// Returns the lowest-numbered rule that forbids voiding the record.
pub(crate) fn void_obstacle(view: &dyn View, person: &PersonVersion) -> Read<Option<VoidRule>> {
    let mut rules = Vec::new();
    for register in all() {
        rules.extend(register.void_obstacle(view, person)?);
    }
    Ok(rules.into_iter().min())
}

pub(crate) fn is_in_use(work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
    all()
        .iter()
        .try_fold(false, |found, it| Ok(found || it.is_in_use(work, person)?))
}

/// Whether an entry from `time` on may be another person's after `kept` is parted.
pub(crate) fn used_since(work: &Work<'_>, kept: &PersonVersion, time: Timestamp) -> Read<bool> {
    all().iter().try_fold(false, |found, it| {
        Ok(found || it.used_since(work.view, kept, time)?)
    })
}

pub(crate) fn follow(work: &Work<'_>, changed: &Changed<'_>) -> Read<Effects> {
    let mut effects = Effects::default();
    if !changed.is_empty() {
        for register in all() {
            register.follow(work, changed, &mut effects)?;
        }
    }
    Ok(effects)
}

/// Returns the restrictions that `later` has entered from `since` on and `own` lacks.
pub fn restrictions(
    own: &dyn Tables,
    later: &dyn Tables,
    since: Timestamp,
) -> Read<Vec<Restriction>> {
    all()
        .iter()
        .filter_map(|it| it.carry(own, later, since).transpose())
        .collect()
}

/// Returns the person to whom a PIN leads, unless the record is void.
pub(crate) fn holder(view: &dyn View, pin: &Pin) -> Read<Option<PersonVersion>> {
    let person = view
        .person_by_pin(pin)?
        .map_or(Ok(None), |it| view.version(it))?;
    Ok(person.filter(|it| !it.is_voided()))
}

/// The reason of a command that a restore repeats.
pub(crate) fn carried_reason() -> Read<Reason> {
    Reason::new("carried forward from history that a restore discarded")
        .map_err(|fault| ViewFault::Unreadable(fault.to_string()))
}

/// Returns each register's name and whether it is consistent. The result is meaningless once
/// `proceed`, which is called for each key, has returned false.
pub fn verify_registers(
    view: &dyn Tables,
    mut proceed: impl FnMut() -> bool,
) -> Read<Vec<(&'static str, bool)>> {
    let verify = |register: &dyn Register| {
        let (mut expected, mut stored, mut are_stored) = (0_u64, 0, true);
        let agree = register.verify(view, &mut |key, value| {
            expected += 1;
            let found = view.directory_value(&key)?;
            are_stored &= found.is_some() && (value.is_none() || value == found);
            Ok(proceed())
        })?;
        for table in register.tables() {
            view.visit_table(&table, &mut |_| {
                stored += 1;
                Ok(proceed())
            })?;
        }
        Ok((register.name(), agree && are_stored && stored == expected))
    };
    all().into_iter().map(verify).collect()
}
