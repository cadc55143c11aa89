//! Turns what a command says about a family into entered facts.

use std::sync::Arc;

use super::{At, Family};
use crate::civil::entered::{DERIVED_FIELDS, LaterSpouse, Remarriage, as_entered};
use crate::civil::rules::death_links::died;
use crate::engine::rules::no_effect;
use crate::engine::rules::work::Work;
use crate::legacy::level_3::entered;
use crate::{
    Command, DuplicateStep, FieldValue, Link, LinkEnding, MaritalStatus, PersonData, PersonField,
    PersonVersion, Rejection, RelatedPerson, RelationshipKind, RelationshipRole as Role, ViewFault,
};

/// The fields that name a relative, and the link from which each is derived.
pub(crate) const RELATIVES: [(PersonField, Role); 4] = [
    (PersonField::Spouse, Role::Spouse),
    (PersonField::Father, Role::Parent),
    (PersonField::Mother, Role::Parent),
    (PersonField::LegalRepresentative, Role::Guardian),
];

/// The marital status and the spouse, which are entered together.
pub(crate) fn marriage(data: &PersonData) -> (Option<MaritalStatus>, Option<&RelatedPerson>) {
    (data.marital_status, data.spouse.as_ref())
}

pub(crate) fn relative(data: &PersonData, field: PersonField) -> Option<&RelatedPerson> {
    match data.value(field) {
        FieldValue::Relative(named) => named,
        _ => None,
    }
}

pub(super) fn relative_mut(
    data: &mut PersonData,
    field: PersonField,
) -> Option<&mut RelatedPerson> {
    match field {
        PersonField::Spouse => data.spouse.as_mut(),
        PersonField::Father => data.father.as_mut(),
        PersonField::Mother => data.mother.as_mut(),
        PersonField::LegalRepresentative => data.legal_representative.as_mut(),
        _ => None,
    }
}

/// Puts the entered values into the data of a stored version.
pub(crate) fn open(work: &Work<'_>, version: &mut PersonVersion) -> Result<(), ViewFault> {
    if version.entered.is_none() {
        return entered::recover(work, version);
    }
    version.data = as_entered(version);
    version.entered_mut().words = None;
    Ok(())
}

/// Opens a new version. A value that the command changed from the `shown` one is entered.
pub(crate) fn open_successor(
    before: &PersonVersion,
    shown: &Arc<PersonData>,
    after: &mut PersonVersion,
) {
    let is_registered = after.official_residence().is_some();
    after.entered.clone_from(&before.entered);
    if Arc::ptr_eq(shown, &after.data) {
        after.data = Arc::clone(&before.data);
        return;
    }
    let is_restated = marriage(shown) != marriage(&after.data);
    if is_restated {
        after.entered_mut().marriage_stated = Some(after.version);
    }
    let data = Arc::make_mut(&mut after.data);
    for field in DERIVED_FIELDS {
        let is_entered = match field {
            PersonField::MaritalStatus | PersonField::Spouse => is_restated,
            _ => data.value(field) != shown.value(field),
        };
        if !is_entered {
            data.copy_field(field, &before.data);
        }
    }
    if is_registered && !matches!(after.provenance.command, crate::CommandName::CorrectPerson) {
        data.household = None;
    }
}

