//! What the command families work with: the state that a command found, and the versions that it may make of it.

use std::sync::Arc;

use banyan_seeded_bugs::{SeededBug, planted};

use super::change::Change;
use super::reads::Reads;
use crate::engine::command::provenance::{DocumentKind, FormKey, Provenance, Role};
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{Command, Envelope};
use crate::engine::features::Features;
use crate::engine::gates::Feature;
use crate::engine::state::view::{Counters, View, ViewFault};
use crate::indexes::Term;
use crate::indexes::book::document_key;
use crate::law::ItemList;
use crate::law::policy::{Action, Denial, Fields, Resource, decide, decide_with};
use crate::mistakes::revision::{Revision, UpdateMark};
use crate::outbox::Queued;
use crate::person::person_ref::PersonRef;
use crate::person::pin::Pin;
use crate::person::record::PersonData;
use crate::person::version::PersonVersion;
use crate::residence::household::HouseholdVersion;
use crate::units::UnitsOn;
use crate::values::date::CalendarDate;
use crate::values::ids::{HouseholdId, PersonId, Position, Timestamp, VersionNumber};

/// A command family's decision: the reasons for "no" and the failure to read are kept apart.
pub(crate) type Decided = Result<Result<Change, Rejection>, ViewFault>;

/// A command with the state that it found.
pub(crate) struct Work<'a> {
    pub(crate) view: &'a dyn View,
    /// What has been read from `view`.
    pub(crate) reads: &'a Reads,
    /// The command to decide: unwrapped, with a dated key and dated places.
    pub(crate) envelope: &'a Envelope,
    /// The envelope as the log has it.
    pub(crate) sent: &'a Envelope,
    pub(crate) position: Position,
    pub(crate) time: Timestamp,
    pub(crate) counters: Counters,
    pub(crate) features: Features,
    /// By the list of the day of the decision.
    pub(crate) units: UnitsOn<'a>,
    /// From which day on what it changes is true; see [`PersonVersion::since`].
    pub(crate) since: Option<CalendarDate>,
}

