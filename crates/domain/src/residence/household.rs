//! Households, residence status and office tasks (Law 68/2020/QH14).
//!
//! Who lives together stands in the record of the household, one version for each change; each member's own record names the household. One command changes
//! both (`docs/guides/registry.md#residence`).

use std::fmt;

use crate::civil::link::{Link, LinkEnding, RelationshipRole};
use crate::person::record::{Household, RelatedPerson};
use crate::residence::domicile::Locality;
use crate::values::codes::{Relation, coded};
use crate::values::date::CalendarDate;
use crate::values::faults::Fault;
use crate::values::ids::{HouseholdId, PersonId, Timestamp, VersionNumber};
use crate::values::limits::{HOUSEHOLD_NUMBER_CHARS_MAX, RELATION_TEXT_CHARS_MAX};
use crate::values::places::Place;
use crate::values::reasons;
use crate::values::text::Text;

/// What somebody is to the head of a household.
#[derive(Clone, PartialEq, Eq)]
pub struct RelationToHead {
    relation: Relation,
    words: Option<Text<RELATION_TEXT_CHARS_MAX>>,
}

impl RelationToHead {
    /// The head itself.
    pub const HEAD: Self = Self {
        relation: Relation::Head,
        words: None,
    };

    /// Who was the head until a death was recorded that turned out to be none, while somebody else has taken the place.
    pub(crate) fn former_head() -> Self {
        Self {
            relation: Relation::Other,
            words: Text::new("former head").ok(),
        }
    }

    /// A spouse of the head whose marriage has ended.
    pub(crate) fn former_spouse() -> Self {
        Self {
            relation: Relation::Other,
            words: Text::new("vợ/chồng cũ").ok(),
        }
    }

    /// A member whose entered relation no longer holds.
    pub(crate) fn member() -> Self {
        Self {
            relation: Relation::Other,
            words: Text::new("thành viên hộ").ok(),
        }
    }

    /// A relation that needs no words.
    pub(crate) const fn listed(relation: Relation) -> Self {
        Self {
            relation,
            words: None,
        }
    }

    /// Returns the household as the record of a member with this relation shows it.
    pub(crate) fn in_household(
        &self,
        number: Option<&Text<HOUSEHOLD_NUMBER_CHARS_MAX>>,
        head: Option<RelatedPerson>,
        members: Vec<RelatedPerson>,
    ) -> Option<Household> {
        Household::new(
            number.cloned(),
            self.relation,
            self.words.clone(),
            head,
            members,
        )
        .ok()
    }

    /// Returns what a member's links to the head make of this entered relation, if they decide it.
    pub(crate) fn by_links(&self, links: &[Link], head: PersonId) -> Option<Self> {
        let is_married = links
            .iter()
            .any(|it| it.tie == RelationshipRole::Spouse && it.holds());
        let links = || links.iter().filter(|it| it.person == head);
        let lasted = |it: &Link| {
            it.ending().is_none_or(|how| {
                how == LinkEnding::Death && !(is_married && it.tie == RelationshipRole::Spouse)
            })
        };
        let holding = links().filter(|it| lasted(it));
        let closest = holding
            .filter_map(|it| Some((it.relation()?, it.from_forms)))
            .min();
        if let Some((relation, from_forms)) = closest {
            let is_care = matches!(relation, Relation::Ward | Relation::Guardian);
            if [Relation::Spouse, self.relation].contains(&relation)
                || !(from_forms || is_care || self.relation == Relation::Other)
                || [Self::member(), Self::former_head()].contains(self)
            {
                return Some(Self::listed(relation));
            }
        }
        let same = || links().filter(|it| it.relation() == Some(self.relation) && !it.is_void());
        same().next().map(|_| match self.relation {
            _ if same().any(lasted) => self.clone(),
            Relation::Spouse => Self::former_spouse(),
            _ => Self::member(),
        })
    }

    /// The relation that a form states.
    pub(crate) fn stated(household: &Household) -> Self {
        Self {
            relation: household.relation(),
            words: household.relation_text().cloned(),
        }
    }

    /// The relation of another member.
    ///
    /// # Errors
    /// Every fault: the relation of the head; words missing for [`Relation::Other`], or given for another.
    pub fn new(
        relation: Relation,
        words: Option<Text<RELATION_TEXT_CHARS_MAX>>,
    ) -> Result<Self, Vec<Fault>> {
        let mut faults = Vec::new();
        if relation == Relation::Head {
            faults.push(Fault::new("relation", reasons::SECOND_HEAD));
        }
        if (relation == Relation::Other) != words.is_some() {
            faults.push(Fault::new("relation_text", reasons::RELATION_TEXT));
        }
        if faults.is_empty() {
            Ok(Self { relation, words })
        } else {
            Err(faults)
        }
    }

    /// The relation.
    #[must_use]
    pub const fn relation(&self) -> Relation {
        self.relation
    }

