//! The rules of law for links and residences, and the [`policy`] on who may do what.
//!
//! Each rule has its source and the time in which it is in force.
//!
//! An event is judged by the law of its day. What an office decides today must keep every rule; what a valid older or foreign paper says has happened, and
//! enters with a finding where the law allows that at all.

mod articles;
mod items;
mod job;
mod jurisdiction;
pub mod policy;
mod readers;
mod state;

use crate::values::codes::{FindingCode, coded};
use crate::values::date::{BirthDate, CalendarDate};

pub use articles::{ARTICLES, Article, RECORDS};
pub use items::{ITEM_LISTS, Item, ItemList};
pub use job::Job;
pub(crate) use jurisdiction::Jurisdiction;
pub use readers::offers::cards::offers_on_card;
pub use readers::offers::obstacle::{denial_of_request, obstacle_to_reversal};
pub use readers::offers::{Offer, links_for, offers_on, offers_to, uncorrectable_fields};

coded! {
    /// A rule about persons who are to be linked, or registered somewhere.
    Rule {
        /// A husband and a wife have the age of marriage.
        MarriageAge = 1 "MARRIAGE_AGE",
        /// Nobody has two spouses.
        OneSpouse = 2 "ONE_SPOUSE",
        /// A marriage is between a man and a woman.
        ManAndWoman = 3 "MAN_AND_WOMAN",
        /// Close kin do not marry, nor do adoptive parents and their children.
        CloseKin = 4 "CLOSE_KIN",
        /// A father or mother was born before the child.
        ParentIsOlder = 5 "PARENT_IS_OLDER",
        /// Nobody has two fathers or two mothers by birth.
        OneParentOfASex = 6 "ONE_PARENT_OF_A_SEX",
        /// Who is adopted is a child.
        AdoptedAsChild = 7 "ADOPTED_AS_CHILD",
        /// An adoptive parent is a generation older.
        AdoptiveParentAge = 8 "ADOPTIVE_PARENT_AGE",
        /// A child is adopted by one person, or by a married couple.
        OneAdoptiveFamily = 9 "ONE_ADOPTIVE_FAMILY",
        /// Parents, and a child that is old enough, have consented to the adoption.
        Consent = 10 "CONSENT",
        /// A guardian is of age.
        GuardianAge = 11 "GUARDIAN_AGE",
        /// An adult has a guardian only if a court says so.
        WardNeedsOne = 12 "WARD_NEEDS_ONE",
        /// One guardian, or a married couple.
        OneGuardian = 13 "ONE_GUARDIAN",
        /// Both have been born by then, and neither has died or gone missing.
        BothLive = 14 "BOTH_LIVE",
        /// The two are not linked so already, and are two.
        LinkedOnce = 15 "LINKED_ONCE",
        /// Nothing ends before it has begun.
        EndsAfterBeginning = 16 "ENDS_AFTER_BEGINNING",
        /// No paper tells of a later day than its own.
        PaperIsNotOlder = 17 "PAPER_IS_NOT_OLDER",
        /// Whoever is or was a step-parent or parent-in-law of somebody does not marry that one.
        NoInLaws = 18 "NO_IN_LAWS",
        /// Parents, grandparents, brothers and sisters do not adopt.
        AdoptedByOthers = 19 "ADOPTED_BY_OTHERS",
        /// Who has died or is missing is registered nowhere.
        ResidentsLive = 20 "RESIDENTS_LIVE",
        /// Everybody is named once, and somebody new who joins.
        NamedOnce = 21 "NAMED_ONCE",
        /// A household has a bound.
        HouseholdSize = 22 "HOUSEHOLD_SIZE",
        /// The head is of age, unless nobody is.
        HeadIsOfAge = 23 "HEAD_IS_OF_AGE",
        /// Whoever chooses a head names all members.
        EverybodyNamed = 24 "EVERYBODY_NAMED",
        /// Nobody joins a household without a head.
        HeadIsThere = 25 "HEAD_IS_THERE",
        /// Owner, head and parents have consented.
        ResidenceConsent = 26 "RESIDENCE_CONSENT",
        /// A residence is at a known place in the country.
        InVietNam = 27 "IN_VIET_NAM",
        /// A temporary residence lasts from 30 days to two years.
        StayLength = 28 "STAY_LENGTH",
        /// A temporary residence is in another commune than the permanent one.
        StayElsewhere = 29 "STAY_ELSEWHERE",
        /// An absence is declared from a length on.
        AbsenceLength = 30 "ABSENCE_LENGTH",
        /// A stay of which an office is told is shorter than a temporary residence.
        NoticeLength = 31 "NOTICE_LENGTH",
        /// Whoever has said where he is stays on record where he lives.
        AwayUnsaid = 32 "AWAY_UNSAID",
        /// Who is a citizen has not lost the nationality.
        NoCitizen = 33 "NO_CITIZEN",
        /// A record holds a bounded number of temporary residences.
        StayCount = 34 "STAY_COUNT",
        /// An office gives a household no number that another one there has.
        NumberIsFree = 40 "NUMBER_IS_FREE",
    }
}

