//! Every provision that holds a rule, with the time in which it is in force.

use super::Rule;
use crate::values::codes::Sex;

/// A provision that holds a rule for a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Article {
    /// The rule.
    pub rule: Rule,
    /// Where it stands.
    pub source: &'static str,
    /// First day in force: year, month, day.
    pub from: (u16, u8, u8),
    /// First day no longer in force; none while it is.
    pub until: Option<(u16, u8, u8)>,
    /// Years that it names, for men and for women; zero where it names none.
    pub years: (u16, u16),
}

const fn article(
    rule: Rule,
    source: &'static str,
    from: (u16, u8, u8),
    until: Option<(u16, u8, u8)>,
    years: (u16, u16),
) -> Article {
    Article {
        rule,
        source,
        from,
        until,
        years,
    }
}

/// The law of 1986 was the first for the whole country. What is older is held to no rule, but that a second spouse is found.
const LAW_OF_1986: (u16, u8, u8) = (1987, 1, 3);
const LAW_OF_2000: (u16, u8, u8) = (2001, 1, 1);
const LAW_OF_2014: (u16, u8, u8) = (2015, 1, 1);
const LAW_ON_ADOPTION: (u16, u8, u8) = (2011, 1, 1);
const CIVIL_CODE_OF_2015: (u16, u8, u8) = (2017, 1, 1);
const LAW_ON_RESIDENCE: (u16, u8, u8) = (2021, 7, 1);

/// The source of what no law need say.
pub const RECORDS: &str = "the records themselves";

