//! The words of a story: how its lines become an envelope, and how what came of it is told.
//!
//! ```text
//! command: its name, for instance RegisterPerson
//! as: centre [named NAME] | operator | registrar AREA [named NAME]     who acts; centre if nothing is said, and its reviewer where something recorded is decided on
//! today: yyyy-mm-dd                          the leader's stamp, noon in Viet Nam; 2026-11-22 if nothing is said
//! key: WORD  made: yyyy-mm-dd[ +MINUTES]     idempotency key, made at noon of 2026-11-22 if nothing is said; without a word, one
//!                                            of its own, made when the leader stamps it
//! salt: NUMBER                               for the allotment; 7 if nothing is said
//! office: CODE  basis: LABEL  document: KIND NUMBER  issued: yyyy-mm-dd; as `on` if nothing is said
//! name: born: sex: cmnd: nationality: ethnicity: religion:         items of the record; a correction keeps what it does not name
//! registered-at: native: lives-at: now-at: temporarily-at:     places: 40/412/16663[/HOUSE], 40, -/-/16663, or a country, FR;
//!                                            the last one with ` until yyyy-mm-dd`, if need be
//! pin: 12 digits, or `of person 1`           whose record; also `record 1`, of somebody without a number
//! number: later                              a form is entered without one
//! died: KIND DATE [at PLACE]
//! father: mother: NAME of person 1 | NAME 12 digits     whom a birth or a form names
//! status: LABEL                              a form's marital status
//! household: NUMBER RELATION  head: as `father`        what a form says of its household
//! import: NUMBER                             the import that registers a form, or is undone
//! take: FIELD  keep: FIELD                   the officer's choices in a merge
//! foreigner: NAME                            in place of `with`: a spouse or father without a record
//! married: NAME [of person 1]                what a form says
//! with: as `pin`                             the other one of a couple, or the other record of the same person
//! on: yyyy-mm-dd  at: PLACE                  when and where they were linked, or since when a record has changed; today if nothing is said
//! how: LABEL                                 a link has ended; DIVORCE or TERMINATION if nothing is said
//! consent: parents[ child] | no              to an adoption, or to a residence; all if nothing is said
//! place: PLACE  members: PIN RELATION, ...   a household, its head in `pin`; `relation` of whoever joins it
//! from: until: yyyy-mm-dd  case: LABEL       a temporary residence, or an absence that is to be declared
//! arrived: told: as `made`                   of a short stay: when somebody came, and when the office was told, if not now
//! case: LABEL  on: yyyy-mm-dd                the ground of a card application; the issue date of an imported card
//! stay: NUMBER                               which one is longer, shorter or none
//! born-at: PLACE  called: NAME  reached-at: NUMBER and ADDRESS      items of the law of 2023
//! expects: VERSION  reason: WORDS            of a correction, or of whoever takes a death back
//! event: VERSION | COMMAND [N]               the latest such event, or the Nth before it
//! for: COMMAND  procedure: LABEL  ward: PLACE     what an application is for; the command has its usual words
//! by: as `pin`  portal: ORGANISATION         the citizen who files or answers, and the portal that acts for them
//! application: NUMBER  step: LABEL  party: INDEX     which one, 1 by default, and what is done with it
//! scans: NUMBERS  host: as `pin`             the files of an application; the host of a stay, whose name is `called`
//! approves: NUMBER  joins: PIN RELATION      the application that a command approves; a newborn's household
//! acts-as: NAME                              under which somebody acts in the registry; no more without it
//! since: yyyy-mm-dd  ended: CODES            a reform of units
//! countries: FR=150                          with which digits numbers of those open who were registered there
//! units: CODE [NAME] [in CODE] <- CODES[ + CODES]; ...      with those whose area each takes, and those that give a part
//!
//! given: feature level N                     starts over with an empty registry at that level
//! given: an upgrade                          migrates all records to the latest level
//! given: bucket 040326 full but for N        binds all serials from 0 but the last N, without persons
//! given: keys at the bound | keys below the bound         as if so many outcomes were stored
//! ```

