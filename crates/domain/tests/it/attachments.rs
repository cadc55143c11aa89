//! The rules of scans.

use banyan_domain::law::policy::Denial;
use banyan_domain::registers::attachments::{
    AttachmentCommand, AttachmentRule as Rule, AttachmentStep as Step, AttachmentView as _, Hour,
    PER_EVENT_MAX, ScanFile, ScanFormat, Upload,
};
use banyan_domain::{
    Command, Duplicate, DuplicateStep, FeatureLevel, PersonId, Reason, Rejection, RelationshipKind,
    Sex, VersionNumber,
};

use crate::fixtures::{
    NOON, centre, death_of, link_of, person, province, registrar, registration, usual_actor,
};
use crate::story::Registry;

/// Records 1 and 2 are of one woman in province 40, and 3 is of a man in province 42.
struct Scans(Registry);

impl Scans {
    fn at(level: FeatureLevel) -> Self {
        let mut registry = Registry::at(level);
        let lan = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
        for data in [
            lan.clone(),
            lan,
            person("Lê Văn Nam", "1988", Sex::Male, &province("42")),
        ] {
            registry
                .send(centre(), registration(0, 0, data).command)
                .unwrap();
        }
        Self(registry)
    }

    fn upload(&self, id: u64, version: u32, content: usize) -> Upload {
        let file = ScanFile::of(ScanFormat::Pdf, &content.to_be_bytes());
        let scans = self.0.view.attachments(PersonId(id)).unwrap();
        Upload::new(
            Hour::of(NOON),
            (PersonId(id), VersionNumber(version)),
            file,
            &scans,
        )
    }

    fn step(&mut self, area: &str, id: u64, step: Step) -> Result<(), Rejection> {
        let (whose, note) = (self.0.record(id).whose(), Reason::new("note").ok());
        self.0
            .send(
                registrar(area),
                Command::Attachment(Box::new(AttachmentCommand { whose, step, note })),
            )
            .map(drop)
    }

    fn attach(
        &mut self,
        area: &str,
        id: u64,
        version: u32,
        content: usize,
    ) -> Result<Step, Rejection> {
        let upload = self.upload(id, version, content);
        self.step(area, id, Step::Attach(upload))
            .map(|()| Step::Withdraw(upload.id))
    }
}

const OUTSIDE: Rejection = Rejection::NotAllowed {
    denial: Denial::OutsideArea,
};

#[test]
fn a_file_is_attached_once_until_it_is_withdrawn_and_an_event_fills_up() {
    assert!(
        Scans::at(FeatureLevel::RELEASE_0_2)
            .attach("40", 1, 1, 0)
            .is_err()
    );
    let mut it = Scans::at(FeatureLevel::LATEST);
    assert_eq!(it.attach("42", 1, 1, 0), Err(OUTSIDE));
    assert_eq!(it.attach("40", 1, 9, 0), Err(Rule::NoEvent.into()));
    let first = it.upload(1, 1, 0);
    let withdraw = it.attach("40", 1, 1, 0).unwrap();
    assert_eq!(it.attach("40", 1, 1, 0), Err(Rule::AlreadyAttached.into()));
    for content in 1..PER_EVENT_MAX {
        it.attach("40", 1, 1, content).unwrap();
    }
    assert_eq!(it.attach("40", 1, 1, 99), Err(Rule::EventFull.into()));
    it.step("40", 1, withdraw).unwrap();
    assert_eq!(it.step("40", 1, withdraw), Err(Rule::Withdrawn.into()));
    assert_eq!(
        it.step("40", 1, Step::Attach(first)),
        Err(Rule::StaleUpload.into())
    );
    assert_ne!(it.attach("40", 1, 1, 0).unwrap(), withdraw);
}

#[test]
fn an_upload_serves_only_its_event_and_only_for_a_day() {
    let mut it = Scans::at(FeatureLevel::LATEST);
    let upload = it.upload(1, 1, 0);
    assert_eq!(Upload::parse(&upload.to_string()), Ok(upload));
    let aged = |hours| {
        Upload::new(
            Hour(Hour::of(NOON).0 - hours),
            (PersonId(1), upload.version),
            upload.file,
            &[],
        )
    };
    let mut relabelled = upload;
    relabelled.file.format = ScanFormat::Png;
    for stale in [it.upload(3, 1, 0), relabelled, aged(25)] {
        assert_eq!(
            it.step("40", 1, Step::Attach(stale)),
            Err(Rule::StaleUpload.into())
        );
    }
    it.step("40", 1, Step::Attach(aged(24))).unwrap();
}

#[test]
fn spouses_share_a_scan_and_the_office_of_a_death_can_attach_to_it_alone() {
    let mut it = Scans::at(FeatureLevel::LATEST);
    let [pin, other] = [1, 3].map(|id| it.0.record(id).pin.unwrap());
    let marriage = link_of(
        RelationshipKind::Marriage,
        [pin, other],
        "2020-02-02",
        province("40"),
    );
    it.0.send(centre(), marriage).unwrap();
    let withdraw = it.attach("42", 3, 2, 0).unwrap();
    assert_eq!(
        it.attach("40", 1, it.0.record(1).version.0, 0),
        Err(Rule::AlreadyAttached.into())
    );
    assert_eq!(it.step("40", 1, withdraw), Err(Rule::OtherOffice.into()));

    let death = death_of(other, "2025", province("01"));
    it.0.send(registrar("01"), death).unwrap();
    assert_eq!(it.attach("01", 3, 2, 1), Err(OUTSIDE));
    it.attach("01", 3, 3, 1).unwrap();
    assert_eq!(it.0.view.attachments(PersonId(1)).unwrap().len(), 1);
}

#[test]
fn scans_follow_a_merge_and_return_when_it_is_undone() {
    let mut it = Scans::at(FeatureLevel::LATEST);
    let [one, two] = [0, 1].map(|content| it.attach("40", 2, 1, content).unwrap());
    let duplicate = |it: &Scans, step| {
        Command::Duplicate(Box::new(Duplicate {
            step,
            pin: it.0.record(1).pin.unwrap(),
            other: it.0.record(2).whose(),
            expected: Some([1, 2].map(|id| it.0.record(id).version)),
            reason: Reason::new("compared").unwrap(),
            take: Vec::new(),
            keep: Vec::new(),
        }))
    };
    let reviewer = usual_actor(banyan_domain::CommandName::VoidRecord);
    it.0.send(registrar("40"), duplicate(&it, DuplicateStep::Report))
        .unwrap();
    it.0.send(reviewer, duplicate(&it, DuplicateStep::Merge))
        .unwrap();
    it.step("40", 1, one).unwrap();
    it.0.send(centre(), duplicate(&it, DuplicateStep::Part))
        .unwrap();
    assert_eq!(it.step("40", 1, two), Err(Rule::Unknown.into()));
    it.step("40", 2, two).unwrap();
}
