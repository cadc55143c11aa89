//! Judges a job that fits a record. If the record determines the command, its own rule decides.
//! Otherwise policy judges what is known already.

use super::Case;
use super::fit::ties;
use crate::cards::{CardCommand, CardGround, CardStep, CardView as _, rules as cards};
use crate::civil::rules::unregistered;
use crate::engine::gates::Feature;
use crate::engine::rules::work::{Decided, Work};
use crate::law::Job;
use crate::law::policy::{Action, Denial, Resource, decide_with};
use crate::mistakes::rules::{annulment, duplicate, reversal, void};
use crate::person::rules::{deferred_pin, reestablishment};
use crate::registers::parent_access::ParentBarCommand;
use crate::registers::rules::officer::is_own_affair;
use crate::registers::rules::{correction_request, parent_bar};
use crate::residence::rules::{permanent, stay_end};
use crate::sharing::directory::{CorrectionCommand, CorrectionStep};
use crate::sharing::rules::two_officers;
use crate::units::may_settle;
use crate::{
    AllotPin, AnnulDeath, Command, Duplicate, DuplicateStep, EndResidence, EndStay, Envelope, Link,
    PersonRef, Pin, Reason, ReestablishPin, Rejection, RelationshipRole as Tie, ResidenceEnding,
    Role, ViewFault, VoidRecord, VoidStep,
};

type Judged = Result<Result<(), Rejection>, ViewFault>;

const OWN_AFFAIR: Rejection = Rejection::NotAllowed {
    denial: Denial::OwnAffair,
};