#[path = "story/applications.rs"]
mod applications;
#[path = "story/cards.rs"]
mod cards;
#[path = "story/commands.rs"]
mod commands;
#[path = "story/residence.rs"]
mod residence;
#[path = "story/timeline.rs"]
mod timeline;

use banyan_domain::{
    AllotPin, AnnulDeath, ApplyContext, CalendarDate, Command, CommandHead, CommandName,
    CorrectPerson, CountryCode, DocumentKind, DocumentNumber, Duplicate, DuplicateStep, EndLink,
    Envelope, FeatureLevel, Household, ImportId, LegalBasis, LinkEnding, LinkPersons,
    MaritalStatus, MemoryView, Mutation, NameOfficer, Numbering, Office, PersonData, PersonField,
    PersonId, PersonName, PersonRef, PersonVersion, Pin, PinBucket, Position, Principal,
    RecordDeath, ReestablishPin, ReformNumber, RegisterBirth, RegisterPerson, RelatedPerson,
    Relation, RelationshipKind, RevertEvent, RevertStep, Sex, SourceDocument, Text, Timestamp,
    Transition, VersionNumber, View as _, VoidStep, WithdrawReform, apply, expire, migrate,
};

use banyan_domain::legacy::migrate_to;
use banyan_domain::mistakes::{EventEffect, Standing};
use banyan_domain::residence::moves::MoveAnswer;
use banyan_domain::values::limits::KEYS_STORED_MAX;

use crate::fixtures::{birth_of, given_out, person, usual, usual_actor};
use crate::told::{outcome, told};
use crate::words::{
    Given, TODAY, bond, day, death, key, labelled, moment, noon, place, reason, record, reform, who,
};

/// The registry as far as the story has come.
#[derive(Clone)]
pub(crate) struct Registry {
    pub(crate) view: MemoryView,
    blocks: u64,
}

impl Default for Registry {
    fn default() -> Self {
        Self::at(FeatureLevel::LATEST)
    }
}

impl Registry {
    /// Carries out one block and tells what came of it.
    pub(crate) fn tell(&mut self, fields: &[(&str, &str)]) -> String {
        const WORDS: [&str; 73] = [
            "event",
            "command",
            "as",
            "today",
            "key",
            "made",
            "salt",
            "office",
            "basis",
            "document",
            "issued",
            "name",
            "born",
            "sex",
            "cmnd",
            "nationality",
            "ethnicity",
            "religion",
            "registered-at",
            "native",
            "lives-at",
            "now-at",
            "temporarily-at",
            "pin",
            "number",
            "died",
            "father",
            "mother",
            "married",
            "with",
            "on",
            "at",
            "how",
            "consent",
            "expects",
            "reason",
            "given",
            "place",
            "members",
            "relation",
            "from",
            "until",
            "case",
            "since",
            "units",
            "ended",
            "acts-as",
            "arrived",
            "stay",
            "told",
            "born-at",
            "called",
            "reached-at",
            "countries",
            "status",
            "household",
            "head",
            "import",
            "take",
            "keep",
            "foreigner",
            "for",
            "procedure",
            "ward",
            "by",
            "portal",
            "application",
            "step",
            "party",
            "scans",
            "host",
            "approves",
            "joins",
        ];
        if let Some((key, _)) = fields.iter().find(|(key, _)| !WORDS.contains(key)) {
            panic!("a story has no word `{key}`");
        }
        let given = Given(fields);
        if let Some(words) = given.get("given") {
            return timeline::read(&self.view, words).unwrap_or_else(|| self.fill(words));
        }
        let (time, envelope) = self.next(&given);
        self.run(time, &envelope)
    }

    /// The time and the command of the next block.
    pub(crate) fn next(&mut self, given: &Given<'_>) -> (Timestamp, Envelope) {
        self.blocks += 1;
        let time = noon(given.get("today").unwrap_or(TODAY));
        (time, self.envelope(given, time))
    }

    /// Makes `index` the position of the next block.
    pub(crate) const fn skip_to(&mut self, index: u64) {
        self.blocks = index.saturating_sub(1);
    }

