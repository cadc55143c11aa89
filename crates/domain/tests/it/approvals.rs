//! The two-officer rule for biometric searches.

use banyan_domain::sharing::directory::DirectoryRule::{
    self, AlreadyApproved, ApprovalsFull, NotApproved, SecondOfficer,
};
use banyan_domain::sharing::directory::{
    Approval, ApprovalCommand, Details, DirectoryChange, Entry, Officer, Organisation,
};
use banyan_domain::{Actor, Command, Principal, Rejection, Role, Text, Timestamp, VersionNumber};

use crate::fixtures::{NOON, actor, centre};
use crate::story::Registry;

struct Directory {
    registry: Registry,
    elapsed_ms: i64,
}

fn id(name: &str) -> Principal {
    Principal::new(name).unwrap()
}

fn officer(organisation: &str) -> Details {
    Details::Officer(Officer {
        organisation: id(organisation),
        role: Role::Agency,
        subject: None,
    })
}

impl Directory {
    fn new() -> Self {
        let mut directory = Self {
            registry: Registry::default(),
            elapsed_ms: 0,
        };
        for name in ["police", "bank"] {
            let organisation = Organisation {
                title: Text::new(name).unwrap(),
                purposes: [].into(),
            };
            directory.enter(name, 0, false, Details::Organisation(organisation));
        }
        for (name, organisation) in [
            ("chief", "police"),
            ("detective", "police"),
            ("teller", "bank"),
        ] {
            directory.enter(name, 0, false, officer(organisation));
        }
        directory
    }

    fn submit(&mut self, actor: Actor, command: Command) -> Option<DirectoryRule> {
        let now = Timestamp(NOON.0 + self.elapsed_ms);
        let result = self.registry.send_with(now, command, |it| it.actor = actor);
        match result.err()? {
            Rejection::DirectoryRefused { rule } => Some(rule),
            other => panic!("{other}"),
        }
    }

    fn enter(&mut self, name: &str, version: u32, suspended: bool, details: Details) {
        let change = DirectoryChange {
            entry: Entry {
                id: id(name),
                suspended,
                details,
            },
            expected_version: VersionNumber(version),
            reason: None,
        };
        assert_eq!(
            self.submit(centre(), Command::Directory(Box::new(change))),
            None
        );
    }

    fn step(&mut self, by: &str, search: u8, officer: Option<&str>) -> Option<DirectoryRule> {
        let command = ApprovalCommand {
            search: [search; 32],
            officer: officer.map(id),
        };
        self.submit(
            actor(by, Role::Agency),
            Command::Approval(Box::new(command)),
        )
    }
}

const DETECTIVE: Option<&str> = Some("detective");

#[test]
fn an_approval_is_for_one_search_by_one_colleague() {
    let mut directory = Directory::new();
    for (by, search, officer, refusal) in [
        ("detective", 1, DETECTIVE, Some(SecondOfficer)),
        ("teller", 1, DETECTIVE, Some(SecondOfficer)),
        ("stranger", 1, Some("nobody"), Some(SecondOfficer)),
        ("detective", 1, None, Some(NotApproved)),
        ("chief", 1, DETECTIVE, None),
        ("chief", 1, DETECTIVE, Some(AlreadyApproved)),
        ("chief", 1, None, Some(NotApproved)),
        ("detective", 2, None, Some(NotApproved)),
        ("detective", 1, None, None),
        ("detective", 1, None, Some(NotApproved)),
    ] {
        assert_eq!(
            directory.step(by, search, officer),
            refusal,
            "{by}, search {search}, for {officer:?}"
        );
    }
}

#[test]
fn approvals_expire_and_are_bounded() {
    let mut directory = Directory::new();
    for search in 0..=20 {
        assert_eq!(
            directory.step("chief", search, DETECTIVE),
            (search == 20).then_some(ApprovalsFull)
        );
    }
    directory.elapsed_ms = Approval::VALID_MS - 1;
    assert_eq!(directory.step("detective", 0, None), None);
    directory.elapsed_ms += 1;
    assert_eq!(directory.step("detective", 1, None), Some(NotApproved));
    for search in 20..40 {
        assert_eq!(directory.step("chief", search, DETECTIVE), None);
    }
}

#[test]
fn an_approval_lapses_when_its_approver_is_suspended_or_moves() {
    for (suspended, organisation) in [(true, "police"), (false, "bank")] {
        let mut directory = Directory::new();
        assert_eq!(directory.step("chief", 1, DETECTIVE), None);
        directory.enter("chief", 1, suspended, officer(organisation));
        assert_eq!(directory.step("detective", 1, None), Some(NotApproved));
    }
}