/// Every provision, in the order of the rules.
pub const ARTICLES: &[Article] = &[
    // Until 2014 whoever had entered the 20th year, as a woman the 18th, could marry (Resolution 02/2000/NQ-HDTP, 1).
    article(
        Rule::MarriageAge,
        "Law on Marriage and Family 1986 Art. 5",
        LAW_OF_1986,
        Some(LAW_OF_2000),
        (19, 17),
    ),
    article(
        Rule::MarriageAge,
        "Law 22/2000/QH10 Art. 9(1)",
        LAW_OF_2000,
        Some(LAW_OF_2014),
        (19, 17),
    ),
    article(
        Rule::MarriageAge,
        "Law 52/2014/QH13 Art. 8(1)",
        LAW_OF_2014,
        None,
        (20, 18),
    ),
    article(
        Rule::OneSpouse,
        RECORDS,
        (0, 0, 0),
        Some(LAW_OF_1986),
        (0, 0),
    ),
    article(
        Rule::OneSpouse,
        "Law on Marriage and Family 1986 Art. 7",
        LAW_OF_1986,
        Some(LAW_OF_2000),
        (0, 0),
    ),
    article(
        Rule::OneSpouse,
        "Law 22/2000/QH10 Art. 10(1)",
        LAW_OF_2000,
        Some(LAW_OF_2014),
        (0, 0),
    ),
    article(
        Rule::OneSpouse,
        "Law 52/2014/QH13 Art. 5(2)(c)",
        LAW_OF_2014,
        None,
        (0, 0),
    ),
    article(
        Rule::ManAndWoman,
        "Law 52/2014/QH13 Art. 8(2)",
        (0, 0, 0),
        None,
        (0, 0),
    ),
    article(
        Rule::CloseKin,
        "Law on Marriage and Family 1986 Art. 7",
        LAW_OF_1986,
        Some(LAW_OF_2000),
        (0, 0),
    ),
    article(
        Rule::CloseKin,
        "Law 22/2000/QH10 Art. 10(3) and (4)",
        LAW_OF_2000,
        Some(LAW_OF_2014),
        (0, 0),
    ),
    article(
        Rule::CloseKin,
        "Law 52/2014/QH13 Art. 5(2)(d)",
        LAW_OF_2014,
        None,
        (0, 0),
    ),
    article(Rule::ParentIsOlder, RECORDS, (0, 0, 0), None, (0, 0)),
    article(
        Rule::OneParentOfASex,
        "Law 52/2014/QH13 Art. 88 and 101",
        (0, 0, 0),
        None,
        (0, 0),
    ),
    article(
        Rule::AdoptedAsChild,
        "Law 52/2010/QH12 Art. 8(1) and (2)",
        LAW_ON_ADOPTION,
        None,
        (16, 16),
    ),
    article(
        Rule::AdoptiveParentAge,
        "Law 52/2010/QH12 Art. 14(1)(b)",
        LAW_ON_ADOPTION,
        None,
        (20, 20),
    ),
    article(
        Rule::OneAdoptiveFamily,
        "Law 52/2010/QH12 Art. 8(3)",
        (0, 0, 0),
        None,
        (0, 0),
    ),
    article(
        Rule::Consent,
        "Law 52/2010/QH12 Art. 21(1)",
        LAW_ON_ADOPTION,
        None,
        (9, 9),
    ),
    article(
        Rule::GuardianAge,
        "Civil Code 2015 Art. 49(1)",
        CIVIL_CODE_OF_2015,
        None,
        (18, 18),
    ),
    article(
        Rule::WardNeedsOne,
        "Civil Code 2015 Art. 47(1)",
        CIVIL_CODE_OF_2015,
        None,
        (18, 18),
    ),
    article(
        Rule::OneGuardian,
        "Civil Code 2015 Art. 47(2)",
        CIVIL_CODE_OF_2015,
        None,
        (0, 0),
    ),
    article(Rule::BothLive, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::LinkedOnce, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::EndsAfterBeginning, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::PaperIsNotOlder, RECORDS, (0, 0, 0), None, (0, 0)),
    article(
        Rule::NoInLaws,
        "Law 22/2000/QH10 Art. 10(4)",
        LAW_OF_2000,
        Some(LAW_OF_2014),
        (0, 0),
    ),
    article(
        Rule::NoInLaws,
        "Law 52/2014/QH13 Art. 5(2)(d)",
        LAW_OF_2014,
        None,
        (0, 0),
    ),
    article(
        Rule::AdoptedByOthers,
        "Law 52/2010/QH12 Art. 13(6)",
        LAW_ON_ADOPTION,
        None,
        (0, 0),
    ),
    article(Rule::ResidentsLive, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::NamedOnce, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::HouseholdSize, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::StayCount, RECORDS, (0, 0, 0), None, (0, 0)),
    article(
        Rule::HeadIsOfAge,
        "Law 68/2020/QH14 Art. 10(2)",
        LAW_ON_RESIDENCE,
        None,
        (18, 18),
    ),
    article(Rule::EverybodyNamed, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::HeadIsThere, RECORDS, (0, 0, 0), None, (0, 0)),
    article(Rule::NumberIsFree, RECORDS, (0, 0, 0), None, (0, 0)),
    article(
        Rule::ResidenceConsent,
        "Law 68/2020/QH14 Art. 12(2), 20(2) and 25(1)",
        LAW_ON_RESIDENCE,
        None,
        (18, 18),
    ),
    article(Rule::InVietNam, RECORDS, (0, 0, 0), None, (0, 0)),
    article(
        Rule::StayLength,
        "Law 68/2020/QH14 Art. 27(1) and (2)",
        LAW_ON_RESIDENCE,
        None,
        (0, 0),
    ),
    article(
        Rule::StayElsewhere,
        "Law 68/2020/QH14 Art. 27(1)",
        LAW_ON_RESIDENCE,
        None,
        (0, 0),
    ),
    article(
        Rule::AbsenceLength,
        "Law 68/2020/QH14 Art. 31(1)",
        LAW_ON_RESIDENCE,
        None,
        (0, 0),
    ),
    article(
        Rule::NoticeLength,
        "Law 68/2020/QH14 Art. 2(6) and 30(1)",
        LAW_ON_RESIDENCE,
        None,
        (0, 0),
    ),
    article(
        Rule::AwayUnsaid,
        "Law 68/2020/QH14 Art. 24(1)(d)",
        LAW_ON_RESIDENCE,
        None,
        (0, 0),
    ),
    article(
        Rule::NoCitizen,
        "Law 68/2020/QH14 Art. 24(1)(dd)",
        LAW_ON_RESIDENCE,
        None,
        (0, 0),
    ),
];

impl Article {
    /// The years that it names for somebody of that sex.
    #[must_use]
    pub const fn years_of(&self, sex: Sex) -> u16 {
        match sex {
            Sex::Male => self.years.0,
            Sex::Female => self.years.1,
            // No article names a third age: the higher one keeps both.
            Sex::Unknown if self.years.0 > self.years.1 => self.years.0,
            Sex::Unknown => self.years.1,
        }
    }
}