impl Family<'_> {
    /// Enters what the command implies beyond its own fields and links. `asked` is the data that
    /// it gave to its first record.
    pub(crate) fn enter_command(
        &mut self,
        asked: &PersonData,
    ) -> Result<Result<(), Rejection>, ViewFault> {
        if let Some(details) = crate::civil::rules::unregistered::details(self.work) {
            self.after_mut(0).entered_mut().unlinked = Some(Box::new(details));
        }
        match &self.work.envelope.command {
            Command::LinkPersons(it)
                if it.bond == RelationshipKind::Marriage && self.given == 2 =>
            {
                for (at, other) in [(0, 1), (1, 0)] {
                    let later = LaterSpouse::Linked(self.after(other).person);
                    self.enter_remarriage(at, later, |end| !end.certainly_after(it.date))?;
                }
            }
            Command::NameForeigner(it) if it.parent.is_none() => {
                self.enter_remarriage(0, LaterSpouse::Named(it.date), |_| true)?;
            }
            Command::EndNamedMarriage(it) if it.how == LinkEnding::Annulment => {
                self.withdraw_remarriage();
            }
            Command::RegisterHousehold(it) if it.place.is_none() => self.enter_appointment()?,
            Command::Duplicate(it) if it.step == DuplicateStep::Part => {
                self.restate_parted()?;
                self.return_members()?;
                self.release_parted()?;
            }
            Command::CorrectPerson(_) => return self.enter_correction(asked),
            _ if self.change.reverts(crate::CommandName::ChangeHead) => self.restate_members()?,
            _ => {}
        }
        Ok(Ok(()))
    }

    fn enter_correction(&mut self, asked: &PersonData) -> Result<Result<(), Rejection>, ViewFault> {
        let shown = Arc::clone(&self.open[0].shown);
        if marriage(&shown) != marriage(asked) {
            let spouses = Vec::from_iter(crate::civil::rules::kinship::linked(
                self.after(0),
                Role::Spouse,
            ));
            let remarriages = &mut self.after_mut(0).entered_mut().remarriages;
            remarriages.retain(|it| !spouses.contains(&it.former));
            if asked.marital_status == Some(MaritalStatus::Married) {
                self.enter_remarriage(0, LaterSpouse::Named(self.work.today()), |_| true)?;
            } else {
                self.withdraw_remarriage();
                self.enter_remarriage(0, LaterSpouse::Nobody, |_| true)?;
            }
        }
        // Removing a relative withdraws what a household list said of the two.
        for (field, tie) in RELATIVES {
            let removed = relative(&shown, field).filter(|_| relative(asked, field).is_none());
            let links = self.links(0, |it| {
                removed.is_some() && it.tie == tie && it.is_standing()
            })?;
            if let Some(other) = self.referred(removed, links.iter().map(|it| it.1))? {
                self.unlist(0, other);
                self.unlist(other, 0);
            }
        }
        self.enter_registered(asked)?;
        self.enter_household(&shown, asked)
    }

    /// Notes a later spouse against each marriage that the other's death has ended.
    fn enter_remarriage(
        &mut self,
        at: At,
        later: LaterSpouse,
        precedes: impl Fn(crate::DeathDate) -> bool,
    ) -> Result<(), ViewFault> {
        let is_widowed =
            |it: &Link| it.tie == Role::Spouse && it.ending() == Some(LinkEnding::Death);
        for (_, other) in self.links(at, is_widowed)? {
            let dead = self.after(other);
            if later == LaterSpouse::Linked(dead.person) || !died(dead).is_some_and(&precedes) {
                continue;
            }
            for former in Vec::from_iter(dead.all_records()) {
                let all = &mut self.after_mut(at).entered_mut().remarriages;
                let is_known = |it: &Remarriage| {
                    let are_named = matches!(
                        [it.later, later],
                        [LaterSpouse::Named(_), LaterSpouse::Named(_)]
                    );
                    it.former == former && (it.later == later || are_named)
                };
                if !all.iter().any(is_known) {
                    all.push(Remarriage { former, later });
                }
            }
        }
        Ok(())
    }

    fn withdraw_remarriage(&mut self) {
        let all = &mut self.after_mut(0).entered_mut().remarriages;
        for it in all.iter_mut() {
            if matches!(it.later, LaterSpouse::Named(_)) {
                it.later = LaterSpouse::Nobody;
            }
        }
        all.dedup();
    }

    /// Removes what a list said of a member and a head, and returns whether it said anything.
    pub(crate) fn unlist(&mut self, at: At, head: At) -> bool {
        let heads = Vec::from_iter(self.after(head).all_records());
        let listed = &mut self.after_mut(at).entered_mut().listed;
        let count = listed.len();
        listed.retain(|it| !heads.contains(&it.head));
        listed.len() < count
    }

    /// Returns the relative whom a correction gives another name without effect. A linked
    /// relative's name comes from their own record.
    pub(crate) fn renamed_in_vain(&self, asked: &PersonData) -> Option<PersonField> {
        let is_correction = matches!(self.work.sent.command.plain(), Command::CorrectPerson(_));
        if !is_correction || !no_effect::is_refused(self.work) {
            return None;
        }
        let (before, after) = (&self.open[0].shown, &self.after(0).data);
        let is_in_vain = |field: &PersonField| {
            let shown = relative(after, *field);
            let mut names = relative(asked, *field).into_iter().zip(shown);
            shown == relative(before, *field) && names.any(|(new, old)| new.name != old.name)
        };
        let mut fields = RELATIVES.into_iter().map(|(field, _)| field);
        fields.find(is_in_vain)
    }

    /// Returns a field in which the derived value is not what an officer has just asked for.
    pub(crate) fn overruled(
        &mut self,
        asked: &PersonData,
    ) -> Result<Option<PersonField>, ViewFault> {
        let (before, after) = (
            Arc::clone(&self.open[0].shown),
            Arc::clone(&self.after(0).data),
        );
        let is_changed = |field| before.value(field) != after.value(field);
        match &self.work.envelope.command {
            Command::CorrectPerson(_) => {}
            Command::Duplicate(it) if it.step == DuplicateStep::Merge => {
                let is_kept =
                    |field| crate::mistakes::rules::merged_fields::choice(it, field) == Some(false);
                let mut fields = RELATIVES
                    .into_iter()
                    .map(|it| it.0)
                    .chain([PersonField::MaritalStatus]);
                return Ok(fields.find(|field| is_kept(*field) && is_changed(*field)));
            }
            _ => return Ok(None),
        }
        let version = self.after(0).version;
        for (field, tie) in RELATIVES
            .into_iter()
            .chain([(PersonField::MaritalStatus, Role::Spouse)])
        {
            let value = asked.value(field);
            let is_new = |it: &Link| it.tie == tie && it.recorded == version;
            if value == before.value(field)
                || value == after.value(field)
                || self.after(0).links.iter().any(is_new)
            {
                continue;
            }
            // A former name or PIN of the same relative is no contradiction.
            let links = self.links(0, |it| !it.is_void() && !it.tie.is_of_records())?;
            let other = self.referred(relative(&after, field), links.iter().map(|it| it.1))?;
            match relative(asked, field).zip(other) {
                Some((named, other))
                    if self.refers(named, other)? && self.has_had_name(&named.name, other)? => {}
                _ => return Ok(Some(field)),
            }
        }
        Ok(None)
    }
}
