//! Hiding a registered person's draft is a request to void the record.

use banyan_domain::legacy::migrate_to;
use banyan_domain::sharing::directory::EntryId;
use banyan_domain::sharing::drafts::{Draft, DraftKind, DraftView as _, is_deleted_for};
use banyan_domain::{
    Actor, Command, FeatureLevel, FindingCode, NameOfficer, PersonId, Principal, Reason, Role, Sex,
    VersionNumber, VoidRecord, VoidStep,
};

use crate::fixtures::{actor, context, person, province, registrar, registration};
use crate::story::Registry;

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
struct Office(Registry);

impl Office {
    fn at(level: FeatureLevel) -> Self {
        let mut office = Self(Registry::at(level));
        let data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
        office
            .submit(WARD, registration(1, 1, data).command)
            .unwrap();
        office
    }

    fn submit(&mut self, officer: usize, command: Command) -> Result<(), &'static str> {
        let result = self.0.send(officers()[officer].clone(), command);
        result.map(drop).map_err(|it| it.name())
    }

    fn save(&mut self, officer: usize, hidden: bool) -> Result<(), &'static str> {
        let (kind, id) = (DraftKind::Person, EntryId::new("a").unwrap());
        let saved = self.0.view.draft(kind, &id, None).unwrap();
        let version = saved.map_or(VersionNumber(0), |it| it.draft.version);
        let draft = Draft {
            kind,
            id,
            version,
            pin: self.0.record(LAN.0).pin,
            hidden,
            content: String::new(),
        };
        self.submit(officer, Command::SaveDraft(Box::new(draft)))
    }

    fn void(&mut self, officer: usize, step: VoidStep) -> Result<(), &'static str> {
        let void = VoidRecord {
            whose: self.0.record(LAN.0).whose(),
            step,
            reason: Reason::new("test").unwrap(),
            import: None,
        };
        self.submit(officer, Command::VoidRecord(Box::new(void)))
    }

    /// Checks that agencies know the person, whether a request is open, and who cannot see them.
    #[track_caller]
    fn expect(&self, is_requested: bool, deleted_for: &[usize]) {
        assert!(!self.0.view.has_withdrawn(LAN).unwrap());
        let findings = self.0.record(LAN.0).findings;
        let requests = findings
            .iter()
            .filter(|it| it.code == FindingCode::VoidRequested);
        assert_eq!(requests.count(), usize::from(is_requested));
        for (at, officer) in officers().iter().enumerate() {
            let is_deleted = is_deleted_for(&self.0.view, LAN, &officer.principal).unwrap();
            assert_eq!(is_deleted, deleted_for.contains(&at), "officer {at}");
        }
    }
}

#[test]
fn a_deletion_binds_only_its_author_until_a_second_officer_voids() {
    let mut it = Office::at(FeatureLevel::LATEST);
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
    assert!(it.0.view.has_withdrawn(LAN).unwrap());
}

#[test]
fn a_deletion_ends_with_its_request() {
    let mut it = Office::at(FeatureLevel::LATEST);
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
    let mut it = Office::at(FeatureLevel::LATEST);
    let officer = NameOfficer {
        pin: it.0.record(LAN.0).pin.unwrap(),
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
    let mut it = Office::at(FeatureLevel::RELEASE_0_3);
    it.save(FIRST, true).unwrap();
    assert!(it.0.view.has_withdrawn(LAN).unwrap());
    assert_eq!(it.0.record(LAN.0).version, VersionNumber(1));

    let index = it.0.advance();
    let (level, position) = (FeatureLevel::RELEASE_0_4, context(index, 0).position);
    let mutations = migrate_to(level, &it.0.view, position, 1..2).unwrap();
    it.0.view.absorb(mutations);
    it.0.view.set_level(level);
    it.expect(true, &[FIRST]);
    assert_eq!(it.void(FIRST, VoidStep::Confirm), DENIED);
    it.void(SECOND, VoidStep::Confirm).unwrap();
}
