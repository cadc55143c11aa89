//! Recovers the entered family facts of a version that was stored below feature level 4.
//!
//! This reads only stored versions, which never change. So the upgrade need not rewrite a record
//! that is right.

use std::sync::Arc;

use crate::civil::entered::{Entered, LaterSpouse, Listed, Remarriage};
use crate::civil::rules::death_links::is_taken;
use crate::civil::rules::families::listed_tie;
use crate::engine::rules::reads::History;
use crate::engine::rules::work::Work;
use crate::values::address::streets_agree;
use crate::{
    CalendarDate, CommandName, LinkEnding, MaritalStatus, PersonData, PersonField, PersonVersion,
    RelatedPerson, RelationshipRole as Role, VersionNumber, ViewFault,
};

const GROUPS: [(Role, &[PersonField]); 4] = [
    (
        Role::Spouse,
        &[PersonField::MaritalStatus, PersonField::Spouse],
    ),
    (Role::Parent, &[PersonField::Father]),
    (Role::Parent, &[PersonField::Mother]),
    (Role::Guardian, &[PersonField::LegalRepresentative]),
];

/// Replaces a version's data with the entered values, and sets its other entered facts.
pub(crate) fn recover(work: &Work<'_>, version: &mut PersonVersion) -> Result<(), ViewFault> {
    let stored = match version.version.get() {
        1 => History::default(),
        _ => work.history(version.person)?,
    };
    let (person, number) = (version.person, version.version);
    let earlier = stored.iter().rev().filter(|it| it.version < number);
    let versions = Vec::from_iter(earlier.chain([&*version]));
    if versions.len() < number.get() as usize {
        let what = format!("a version of record {person} before {number} is missing");
        return Err(ViewFault::Unreadable(what));
    }

    let (mut data, mut entered) = (Arc::clone(&version.data), Entered::default());
    for (tie, fields) in GROUPS {
        let differ = |one: &PersonData, other: &PersonData| {
            fields.iter().any(|it| one.value(*it) != other.value(*it))
        };
        let mut steps = versions.windows(2);
        let stated =
            steps.rfind(|it| differ(&it[0].data, &it[1].data) && !follows_link(it[0], it[1], tie));
        let source = stated.map_or(versions[0], |it| it[1]);
        if differ(&data, &source.data) {
            fields
                .iter()
                .for_each(|it| Arc::make_mut(&mut data).copy_field(*it, &source.data));
        }
        if tie == Role::Spouse {
            entered.marriage_stated = stated.map(|_| source.version);
            entered.remarriages = remarriages(work, version, source, &mut data)?;
        }
    }

    // An office's registration removed the form's household, but not what it said of the family.
    let is_seated = |it: &&&PersonVersion| it.household().is_some() && it.has_residence_from_form();
    if let Some(seated) = versions
        .iter()
        .rfind(is_seated)
        .filter(|_| version.residence.is_some())
        && let Some((id, tie)) = seated.household().zip(listed_tie(&seated.data))
        && let Some(first) = work.view.first_household(id)?
        && let Some(head) = first.last_head()
        && streets_agree(&seated.data.permanent_residence, &first.place)
    {
        (entered.listed, entered.is_list_read) = (vec![Listed { head, tie }], true);
    }
    (version.data, version.entered) = (data, Some(Box::new(entered)));
    Ok(())
}

/// Whether a version changed a relative's field only to follow a link.
fn follows_link(before: &PersonVersion, after: &PersonVersion, tie: Role) -> bool {
    let mut links = after.links.iter().enumerate().filter(|it| it.1.tie == tie);
    after.provenance.command == CommandName::AnnulDeath
        || links.any(|(at, link)| {
            let is_same =
                |old: &crate::Link| (old.recorded, &old.ended) == (link.recorded, &link.ended);
            let is_event = link.is_ruled() || link.ending() == Some(LinkEnding::Death);
            !before.links.get(at).is_some_and(is_same) && (is_event || !link.from_forms)
        })
}

/// Returns what followed each marriage that a death ended. `source` entered the spouse in `data`.
fn remarriages(
    work: &Work<'_>,
    version: &PersonVersion,
    source: &PersonVersion,
    data: &mut Arc<PersonData>,
) -> Result<Vec<Remarriage>, ViewFault> {
    let mut all = Vec::new();
    let spouses = || {
        version
            .links
            .iter()
            .filter(|it| it.tie == Role::Spouse && !it.is_void())
    };
    for link in spouses() {
        let Some(end) = link.ended.as_ref().filter(|it| it.how == LinkEnding::Death) else {
            continue;
        };
        let mut add = |later| {
            all.push(Remarriage {
                former: link.person,
                later,
            })
        };
        if is_taken(version, link) {
            let later = spouses()
                .filter(|it| it.person != link.person && !end.date.certainly_after(it.since));
            later.for_each(|it| add(LaterSpouse::Linked(it.person)));
        }
        if source.version > end.recorded {
            let day = source
                .since
                .unwrap_or_else(|| CalendarDate::in_viet_nam(source.received()));
            let is_married =
                data.marital_status == Some(MaritalStatus::Married) && version.death.is_none();
            add(if is_married {
                LaterSpouse::Named(day)
            } else {
                LaterSpouse::Nobody
            });
        } else if link.from_forms && end.recorded == link.recorded {
            // The version that made the link also removed the words on which it rests.
            if data.spouse.is_some() {
                add(LaterSpouse::Nobody);
                continue;
            }
            let spouse = work
                .version_at(link.person, VersionNumber(1))?
                .as_relative();
            let data = Arc::make_mut(data);
            data.spouse = Some(RelatedPerson {
                pin: link.pin,
                ..spouse
            });
            data.marital_status = Some(MaritalStatus::Married);
        }
    }
    Ok(all)
}