impl Case<'_> {
    pub(super) fn judge(&self, job: Job) -> Judged {
        let (data, day) = (self.stored.data.as_ref(), self.work.today());
        let record = Resource::Record { data, day };
        let judged = match job {
            Job::Correct if self.may_settle()? => Ok(()),
            Job::Correct | Job::Head | Job::Absence => self.permits(job, &record),
            Job::ForeignMarriage | Job::ForeignParent => {
                let couple = Resource::Couple {
                    one: data,
                    other: data,
                    abroad: true,
                    day,
                };
                self.permits(job, &couple)
            }
            Job::EndNamedMarriage => {
                let command = &self.work.envelope.command;
                self.permits(job, &unregistered::judged(command, data, day))
            }
            _ if !ties(job).is_empty() => self.for_any_link(job)?,
            Job::AllotPin => self.allot_pin()?,
            Job::AnnulDeath => {
                let annul = AnnulDeath {
                    whose: self.stored.whose(),
                    expected_version: self.stored.version,
                    reason: reason()?,
                };
                self.tries(annul, Command::AnnulDeath, annulment::decide)?
            }
            Job::RequestVoid => self.void(VoidStep::Request)?,
            Job::Void => self.void(VoidStep::Confirm)?,
            Job::WithdrawVoid => self.void(VoidStep::Withdraw)?,
            _ => match self.stored.pin {
                Some(pin) => self.judge_by_pin(job, pin)?,
                None => Ok(()),
            },
        };
        Ok(judged.and(unless_own(self.is_own_affair)))
    }

    /// The jobs whose commands name the person by PIN.
    fn judge_by_pin(&self, job: Job, pin: Pin) -> Judged {
        match job {
            Job::EndResidence => {
                let end = EndResidence {
                    pin,
                    how: ResidenceEnding::SettledAbroad,
                    date: self.work.today(),
                };
                self.tries(end, Command::EndResidence, permanent::end)
            }
            Job::EndStay | Job::EndAbsence => {
                let end = EndStay {
                    pin,
                    absence: job == Job::EndAbsence,
                    others: Vec::new(),
                    from: None,
                    last_day: None,
                };
                self.tries(end, Command::EndStay, stay_end::decide)
            }
            Job::RequestCorrection => {
                let request = CorrectionCommand {
                    pin,
                    text: reason()?,
                    step: CorrectionStep::Request,
                };
                self.tries(
                    request,
                    Command::CorrectionRequest,
                    correction_request::decide,
                )
            }
            Job::ReplacePin => {
                let replace = ReestablishPin {
                    pin,
                    expected_version: self.stored.version,
                    reason: reason()?,
                };
                self.tries(replace, Command::ReestablishPin, reestablishment::decide)
            }
            Job::ApplyForCard => self.apply_for_card(pin),
            // The place or the second person on the form decides who may enter the others.
            _ => Ok(Ok(())),
        }
    }

    /// Policy on a job's command.
    pub(super) fn permits(&self, job: Job, resource: &Resource<'_>) -> Result<(), Rejection> {
        let (work, action) = (self.work, Action::Submit(job.command()));
        decide_with(
            work.features,
            work.units,
            &work.envelope.actor,
            action,
            resource,
        )
        .map(drop)
        .map_err(|denial| Rejection::NotAllowed { denial })
    }

    /// Runs a command's rule, and discards the change.
    pub(super) fn tries<C: Clone>(
        &self,
        content: C,
        wrap: fn(Box<C>) -> Command,
        rule: fn(&Work<'_>, &C) -> Decided,
    ) -> Judged {
        let envelope = Envelope {
            command: wrap(Box::new(content.clone())),
            ..self.work.envelope.clone()
        };
        let work = Work {
            envelope: &envelope,
            sent: &envelope,
            since: envelope.command.since(self.work.today()),
            ..*self.work
        };
        Ok(match rule(&work, &content)? {
            Ok(_) => two_officers::may_pass_card(&work)?,
            Err(rejection) => Err(rejection),
        })
    }

    pub(super) fn may_settle(&self) -> Result<bool, ViewFault> {
        let (work, area) = (self.work, self.work.envelope.actor.role.area());
        area.map_or(Ok(false), |area| {
            may_settle(work.view, work.units, self.stored, area)
        })
    }

    /// Allows a job if it is allowed for one of the links that it could act on.
    fn for_any_link(&self, job: Job) -> Judged {
        let mut judged = Err(Rejection::NotLinked);
        for link in self.links(ties(job)) {
            judged = self.judge_link(job, link)?;
            if judged.is_ok() {
                break;
            }
        }
        Ok(judged)
    }

    pub(super) fn judge_link(&self, job: Job, link: &Link) -> Judged {
        match job {
            Job::Part => self.part(link),
            Job::BarParent | Job::LiftParentBar => self.bar(job == Job::BarParent, link),
            _ => self.end_link(job, link),
        }
    }

    fn bar(&self, barred: bool, link: &Link) -> Judged {
        let parent = self.work.record(link.person)?;
        let Some(pin) = parent.pin else {
            return Ok(Err(Rejection::OtherPersonNotFound));
        };
        let bar = ParentBarCommand {
            child: self.stored.whose(),
            parent: pin,
            barred,
            reason: reason()?,
        };
        let judged = self.tries(bar, Command::ParentBar, parent_bar::decide)?;
        Ok(judged.and(unless_own(is_own_affair(self.work, &parent)?)))
    }

    fn end_link(&self, job: Job, link: &Link) -> Judged {
        let other = self.work.record(link.person)?;
        if self.stored.pin.is_none() || other.pin.is_none() {
            return Ok(Err(Rejection::OtherPersonNotFound));
        }
        let couple = Resource::Couple {
            one: &self.stored.data,
            other: &other.data,
            abroad: false,
            day: self.work.today(),
        };
        let is_own = is_own_affair(self.work, &other)?;
        Ok(self.permits(job, &couple).and(unless_own(is_own)))
    }

    fn part(&self, link: &Link) -> Judged {
        let (kept, closed) = match link.tie {
            Tie::KeptRecord => (self.work.record(link.person)?.pin, self.stored.person),
            _ => (self.stored.pin, link.person),
        };
        let Some(pin) = kept else {
            return Ok(Err(Rejection::PersonNotFound));
        };
        let part = Duplicate {
            step: DuplicateStep::Part,
            pin,
            other: PersonRef::Record(closed),
            expected: None,
            reason: reason()?,
            take: Vec::new(),
            keep: Vec::new(),
        };
        if self.work.has(Feature::Reversals) {
            self.tries(part, Command::Duplicate, reversal::part)
        } else {
            self.tries(part, Command::Duplicate, duplicate::decide)
        }
    }

    fn allot_pin(&self) -> Judged {
        let allot = AllotPin {
            person: self.stored.person,
            pin: None,
        };
        let wrap: fn(Box<AllotPin>) -> Command = |allot| Command::AllotPin(*allot);
        // The centre can enter a PIN that was issued before, even if no new one can be made.
        let may_enter =
            self.work.envelope.actor.role == Role::Centre && self.work.has(Feature::IssuedPinLater);
        Ok(match self.tries(allot, wrap, deferred_pin::decide)? {
            Err(Rejection::BirthPlaceUnknown { .. } | Rejection::BucketExhausted) if may_enter => {
                Ok(())
            }
            judged => judged,
        })
    }

    fn void(&self, step: VoidStep) -> Judged {
        let command = VoidRecord {
            step,
            whose: self.stored.whose(),
            import: None,
            reason: reason()?,
        };
        self.tries(command, Command::VoidRecord, void::decide)
    }

    fn apply_for_card(&self, pin: Pin) -> Judged {
        let last = self.work.view.delivered_card(self.stored.person)?;
        let mut grounds = CardGround::ALL.iter().copied();
        let ground = grounds.find(|ground| ground.fits(last.as_ref(), self.work.today()));
        let apply = CardCommand {
            objection: None,
            pin,
            card: None,
            expected_version: None,
            serial: None,
            reason: None,
            step: CardStep::Apply(ground.unwrap_or(CardGround::FirstIssue)),
        };
        self.tries(apply, Command::Card, cards::decide)
    }
}

pub(super) fn unless_own(is_own_affair: bool) -> Result<(), Rejection> {
    if is_own_affair {
        Err(OWN_AFFAIR)
    } else {
        Ok(())
    }
}

/// The reason of a command that is only tried.
pub(super) fn reason() -> Result<Reason, ViewFault> {
    Reason::new("trial").map_err(|_| ViewFault::Unreadable("invalid placeholder".into()))
}
