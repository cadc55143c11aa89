//! A stored application, the steps that it allows, and what its applicant may know of it.

use super::{ApplicationAction as Action, ApplicationId, Filing, KEPT_DAYS, Portal, Procedure};
use crate::registers::attachments::Upload;
use crate::values::codes::coded;
use crate::{
    CalendarDate, Command, Locality, PersonId, Pin, Principal, Reason, Timestamp, VersionNumber,
};

coded! {
    /// The state of an application.
    ApplicationState {
        /// Somebody has not agreed.
        AwaitingAgreement = 1 "AWAITING_AGREEMENT",
        /// The office has to decide.
        Submitted = 2 "SUBMITTED",
        /// The applicant has to answer.
        MoreAsked = 3 "MORE_ASKED",
        /// The couple has to come.
        Invited = 4 "INVITED",
        /// It is approved, and the old ward has to confirm the move.
        Transferred = 5 "TRANSFERRED",
        /// It is registered.
        Approved = 6 "APPROVED",
        /// An office refused it.
        Refused = 7 "REFUSED",
        /// The applicant withdrew it.
        Withdrawn = 8 "WITHDRAWN",
        /// Nobody acted in time, or the applicant is gone.
        Lapsed = 9 "LAPSED",
        /// A report of guests was entered.
        Received = 10 "RECEIVED",
    }
}

impl ApplicationState {
    /// Whether it has been neither approved nor closed.
    #[must_use]
    pub const fn is_pending(self) -> bool {
        self.waits_for_citizen() || matches!(self, Self::Submitted)
    }

    /// Whether somebody still has to act.
    #[must_use]
    pub const fn is_open(self) -> bool {
        self.is_pending() || matches!(self, Self::Transferred)
    }

    /// Whether it lapses unless a citizen acts.
    #[must_use]
    pub const fn waits_for_citizen(self) -> bool {
        matches!(
            self,
            Self::AwaitingAgreement | Self::MoreAsked | Self::Invited
        )
    }
}

coded! {
    /// Why a person must agree.
    PartyRole {
        /// They move or stay with the applicant.
        Member = 1 "MEMBER",
        /// They head the household.
        Head = 2 "HEAD",
        /// They lodge the applicant.
        Host = 3 "HOST",
        /// They are to marry the applicant.
        Partner = 4 "PARTNER",
        /// They are the newborn's other parent.
        Parent = 5 "PARENT",
    }
}

coded! {
    /// A party's answer.
    Agreement {
        /// None yet.
        Waiting = 1 "WAITING",
        /// Yes.
        Agreed = 2 "AGREED",
        /// No.
        Declined = 3 "DECLINED",
        /// Yes, on a paper that an officer has seen.
        OnPaper = 4 "ON_PAPER",
    }
}

coded! {
    /// An office's list of applications.
    ApplicationList {
        /// Those to decide, by deadline.
        Queue = 1 "QUEUE",
        /// The other open ones.
        Waiting = 2 "WAITING",
        /// The closed ones, by the day of closing.
        Closed = 3 "CLOSED",
    }
}

/// Somebody whose agreement is needed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Party {
    /// Why.
    pub role: PartyRole,
    /// The PIN that the applicant gave. For a head, that of any member of the household.
    pub pin: Pin,
    /// Who was asked. `None` if nobody could be.
    pub person: Option<PersonId>,
    /// The answer.
    pub agreement: Agreement,
}

impl Party {
    /// Whether the person has agreed, in any form.
    #[must_use]
    pub const fn has_agreed(&self) -> bool {
        matches!(self.agreement, Agreement::Agreed | Agreement::OnPaper)
    }
}

/// A step that was taken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistoryEntry {
    /// What was done.
    pub action: Action,
    /// When.
    pub time: Timestamp,
    /// By whom; `None` if it followed from a change of a record.
    pub by: Option<Principal>,
    /// The note or reason.
    pub note: Option<Reason>,
    /// The index of the party whose answer it is.
    pub party: Option<u32>,
}

/// A stored application.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Application {
    /// Its tracking number.
    pub id: ApplicationId,
    /// The record under which it was filed.
    pub applicant: PersonId,
    /// The portal that filed it.
    pub portal: Option<Portal>,
    /// What was applied for.
    pub filing: Filing,
    /// Its state.
    pub state: ApplicationState,
    /// The day on which it entered that state.
    pub since: CalendarDate,
    /// The last day for the office or citizen who has to act. Otherwise equal to `since`.
    pub until: CalendarDate,
    /// Those who must agree.
    pub parties: Vec<Party>,
    /// Its scans, until they expire.
    pub scans: Vec<Upload>,
    /// Its steps, oldest first.
    pub history: Vec<HistoryEntry>,
    /// The record that its approval made or changed.
    pub result: Option<PersonId>,
    /// The move request that its approval opened.
    pub move_number: Option<u32>,
    /// The rows of a report of guests that were entered when it was filed.
    pub entered_guests: Vec<u32>,
}