    /// The position of the latest block.
    pub(crate) const fn index(&self) -> u64 {
        self.blocks
    }

    /// The record that a block is about.
    pub(crate) fn subject(&self, given: &Given<'_>) -> Option<PersonId> {
        self.known(&self.whose(given)).map(|it| it.person)
    }

    /// Applies a command and describes its effects.
    pub(crate) fn run(&mut self, time: Timestamp, envelope: &Envelope) -> String {
        let transition = self.decide(time, envelope);
        let mut lines = vec![outcome(&transition.outcome)];
        lines.extend(told(&transition.mutations));
        lines.join("\n")
    }

    /// Applies a command. The mutations include those that drop expired outcomes.
    pub(crate) fn decide(&mut self, time: Timestamp, envelope: &Envelope) -> Transition {
        let position = Position {
            term: 1,
            index: self.blocks,
        };
        let context = ApplyContext {
            position,
            ordinal: 0,
            time,
        };
        let dropped = expire(&self.view, time, 1).unwrap();
        self.view.absorb(dropped.clone());
        let mut transition = apply(&self.view, &context, envelope).unwrap();
        self.view.absorb(transition.mutations.iter().cloned());
        transition.mutations.splice(..0, dropped);
        transition
    }

    /// The fields that name the persons whom a command's rejection, or one rule of it, is about.
    pub(crate) fn concerned(
        &mut self,
        fields: &[(&str, &str)],
        rule: Option<banyan_domain::law::Rule>,
    ) -> Vec<String> {
        self.blocks += 1;
        let context = ApplyContext {
            position: Position::default(),
            ordinal: 0,
            time: noon(TODAY),
        };
        let envelope = self.envelope(&Given(fields), context.time);
        let rejection = apply(&self.view, &context, &envelope)
            .unwrap()
            .outcome
            .result
            .unwrap_err();
        let found =
            banyan_domain::persons_concerned(&self.view, &context, &envelope, &rejection, rule);
        found.unwrap().into_iter().map(|(path, _)| path).collect()
    }

    fn fill(&mut self, words: &str) -> String {
        if let Some(level) = words.strip_prefix("feature level ") {
            self.view = MemoryView::at_level(FeatureLevel(level.parse().unwrap()));
            return format!("an empty registry at level {level}");
        }
        if let Some(target) = words.strip_prefix("an upgrade") {
            let target = target.strip_prefix(" to level ");
            let target = target.map_or(FeatureLevel::LATEST.0, |level| level.parse().unwrap());
            self.blocks += 1;
            let position = Position {
                term: 1,
                index: self.blocks,
            };
            let persons = 1..self.view.counters().unwrap().next_person;
            let mut lines = vec!["upgraded".to_owned()];
            if self.view.features().unwrap().level < FeatureLevel::RELEASE_0_2 {
                let mutations = migrate(&self.view, position, persons.clone()).unwrap();
                lines.extend(told(&mutations));
                self.view.absorb(mutations);
                self.view.set_level(FeatureLevel::RELEASE_0_2);
            }
            let next = self.view.features().unwrap().level.0 + 1;
            for level in (next..=target).map(FeatureLevel) {
                // One record at a time, as if the leader changed after each.
                for person in persons.clone() {
                    let mutations =
                        migrate_to(level, &self.view, position, person..person + 1).unwrap();
                    lines.extend(told(&mutations));
                    self.view.absorb(mutations);
                }
                self.view.set_level(level);
            }
            return lines.join("\n");
        }
        if let Some(room) = words.strip_prefix("keys ") {
            let mut counters = self.view.counters().unwrap();
            counters.keys = KEYS_STORED_MAX - u64::from(room == "below the bound");
            self.view.absorb([Mutation::PutCounters(counters)]);
            return format!("{} outcomes are stored", counters.keys);
        }
        let words: Vec<&str> = words.split(' ').collect();
        let ["bucket", digits, "full", "but", "for", free] = words[..] else {
            panic!("what is given?")
        };
        let bucket: PinBucket = Pin::parse(&format!("{digits}000000")).unwrap().bucket();
        let taken = 1_000_000 - free.parse::<u32>().unwrap();
        self.view.absorb(given_out(bucket, 0..taken));
        format!("{taken} numbers are given out")
    }