impl Rule {
    /// The provision that holds the rule on a day; none where no law did.
    #[must_use]
    pub fn on(self, day: CalendarDate) -> Option<&'static Article> {
        let day = (day.year(), day.month(), day.day());
        ARTICLES.iter().find(|article| {
            article.rule == self
                && article.from <= day
                && article.until.is_none_or(|until| day < until)
        })
    }

    /// What is found where an older or foreign paper breaks the rule; none where nothing may be entered that does.
    #[must_use]
    pub const fn finding(self) -> Option<FindingCode> {
        match self {
            Self::MarriageAge => Some(FindingCode::MarriedUnderAge),
            Self::OneSpouse => Some(FindingCode::SecondSpouse),
            Self::CloseKin | Self::NoInLaws => Some(FindingCode::MarriedCloseKin),
            Self::AdoptedAsChild => Some(FindingCode::AdoptedOverAge),
            Self::AdoptiveParentAge => Some(FindingCode::AdoptiveParentTooYoung),
            _ => None,
        }
    }

    /// Whether it is about where somebody lives, and not about a link to another person.
    #[must_use]
    pub const fn is_of_residence(self) -> bool {
        matches!(
            self,
            Self::ResidentsLive
                | Self::NamedOnce
                | Self::HouseholdSize
                | Self::HeadIsOfAge
                | Self::EverybodyNamed
                | Self::HeadIsThere
                | Self::NumberIsFree
                | Self::ResidenceConsent
                | Self::InVietNam
                | Self::StayLength
                | Self::StayElsewhere
                | Self::StayCount
                | Self::AbsenceLength
                | Self::NoticeLength
                | Self::AwayUnsaid
                | Self::NoCitizen
        )
    }

    /// Words for an answer.
    #[must_use]
    pub const fn words(self) -> &'static str {
        match self {
            Self::MarriageAge => "the minimum age for marriage is 20 for men and 18 for women",
            Self::OneSpouse => "a person cannot have two spouses",
            Self::ManAndWoman => "a marriage is between a man and a woman",
            Self::CloseKin => {
                "relatives within three generations cannot marry, nor can adoptive parents and their children"
            }
            Self::ParentIsOlder => "a parent must be born before the child",
            Self::OneParentOfASex => {
                "another father or mother is on record: a court decision is required, and a linked parentage must be ended first"
            }
            Self::AdoptedAsChild => {
                "an adopted child must be under 16 years of age, or under 18 if a step-parent, uncle or aunt adopts"
            }
            Self::AdoptiveParentAge => {
                "an adoptive parent must be at least 20 years older, unless it is a step-parent, uncle or aunt"
            }
            Self::OneAdoptiveFamily => "a child is adopted by one person or by a married couple",
            Self::Consent => {
                "the parents must have consented to an adoption, and the child from 9 years of age on"
            }
            Self::GuardianAge => "a guardian must be at least 18 years of age",
            Self::WardNeedsOne => {
                "guardianship of a person aged 18 or over requires a court decision"
            }
            Self::OneGuardian => "a ward has one guardian, or a married couple",
            Self::BothLive => {
                "both must have been born by then, and neither have died or gone missing"
            }
            Self::LinkedOnce => {
                "they must be two different persons who do not already have this relationship"
            }
            Self::EndsAfterBeginning => "it began after that date",
            Self::PaperIsNotOlder => "the document was issued before that day",
            Self::NoInLaws => {
                "a person cannot marry a current or former step-parent, step-child, parent-in-law or child-in-law"
            }
            Self::AdoptedByOthers => {
                "a child cannot be adopted by a parent, grandparent or sibling"
            }
            Self::ResidentsLive => "a dead or missing person cannot have a registered residence",
            Self::NamedOnce => {
                "each person must be listed once, and a person joining a household must not already be a member"
            }
            Self::HouseholdSize => {
                "a household has at most 50 members: a larger one is registered as several"
            }
            Self::HeadIsOfAge => {
                "the head of a household must be at least 18 years of age, unless no member is"
            }
            Self::EverybodyNamed => "a change of head must list exactly the household's members",
            Self::HeadIsThere => "the household has no head: its members must appoint one first",
            Self::NumberIsFree => {
                "another household in the ward has this number, so give a different one: only a number below 1,000 may repeat, at another address"
            }
            Self::ResidenceConsent => {
                "consent is required from the owner, the head of the household being joined or left, and the parents of a child living apart from them"
            }
            Self::InVietNam => "a residence must be at a known place in Viet Nam",
            Self::StayLength => {
                "a temporary residence lasts at least 30 days, and at most two years before it is renewed"
            }
            Self::StayElsewhere => {
                "a temporary residence must be in a different commune from the permanent one"
            }
            Self::StayCount => {
                "a person has at most 6 temporary residences on record: end one of them first"
            }
            Self::AbsenceLength => {
                "a declared absence must last at least 12 months, or 3 months for a person liable for duty; there is no minimum for a move"
            }
            Self::NoticeLength => {
                "a stay of 30 days or more is registered as a temporary residence"
            }
            Self::AwayUnsaid => {
                "a person who declared the absence, or is registered elsewhere for that period, cannot be deregistered"
            }
            Self::NoCitizen => {
                "the person is recorded as a citizen: record the loss of nationality first"
            }
        }
    }
}