impl Application {
    /// The number of its steps.
    #[must_use]
    pub fn version(&self) -> VersionNumber {
        VersionNumber(u32::try_from(self.history.len()).unwrap_or(u32::MAX))
    }

    /// When it was filed.
    #[must_use]
    pub fn filed(&self) -> Timestamp {
        self.history
            .first()
            .map_or(Timestamp(0), |first| first.time)
    }

    /// The units of the office that decides.
    #[must_use]
    pub fn locality(&self) -> Locality {
        Locality::of(&self.filing.place, &self.filing.place)
    }

    /// Whether it is a report of guests.
    #[must_use]
    pub fn is_report(&self) -> bool {
        self.filing.procedure == Procedure::Guests
    }

    /// The step that is taken once a day has passed, and that day.
    #[must_use]
    pub fn timer(&self) -> Option<(Action, CalendarDate)> {
        if self.state.waits_for_citizen() {
            return Some((Action::Lapse, self.until));
        }
        let holds_scans = !self.state.is_open() && !self.scans.is_empty();
        holds_scans.then(|| (Action::ExpireScans, self.since.days_later(KEPT_DAYS)))
    }

    /// The steps that its office can take.
    #[must_use]
    pub fn office_actions(&self) -> Vec<Action> {
        use ApplicationState::{Invited, MoreAsked, Submitted};
        let is_ready = matches!(self.state, Submitted | MoreAsked);
        let invites = self.filing.procedure.row().invites;
        let takes_paper = self
            .parties
            .iter()
            .any(|party| party.agreement != Agreement::OnPaper);
        allowed([
            (
                Action::Approve,
                is_ready && !invites || self.state == Invited,
            ),
            (Action::Invite, is_ready && invites),
            (Action::Ask, self.state == Submitted && !self.is_report()),
            (Action::PaperConsent, self.state.is_pending() && takes_paper),
            (Action::Refuse, self.state.is_pending()),
        ])
    }

    /// The steps that its applicant can take.
    #[must_use]
    pub fn applicant_actions(&self) -> Vec<Action> {
        allowed([
            (Action::Supply, self.state == ApplicationState::MoreAsked),
            (
                Action::Withdraw,
                self.state.is_pending() && !self.is_report(),
            ),
        ])
    }

    /// The steps that a party can take.
    #[must_use]
    pub fn party_actions(&self, party: &Party) -> Vec<Action> {
        let is_pending = self.state.is_pending();
        allowed([
            (
                Action::Agree,
                is_pending && party.agreement == Agreement::Waiting,
            ),
            (
                Action::Decline,
                is_pending && party.agreement != Agreement::Declined,
            ),
        ])
    }

    /// What its office has to decide: the filing, without guests who are already entered.
    #[must_use]
    pub fn undecided(&self) -> Filing {
        let mut filing = self.filing.clone();
        if let Command::NotifyStay(report) = &mut filing.command
            && self.state != ApplicationState::Received
        {
            let rows = (0..).zip(std::mem::take(&mut report.guests));
            let others = rows.filter(|(row, _)| !self.entered_guests.contains(row));
            report.guests = others.map(|(_, guest)| guest).collect();
        }
        filing
    }

    /// The state that its applicant is shown.
    #[must_use]
    pub fn shown_state(&self) -> ApplicationState {
        match self.is_report() {
            true => ApplicationState::Received,
            false => self.state,
        }
    }

    /// A copy without anything that tells the applicant about another person.
    #[must_use]
    pub fn as_applicant_sees_it(&self) -> Self {
        let mut seen = self.clone();
        (seen.state, seen.result, seen.move_number) = (self.shown_state(), None, None);
        if self.is_report() {
            seen.history.truncate(1);
            seen.entered_guests.clear();
            seen.since = CalendarDate::in_viet_nam(self.filed());
            seen.until = seen.since;
        }
        seen.history.retain(|entry| entry.action != Action::Decline);
        for entry in &mut seen.history {
            entry.by = None;
        }
        for party in &mut seen.parties {
            party.person = None;
            if party.agreement == Agreement::Declined {
                party.agreement = Agreement::Waiting;
            }
        }
        seen
    }
}

fn allowed<const N: usize>(actions: [(Action, bool); N]) -> Vec<Action> {
    let allowed = actions.into_iter().filter(|(_, is_allowed)| *is_allowed);
    allowed.map(|(action, _)| action).collect()
}