    fn envelope(&self, given: &Given<'_>, time: Timestamp) -> Envelope {
        let command = match (self.command(given), import(given)) {
            (Command::RegisterPerson(form), Some(id)) => Command::ImportPerson(form, id),
            (command, _) => command,
        };
        let (usual_basis, usual_kind) = usual(command.name());
        let document = match given
            .get("document")
            .and_then(|words| words.split_once(' '))
        {
            Some((kind, number)) => (
                labelled(DocumentKind::ALL, DocumentKind::label, kind),
                number.to_owned(),
            ),
            None => (usual_kind, self.blocks.to_string()),
        };
        let document = SourceDocument {
            kind: document.0,
            number: DocumentNumber::new(&document.1).unwrap(),
            issued: given
                .get("issued")
                .or(given.get("on"))
                .map(|day| CalendarDate::parse(day).unwrap()),
        };
        let basis = given
            .get("basis")
            .map(|word| labelled(LegalBasis::ALL, LegalBasis::label, word));
        let key = match given.get("key") {
            Some(word) => key(word, given.get("made").map_or(noon(TODAY), moment)),
            None => key(&format!("b{}", self.blocks), time),
        };
        Envelope {
            actor: (given.get("as").map(who))
                .or_else(|| self.citizen(given))
                .unwrap_or_else(|| usual_actor(command.name())),
            key,
            fingerprint: given.fingerprint(),
            salt: given.get("salt").map_or(7, |salt| salt.parse().unwrap()),
            head: CommandHead {
                approval: self.approval(given),
                office: Office::new(given.get("office").unwrap_or("040-TP")).unwrap(),
                legal_basis: basis.unwrap_or(usual_basis),
                document,
            },
            command,
        }
    }

