//! Checks dates of birth and death against a person's marriages, parents and children.

use super::{At, Family};
use crate::civil::rules::death_links::died;
use crate::civil::rules::link_eligibility::is_under;
use crate::civil::rules::reciprocal_links::half_of;
use crate::engine::rules::change::Staged;
use crate::law::Rule;
use crate::person::rules::plausibility::is_parent_age;
use crate::{FindingCode, Link, PersonVersion, RelationshipRole as Role, ViewFault};

/// Whether a finding applies to a link that `own` has to `other`.
fn applies(code: FindingCode, link: &Link, own: &PersonVersion, other: &PersonVersion) -> bool {
    let (child, parent) = match link.tie {
        Role::Spouse => {
            let is_young = |it: &PersonVersion| {
                is_under(Rule::MarriageAge, it, link.since)
                    || it.data.birth_date.certainly_after(link.since)
            };
            return code == FindingCode::MarriedUnderAge && (is_young(own) || is_young(other));
        }
        Role::Parent => (own, other),
        _ => (other, own),
    };
    let born = child.data.birth_date;
    match code {
        FindingCode::ParentDiedBeforeBirth => {
            died(parent).is_some_and(|it| it.certainly_before(born))
        }
        FindingCode::ParentAgeImplausible => !is_parent_age(
            parent.data.sex,
            born.year().saturating_sub(parent.data.birth_date.year()),
        ),
        _ => false,
    }
}

/// The findings of a new link from forms. The child's record already checks the parent's age.
pub(crate) fn at_linking(
    link: &Link,
    own: &PersonVersion,
    other: &PersonVersion,
) -> Vec<FindingCode> {
    let codes = [
        FindingCode::MarriedUnderAge,
        FindingCode::ParentDiedBeforeBirth,
    ];
    codes
        .into_iter()
        .filter(|code| applies(*code, link, own, other))
        .collect()
}

impl Family<'_> {
    /// Updates the findings of a record's links, in both halves, after a date has changed.
    pub(crate) fn recheck_dates(&mut self, at: At) -> Result<(), ViewFault> {
        use FindingCode::{MarriedUnderAge, ParentAgeImplausible, ParentDiedBeforeBirth};
        let Staged {
            before: Some(before),
            after,
            ..
        } = &self.change.records[at]
        else {
            return Ok(());
        };
        let is_death = died(before) != died(after);
        let codes: &[_] = if before.data.birth_date != after.data.birth_date {
            &[MarriedUnderAge, ParentAgeImplausible, ParentDiedBeforeBirth]
        } else if is_death {
            &[ParentDiedBeforeBirth]
        } else {
            return Ok(());
        };
        for (place, link) in after.links.clone().into_iter().enumerate() {
            if link.is_void() || !matches!(link.tie, Role::Spouse | Role::Parent | Role::Child) {
                continue;
            }
            let other = self.stage(link.person)?;
            let (ours, theirs) = (self.after(at), self.after(other));
            let holds = |code: &FindingCode| applies(*code, &link, ours, theirs);
            let mut findings = link.findings.clone();
            findings.retain(|code| !codes.contains(code) || holds(code));
            findings.extend(
                codes
                    .iter()
                    .filter(|code| holds(code) && !link.findings.contains(code)),
            );
            if let Some(there) = half_of(ours, &link, theirs) {
                self.after_mut(other).links[there]
                    .findings
                    .clone_from(&findings);
            }
            // Whoever records a death is told only the findings about it.
            if is_death && link.tie == Role::Child && findings.contains(&ParentDiedBeforeBirth) {
                self.flag(at, ParentDiedBeforeBirth, "death.date");
            }
            self.after_mut(at).links[place].findings = findings;
        }
        Ok(())
    }
}
