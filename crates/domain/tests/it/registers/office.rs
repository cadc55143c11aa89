//! Runs steps in the words of [`crate::story`], and checks the registers and open work after each.

use std::collections::BTreeSet;

use banyan_domain::cards::{
    BiometricFinding, CaptureRef, CardCommand, CardId, CardStep, ExistingCard, FindingKind,
    MatchResult, ReviewDecision,
};
use banyan_domain::registers::attachments::{
    AttachmentCommand, AttachmentStep, Hour, ScanFile, ScanFormat, Upload,
};
use banyan_domain::registers::{
    WorkEntry, WorkQueue, affected_records, open_work, verify_registers,
};
use banyan_domain::sharing::directory::{CorrectionCommand, CorrectionStep, EntryId};
use banyan_domain::sharing::drafts::{Draft, DraftKind};
use banyan_domain::{
    Command, CommandName, DocumentKind, Envelope, FeatureLevel, MemoryView, PersonId,
    PersonVersion, Principal, Reason, Rejection, RevertEvent, RevertStep, Role, Timestamp,
    VersionNumber, View as _,
};

use crate::fixtures::{NOON, actor, envelope, today};
use crate::story::Registry;
use crate::words::{Given, fields};

pub(super) struct Office {
    pub(super) registry: Registry,
    steps: u32,
}

impl Office {
    /// Records 1 and 2 come from one import, and can be merged.
    pub(super) fn at(level: FeatureLevel) -> Self {
        let mut office = Self {
            registry: Registry::default(),
            steps: 0,
        };
        office.registry.view.set_level(level);
        let form = "RegisterPerson; born: 1990-05-17; import: 7; lives-at: 40/412";
        office.run(&format!("{form}/16663\n{form}/16666")).unwrap();
        office
    }

    pub(super) fn record(&self, id: u64) -> PersonVersion {
        self.registry.record(id)
    }

    pub(super) fn now(&self) -> Timestamp {
        Timestamp(NOON.0 + i64::from(self.steps))
    }

    /// Runs one step for each line. A step is about record 1 unless it names another.
    pub(super) fn run(&mut self, steps: &str) -> Result<(), Rejection> {
        steps.lines().try_for_each(|line| {
            if let Some(command) = self.wordless(line) {
                return self.send(command, None);
            }
            let words = line.replace('#', "of person ");
            let mut fields = fields(&words);
            if !line.contains("pin: ") && !line.starts_with("RegisterPerson") {
                fields.push(("pin", "of person 1"));
            }
            let (_, envelope) = self.registry.next(&Given(&fields));
            self.apply(&envelope)
        })
    }

    /// Each of these commands comes from another officer, unless it has an author.
    pub(super) fn send(
        &mut self,
        command: Command,
        author: Option<Principal>,
    ) -> Result<(), Rejection> {
        let mut sent = envelope(self.steps.into(), 0, command);
        sent.actor = actor(&format!("officer-{}", self.steps), Role::Centre);
        sent.actor.principal = author.unwrap_or(sent.actor.principal);
        sent.head.legal_basis = sent.command.name().legal_bases()[0];
        sent.head.document.kind = DocumentKind::AuthorityDecision;
        self.apply(&sent)
    }

    fn apply(&mut self, envelope: &Envelope) -> Result<(), Rejection> {
        let before = self.registry.view.clone();
        let transition = self.registry.decide(self.now(), envelope);
        self.steps += 1;
        let after = &self.registry.view;
        let affected = affected_records(&before, &transition.mutations).unwrap();
        for id in [1, 2]
            .map(PersonId)
            .into_iter()
            .filter(|it| !affected.contains(it))
        {
            assert_eq!(work_of(&before, id), work_of(after, id));
        }
        for (name, is_consistent) in verify_registers(after, || true).unwrap() {
            assert!(is_consistent, "{name}");
        }
        transition.outcome.result.map(drop)
    }

    /// Describes the open work of both records.
    pub(super) fn work(&self) -> String {
        let mut words = BTreeSet::new();
        for id in [1, 2] {
            for (_, item) in work_of(&self.registry.view, PersonId(id)) {
                words.insert(match (item.kind, item.queue) {
                    (Some(kind), _) => format!("{id}:{kind:?}"),
                    (_, WorkQueue::Cards(state)) => format!("{id}:{state:?}"),
                    (_, queue) => format!("{id}:{queue:?}"),
                });
            }
        }
        Vec::from_iter(words).join(" ")
    }

    /// The commands about record 1 that stories have no words for.
    fn wordless(&self, step: &str) -> Option<Command> {
        let view = &self.registry.view;
        let pin = view.version(PersonId(1)).unwrap()?.pin?;
        let text = Reason::new("test").unwrap();
        let upload = Upload::new(
            Hour::of(NOON),
            (PersonId(1), VersionNumber(1)),
            ScanFile::of(ScanFormat::Pdf, b"scan"),
            &[],
        );
        let scan = |step| {
            Command::Attachment(Box::new(AttachmentCommand {
                whose: pin.into(),
                step,
                note: Some(text.clone()),
            }))
        };
        let request = |step| {
            Command::CorrectionRequest(Box::new(CorrectionCommand {
                pin,
                text: text.clone(),
                step,
            }))
        };
        let alias = |hidden| {
            Command::SaveDraft(Box::new(Draft {
                kind: DraftKind::Person,
                id: EntryId::new("lan").unwrap(),
                version: VersionNumber(u32::from(hidden)),
                pin: Some(pin),
                hidden,
                content: String::new(),
            }))
        };
        let card = |step: CardStep| {
            Command::Card(Box::new(CardCommand {
                pin,
                card: (!matches!(step, CardStep::Import(_))).then_some(CardId(2)),
                expected_version: None,
                serial: None,
                reason: Some(text.clone()),
                objection: None,
                step,
            }))
        };
        let revert = |step, command| {
            let event = view
                .history(PersonId(1))
                .find(|it| it.provenance.command == command);
            Command::RevertEvent(Box::new(RevertEvent::new(
                step,
                pin.into(),
                event.unwrap().version,
                text.clone(),
            )))
        };
        let hit = BiometricFinding {
            other: Some(CaptureRef {
                card: CardId(1),
                round: 1,
            }),
            ..FindingKind::Duplicate.into()
        };
        Some(match step {
            "attach" => scan(AttachmentStep::Attach(upload)),
            "detach" => scan(AttachmentStep::Withdraw(upload.id)),
            "complain" => request(CorrectionStep::Request),
            "reply" => request(CorrectionStep::Resolve {
                number: 1,
                upheld: true,
            }),
            "import card" => card(CardStep::Import(Box::new(ExistingCard::new(today())))),
            "alias" => alias(false),
            "delete" => alias(true),
            "match" => card(CardStep::RecordScreening(MatchResult {
                round: 1,
                findings: vec![hit],
            })),
            "confirm" => card(CardStep::Review(ReviewDecision::Confirmed)),
            "ask to reinstate" => revert(RevertStep::Request, CommandName::VoidRecord),
            "reinstate" => revert(RevertStep::Revert, CommandName::VoidRecord),
            "revive" => revert(RevertStep::Revert, CommandName::RecordDeath),
            _ => return None,
        })
    }
}

fn work_of(view: &MemoryView, id: PersonId) -> BTreeSet<WorkEntry> {
    let record = view.version(id).unwrap();
    record
        .map(|it| open_work(view, &it).unwrap())
        .unwrap_or_default()
}