    pub(crate) fn command(&self, given: &Given<'_>) -> Command {
        let name = labelled(
            CommandName::ALL,
            CommandName::label,
            given.get("command").expect("a command"),
        );
        let birth_place = place(given.get("registered-at").unwrap_or("40"));
        let somebody = person(
            "Nguyễn Thị Minh Khai",
            "2026-11-20",
            Sex::Female,
            &birth_place,
        );
        match name {
            CommandName::FileApplication
            | CommandName::AnswerApplication
            | CommandName::DecideApplication => self.application(given),
            _ if given.get("foreigner").is_some() => self.with_foreigner(given, name),
            CommandName::RevertEvent => self.revert(given, RevertStep::Revert),
            CommandName::RequestRevert => self.revert(given, RevertStep::Request),
            CommandName::WithdrawRevert => self.revert(given, RevertStep::Withdraw),
            CommandName::CorrectDocument => {
                Command::CorrectDocument(Box::new(banyan_domain::CorrectDocument {
                    whose: self.whose(given),
                    event: VersionNumber(given.get("event").unwrap().parse().unwrap()),
                    reason: reason(given),
                }))
            }
            CommandName::WithdrawReform => {
                let number = ReformNumber(given.get("number").unwrap().parse().unwrap());
                let reason = reason(given);
                Command::WithdrawReform(Box::new(WithdrawReform { number, reason }))
            }
            CommandName::BarParent | CommandName::LiftParentBar => {
                Command::ParentBar(Box::new(banyan_domain::registers::ParentBarCommand {
                    child: self.pin(given).into(),
                    parent: self.numbered(given.get("with").unwrap()),
                    barred: name == CommandName::BarParent,
                    reason: reason(given),
                }))
            }
            CommandName::RequestVoid => self.void(given, VoidStep::Request),
            CommandName::VoidRecord => self.void(given, VoidStep::Confirm),
            CommandName::WithdrawVoid => self.void(given, VoidStep::Withdraw),
            CommandName::RecordUnidentifiedDeath => {
                let death = death(given.get("died").expect("died"));
                Command::RecordUnidentifiedDeath(Box::new(banyan_domain::RecordUnidentifiedDeath {
                    sex: Sex::Male,
                    born: record(given, somebody).birth_date,
                    date: death.date,
                    place: death.place,
                    description: reason(given),
                }))
            }
            CommandName::RegisterPerson => Command::RegisterPerson(Box::new(RegisterPerson {
                data: self.form(given, somebody).into(),
                number: match (given.get("pin"), given.get("number")) {
                    (Some(digits), _) => Numbering::Issued(Pin::parse(digits).unwrap()),
                    (None, Some(_)) => Numbering::Later,
                    (None, None) => Numbering::Now,
                },
                death: given.get("died").map(death),
                assumed: given.fields("assumed"),
            })),
            CommandName::RegisterBirth => {
                let data = record(given, somebody);
                let born = data.birth_date.day().expect("a birth has a day");
                Command::RegisterBirth(Box::new(RegisterBirth {
                    father: given.get("father").map(|words| self.related(words)),
                    mother: given.get("mother").map(|words| self.related(words)),
                    ..birth_of(data, born)
                }))
            }
            CommandName::AllotPin => match self.whose(given) {
                PersonRef::Record(person) => Command::AllotPin(AllotPin { person, pin: None }),
                PersonRef::Pin(_) => panic!("a number is allotted to a record"),
            },
            CommandName::CorrectPerson | CommandName::ChangePerson => {
                let whose = self.whose(given);
                let known = self.known(&whose);
                let data = known.map_or(somebody, |known| PersonData::clone(&known.data));
                Command::CorrectPerson(Box::new(CorrectPerson {
                    whose,
                    expected_version: self.expected(given, &whose),
                    since: (name == CommandName::ChangePerson).then(|| day(given)),
                    data: self.form(given, data).into(),
                    reason: reason(given),
                    confirm: given.fields("confirm"),
                    assumed: given.fields("assumed"),
                    to_head: given.get("relation").map(crate::words::to_head),
                }))
            }
            CommandName::AnnulDeath => {
                let whose = self.whose(given);
                Command::AnnulDeath(Box::new(AnnulDeath {
                    whose,
                    expected_version: self.expected(given, &whose),
                    reason: reason(given),
                }))
            }
            CommandName::ReestablishPin => {
                let pin = self.pin(given);
                Command::ReestablishPin(Box::new(ReestablishPin {
                    pin,
                    expected_version: self.expected(given, &pin.into()),
                    reason: reason(given),
                }))
            }
            CommandName::RecordDeath => Command::RecordDeath(Box::new(RecordDeath {
                whose: self.whose(given),
                death: death(given.get("died").expect("died")),
            })),
            CommandName::RegisterMarriage
            | CommandName::RecogniseParent
            | CommandName::RegisterAdoption
            | CommandName::AppointGuardian => Command::LinkPersons(Box::new(LinkPersons {
                bond: bond(name),
                pin: self.pin(given),
                other: self.numbered(given.get("with").expect("with")),
                date: day(given),
                place: given.get("at").map(place).unwrap_or_default(),
                parents_consent: given
                    .get("consent")
                    .is_none_or(|who| who.contains("parents")),
                child_consents: given.get("consent").is_none_or(|who| who.contains("child")),
            })),
            CommandName::RegisterHousehold
            | CommandName::ChangeHead
            | CommandName::JoinHousehold
            | CommandName::EndResidence
            | CommandName::RegisterStay
            | CommandName::DeclareAbsence
            | CommandName::EndStay
            | CommandName::EndAbsence
            | CommandName::NotifyStay
            | CommandName::AmendStay
            | CommandName::WithdrawStay => self.residence(given, name),
            CommandName::RequestMove => self.request_move(given),
            CommandName::ConfirmMove => self.answer_move(given, MoveAnswer::Confirm),
            CommandName::RefuseMove => self.answer_move(given, MoveAnswer::Refuse),
            CommandName::WithdrawMove => self.answer_move(given, MoveAnswer::Withdraw),
            CommandName::ReformUnits => Command::ReformUnits(Box::new(reform(given))),
            CommandName::NameOfficer => {
                let pin = self.pin(given);
                let name = given.get("acts-as");
                Command::NameOfficer(Box::new(NameOfficer {
                    pin,
                    expected_version: self.expected(given, &pin.into()),
                    principal: name.map(|name| Principal::new(name).unwrap()),
                    reason: reason(given),
                }))
            }
            CommandName::ReportDuplicate
            | CommandName::MergeRecords
            | CommandName::DismissDuplicate
            | CommandName::PartRecords => self.duplicate(given, name),
            CommandName::EndMarriage
            | CommandName::EndParentage
            | CommandName::EndAdoption
            | CommandName::EndGuardianship => Command::EndLink(Box::new(EndLink {
                bond: bond(name),
                pin: self.pin(given),
                other: self.numbered(given.get("with").expect("with")),
                how: labelled(
                    LinkEnding::ALL,
                    LinkEnding::label,
                    given.get("how").unwrap_or(match bond(name) {
                        RelationshipKind::Marriage => "DIVORCE",
                        RelationshipKind::Parentage => "ANNULMENT",
                        RelationshipKind::Adoption | RelationshipKind::Guardianship => {
                            "TERMINATION"
                        }
                    }),
                ),
                date: day(given),
            })),
            _ => self.card(given, name),
        }
    }