    /// The words of a relation that is none of the listed.
    #[must_use]
    pub const fn words(&self) -> Option<&Text<RELATION_TEXT_CHARS_MAX>> {
        self.words.as_ref()
    }
}

/// Whether a relation claims a marriage or a descent, which records can contradict.
pub(crate) const fn is_kin(relation: Relation) -> bool {
    !matches!(
        relation,
        Relation::Head | Relation::Guardian | Relation::Ward | Relation::CoTenant | Relation::Other
    )
}

impl Link {
    /// Returns the holder's relation to the other person as a head of household.
    pub(crate) const fn relation(&self) -> Option<Relation> {
        use RelationshipRole as Role;
        match self.tie {
            Role::Spouse => Some(Relation::Spouse),
            Role::Parent | Role::AdoptiveParent => Some(Relation::Child),
            Role::Child | Role::AdoptedChild => Some(Relation::Parent),
            Role::Guardian => Some(Relation::Ward),
            Role::Ward => Some(Relation::Guardian),
            _ => None,
        }
    }
}

impl fmt::Debug for RelationToHead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.relation.label())
    }
}

/// Somebody who is registered in a household.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// Who.
    pub person: PersonId,
    /// What the person is to the head; to the last one, where there is none.
    pub to_head: RelationToHead,
    /// Has died, or is missing: registered no more, and back at once if that turns out to be wrong (Law 68/2020/QH14 Art. 24(1)(a)). So is whoever has another record.
    pub gone: bool,
    /// Only the person's form says so. Their address is as the form wrote it, in the same commune.
    pub from_form: bool,
    /// The relation that was entered, if `to_head` is derived and differs from it.
    pub entered: Option<RelationToHead>,
}

impl Member {
    pub(crate) fn entered(&self) -> &RelationToHead {
        self.entered.as_ref().unwrap_or(&self.to_head)
    }

    /// The entered relation, if it has ended or is contradicted, so that "member" is shown instead.
    #[must_use]
    pub fn overruled(&self) -> Option<&RelationToHead> {
        let entered = self.entered.as_ref();
        entered.filter(|_| self.to_head == RelationToHead::member())
    }
}

/// One version of a household's record. Versions are added and never changed, except that the
/// migration to feature level 5 gives the newest its number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HouseholdVersion {
    /// Which household.
    pub household: HouseholdId,
    /// From 1.
    pub version: VersionNumber,
    /// Where: the permanent residence of all members whom an office has registered.
    pub place: Place,
    /// The number under which its members are listed. Stored from feature level 5.
    pub number: Option<Text<HOUSEHOLD_NUMBER_CHARS_MAX>>,
    /// In the order in which they came. Of those who live there are at most [`HOUSEHOLD_MEMBERS_MAX`](crate::values::limits::HOUSEHOLD_MEMBERS_MAX), and nobody once
    /// all have left.
    pub members: Vec<Member>,
    /// While there is no head, the one who died or left. Unknown if that was below feature level 4.
    pub former_head: Option<PersonId>,
    /// The version of a person that the same command made: it tells who changed the household, and from which paper.
    pub made_by: (PersonId, VersionNumber),
    /// Replicated time of the decision.
    pub time: Timestamp,
}

impl HouseholdVersion {
    /// The members who are registered: without the dead and the missing.
    pub fn living(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| !member.gone)
    }

    /// The head, unless that one has left or died.
    #[must_use]
    pub fn head(&self) -> Option<PersonId> {
        let head = self
            .living()
            .find(|member| member.to_head.relation == Relation::Head);
        head.map(|head| head.person)
    }

    /// The head, or else the one who died or left.
    pub(crate) fn last_head(&self) -> Option<PersonId> {
        let last = self
            .members
            .iter()
            .rfind(|it| it.to_head == RelationToHead::HEAD);
        self.head()
            .or(self.former_head)
            .or(last.map(|it| it.person))
    }

    /// What has to be done about it, and the member under whom that is listed.
    #[must_use]
    pub fn task(&self) -> Option<(Task, PersonId)> {
        let first = self.living().next()?;
        let task = Task {
            locality: Locality::of(&self.place, &Place::default()),
            day: None,
            kind: TaskKind::HeadMissing,
        };
        self.head().is_none().then_some((task, first.person))
    }
}

coded! {
    /// Why a permanent residence was taken off the record (Law 68/2020/QH14 Art. 24(1)). Whoever moves is registered elsewhere, and whoever dies (a) keeps it as the
    /// last one.
    ResidenceEnding {
        /// Settled in another country (b).
        SettledAbroad = 1 "SETTLED_ABROAD",
        /// The registration was annulled: it should not have been made (c).
        Annulled = 2 "ANNULLED",
        /// Away for 12 months, without a temporary residence elsewhere or a declared absence (d).
        LongAbsence = 3 "LONG_ABSENCE",
        /// No longer a citizen (đ).
        NationalityLost = 4 "NATIONALITY_LOST",
        /// The dwelling was rented or lent, and is no more (e).
        LeaseOver = 5 "LEASE_OVER",
        /// The dwelling has another owner (g).
        DwellingSold = 6 "DWELLING_SOLD",
        /// The dwelling was torn down or confiscated (h).
        DwellingGone = 7 "DWELLING_GONE",
    }
}

