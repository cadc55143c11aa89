//! Hiding a registered person's draft is a request to void the record.

use banyan_domain::directory::EntryId;
use banyan_domain::drafts::{Draft, DraftKind, DraftView as _};
use banyan_domain::internal::{is_deleted_for, migrate_to};
use banyan_domain::{
    Actor, Command, Envelope, FeatureLevel, FindingCode, MemoryView, NameOfficer, PersonId,
    PersonVersion, Principal, Reason, Role, Sex, VersionNumber, View as _, VoidRecord, VoidStep,
    apply,
};

use crate::fixtures::{actor, context, envelope, person, province, registrar, registration};

const LAN: PersonId = PersonId(1);
const FIRST: usize = 0;
const SECOND: usize = 1;
const WARD: usize = 2;
const DENIED: Result<(), &str> = Err("NOT_ALLOWED_AT_DECISION");

fn officers() -> [Actor; 3] {
    [
        actor("first", Role::Centre),
        actor("second", Role::Centre),
        registrar("40"),
    ]
}

/// A registry with one person.
struct Registry {
    view: MemoryView,
    index: u64,
}

impl Registry {
    fn at(level: FeatureLevel) -> Self {
        let mut registry = Self {
            view: MemoryView::at_level(level),
            index: 0,
        };
        let data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
        registry
            .submit(WARD, registration(1, 1, data).command)
            .unwrap();
        registry
    }

    fn submit(&mut self, officer: usize, command: Command) -> Result<(), &'static str> {
        self.index += 1;
        let envelope = Envelope {
            actor: officers()[officer].clone(),
            ..envelope(self.index, 0, command)
        };
        let transition = apply(&self.view, &context(self.index, 0), &envelope).unwrap();
        self.view.absorb(transition.mutations);
        transition.outcome.result.map(drop).map_err(|it| it.name())
    }

    fn save(&mut self, officer: usize, hidden: bool) -> Result<(), &'static str> {
        let (kind, id) = (DraftKind::Person, EntryId::new("a").unwrap());
        let saved = self.view.draft(kind, &id, None).unwrap();
        let version = saved.map_or(VersionNumber(0), |it| it.draft.version);
        let draft = Draft {
            kind,
            id,
            version,
            pin: self.record().pin,
            hidden,
            content: String::new(),
        };
        self.submit(officer, Command::SaveDraft(Box::new(draft)))
    }

    fn void(&mut self, officer: usize, step: VoidStep) -> Result<(), &'static str> {
        let void = VoidRecord {
            whose: self.record().whose(),
            step,
            reason: Reason::new("test").unwrap(),
            import: None,
        };
        self.submit(officer, Command::VoidRecord(Box::new(void)))
    }

    fn record(&self) -> PersonVersion {
        self.view.version(LAN).unwrap().unwrap()
    }

    /// Checks that agencies know the person, whether a request is open, and who cannot see them.
    #[track_caller]
    fn expect(&self, is_requested: bool, deleted_for: &[usize]) {
        assert!(!self.view.has_withdrawn(LAN).unwrap());
        let requests = self
            .record()
            .findings
            .into_iter()
            .filter(|it| it.code == FindingCode::VoidRequested);
        assert_eq!(requests.count(), usize::from(is_requested));
        for (at, officer) in officers().iter().enumerate() {
            let is_deleted = is_deleted_for(&self.view, LAN, &officer.principal).unwrap();
            assert_eq!(is_deleted, deleted_for.contains(&at), "officer {at}");
        }
    }
}

#[test]
fn a_deletion_binds_only_its_author_until_a_second_officer_voids() {
    let mut it = Registry::at(FeatureLevel::LATEST);
    assert_eq!(it.save(WARD, true), DENIED);
    // Neither a repeat nor another officer's edit changes it.
    for (officer, hidden) in [(FIRST, true), (FIRST, true), (WARD, false), (SECOND, false)] {
        it.save(officer, hidden).unwrap();
        it.expect(true, &[FIRST]);
    }
    it.save(SECOND, true).unwrap();
    it.expect(true, &[FIRST, SECOND]);
    assert_eq!(it.void(FIRST, VoidStep::Confirm), DENIED);
    it.void(SECOND, VoidStep::Confirm).unwrap();
    assert!(it.view.has_withdrawn(LAN).unwrap());
}

#[test]
fn a_deletion_ends_with_its_request() {
    let mut it = Registry::at(FeatureLevel::LATEST);
    it.save(FIRST, true).unwrap();
    it.save(FIRST, false).unwrap();
    it.expect(false, &[]);
    it.save(FIRST, true).unwrap();
    it.void(SECOND, VoidStep::Withdraw).unwrap();
    it.expect(false, &[]);
    // Another officer's request neither revives the deletion nor ends with one.
    it.void(WARD, VoidStep::Request).unwrap();
    it.expect(true, &[]);
    it.save(FIRST, true).unwrap();
    it.expect(true, &[FIRST]);
    it.save(FIRST, false).unwrap();
    it.expect(true, &[]);
}

#[test]
fn an_obstacle_refuses_the_decision_but_not_the_deletion() {
    let mut it = Registry::at(FeatureLevel::LATEST);
    let officer = NameOfficer {
        pin: it.record().pin.unwrap(),
        expected_version: VersionNumber(1),
        principal: Principal::new("lan").ok(),
        reason: Reason::new("test").unwrap(),
    };
    it.submit(FIRST, Command::NameOfficer(Box::new(officer)))
        .unwrap();
    it.save(FIRST, true).unwrap();
    assert_eq!(it.void(SECOND, VoidStep::Confirm), Err("VOID_REFUSED"));
    it.expect(true, &[FIRST]);
}

#[test]
fn the_upgrade_turns_a_deletion_into_its_authors_request() {
    let mut it = Registry::at(FeatureLevel::RELEASE_0_3);
    it.save(FIRST, true).unwrap();
    assert!(it.view.has_withdrawn(LAN).unwrap());
    assert_eq!(it.record().version, VersionNumber(1));

    it.index += 1;
    let (level, position) = (FeatureLevel::RELEASE_0_4, context(it.index, 0).position);
    let mutations = migrate_to(level, &it.view, position, 1..2).unwrap();
    it.view.absorb(mutations);
    it.view.set_level(level);
    it.expect(true, &[FIRST]);
    assert_eq!(it.void(FIRST, VoidStep::Confirm), DENIED);
    it.void(SECOND, VoidStep::Confirm).unwrap();
}
