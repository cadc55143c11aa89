//! Gathers what a document states from the registry.
//!
//! Verification gathers the facts again, so a change to how a value is written here outdates the
//! documents in use. Wording belongs in `banyan_document::words`.

mod marks;

use std::collections::BTreeMap;

use banyan_document::words::{UNCONFIRMED, UNDER_REVIEW};
use banyan_document::{Kind, Subject};
use banyan_domain::cards::{CardGround, CardView as _};
use banyan_domain::engine::Feature;
use banyan_domain::mistakes::right_document;
use banyan_domain::person::{DoubtCause, Reading, read, read_for_document};
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::units::PlaceOf;
use banyan_domain::{
    AreaCode, CalendarDate, CommandName, Ethnicity, FieldValue, LifeStatus, Link, LinkEnd,
    LinkEnding, MaritalStatus, PersonData, PersonField, PersonId, PersonVersion, Provenance,
    RelationshipRole, Religion, Section, UnitsOn, VersionNumber, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1::{DocumentFact, Relation};

use super::marriage;
use super::refusal::Refusal;
use crate::documents::confirmation::statement::{self, Statement};
use crate::units::places::{self, Places};

/// How long an office may print the extract of an event that it registered for a non-resident.
const REGISTRAR_DAYS: u16 = 30;

#[derive(Clone, Default)]
pub(super) struct Stated {
    pub(super) facts: Vec<DocumentFact>,
    /// Others whose records were read for it.
    pub(super) named: Vec<PersonId>,
    /// An area that may issue the document wherever the person lives.
    pub(super) handled_in: Option<AreaCode>,
    /// See [`Claims::has_marks`](banyan_document::Claims::has_marks).
    pub(super) has_marks: bool,
    /// The facts about a spouse without a record, which releases up to 0.4.0 left out.
    pub(super) added: Vec<&'static str>,
}

enum Stop {
    Refused(Refusal),
    Fault(ViewFault),
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<ViewFault> for Stop {
    fn from(fault: ViewFault) -> Self {
        Self::Fault(fault)
    }
}

struct Gatherer<'a> {
    view: &'a ReadView,
    kind: &'a Kind,
    person: &'a PersonVersion,
    reading: &'a Reading,
    units: UnitsOn<'a>,
    issued: CalendarDate,
    today: CalendarDate,
    /// What left the person unmarried, if the document may say so.
    marriage_end: Option<&'a LinkEnd>,
    values: BTreeMap<&'static str, String>,
    marks: marks::Marks,
    stated: Stated,
}

/// The facts that hold `today`, with units named as on the day of issue.
pub(super) fn gather(
    view: &ReadView,
    kind: &Kind,
    person: &PersonVersion,
    issued: CalendarDate,
    today: CalendarDate,
    has_marks: bool,
) -> Result<Result<Stated, Refusal>, ViewFault> {
    let reading = &match has_marks {
        true => read_for_document(view, person, today)?,
        false => read(view, person, today)?,
    };
    let marriage_end = match has_marks {
        true => reading.stated_marriage_end(view)?,
        false => reading.marriage_end.as_ref(),
    };
    match (Gatherer {
        view,
        kind,
        person,
        reading,
        units: view.units()?.on(issued),
        issued,
        today,
        marriage_end,
        values: BTreeMap::new(),
        marks: Vec::new(),
        stated: Stated {
            has_marks,
            ..Stated::default()
        },
    })
    .run()
    {
        Ok(stated) => Ok(Ok(stated)),
        Err(Stop::Refused(refusal)) => Ok(Err(refusal)),
        Err(Stop::Fault(fault)) => Err(fault),
    }
}

fn require(holds: bool, refusal: Refusal) -> Result<(), Refusal> {
    holds.then_some(()).ok_or(refusal)
}

fn nationalities(data: &PersonData) -> String {
    Vec::from_iter(data.nationalities.codes().iter().map(|it| it.as_str())).join(" ")
}

impl Gatherer<'_> {
    fn run(mut self) -> Result<Stated, Stop> {
        let (person, subject) = (self.person, self.kind.subject);
        let lacks = |cause| !self.reading.has_doubt(cause);
        let is_extract = matches!(subject, Subject::Birth | Subject::Death | Subject::Marriage);
        require(!person.is_closed() && !person.is_test(), Refusal::CLOSED)?;
        require(!self.view.is_withdrawn(person)?, Refusal::CLOSED)?;
        require(lacks(DoubtCause::VoidRequested), Refusal::VOID_REQUESTED)?;
        require(lacks(DoubtCause::Unidentified), Refusal::UNIDENTIFIED)?;
        require(is_extract || person.death.is_none(), Refusal::NOT_LIVING)?;
        self.record()?;
        match subject {
            Subject::Pin => require(!person.awaits_number(), Refusal::NO_PIN)?,
            Subject::Birth => self.birth()?,
            Subject::Death => self.death()?,
            Subject::Marriage => self.marriage()?,
            Subject::MaritalStatus => self.marital_status()?,
            Subject::Residence => self.residence()?,
            Subject::CardApplication => self.application()?,
            Subject::Intake => return Err(Refusal::NO_APPLICATION.into()),
        }
        if self.stated.has_marks {
            self.require_subject()?;
        }
        // A node of an earlier release would find a document with these facts outdated.
        if Feature::DocumentDetails.is_on(self.view.features()?) {
            self.details()?;
        } else {
            self.stated
                .facts
                .retain(|it| !it.name.starts_with("member_"));
        }
        self.mark();
        let facts = self.kind.facts().filter_map(|(name, is_optional)| {
            let (value, name) = (self.values.remove(name).unwrap_or_default(), name.into());
            (!is_optional || !value.is_empty()).then_some(DocumentFact { name, value })
        });
        // Household members, if any, are there already.
        self.stated.facts.splice(..0, facts);
        Ok(self.stated)
    }

    fn set(&mut self, name: &'static str, value: impl ToString) {
        self.values.insert(name, value.to_string());
    }

    fn place(&self, of: PlaceOf) -> Result<String, ViewFault> {
        Places::of(self.view, self.units, self.person).certified(of)
    }

    fn states(&self, name: &str) -> bool {
        self.kind.facts().any(|it| it.0 == name)
    }

    fn record(&mut self) -> Result<(), ViewFault> {
        let person = self.person;
        let data = &self.reading.record.data;
        self.values.extend([
            ("name", data.name.full()),
            ("pin", pin_to_wire(person.pin.as_ref())),
            ("birth_date", data.birth_date.to_string()),
            ("sex", data.sex.label().to_lowercase()),
            ("nationalities", nationalities(data)),
            (
                "ethnicity",
                data.ethnicity.map(Ethnicity::text).unwrap_or_default(),
            ),
            (
                "religion",
                data.religion.map(Religion::text).unwrap_or_default(),
            ),
            (
                "blood_group",
                data.blood_group.map_or("", |it| it.label()).into(),
            ),
            (
                "marital_status",
                data.marital_status
                    .map_or("", |it| it.label())
                    .to_lowercase(),
            ),
            (
                "birth_place",
                self.place(PlaceOf::Field(PersonField::BirthPlace))?,
            ),
            (
                "birth_registration_place",
                self.place(PlaceOf::Field(PersonField::BirthRegistrationPlace))?,
            ),
            (
                "native_place",
                self.place(PlaceOf::Field(PersonField::NativePlace))?,
            ),
        ]);
        // Documents without marks were issued below feature level 5, with the stored address.
        let is_derived =
            self.stated.has_marks && Feature::CurrentAddress.is_on(self.view.features()?);
        let source = if is_derived {
            &self.reading.record
        } else {
            person
        };
        let current = Places::of(self.view, self.units, source)
            .certified(PlaceOf::Field(PersonField::CurrentResidence))?;
        if is_derived && !current.is_empty() && self.reading.doubts("current_residence") {
            self.marks.push(("current_residence", UNDER_REVIEW));
        }
        self.set("current_residence", current);
        if self.reading.registered_home().is_some() {
            self.set(
                "permanent_residence",
                self.place(PlaceOf::Field(PersonField::PermanentResidence))?,
            );
        }
        if person.death.is_some() {
            self.set("life_status", person.life_status().label().to_lowercase());
        }
        // Such a person is neither divorced nor widowed.
        if self
            .marriage_end
            .iter()
            .any(|it| it.how == LinkEnding::Remarriage)
        {
            self.set("marital_status", "marriage_ended");
        }
        for info in Section::Family.fields() {
            if let FieldValue::Relative(Some(named)) = data.value(info.field)
                && self.states(info.name)
                && !self.omits(info.field)
            {
                self.set(info.name, named.name.full());
                let linked = self.reading.linked(info.field);
                self.stated.named.extend(linked.map(|it| it.person));
            }
        }
        // A node of an earlier release would find a notice without this name outdated.
        if let Some(former) = &self.reading.former_representative
            && !Feature::DocumentMarks.is_on(self.view.features()?)
        {
            self.set("legal_representative", former.name.full());
        }
        Ok(())
    }

    /// Adds what identifies the parents, the term of a stay, and how a marriage ended.
    fn details(&mut self) -> Result<(), ViewFault> {
        let (reading, data) = (self.reading, &self.reading.record.data);
        for (field, named, [born, pin]) in [
            (
                PersonField::Father,
                &data.father,
                ["father_birth_date", "father_pin"],
            ),
            (
                PersonField::Mother,
                &data.mother,
                ["mother_birth_date", "mother_pin"],
            ),
        ] {
            if self.omits(field) {
                continue;
            }
            if let Some(parent) = reading.linked(field) {
                self.mark_relative(parent, &[(born, PersonField::BirthDate)])?;
                self.set(born, parent.data.birth_date);
                self.set(pin, pin_to_wire(parent.pin.as_ref()));
            } else if reading.relatives.iter().all(|it| it.field != field) {
                // A number that leads to an unlinked record may be a stranger's.
                self.set(
                    pin,
                    pin_to_wire(named.as_ref().and_then(|it| it.pin.as_ref())),
                );
            }
        }
        if let Some(stay) = &data.temporary_residence {
            let term = [
                ("temporary_from_date", stay.from()),
                ("temporary_until_date", stay.until()),
            ];
            let known = term
                .into_iter()
                .filter_map(|(name, day)| Some((name, day?.to_string())));
            self.values.extend(known);
        }
        match self.marriage_end.map(|it| it.how) {
            _ if self.kind.subject != Subject::Pin => {}
            _ if data.marital_status != Some(MaritalStatus::DivorcedOrWidowed) => {}
            Some(LinkEnding::Death) => self.set("marital_status", "widowed"),
            Some(LinkEnding::Divorce) => self.set("marital_status", "divorced"),
            _ => {}
        }
        Ok(())
    }

    fn source(&mut self, from: &Provenance) -> Result<(), ViewFault> {
        // A merge copies an event into this record; its decision is not the event's source.
        if matches!(
            from.command,
            CommandName::MergeRecords | CommandName::PartRecords
        ) {
            return Ok(());
        }
        let document = right_document(self.view, self.person, from)?;
        let recorded = CalendarDate::in_viet_nam(from.time);
        self.set("source", document.kind.label().to_lowercase());
        self.set("source_number", document.number.as_str());
        self.set("recorded_date", recorded);
        if from.command != CommandName::RegisterPerson
            && self.today <= recorded.days_later(REGISTRAR_DAYS)
        {
            self.stated.handled_in = from.actor.role.area();
        }
        Ok(())
    }

    fn source_in(&mut self, version: VersionNumber) -> Result<(), ViewFault> {
        if let Some(version) = self.view.version_at(self.person.person, version)? {
            self.source(&version.provenance)?;
        }
        Ok(())
    }

    fn adoptive_parents(&mut self) -> Result<(), ViewFault> {
        let (links, mut names) = (self.person.links.iter(), Vec::new());
        for link in links.filter(|it| it.tie == RelationshipRole::AdoptiveParent && it.holds()) {
            names.extend(
                self.view
                    .version(link.person)?
                    .map(|it| it.data.name.full()),
            );
            self.stated.named.push(link.person);
        }
        self.set("adoptive_parents", names.join("; "));
        Ok(())
    }

    fn birth(&mut self) -> Result<(), ViewFault> {
        let person = self.person;
        let is_blank = |field| person.data.value(field).is_empty() || self.omits(field);
        if is_blank(PersonField::Father) && is_blank(PersonField::Mother) {
            self.adoptive_parents()?;
        }
        for record in person.all_records() {
            let first = self.view.version_at(record, VersionNumber(1))?;
            if let Some(first) =
                first.filter(|it| it.provenance.command == CommandName::RegisterBirth)
            {
                return self.source(&first.provenance);
            }
        }
        self.source_in(VersionNumber(1))
    }

    fn death(&mut self) -> Result<(), Stop> {
        let person = self.person;
        let death = person
            .death
            .as_ref()
            .filter(|_| person.life_status() == LifeStatus::Deceased);
        let death = death.ok_or(Refusal::NO_DEATH)?;
        self.set("death_date", death.date);
        self.set("death_place", self.place(PlaceOf::Death)?);
        Ok(person
            .death_recorded
            .map_or(Ok(()), |it| self.source_in(it))?)
    }

    fn spouse(&mut self, link: &Link) -> Result<(), ViewFault> {
        if let Some(spouse) = self.view.version(link.person)? {
            self.stated.named.push(spouse.person);
            self.set("spouse", spouse.data.name.full());
            self.set("spouse_pin", pin_to_wire(spouse.pin.as_ref()));
            self.set("spouse_birth_date", spouse.data.birth_date);
            self.set("spouse_nationalities", nationalities(&spouse.data));
            let facts = [
                ("spouse_birth_date", PersonField::BirthDate),
                ("spouse_nationalities", PersonField::Nationalities),
            ];
            self.mark_relative(&spouse, &facts)?;
        }
        self.set("marriage_date", link.since);
        Ok(())
    }

    fn marriage(&mut self) -> Result<(), Stop> {
        let (view, person) = (self.view, self.person);
        let places = Places::of(view, self.units, person);
        if let Some((facts, source)) =
            marriage::extract(view, places, person, self.reading, self.today)?
        {
            self.values.extend(facts);
            self.source(&source)?;
            return Ok(());
        }
        let link = self.reading.marriage().filter(|it| !it.from_forms);
        let link = link.ok_or(Refusal::NO_MARRIAGE)?;
        self.spouse(link)?;
        self.set("marriage_place", self.place(PlaceOf::Marriage(link.since))?);
        self.source_in(link.recorded)?;
        let end = link.ended.as_ref().map(|it| (it.how, it.date));
        self.set(
            "marriage_state",
            end.map_or("in_force", |it| it.0.label()).to_lowercase(),
        );
        self.values
            .extend(end.map(|it| ("marriage_end_date", it.1.to_string())));
        Ok(())
    }

    fn marital_status(&mut self) -> Result<(), Stop> {
        let person = self.person;
        require(
            person.data.marital_status.is_some(),
            Refusal::STATUS_UNKNOWN,
        )?;
        require(
            !self.reading.has_doubt(DoubtCause::MarriageDisputed),
            Refusal::STATUS_DISPUTED,
        )?;
        if let Some(link) = self
            .reading
            .marriage()
            .filter(|it| it.holds() && !it.from_forms)
        {
            self.spouse(link)?;
        } else if let Some(end) = self.marriage_end {
            self.set(
                "marital_status",
                match end.how {
                    LinkEnding::Death => "widowed",
                    LinkEnding::Divorce => "divorced",
                    _ => "marriage_ended",
                },
            );
            self.set("marriage_end_date", end.date);
        } else {
            let details = marriage::status_details(self.view, person, self.reading, self.today)?;
            self.stated.added = details.iter().map(|(name, _)| *name).collect();
            self.values.extend(details);
        }
        Ok(())
    }

    fn residence(&mut self) -> Result<(), Stop> {
        let mut statement =
            Statement::of_reading(self.view, self.person, self.reading, self.issued)?;
        if let Some(statement) = statement.as_mut().filter(|_| self.stated.has_marks) {
            statement.mark(self.view, self.reading, self.today)?;
        }
        let Statement {
            content,
            persons,
            members,
            ..
        } = statement.ok_or(Refusal::NO_RESIDENCE)?;
        self.set("temporary_residence", &content.temporary_residence);
        let home = self.person.residence.and_then(|it| it.household());
        let household = home.map_or(Ok(None), |id| self.view.household(id))?;
        let number = household.as_ref().and_then(|it| it.number.as_ref());
        if let Some(number) = number.filter(|_| self.stated.has_marks) {
            self.set("household_number", number.as_str());
        }
        if let Some(head) = household.and_then(|it| it.head())
            && let Some(head) = self.view.version(head)?
        {
            self.set("head_pin", pin_to_wire(head.pin.as_ref()));
        }
        for (stated, member) in content.members.iter().zip(members) {
            let mark = [UNDER_REVIEW, UNCONFIRMED]
                .into_iter()
                .find(|it| *it == stated.mark);
            self.marks.extend(mark.map(|it| ("member", it)));
            // The sex tells a wife from a husband.
            let sex = match stated.relation() {
                Relation::Spouse if self.stated.has_marks => member.sex.label().to_lowercase(),
                _ => String::new(),
            };
            let details = [
                ("member_sex", sex),
                ("member_birth_date", member.born.to_string()),
                ("member_pin", member.pin),
            ];
            let known = details.into_iter().filter(|it| !it.1.is_empty());
            let details = known.map(|(name, value)| DocumentFact {
                name: name.into(),
                value,
            });
            self.stated
                .facts
                .extend(statement::member(stated).chain(details));
        }
        self.stated.named = persons;
        Ok(())
    }

    fn application(&mut self) -> Result<(), Stop> {
        let files = self.view.files_of(self.person)?;
        let file = files
            .iter()
            .rfind(|it| it.state.is_open())
            .ok_or(Refusal::NO_APPLICATION)?;
        let is_first = file.ground == CardGround::FirstIssue;
        self.set("card_file", file.id.get());
        self.set(
            "card_ground",
            if is_first {
                "first_issue"
            } else {
                "replacement"
            },
        );
        self.set("applied_date", file.applied);
        self.set("due_date", file.due);
        self.set("card_office", places::office(self.units, file.area));
        self.stated.handled_in = file.processed_in();
        Ok(())
    }
}
