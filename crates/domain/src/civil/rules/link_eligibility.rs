//! Checks whether the law allows a relationship between two persons.

use super::death_links::{by_death, died};
use super::kinship::{Kinship, Line, kinship};
use super::naming;
use super::reciprocal_links::at_once;
use crate::civil::link::{Link, LinkEnd, LinkEnding, RelationshipKind, RelationshipRole};
use crate::engine::command::LinkPersons;
use crate::engine::command::provenance::{DocumentKind, SourceDocument};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::view::ViewFault;
use crate::law::{Rule, years_at_most};
use crate::person::version::PersonVersion;
use crate::values::codes::{FindingCode, MaritalStatus, Sex};
use crate::values::date::{BirthDate, CalendarDate};
use crate::values::places::Place;

/// How much older a child may be that a relative adopts.
const RELATIVES_YEARS: u16 = 2;

/// Two persons who are to be linked, with what their law needs.
struct Case<'a> {
    work: &'a Work<'a>,
    command: &'a LinkPersons,
    /// The child or ward; of a marriage either of the two.
    one: &'a PersonVersion,
    other: &'a PersonVersion,
    /// An office decides today, instead of entering what an older or foreign paper says.
    decides: bool,
    broken: Vec<Rule>,
}

/// What is kept with the link although it does not agree with the law of its day.
///
/// # Errors
/// The rules that forbid the link; or, outside, that the state could not be read.
pub(crate) fn judge(
    work: &Work<'_>,
    command: &LinkPersons,
    one: &PersonVersion,
    other: &PersonVersion,
) -> Result<Result<Vec<FindingCode>, Vec<Rule>>, ViewFault> {
    let mut case = Case {
        work,
        command,
        one,
        other,
        decides: decides(work, command),
        broken: Vec::new(),
    };
    case.common();
    if case.broken.is_empty() {
        match command.bond {
            RelationshipKind::Marriage => case.marriage()?,
            RelationshipKind::Parentage => case.parentage()?,
            RelationshipKind::Adoption => case.adoption()?,
            RelationshipKind::Guardianship => case.guardianship(),
        }
    }
    let decides = case.decides;
    let (enters, forbids): (Vec<Rule>, Vec<Rule>) = case
        .broken
        .into_iter()
        .partition(|rule| rule.finding().is_some() && !decides);
    Ok(if forbids.is_empty() {
        Ok(enters.into_iter().filter_map(Rule::finding).collect())
    } else {
        Err(forbids)
    })
}

/// Whether a broken rule is due to one of the two. A rule about the pair is due to both.
pub(crate) fn is_due_to(
    work: &Work<'_>,
    command: &LinkPersons,
    rule: Rule,
    [one, other]: [&PersonVersion; 2],
    is_first: bool,
) -> Result<bool, ViewFault> {
    let case = Case {
        work,
        command,
        one,
        other,
        decides: decides(work, command),
        broken: Vec::new(),
    };
    let (person, partner) = if is_first { (one, other) } else { (other, one) };
    Ok(match rule {
        Rule::MarriageAge => case.is_under(rule, person),
        Rule::OneSpouse => case.is_married(person, partner)?,
        Rule::BothLive if command.bond != RelationshipKind::Parentage => !case.lives(person),
        Rule::BothLive
        | Rule::OneParentOfASex
        | Rule::AdoptedAsChild
        | Rule::OneAdoptiveFamily
        | Rule::Consent
        | Rule::WardNeedsOne
        | Rule::OneGuardian => is_first,
        Rule::ParentIsOlder | Rule::AdoptiveParentAge | Rule::GuardianAge => !is_first,
        _ => true,
    })
}

/// Whether an office decides today, and does not enter what has happened: by a paper of another country, by an older certificate, or by an extract or a court's
/// decision about an earlier day.
fn decides(work: &Work<'_>, command: &LinkPersons) -> bool {
    let (document, today) = (&work.envelope.head.document, work.today());
    let certifies = matches!(
        document.kind,
        DocumentKind::MarriageCertificate | DocumentKind::AuthorityDecision
    );
    let new = document.issued.is_none_or(|issued| issued >= today);
    !command.place.is_abroad() && (command.date == today || certifies && new)
}

/// Whether a paper tells of a day after its own. A judgment does: it takes effect once nobody can appeal any more (Law 52/2014/QH13 Art. 57(1)).
pub(crate) fn is_older(document: &SourceDocument, day: CalendarDate) -> bool {
    document.kind != DocumentKind::CourtDecision
        && document.issued.is_some_and(|issued| issued < day)
}

/// Whether a person was certainly younger on a day than a rule then required.
pub(crate) fn is_under(rule: Rule, person: &PersonVersion, day: CalendarDate) -> bool {
    let age = years_at_most(person.data.birth_date, BirthDate::Full(day));
    rule.on(day)
        .is_some_and(|article| age < article.years_of(person.data.sex))
}

