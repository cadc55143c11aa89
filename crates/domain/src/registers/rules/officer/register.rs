//! The life cycle of a person's officer links.

use std::collections::BTreeMap;

use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::person::state::history;
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{
    Changed, Effects, Expect, Read, Register, Restriction, by_restore, carried_reason, holder,
};
use crate::sharing::directory::DirectoryKey;
use crate::{
    Command, Mutation, NameOfficer, PersonId, PersonVersion, Principal, Timestamp, View, VoidRule,
};

pub(crate) struct OfficerLinks;

impl Register for OfficerLinks {
    fn name(&self) -> &'static str {
        "officer links"
    }

    fn void_obstacle(&self, _: &dyn View, person: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(person.officer.as_ref().map(|_| VoidRule::Officer))
    }

    fn is_in_use(&self, _: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        Ok(person.officer.is_some())
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        Ok(kept.officer.is_some() && is_named_since(view, kept.person, since)?)
    }

    /// The link is a field of the record, and is indexed with each version.
    fn follow(&self, _: &Work<'_>, _: &Changed<'_>, _: &mut Effects) -> Read<()> {
        Ok(())
    }

    fn open_work(&self, _: &dyn View, _: &PersonVersion) -> Read<Vec<WorkEntry>> {
        Ok(Vec::new())
    }

    fn affected(&self, _: &Mutation) -> Vec<PersonId> {
        Vec::new()
    }

    /// Names again the officers who were named after the restore point, to keep them from deciding
    /// on themselves and their relatives.
    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        since: Timestamp,
    ) -> Read<Option<Restriction>> {
        let mut links = BTreeMap::new();
        for record in later.officer_records()? {
            if let Some(officer) = later.version(record)?
                && let Some(principal) = officer.officer.clone()
                && is_named_since(later, record, since)?
                && let Some(restored) = restored_record(own, later, &officer)?
                && restored.officer != officer.officer
            {
                links.insert(restored.person, principal);
            }
        }
        if links.is_empty() {
            return Ok(None);
        }
        Ok(Some(by_restore(|view| commands(view, links))))
    }

    /// The store verifies the index with the other indexes of versions.
    fn tables(&self) -> Vec<DirectoryKey> {
        Vec::new()
    }

    fn verify(&self, _: &dyn Tables, _: &mut Expect<'_>) -> Read<bool> {
        Ok(true)
    }
}

fn is_named_since(view: &dyn View, record: PersonId, since: Timestamp) -> Read<bool> {
    let versions = history(view, record)?;
    Ok(versions
        .windows(2)
        .any(|it| it[0].officer != it[1].officer && it[0].provenance.time >= since))
}

/// Returns the officer's record in `own`. The restore may undo a merge or a new PIN.
fn restored_record(
    own: &dyn View,
    later: &dyn View,
    officer: &PersonVersion,
) -> Read<Option<PersonVersion>> {
    for record in officer.all_records() {
        if let Some(pin) = own.version(record)?.and_then(|it| it.pin)
            && later.person_by_pin(&pin)? == Some(officer.person)
        {
            return holder(own, &pin);
        }
    }
    Ok(None)
}

fn commands(view: &dyn View, links: BTreeMap<PersonId, Principal>) -> Read<Vec<(String, Command)>> {
    // A principal names one record, so a link that was later corrected has to end first.
    let (mut ended, mut named) = (Vec::new(), Vec::new());
    for (record, principal) in links {
        let linked = view.officer(&principal)?;
        if linked != Some(record) {
            ended.extend(linked.map(|it| (it, None)));
            named.push((record, Some(principal)));
        }
    }
    let (mut commands, mut versions) = (Vec::new(), BTreeMap::new());
    for (record, principal) in ended.into_iter().chain(named) {
        let Some(PersonVersion {
            pin: Some(pin),
            version,
            ..
        }) = view.version(record)?
        else {
            continue;
        };
        let line = match &principal {
            Some(it) => format!("record R{record}: named as officer {}", it.as_str()),
            None => format!("record R{record}: officer moved to another record"),
        };
        let version = versions.entry(record).or_insert(version);
        let command = NameOfficer {
            pin,
            expected_version: *version,
            principal,
            reason: carried_reason()?,
        };
        version.0 += 1;
        commands.push((line, Command::NameOfficer(Box::new(command))));
    }
    Ok(commands)
}
