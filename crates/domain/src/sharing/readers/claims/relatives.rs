//! Claims about relatives. One who is linked answers from their own record.

use super::{Claim, Comparer, names, part};
use crate::RelationshipRole::{AdoptiveParent, Guardian, Parent, Spouse};
use crate::person::read;
use crate::sharing::drafts::DraftView as _;
use crate::values::Agreement::{self, Contradicted, Matches, Undecided};
use crate::{
    Cmnd, CountryCode, FieldValue, PersonField, PersonName, PersonVersion, Pin, RelatedPerson,
    RelationshipRole, Sex, VersionNumber, ViewFault,
};

/// What is claimed about a relative.
#[derive(Clone, Default)]
pub struct ClaimedRelative {
    /// The whole name.
    pub name: Option<PersonName>,
    /// A present or former PIN.
    pub pin: Option<Pin>,
    /// The 9-digit card number.
    pub cmnd: Option<Cmnd>,
    /// One of the nationalities.
    pub nationality: Option<CountryCode>,
}

impl Comparer<'_> {
    pub(super) fn relative(
        &self,
        field: PersonField,
        claimed: &ClaimedRelative,
    ) -> Result<Agreement, ViewFault> {
        let FieldValue::Relative(Some(held)) = self.facts.record.data.value(field) else {
            return Ok(Undecided);
        };
        Ok(
            match self.person(held, self.facts.linked(field), claimed)? {
                Contradicted => Agreement::at_best_undecided(self.may_be_another(field, claimed)?),
                outcome => outcome,
            },
        )
    }

    /// A field names one person, but an adopted child has two fathers, and both parents represent
    /// a child. Such a claim is not confirmed, because the purpose covers only the field.
    fn may_be_another(
        &self,
        field: PersonField,
        claimed: &ClaimedRelative,
    ) -> Result<bool, ViewFault> {
        // A claim that singles nobody out must not reveal an adoption.
        let least = match claimed {
            ClaimedRelative { name: Some(_), .. } => Undecided,
            _ if claimed.pin.is_some() || claimed.cmnd.is_some() => Matches,
            _ => return Ok(false),
        };
        let (ties, excluded): (&[RelationshipRole], _) = match field {
            PersonField::Father => (&[Parent, AdoptiveParent], Some(Sex::Female)),
            PersonField::Mother => (&[Parent, AdoptiveParent], Some(Sex::Male)),
            PersonField::LegalRepresentative => (&[Parent, AdoptiveParent, Guardian], None),
            _ => (&[Spouse], None),
        };
        let (record, mut is_adopted) = (&self.facts.record, false);
        let links = record.links.iter();
        for link in links.filter(|it| it.holds() && ties.contains(&it.tie)) {
            is_adopted |= link.tie == AdoptiveParent;
            if let Some(other) = self.view.version(link.person)?
                && Some(other.data.sex) != excluded
                && !self.view.is_withdrawn(&other)?
                && self.person(&other.as_relative(), Some(&other), claimed)? >= least
            {
                return Ok(true);
            }
        }
        // A birth parent without a record is only in the form's own words.
        Ok(match record.stating(field).value(field) {
            FieldValue::Relative(Some(stated)) if is_adopted => {
                self.person(stated, None, claimed)? >= least
            }
            _ => false,
        })
    }

    /// Compares with a relative as a record names them, and with their `own` record.
    fn person(
        &self,
        held: &RelatedPerson,
        own: Option<&PersonVersion>,
        claimed: &ClaimedRelative,
    ) -> Result<Agreement, ViewFault> {
        let facts = own.map(|it| read(self.view, it, self.day)).transpose()?;
        let ask_own = |claim: Claim| {
            let comparer = facts.as_ref().map(|facts| Comparer { facts, ..*self });
            comparer.map(|it| it.compare(&claim)).transpose()
        };
        let mut outcome = self.pin(own.and_then(|it| it.pin).or(held.pin), claimed.pin)?;
        if let Some(name) = &claimed.name {
            let named = names(held.name.as_str(), name.as_str(), self.fold_names);
            let present = ask_own(Claim::Name(name.clone()))?.unwrap_or(named);
            outcome = outcome.min(match (named.max(present), own) {
                (Contradicted, Some(own)) => self.former_name(own, name)?,
                (outcome, _) => outcome,
            });
        }
        if let Some(cmnd) = claimed.cmnd {
            outcome = outcome.min(match (held.cmnd, ask_own(Claim::Cmnd(cmnd))?) {
                (None, Some(own)) | (_, Some(own @ Matches)) => own,
                (named, _) => part(named, Some(cmnd)),
            });
        }
        if let Some(country) = claimed.nationality {
            // A form has room for one nationality, so it cannot rule out another.
            let is_named = held.nationality == Some(country);
            outcome = outcome.min(match ask_own(Claim::Nationalities(vec![country]))? {
                Some(Contradicted) => Agreement::at_best_undecided(is_named),
                Some(own) => own,
                None => Agreement::from(is_named).max(Undecided),
            });
        }
        Ok(outcome)
    }

    /// Two PINs match if they lead to one person.
    fn pin(&self, held: Option<Pin>, claimed: Option<Pin>) -> Result<Agreement, ViewFault> {
        let Some((one, other)) = held.zip(claimed).filter(|(one, other)| one != other) else {
            return Ok(part(held, claimed));
        };
        let holder = |pin: Pin| self.kept(self.view.person_by_pin(&pin)?);
        let person = holder(one)?;
        Ok((person.is_some() && person == holder(other)?).into())
    }

    /// An older paper gives a relative's name of that time, which is no other person's.
    fn former_name(&self, own: &PersonVersion, name: &PersonName) -> Result<Agreement, ViewFault> {
        for number in 1..own.version.get() {
            if let Some(then) = self.view.version_at(own.person, VersionNumber(number))?
                && names(then.data.name.as_str(), name.as_str(), self.fold_names) != Contradicted
            {
                return Ok(Undecided);
            }
        }
        Ok(Contradicted)
    }
}