impl Case<'_> {
    /// Notes a rule that is broken, if it was in force.
    fn check(&mut self, rule: Rule, broken: bool) {
        if broken && rule.on(self.command.date).is_some() {
            self.broken.push(rule);
        }
    }

    /// Whether somebody was certainly younger than a rule asks for on the day of the link.
    fn is_under(&self, rule: Rule, person: &PersonVersion) -> bool {
        is_under(rule, person, self.command.date)
    }

    fn lives(&self, person: &PersonVersion) -> bool {
        lived_on(person, self.command.date) && (person.death.is_none() || !self.decides)
    }

    fn common(&mut self) {
        let (one, other, day) = (self.one, self.other, self.command.date);
        let tie = self.command.bond.tie();
        let linked = one.links.iter().any(|link| {
            // What a death has ended is entered once, whatever day a second certificate names.
            let outlived = |end: &LinkEnd| {
                end.how == LinkEnding::Death && !end.date.certainly_before(day.into())
            };
            let held = link.held_on(day) || link.ended.as_ref().is_none_or(outlived);
            held && link.tie == tie && link.person == other.person
        });
        self.check(Rule::LinkedOnce, linked || one.person == other.person);
        // A father can be recognised after his death, or after that of his child (Law 52/2014/QH13 Art. 91 and 92).
        let both = self.lives(one) && self.lives(other);
        self.check(
            Rule::BothLive,
            !both && self.command.bond != RelationshipKind::Parentage,
        );
        let older = is_older(&self.work.envelope.head.document, day);
        self.check(Rule::PaperIsNotOlder, older);
    }

    fn marriage(&mut self) -> Result<(), ViewFault> {
        let (one, other) = (self.one, self.other);
        let (one_sex, other_sex) = (one.data.sex, other.data.sex);
        let known = one_sex != Sex::Unknown && other_sex != Sex::Unknown;
        self.check(Rule::ManAndWoman, one_sex == other_sex || !known);
        if !self.broken.is_empty() {
            // Nothing more need be said of the two.
            return Ok(());
        }
        let young = [one, other].map(|person| self.is_under(Rule::MarriageAge, person));
        self.check(Rule::MarriageAge, young.contains(&true));
        let married = self.is_married(one, other)? || self.is_married(other, one)?;
        self.check(Rule::OneSpouse, married);
        let kin = self.kinship(Feature::FamiliesFromForms)?;
        self.check(Rule::CloseKin, kin.is_by_blood || kin.is_adoptive);
        self.check(Rule::NoInLaws, kin.is_in_law);
        Ok(())
    }

    /// Ancestors without a record count from the feature `by_name` on.
    fn kinship(&self, by_name: Feature) -> Result<Kinship, ViewFault> {
        let line = |person| Line::read(self.work, person, self.work.has(by_name));
        Ok(kinship(&line(self.one)?, &line(self.other)?))
    }

    /// Whether a person was married to somebody else than `other` on that day, by its links, or by what its form says.
    fn is_married(&self, person: &PersonVersion, other: &PersonVersion) -> Result<bool, ViewFault> {
        let new = Link {
            tie: RelationshipRole::Spouse,
            person: other.person,
            pin: other.pin,
            since: self.command.date,
            place: Place::default(),
            recorded: person.version,
            findings: Vec::new(),
            ended: by_death(RelationshipRole::Spouse, person, other, person),
            from_forms: false,
        };
        if person.links.iter().any(|link| at_once(link, &new)) {
            return Ok(true);
        }
        let linked = holds(person, RelationshipRole::Spouse).next().is_some();
        if linked || person.data.marital_status != Some(MaritalStatus::Married) {
            // What the record says follows from a link, which was not at that time.
            return Ok(false);
        }
        match &person.data.spouse {
            Some(spouse) => {
                // The death may be on record although the marriage is not.
                let named = spouse.pin.map(|pin| self.work.person(&pin)).transpose()?;
                let died = named.flatten().as_ref().and_then(died);
                let widowed = died.is_some_and(|date| !date.certainly_after(self.command.date));
                Ok(!widowed && !naming::means(self.work, spouse, other)?)
            }
            None => Ok(self.decides),
        }
    }

    fn parentage(&mut self) -> Result<(), ViewFault> {
        let (child, parent) = (self.one, self.other);
        let unborn = BirthDate::Full(self.command.date).certainly_before(child.data.birth_date);
        self.check(Rule::BothLive, unborn);
        let older = parent.data.birth_date.year() < child.data.birth_date.year();
        self.check(Rule::ParentIsOlder, !older);
        // Of whom the sex is not known could be either of the two.
        // A link from forms gives way; the form's own words are checked below.
        let counts = |it: &&Link| !(it.from_forms && self.work.has(Feature::DerivedFamily));
        let parents = || holds(child, RelationshipRole::Parent).filter(counts);
        let mut another = parents().count() > 1;
        for link in parents() {
            another |= self.work.record(link.person)?.data.sex == parent.data.sex;
        }
        let named = match parent.data.sex {
            Sex::Male => child.data.father.as_ref().map(|named| ("father", named)),
            Sex::Female => child.data.mother.as_ref().map(|named| ("mother", named)),
            Sex::Unknown => None,
        };
        // A parent whom only a household list implies is not on the form.
        let stated = crate::civil::entered::as_entered(child);
        let stated = if parent.data.sex == Sex::Male {
            &stated.father
        } else {
            &stated.mother
        };
        if let Some((field, item)) = named.filter(|_| stated.is_some())
            && self.work.envelope.head.document.kind != DocumentKind::CourtDecision
        {
            // A number with a wrong digit names nobody else.
            let unlinked = child.findings.iter().any(|finding| {
                finding.code == FindingCode::ParentNotLinked && finding.field == field
            });
            let mistyped = unlinked && naming::same_name(self.work, item, parent);
            another |= !mistyped && !naming::means(self.work, item, parent)?;
        }
        self.check(Rule::OneParentOfASex, another);
        Ok(())
    }

    fn adoption(&mut self) -> Result<(), ViewFault> {
        let (child, parent) = (self.one, self.other);
        let (born, day) = (child.data.birth_date, self.command.date);
        let kin = self.kinship(Feature::OneKinship)?;
        self.check(
            Rule::AdoptedByOthers,
            kin.is_immediate || kin.is_grandparent,
        );
        let relative = kin.is_of_parent;
        let age = years_at_most(born, BirthDate::Full(day));
        let spare = if relative { RELATIVES_YEARS } else { 0 };
        let until = Rule::AdoptedAsChild.on(day).map_or(u16::MAX, |article| {
            article.years_of(child.data.sex).saturating_add(spare)
        });
        self.check(Rule::AdoptedAsChild, age >= until);
        let older = years_at_most(parent.data.birth_date, born);
        let least = Rule::AdoptiveParentAge.on(day);
        let least = least.map_or(0, |article| article.years_of(parent.data.sex));
        self.check(Rule::AdoptiveParentAge, !relative && older < least);
        let alone = self.is_alone_or_couple(RelationshipRole::AdoptiveParent);
        self.check(Rule::OneAdoptiveFamily, !alone);
        if self.decides {
            let asked = Rule::Consent.on(day);
            let asked = asked.is_some_and(|article| age >= article.years_of(child.data.sex));
            let consented = self.command.parents_consent && (self.command.child_consents || !asked);
            self.check(Rule::Consent, !consented);
        }
        Ok(())
    }

    fn guardianship(&mut self) {
        let (ward, guardian) = (self.one, self.other);
        let young = self.is_under(Rule::GuardianAge, guardian);
        self.check(Rule::GuardianAge, young);
        let by_court = self.work.envelope.head.document.kind == DocumentKind::CourtDecision;
        let adult = !self.is_under(Rule::WardNeedsOne, ward);
        self.check(Rule::WardNeedsOne, adult && !by_court);
        let alone = self.is_alone_or_couple(RelationshipRole::Guardian);
        self.check(Rule::OneGuardian, !alone);
    }

    /// Whether the child or ward has nobody of that kind yet, or one who was married to the other person then.
    fn is_alone_or_couple(&self, tie: RelationshipRole) -> bool {
        let day = self.command.date;
        // The new link has no end yet, so it also overlaps one that began after its day.
        let ends_later = |link: &Link| {
            self.work.has(Feature::CareByDate)
                && !link.is_void()
                && link.ended.iter().any(|end| end.date.certainly_after(day))
        };
        let links = self.one.links.iter();
        let mut others = links.filter(|link| link.tie == tie && (link.holds() || ends_later(link)));
        match (others.next(), others.next()) {
            (None, _) => true,
            (Some(first), None) => self.other.links.iter().any(|link| {
                link.tie == RelationshipRole::Spouse
                    && link.person == first.person
                    && link.held_on(day)
            }),
            _ => false,
        }
    }
}

fn holds(person: &PersonVersion, tie: RelationshipRole) -> impl Iterator<Item = &Link> {
    person
        .links
        .iter()
        .filter(move |link| link.tie == tie && link.holds())
}

/// Whether somebody had been born by a day and had neither died nor gone missing, as far as dates tell.
fn lived_on(person: &PersonVersion, day: CalendarDate) -> bool {
    let day = BirthDate::Full(day);
    let born = !day.certainly_before(person.data.birth_date);
    let death = person.death.as_ref();
    born && death.is_none_or(|death| !death.date.certainly_before(day))
}
