//! Whether a record has anything that a job could act on.

use super::Case;
use crate::civil::rules::link_eligibility::is_under;
use crate::law::policy::{Resource, is_let_go};
use crate::law::{Job, Rule, years_at_most};
use crate::person::rules::findings::is_of_another_country;
use crate::registers::parent_bars;
use crate::residence::moves::MoveView as _;
use crate::units::may_settle;
use crate::{
    BirthDate, CommandName, CountryCode, FindingCode, LifeStatus, Link, PersonVersion,
    RelatedPerson, RelationshipRole as Tie, Sex, ViewFault,
};

/// From this age, a record offers the jobs of a parent, a householder and a card holder.
const YOUTH_YEARS: u16 = 14;
const ADULT_YEARS: u16 = 18;

/// The ties of the links that a job acts on.
pub(super) const fn ties(job: Job) -> &'static [Tie] {
    match job {
        Job::Divorce => &[Tie::Spouse],
        Job::EndParentage => &[Tie::Parent, Tie::Child],
        Job::EndAdoption => &[Tie::AdoptiveParent, Tie::AdoptedChild],
        Job::EndGuardianship => &[Tie::Guardian, Tie::Ward],
        Job::BarParent | Job::LiftParentBar => &[Tie::Parent, Tie::AdoptiveParent],
        Job::Part => &[Tie::KeptRecord, Tie::ClosedRecord],
        _ => &[],
    }
}

fn may_have_record(named: &RelatedPerson) -> bool {
    named.pin.is_some() || named.nationality.is_none_or(|code| code == CountryCode::VN)
}