impl<'a> Work<'a> {
    /// The same work, of a command that changes the record from another day on: for one, that of what it takes back.
    pub(crate) fn counting_from(&self, since: Option<CalendarDate>) -> Work<'a> {
        Work { since, ..*self }
    }

    /// The day of the decision in Viet Nam.
    pub(crate) fn today(&self) -> CalendarDate {
        CalendarDate::in_viet_nam(self.time)
    }

    pub(crate) fn queued(&self) -> Option<&'a Queued> {
        self.sent.command.queued()
    }

    /// The intake time of a queued command, never later than the decision.
    pub(crate) fn intake(&self) -> Option<Timestamp> {
        // The store reads 0 as "not queued".
        self.queued()
            .map(|it| it.intake.min(self.time).max(Timestamp(1)))
    }

    /// When the office received the command. Deadlines and date rules use this. Authorisation uses
    /// [`Self::today`], so that a node gains no access by claiming an earlier time.
    pub(crate) fn received(&self) -> Timestamp {
        self.intake().unwrap_or(self.time)
    }

    /// The day of [`Self::received`] in Viet Nam.
    pub(crate) fn day_received(&self) -> CalendarDate {
        CalendarDate::in_viet_nam(self.received())
    }

    /// What a record says, or says otherwise than `before`, by the law that lists the items. A form could ask for what was listed on its day; any other paper says what it
    /// says, and today's law lets the registry keep it.
    pub(crate) fn listed(
        &self,
        before: Option<&PersonData>,
        after: &PersonData,
    ) -> Result<(), Rejection> {
        let document = &self.envelope.head.document;
        let asked = document.issued.filter(|_| document.kind.is_form());
        let law = ItemList::on(asked.unwrap_or_else(|| self.day_received()));
        match law.unlisted(before, after) {
            items if items.is_empty() => Ok(()),
            items => Err(Rejection::ItemNotListed { items }),
        }
    }

    /// Policy against the record as it stands.
    pub(crate) fn allowed(&self, resource: &Resource<'_>) -> Result<(), Rejection> {
        decide_with(
            self.features,
            self.units,
            &self.envelope.actor,
            Action::Submit(self.envelope.command.name()),
            resource,
        )
        .map(|_| ())
        .map_err(|denial| Rejection::NotAllowed { denial })
    }

    /// Whether the command settles this person's home after a split, which every successor may do.
    pub(crate) fn settles(&self, person: &PersonVersion) -> Result<bool, ViewFault> {
        crate::law::policy::settles(self.view, self.units, self.envelope, person, self.today())
    }

    /// Refuses a citizen's command about anybody else, without revealing whether they exist.
    pub(crate) fn within_own_record(&self) -> Result<Result<(), Rejection>, ViewFault> {
        if self.envelope.actor.role != Role::Citizen {
            return Ok(Ok(()));
        }
        let person = match self.envelope.command.subject() {
            Some(PersonRef::Pin(pin)) => self.view.person_by_pin(&pin)?,
            _ => None,
        };
        let denial = Denial::Role;
        Ok(
            person.map_or(Err(Rejection::NotAllowed { denial }), |person| {
                self.allowed(&Resource::Own(person))
            }),
        )
    }

    /// Whether a versioned rule applies to this command.
    pub(crate) fn has(&self, feature: Feature) -> bool {
        feature.is_on(self.features)
    }

    /// Whether the centre has decided that the command's PIN is the person's, whatever year and
    /// sex it encodes. On an ordinary form, such a PIN is more likely mistyped.
    pub(crate) fn confirms_pin(&self) -> bool {
        self.envelope.actor.role == Role::Centre
            && self.envelope.head.document.kind == DocumentKind::AuthorityDecision
            && self.has(Feature::MisissuedPins)
    }

    /// The key under which the index holds the document of a record's first version. Pass that
    /// [with its right document](PersonVersion::with_right_document).
    pub(crate) fn document_key(&self, first: &PersonVersion) -> Result<FormKey, ViewFault> {
        let level = self.features.index_level(first.person);
        Ok(document_key(first, self.view.units()?, level))
    }

    /// Up to `max` persons under a term of the index. Rules use [`Self::candidates`].
    pub(super) fn by_term(&self, term: &Term, max: usize) -> Result<Vec<PersonId>, ViewFault> {
        let mut persons = Vec::new();
        if self.has(Feature::TermIndex)
            && let Some(first) = self.view.first_by_term(term)?
        {
            persons.push(first);
            persons.extend(self.view.others_by_term(term, max - 1)?);
        }
        Ok(persons)
    }

    /// The newest version of the person with a number, unless the record is void.
    pub(crate) fn person(&self, pin: &Pin) -> Result<Option<PersonVersion>, ViewFault> {
        let person = self.view.person_by_pin(pin)?;
        let person = person.map(|person| self.record(person)).transpose()?;
        Ok(person.filter(|person| !person.is_voided()))
    }

    /// Whether the actor may read the whole record. Records have their numbers in their order: to everybody else none answers, or who counts would learn of
    /// strangers, and one wrong digit would change the record of one.
    pub(crate) fn may_see_all(&self, version: &PersonVersion) -> bool {
        let record = Resource::Record {
            data: &version.data,
            day: self.today(),
        };
        let actor = &self.envelope.actor;
        decide(self.units, actor, Action::ReadPerson, &record) == Ok(Fields::All)
    }

    /// The newest version of the person whom a request names.
    pub(crate) fn named(&self, whose: &PersonRef) -> Result<Option<PersonVersion>, ViewFault> {
        let finds_voided = matches!(self.envelope.command, Command::RevertEvent(_));
        match whose {
            PersonRef::Pin(pin) if finds_voided => self
                .view
                .person_by_pin(pin)?
                .map(|it| self.record(it))
                .transpose(),
            PersonRef::Pin(pin) => self.person(pin),
            PersonRef::Record(person) => {
                let version = self.view.version(*person)?;
                // Who allots a number and comes second is told so.
                let allots = matches!(self.envelope.command, Command::AllotPin(_));
                let answers = |version: &PersonVersion| {
                    (allots || version.pin.is_none())
                        && (!version.is_closed() || finds_voided && version.is_voided())
                        && self.may_see_all(version)
                };
                Ok(version.filter(answers))
            }
        }
    }

    /// As [`named`](Self::named), where policy lets the actor submit this command for that record.
    pub(crate) fn on_record(
        &self,
        whose: &PersonRef,
    ) -> Result<Result<PersonVersion, Rejection>, ViewFault> {
        let Some(current) = self.named(whose)? else {
            return Ok(Err(Rejection::PersonNotFound));
        };
        let allowed = self.allowed(&Resource::Record {
            data: &current.data,
            day: self.today(),
        });
        Ok(allowed.map(|()| current))
    }

    /// The newest version of a person to whom something on record leads.
    pub(crate) fn record(&self, person: PersonId) -> Result<PersonVersion, ViewFault> {
        self.view.version(person)?.ok_or_else(|| {
            ViewFault::Unreadable(format!("record {person} is referenced but has no version"))
        })
    }

    /// A version that something on record leads to. Versions are never removed.
    pub(crate) fn version_at(
        &self,
        person: PersonId,
        version: VersionNumber,
    ) -> Result<PersonVersion, ViewFault> {
        self.view.version_at(person, version)?.ok_or_else(|| {
            ViewFault::Unreadable(format!(
                "version {version} of record {person} is referenced but missing"
            ))
        })
    }

    /// The newest version of a household to which a record leads.
    pub(crate) fn household(&self, household: HouseholdId) -> Result<HouseholdVersion, ViewFault> {
        self.view.household(household)?.ok_or_else(|| {
            ViewFault::Unreadable(format!(
                "household {household} is referenced but has no version"
            ))
        })
    }

    pub(crate) fn provenance(&self) -> Provenance {
        let head = &self.envelope.head;
        Provenance {
            time: self.time,
            actor: self.envelope.actor.clone(),
            office: head.office.clone(),
            legal_basis: head.legal_basis,
            document: head.document.clone(),
            command: self.envelope.command.name(),
            reason: match &self.envelope.command {
                Command::ImportPerson(_, import) if self.has(Feature::UndoableImports) => {
                    import.reason()
                }
                command => command.reason().cloned(),
            },
            position: self.position,
        }
    }

    /// The version that follows another of the same person, and says the same until the family changes it. Its findings are those that the family adds,
    /// and the inherited ones.
    pub(crate) fn successor(&self, current: &PersonVersion) -> PersonVersion {
        PersonVersion {
            version: VersionNumber(current.version.0.saturating_add(1)),
            since: self.since.filter(|_| !planted(SeededBug::DayForgotten)),
            findings: current
                .findings
                .iter()
                .filter(|it| it.is_inherited())
                .cloned()
                .collect(),
            provenance: self.provenance(),
            intake: self.intake(),
            key: self.envelope.key,
            person: current.person,
            pin: current.pin,
            data: Arc::clone(&current.data),
            late_change: None,
            death: current.death.clone(),
            death_recorded: current.death_recorded,
            residence: current.residence,
            links: current.links.clone(),
            officer: current.officer.clone(),
            entered: current.entered.clone(),
            revision: Revision {
                amends: None,
                entered_under: None,
                update: self.update_mark(),
                corrects_document: None,
                ..current.revision
            },
        }
    }

    fn update_mark(&self) -> Option<UpdateMark> {
        let id = self.sent.command.update()?;
        // A reversal can stand for a voiding or a parting, which undoes no update.
        let is_delegated = matches!(self.sent.command.plain(), Command::RevertEvent(_))
            && !matches!(self.envelope.command, Command::RevertEvent(_));
        (self.has(Feature::UndoableUpdates) && !is_delegated).then_some(UpdateMark {
            id,
            sequence: self.counters.next_event,
        })
    }

    /// The first version of the next person.
    pub(crate) fn first_version(&self, pin: Option<Pin>, data: Arc<PersonData>) -> PersonVersion {
        PersonVersion {
            person: PersonId(self.counters.next_person),
            version: VersionNumber(1),
            since: None,
            pin,
            data,
            late_change: None,
            death: None,
            death_recorded: None,
            residence: None,
            links: Vec::new(),
            officer: None,
            entered: None,
            revision: Revision::default(),
            findings: Vec::new(),
            provenance: self.provenance(),
            intake: self.intake(),
            key: self.envelope.key,
        }
    }
}