/// How a person stands to the households on record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Residence {
    /// Registered in a household; of the dead and the missing the last one.
    Registered {
        /// Which.
        household: HouseholdId,
        /// Since when the permanent residence is there.
        since: CalendarDate,
    },
    /// Registered nowhere any more.
    Ended {
        /// Why.
        how: ResidenceEnding,
        /// Since when.
        since: CalendarDate,
    },
    /// Settled abroad. Below feature level 3 this is [`Self::Ended`], and the person is counted at
    /// the place of birth registration.
    Emigrated {
        /// Since when.
        since: CalendarDate,
    },
}

impl Residence {
    /// The household in which the person is registered.
    #[must_use]
    pub const fn household(&self) -> Option<HouseholdId> {
        match self {
            Self::Registered { household, .. } => Some(*household),
            Self::Ended { .. } | Self::Emigrated { .. } => None,
        }
    }

    /// Why the person is registered nowhere any more.
    #[must_use]
    pub const fn ending(&self) -> Option<ResidenceEnding> {
        match self {
            Self::Registered { .. } => None,
            Self::Ended { how, .. } => Some(*how),
            Self::Emigrated { .. } => Some(ResidenceEnding::SettledAbroad),
        }
    }

    /// The day from which this holds.
    #[must_use]
    pub const fn since(&self) -> CalendarDate {
        match self {
            Self::Registered { since, .. }
            | Self::Ended { since, .. }
            | Self::Emigrated { since } => *since,
        }
    }
}

coded! {
    /// Why somebody declares that he is away (Law 68/2020/QH14 Art. 31(1)).
    AbsenceCase {
        /// Whom a court or an investigating agency has left at large under conditions (a).
        Conditions = 1 "CONDITIONS",
        /// Who is under a compulsory measure (b).
        Measure = 2 "MEASURE",
        /// Who may be called to military service, or owes the State another duty (c).
        Duty = 3 "DUTY",
        /// Anybody else who is away for a year (d).
        Other = 4 "OTHER",
        /// Who goes to live elsewhere, for a time or for good, so that the office there registers him.
        Moving = 5 "MOVING",
    }
}

coded! {
    /// What an office has to look at.
    TaskKind {
        /// A temporary residence ends: it is to be renewed, or to be taken off the record.
        StayEnds = 1 "STAY_ENDS",
        /// A declared absence ends.
        AbsenceEnds = 2 "ABSENCE_ENDS",
        /// A household has no head: its members are to name one (Art. 10(2)).
        HeadMissing = 3 "HEAD_MISSING",
        /// Two records may be of one person: the centre is to decide.
        MayBeDuplicate = 4 "MAY_BE_DUPLICATE",
        /// Another area recorded a resident's death.
        DeathRecordedElsewhere = 5 "DEATH_RECORDED_ELSEWHERE",
        /// The forms of a family contradict each other; the record's findings say how.
        FormsDisagree = 6 "FORMS_DISAGREE",
        /// An officer asks to void the record: the centre is to decide.
        VoidRequested = 7 "VOID_REQUESTED",
        /// A death was annulled: the home office is to tell the person to apply for a new card.
        CardStaysRevoked = 8 "CARD_STAYS_REVOKED",
        /// A PIN was replaced: the home office is to tell the person.
        PinReplaced = 9 "PIN_REPLACED",
        /// A reviewer confirmed that another record has the same fingerprints.
        FingerprintDuplicate = 10 "FINGERPRINT_DUPLICATE",
        /// The old ward has not answered a move request in time: its province is to answer.
        MoveUnanswered = 11 "MOVE_UNANSWERED",
        /// A member's head is not found: the home office is to enter the head or correct the form.
        HeadNotFound = 12 "HEAD_NOT_FOUND",
        /// Two records were parted: the home office is to check whose the later entries are.
        EventsToAssign = 20 "EVENTS_TO_ASSIGN",
        /// An officer asks to take back an event or correct its date: another one is to decide.
        RevertRequested = 21 "REVERT_REQUESTED",
        /// A search reached its limit: the home office is to check for what it may have missed.
        TooManyCandidates = 22 "TOO_MANY_CANDIDATES",
        /// An event was taken back after later ones: the home office is to check the record.
        ReversalToCheck = 23 "REVERSAL_TO_CHECK",
    }
}

/// Something that an office has to look at, and by when. It follows from a record, and is over when that says so.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Task {
    /// Whose office: that of these units.
    pub locality: Locality,
    /// The last day of what ends; none: it is to be done now.
    pub day: Option<CalendarDate>,
    /// What.
    pub kind: TaskKind,
}

/// Where somebody lives is personal data.
impl fmt::Debug for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<task {}>", self.kind.label())
    }
}