/// An event that is held to the law of its day.
pub(crate) struct Held {
    day: CalendarDate,
    /// What it breaks, in the order in which that was found.
    pub(crate) broken: Vec<Rule>,
}

impl Held {
    /// Held to nothing yet.
    pub(crate) const fn on(day: CalendarDate) -> Self {
        Self {
            day,
            broken: Vec::new(),
        }
    }

    /// The day.
    pub(crate) const fn day(&self) -> CalendarDate {
        self.day
    }

    /// Notes the rule if it is in force then and not kept.
    pub(crate) fn to(&mut self, rule: Rule, kept: bool) {
        if !kept && rule.on(self.day).is_some() {
            self.broken.push(rule);
        }
    }
}

/// All words for an answer about several rules.
#[must_use]
pub fn told(rules: &[Rule]) -> String {
    let words: Vec<&str> = rules.iter().map(|rule| rule.words()).collect();
    words.join("; ")
}

/// The most years that can lie between two dates: whole years where both days are known.
#[must_use]
pub fn years_at_most(from: BirthDate, to: BirthDate) -> u16 {
    let years = to.year().saturating_sub(from.year());
    match (from, to) {
        (BirthDate::Full(from), BirthDate::Full(to))
            if (to.month(), to.day()) < (from.month(), from.day()) =>
        {
            years.saturating_sub(1)
        }
        _ => years,
    }
}