    fn void(&self, given: &Given<'_>, step: VoidStep) -> Command {
        let (whose, import, reason) = (self.whose(given), import(given), reason(given));
        Command::VoidRecord(Box::new(banyan_domain::VoidRecord {
            step,
            whose,
            import,
            reason,
        }))
    }

    fn revert(&self, given: &Given<'_>, step: RevertStep) -> Command {
        let (whose, words) = (self.whose(given), given.get("event").expect("event"));
        let event = words.parse().unwrap_or_else(|_| {
            let (name, skipped) = words.split_once(' ').unwrap_or((words, "0"));
            let events = self
                .known(&whose)
                .map(|it| standing(&self.view, it.person))
                .unwrap_or_default();
            let mut events = events
                .iter()
                .filter(|it| it.provenance.command.label() == name);
            events
                .nth(skipped.parse().unwrap())
                .map_or(0, |it| it.version.get())
        });
        let mut command = RevertEvent::new(step, whose, VersionNumber(event), reason(given));
        command.date = given.get("on").map(|_| day(given).into());
        Command::RevertEvent(Box::new(command))
    }

    fn with_foreigner(&self, given: &Given<'_>, name: CommandName) -> Command {
        let (pin, date) = (self.pin(given), day(given));
        let foreigner = RelatedPerson {
            nationality: CountryCode::new("KR").ok(),
            ..self.related(given.get("foreigner").unwrap())
        };
        if name == CommandName::EndMarriage {
            let how = labelled(
                LinkEnding::ALL,
                LinkEnding::label,
                given.get("how").unwrap_or("DIVORCE"),
            );
            return Command::EndNamedMarriage(Box::new(banyan_domain::EndNamedMarriage {
                pin,
                spouse: foreigner.name,
                how,
                date,
            }));
        }
        let parent = (name == CommandName::RecogniseParent).then_some(Sex::Male);
        let place = given.get("at").map(place).unwrap_or_default();
        Command::NameForeigner(Box::new(banyan_domain::NameForeigner {
            pin,
            foreigner,
            parent,
            date,
            place,
        }))
    }

    fn duplicate(&self, given: &Given<'_>, name: CommandName) -> Command {
        let (step, is_merge) = match name {
            CommandName::ReportDuplicate => (DuplicateStep::Report, false),
            CommandName::MergeRecords => (DuplicateStep::Merge, true),
            CommandName::DismissDuplicate => (DuplicateStep::Dismiss, false),
            _ => (DuplicateStep::Part, false),
        };
        let (pin, other) = (
            self.pin(given),
            self.named(given.get("with").expect("with")),
        );
        let expected = [
            self.expected(given, &pin.into()),
            self.expected(given, &other),
        ];
        let fields = |word| {
            Vec::from_iter(
                given
                    .get(word)
                    .map(|name| PersonField::parse(name).unwrap()),
            )
        };
        Command::Duplicate(Box::new(Duplicate {
            take: fields("take"),
            keep: fields("keep"),
            step,
            pin,
            other,
            expected: is_merge.then_some(expected),
            reason: reason(given),
        }))
    }