impl Case<'_> {
    pub(super) fn fits(&self, job: Job) -> Result<bool, ViewFault> {
        let (person, data) = (&self.shown, &self.shown.data);
        if person.is_closed() && job != Job::Part {
            return Ok(false);
        }
        let has_pin = person.pin.is_some();
        let is_active = has_pin && person.death.is_none();
        let is_at_least = |years: u16| is_active && self.age() >= years;
        let is_unlinked = is_active && self.links(&[Tie::Spouse]).next().is_none();
        let may_marry =
            is_unlinked && data.sex != Sex::Unknown && !self.is_under(Rule::MarriageAge);
        Ok(match job {
            Job::Correct | Job::Duplicate => true,
            // These do not start from one record.
            Job::Register
            | Job::UnidentifiedDeath
            | Job::Merge
            | Job::Dismiss
            | Job::RemoveEarlierCard => false,
            Job::Birth | Job::EarlierCard => is_at_least(YOUTH_YEARS),
            Job::Death => person.life_status() != LifeStatus::Deceased,
            Job::AnnulDeath => person.death.is_some(),
            // A marriage that only forms state can still be registered, if both may have records.
            Job::Marriage => {
                may_marry && data.spouse.iter().all(may_have_record)
                    || is_active && self.links(&[Tie::Spouse]).any(|link| link.from_forms)
            }
            Job::ForeignMarriage => may_marry && data.spouse.is_none(),
            Job::EndNamedMarriage => is_unlinked && data.spouse.is_some(),
            Job::Divorce
            | Job::EndParentage
            | Job::EndAdoption
            | Job::EndGuardianship
            | Job::Part => self.links(ties(job)).next().is_some(),
            Job::Parentage | Job::RequestCorrection => has_pin,
            Job::ForeignParent => is_active && (data.father.is_none() || data.mother.is_none()),
            Job::Adoption => is_active && self.may_care_or_get(Tie::AdoptiveParent)?,
            Job::Guardianship => is_active && self.may_care_or_get(Tie::Guardian)?,
            Job::BarParent => self.age() < ADULT_YEARS && self.has_parent(false)?,
            Job::LiftParentBar => self.has_parent(true)?,
            Job::Household => is_at_least(YOUTH_YEARS) && self.may_move()?,
            Job::Join | Job::Stay => is_active && self.may_move()?,
            Job::Head => is_active && self.may_become_head()?,
            Job::EndResidence => is_active && !data.permanent_residence.is_empty(),
            Job::EndStay => is_active && data.temporary_residence.is_some(),
            Job::EndAbsence => is_active && data.temporary_absence.is_some(),
            Job::Absence | Job::ShortStay | Job::ApplyForCard => is_active,
            Job::AmendShortStay | Job::WithdrawShortStay => has_pin && self.has_short_stay(job)?,
            Job::AllotPin => !has_pin && !person.has_finding(FindingCode::PersonUnidentified),
            Job::ReplacePin => {
                person.is_to_be_renumbered() || is_of_another_country(self.work.units, person)
            }
            Job::NameOfficer => is_at_least(ADULT_YEARS),
            Job::EndOfficer => person.officer.is_some(),
            Job::RequestVoid => person.void_request().is_none(),
            Job::Void | Job::WithdrawVoid => person.void_request().is_some(),
        })
    }

    /// The links of these kinds that hold today.
    pub(super) fn links(&self, ties: &[Tie]) -> impl Iterator<Item = &Link> {
        let links = self.shown.links.iter();
        links.filter(move |link| link.holds() && ties.contains(&link.tie))
    }

    fn age(&self) -> u16 {
        let today = BirthDate::Full(self.work.today());
        years_at_most(self.shown.data.birth_date, today)
    }

    fn is_under(&self, rule: Rule) -> bool {
        is_under(rule, &self.shown, self.work.today())
    }

    /// An adult can care for somebody. A child gets a second carer only in the first one's spouse.
    fn may_care_or_get(&self, carer: Tie) -> Result<bool, ViewFault> {
        let carers = Vec::from_iter(self.links(&[carer]).map(|link| link.person));
        Ok(match carers[..] {
            _ if self.age() >= ADULT_YEARS => true,
            [] => true,
            [only] => {
                let is_marriage = |link: &Link| link.tie == Tie::Spouse && link.holds();
                self.work.record(only)?.links.iter().any(is_marriage)
            }
            _ => false,
        })
    }

    /// Whether a linked parent with a PIN is barred, or is not.
    fn has_parent(&self, barred: bool) -> Result<bool, ViewFault> {
        let bars = parent_bars(self.work.view, self.stored)?;
        for link in self.links(ties(Job::BarParent)) {
            let parent = self.work.record(link.person)?;
            if parent.pin.is_some() && bars.iter().any(|bar| bar.binds(&parent)) == barred {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the office can register the person in its area, at once or by a move request.
    fn may_move(&self) -> Result<bool, ViewFault> {
        let (work, person) = (self.work, self.stored);
        let Some(area) = work.envelope.actor.role.area() else {
            return Ok(true);
        };
        let has_requests = work.features.level >= CommandName::RequestMove.metadata().level;
        Ok(is_let_go(work.units, person, area, true, work.today())
            || has_requests && work.view.open_move(person.person)?.is_none()
            || may_settle(work.view, work.units, person, area)?)
    }

    fn may_become_head(&self) -> Result<bool, ViewFault> {
        let Some(household) = self.stored.household() else {
            return Ok(false);
        };
        let household = self.work.household(household)?;
        let is_child = |it: &PersonVersion| is_under(Rule::HeadIsOfAge, it, self.work.today());
        if is_child(self.stored) {
            for member in household.living() {
                if !is_child(&self.work.record(member.person)?) {
                    return Ok(false);
                }
            }
        }
        Ok(household.head() != Some(self.stored.person))
    }

    /// Whether the person has a short stay that this office may change.
    fn has_short_stay(&self, job: Job) -> Result<bool, ViewFault> {
        for record in self.stored.all_records() {
            for stay in self.work.view.stays_of(record)? {
                let resource = Resource::ShortStay {
                    place: &stay.place,
                    guest: Some(self.stored.data.as_ref()),
                    day: self.work.today(),
                };
                if !stay.withdrawn && self.permits(job, &resource).is_ok() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}
