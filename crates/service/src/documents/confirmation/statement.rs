//! Builds what a confirmation states from the registry.

use banyan_document::words::{UNCONFIRMED, UNDER_REVIEW};
use banyan_domain::engine::Feature;
use banyan_domain::person::{Reading, read, read_for_document};
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::{
    BirthDate, CalendarDate, PersonField, PersonId, PersonVersion, Residence, Sex, View as _,
    ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::json::{date, word};
use banyan_wire::person::{birth_date_to_wire, date_to_wire, pin_to_wire};
use banyan_wire::v1::{DocumentFact, IssuedDocument, ResidenceStatement, StatedMember};
use prost::Message as _;

use crate::units::places::Places;

pub(crate) const KIND: &str = "residence";
const VALID_DAYS: u16 = 30;
/// The fields of the person's record that a statement gives.
const OWN_FIELDS: [PersonField; 4] = [
    PersonField::Name,
    PersonField::BirthDate,
    PersonField::PermanentResidence,
    PersonField::TemporaryResidence,
];
/// The fields of a member's record on which their line rests.
const MEMBER_FIELDS: [PersonField; 3] = [
    PersonField::Name,
    PersonField::BirthDate,
    PersonField::Household,
];

/// The last day on which a confirmation is valid.
pub(super) fn expiry(issued: CalendarDate) -> CalendarDate {
    issued.days_later(VALID_DAYS)
}

/// Makes a document a confirmation issued on that day.
pub(crate) fn dated(document: IssuedDocument, issued: CalendarDate) -> IssuedDocument {
    IssuedDocument {
        kind: KIND.into(),
        issued: issued.to_string(),
        expires: expiry(issued).to_string(),
        ..document
    }
}

/// The facts that print one member.
pub(crate) fn member(member: &StatedMember) -> impl Iterator<Item = DocumentFact> {
    let relation = word(member.relation().as_str_name(), "RELATION_");
    let facts = [
        (format!("member.{relation}"), member.name.clone()),
        ("member_relation".into(), member.relation_text.clone()),
        ("member_mark".into(), member.mark.clone()),
    ];
    let facts = facts.into_iter().filter(|(_, value)| !value.is_empty());
    facts.map(|(name, value)| DocumentFact { name, value })
}

/// What a statement knows of a member beyond its content.
#[derive(Clone)]
pub(crate) struct Member {
    person: PersonId,
    relation_text: String,
    pub(crate) born: BirthDate,
    pub(crate) sex: Sex,
    pub(crate) pin: String,
}

#[derive(Clone)]
pub(crate) struct Statement {
    pub(crate) content: ResidenceStatement,
    /// The persons it names, for the access record.
    pub(crate) persons: Vec<PersonId>,
    /// In the order of the content's members.
    pub(crate) members: Vec<Member>,
    /// Only forms say that the person belongs to the household.
    is_household_stated: bool,
}

impl Statement {
    /// Returns `None` unless the person is alive, is not deleted and has a residence `today`.
    pub(crate) fn of(
        view: &ReadView,
        person: &PersonVersion,
        issued: CalendarDate,
        today: CalendarDate,
    ) -> Result<Option<Self>, ViewFault> {
        let reading = read_for_document(view, person, today)?;
        let mut statement = Self::of_reading(view, person, &reading, issued)?;
        if let Some(statement) = &mut statement
            && Feature::DocumentMarks.is_on(view.features()?)
        {
            statement.mark(view, &reading, today)?;
        }
        Ok(statement)
    }

    /// As [`Self::of`], with today's reading of the record, and without [marks](Self::mark).
    pub(crate) fn of_reading(
        view: &ReadView,
        person: &PersonVersion,
        facts: &Reading,
        issued: CalendarDate,
    ) -> Result<Option<Self>, ViewFault> {
        let (data, units) = (&person.data, view.units()?.on(issued));
        let permanent = facts.registered_home();
        let temporary = facts.record.data.temporary_residence.as_ref();
        let temporary = temporary.map(|stay| stay.place());
        let is_closed = person.is_closed() || view.is_withdrawn(person)?;
        if person.death.is_some() || is_closed || permanent.or(temporary).is_none() {
            return Ok(None);
        }
        let household = match person.residence {
            Some(Residence::Registered { household, .. }) => view.household(household)?,
            _ => None,
        };
        let (mut members, mut persons) = (Vec::new(), vec![person.person]);
        let mut details = Vec::new();
        for member in household.iter().flat_map(|household| household.living()) {
            if let Some(record) = view.version(member.person)? {
                members.push(StatedMember {
                    name: record.data.name.full(),
                    relation: member.to_head.relation().code(),
                    ..Default::default()
                });
                let words = member.to_head.words();
                details.push(Member {
                    person: member.person,
                    relation_text: words.map_or("", |it| it.as_str()).into(),
                    born: record.data.birth_date,
                    sex: record.data.sex,
                    pin: pin_to_wire(record.pin.as_ref()),
                });
            }
            if member.person != person.person {
                persons.push(member.person);
            }
        }
        // The stored record leads with its last stay, which may not be the one in force.
        let places = Places::of(view, units, &facts.record);
        let content = ResidenceStatement {
            pin: pin_to_wire(person.pin.as_ref()),
            name: data.name.full(),
            birth_date: Some(birth_date_to_wire(data.birth_date)),
            permanent_residence: permanent
                .map(|_| places.stated(PersonField::PermanentResidence))
                .transpose()?
                .unwrap_or_default(),
            temporary_residence: temporary
                .map(|_| places.stated(PersonField::TemporaryResidence))
                .transpose()?
                .unwrap_or_default(),
            members,
            issued: Some(date_to_wire(issued)),
            expires: Some(date_to_wire(expiry(issued))),
            ..Default::default()
        };
        Ok(Some(Self {
            content,
            persons,
            members: details,
            is_household_stated: person.has_residence_from_form(),
        }))
    }

    /// Adds the relations as they were entered, and marks what the registry does not vouch for.
    pub(crate) fn mark(
        &mut self,
        view: &ReadView,
        reading: &Reading,
        today: CalendarDate,
    ) -> Result<(), ViewFault> {
        let content = &mut self.content;
        for field in OWN_FIELDS {
            let name = field.info().name;
            content
                .under_review
                .extend(reading.doubts(name).then(|| name.to_owned()));
            content
                .unconfirmed
                .extend(reading.is_inferred(field).then(|| name.to_owned()));
        }
        for (stated, member) in content.members.iter_mut().zip(&self.members) {
            stated.relation_text.clone_from(&member.relation_text);
            let Some(record) = view.version(member.person)? else {
                continue;
            };
            let theirs = read(view, &record, today)?;
            if MEMBER_FIELDS.iter().any(|it| theirs.doubts(it.info().name)) {
                stated.mark = UNDER_REVIEW.into();
            } else if MEMBER_FIELDS.iter().any(|it| theirs.is_inferred(*it)) {
                stated.mark = UNCONFIRMED.into();
            }
        }
        Ok(())
    }

    /// The statement as it was issued below feature level 5.
    pub(super) fn unmarked(mut self) -> Self {
        self.content.under_review.clear();
        self.content.unconfirmed.clear();
        for member in &mut self.content.members {
            member.relation_text.clear();
            member.mark.clear();
        }
        self
    }

    /// The statement as it read before forms put the person into a household, if they did.
    pub(super) fn without_household(mut self) -> Option<Self> {
        self.content.members.clear();
        self.members.clear();
        self.persons.truncate(1);
        self.is_household_stated.then_some(self)
    }

    pub(crate) fn facts(&self) -> Vec<DocumentFact> {
        let it = &self.content;
        let facts = [
            ("name", it.name.clone()),
            ("pin", it.pin.clone()),
            ("birth_date", date(&it.birth_date.unwrap_or_default())),
            ("permanent_residence", it.permanent_residence.clone()),
            ("temporary_residence", it.temporary_residence.clone()),
            (UNDER_REVIEW, it.under_review.join(" ")),
            (UNCONFIRMED, it.unconfirmed.join(" ")),
        ];
        let facts = facts.map(|(name, value)| DocumentFact {
            name: name.into(),
            value,
        });
        facts
            .into_iter()
            .filter(|it| !it.value.is_empty())
            .chain(it.members.iter().flat_map(member))
            .collect()
    }

    pub(super) fn hash(&self) -> [u8; 32] {
        blake3::hash(&self.content.encode_to_vec()).into()
    }
}