    /// The record of a form, with the relatives and the household that it names.
    fn form(&self, given: &Given<'_>, data: PersonData) -> PersonData {
        let mut data = record(given, data);
        if let Some(words) = given.get("married") {
            data.marital_status = Some(MaritalStatus::Married);
            data.spouse = Some(self.related(words));
        }
        if let Some(word) = given.get("status") {
            data.marital_status = Some(labelled(MaritalStatus::ALL, MaritalStatus::label, word));
        }
        let related = |word| given.get(word).map(|words| self.related(words));
        data.father = related("father").or(data.father);
        data.mother = related("mother").or(data.mother);
        if let Some((number, relation)) = given.get("household").and_then(|it| it.split_once(' ')) {
            let (number, relation) = (
                Text::optional(number).unwrap(),
                labelled(Relation::ALL, Relation::label, relation),
            );
            data.household =
                Some(Household::new(number, relation, None, related("head"), Vec::new()).unwrap());
        }
        data
    }

    /// `NAME`, `NAME of person 1` or `NAME 040...`.
    fn related(&self, words: &str) -> RelatedPerson {
        let digits = words
            .rsplit(' ')
            .next()
            .filter(|last| last.len() == 12 && last.is_ascii());
        let (name, pin) = match (words.split_once(" of person "), digits) {
            (Some((name, id)), _) => (name, Some(self.numbered(&format!("of person {id}")))),
            (None, Some(digits)) => (&words[..words.len() - 13], Pin::parse(digits).ok()),
            (None, None) => (words, None),
        };
        RelatedPerson {
            name: PersonName::parse(name).unwrap(),
            pin,
            cmnd: None,
            nationality: None,
        }
    }

    fn known(&self, whose: &PersonRef) -> Option<PersonVersion> {
        let person = match whose {
            PersonRef::Pin(pin) => self.view.person_by_pin(pin).unwrap()?,
            PersonRef::Record(person) => *person,
        };
        self.view.version(person).unwrap()
    }

    /// The version that is given, or the newest one.
    fn expected(&self, given: &Given<'_>, whose: &PersonRef) -> VersionNumber {
        match given.get("expects") {
            Some(text) => VersionNumber(text.parse().unwrap()),
            None => self
                .known(whose)
                .map_or(VersionNumber(1), |known| known.version),
        }
    }

    fn whose(&self, given: &Given<'_>) -> PersonRef {
        self.named(given.get("pin").expect("pin"))
    }

    fn named(&self, words: &str) -> PersonRef {
        match words.strip_prefix("record ") {
            Some(id) => PersonRef::Record(PersonId(id.parse().unwrap())),
            None => self.numbered(words).into(),
        }
    }

    fn pin(&self, given: &Given<'_>) -> Pin {
        self.numbered(given.get("pin").expect("pin"))
    }

    fn numbered(&self, words: &str) -> Pin {
        match words.strip_prefix("of person ") {
            Some(id) => {
                let person = self.view.version(PersonId(id.parse().unwrap()));
                let person = person.unwrap().expect("that person");
                person.pin.expect("a number")
            }
            None => Pin::parse(words).unwrap(),
        }
    }
}

fn import(given: &Given<'_>) -> Option<ImportId> {
    given.get("import").map(|id| ImportId(id.parse().unwrap()))
}

/// The events of a record that can be amended, newest first.
pub(crate) fn standing(view: &MemoryView, person: PersonId) -> Vec<&PersonVersion> {
    let all = Vec::from_iter(view.history(person));
    let events = all
        .windows(2)
        .rev()
        .filter(|it| EventEffect::of(Some(it[0]), it[1]).is_some());
    events
        .map(|it| it[1])
        .filter(|it| Standing::of(it, all.iter().copied()) != Standing::Reverted)
        .collect()
}
