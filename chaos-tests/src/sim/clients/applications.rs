//! Parents apply for births with a residence, and each approval races another step.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_domain::applications::{
    ApplicationAction, ApplicationId, ApplicationState, ApplicationView,
};
use banyan_domain::engine::{Feature, Tables};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{
    CalendarDate, Command, CommandName, Envelope, Outcome, PersonId, Rejection, Role, Submitters,
    VersionNumber, ViewFault,
};
use banyan_drill::load::commands::{self, Known};
use banyan_wire::applications::applied;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ApplicationAction as Step, command::Kind};
use openraft_rt::AsyncRuntime as _;
use rand::RngExt as _;

use super::lives::related;
use super::{Client, made};
use crate::sim::runtime::{Simulated, now, outside};

/// The number of the client whose approvals come from a second officer.
pub(super) const RIVAL: u64 = 802;
/// The version after the filing and the father's agreement as parent and as head.
const AGREED: u32 = 3;

/// A trusted portal takes the citizens' steps.
pub(super) fn portal(command: CommandName) -> Option<(&'static str, Role)> {
    (command.metadata().submitters == Submitters::Applicants).then_some(("portal-1", Role::Agency))
}

/// Whether an acknowledged step or approval is in its application's history.
pub(in crate::sim) fn is_kept(
    view: &impl ApplicationView,
    envelope: &Envelope,
    outcome: &Outcome,
) -> Result<bool, ViewFault> {
    let (id, action) = match (&envelope.command, &envelope.head.approval) {
        _ if outcome.result.is_err() => return Ok(true),
        (Command::Application(step), _) => (step.id, step.action),
        (_, Some(approval)) => (approval.id, ApplicationAction::Approve),
        _ => return Ok(true),
    };
    let history = view
        .application(id)?
        .map(|it| it.history)
        .unwrap_or_default();
    Ok(history
        .iter()
        .any(|it| (it.action, it.time) == (action, outcome.time)))
}

/// Describes each application whose registrations are not exactly those of one approval, or none.
///
/// An approval's document number starts with the tracking number, so this also finds registrations
/// whose outcome no client has heard.
pub(in crate::sim) fn breaches(view: &impl Tables) -> Result<Vec<String>, ViewFault> {
    let mut applications = BTreeMap::new();
    let table = DirectoryKey::Application(ApplicationId::from_bytes([0; 10]));
    view.visit_table(&table, &mut |value| {
        if let DirectoryValue::Application(application) = value {
            applications.insert(application.id, (application, Vec::new()));
        }
        Ok(true)
    })?;
    let mut breaches = Vec::new();
    if applications.is_empty() {
        return Ok(breaches);
    }
    for child in (1..view.counters()?.next_person).map(PersonId) {
        if let Some(birth) = view.version_at(child, VersionNumber(1))?
            && let Some((id, _)) = birth.provenance.document.number.as_str().split_once('/')
            && let Ok(id) = ApplicationId::parse(id)
            && let Some((_, births)) = applications.get_mut(&id)
        {
            let is_housed = view.version_at(child, VersionNumber(2))?.is_some_and(|it| {
                it.provenance.position == birth.provenance.position && it.residence.is_some()
            });
            births.push((Some(child), birth.provenance.time, is_housed));
        }
    }
    for (id, (application, births)) in applications {
        let approvals = application
            .history
            .iter()
            .filter(|it| it.action == ApplicationAction::Approve);
        let approvals = Vec::from_iter(approvals.map(|it| (application.result, it.time, true)));
        let state = application.state;
        if approvals != births || births.len() != usize::from(state == ApplicationState::Approved) {
            breaches.push(format!(
                "{id} is {state:?} after {approvals:?}, with the births {births:?}"
            ));
        }
    }
    Ok(breaches)
}

/// A step that the portal takes for a citizen, or the centre if there is none.
fn step(
    id: ApplicationId,
    action: Step,
    citizen: Option<&Known>,
    filing: Option<v1::Filing>,
) -> v1::Command {
    let portal = if citizen.is_some() { "national" } else { "" };
    v1::Command {
        office: "C06".into(),
        legal_basis: v1::LegalBasis::Collection.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::Other.into(),
            number: id.to_string(),
            issued: None,
        }),
        kind: Some(Kind::ApplicationStep(Box::new(v1::ApplicationStep {
            id: id.to_string(),
            action: action.into(),
            pin: citizen.map(|it| it.pin.clone()).unwrap_or_default(),
            organisation: portal.into(),
            purpose: portal.into(),
            filing,
            note: "Checked".into(),
            expected_version: AGREED,
            ..Default::default()
        }))),
    }
}

/// Each officer enters their own document, so that only the application stops a second birth.
fn approval(
    id: ApplicationId,
    officer: u8,
    birth: &v1::Command,
    filing: &v1::Filing,
) -> v1::Command {
    let mut command = birth.clone();
    command.document.get_or_insert_default().number = format!("{id}/{officer}");
    command.kind = Some(Kind::ApproveApplication(Box::new(v1::ApproveApplication {
        id: id.to_string(),
        expected_version: AGREED,
        command: filing.command.clone(),
        household: filing.household.clone(),
    })));
    command
}

struct Couple {
    father: Known,
    mother: Known,
    /// Without one, the rules refuse the child's residence.
    has_household: bool,
}

impl Client {
    pub(super) async fn run_applications(mut self, mut rival: Self, until: Duration) {
        let mut parents = None;
        while now() < until {
            Simulated::sleep(Duration::from_millis(self.nation.plan().pause.1)).await;
            let Some(couple) = &parents else {
                if self.has(Feature::Applications) {
                    parents = self.couple().await;
                }
                continue;
            };
            // A new couple follows once the mother has reached a limit.
            let Some([ours, theirs]) = self.file_birth(couple).await else {
                parents = None;
                continue;
            };
            let racing = outside(async move {
                let outcome = rival.write_one(&theirs).await;
                (rival, theirs, outcome)
            });
            let ours = self.write_one(&ours).await;
            let Ok((returned, theirs, outcome)) = racing.await else {
                return;
            };
            rival = returned;
            if let (Some(ours), Some(outcome)) = (ours, outcome) {
                self.note_race(&theirs, [ours, outcome]);
            }
        }
    }

    /// Registers a father and a mother, who are not married, and mostly a household of his.
    async fn couple(&mut self) -> Option<Couple> {
        let (born, settled) = (
            CalendarDate::new(1990, 5, 1).ok()?,
            CalendarDate::new(2026, 2, 1).ok()?,
        );
        let mut couple = Vec::new();
        for sex in [v1::Sex::Male, v1::Sex::Female] {
            let mut birth = commands::birth(self.seed, self.next_index(), born, Some("40"));
            if let Some(Kind::RegisterBirth(birth)) = &mut birth.kind {
                birth.sex = sex.into();
            }
            let pin = made(&self.write_one(&birth).await?)?.pin?;
            let known = commands::known(&birth, pin.as_str(), 1)?;
            couple.push(Known {
                day: date_to_wire(settled),
                ..known
            });
        }
        let [father, mother]: [Known; 2] = couple.try_into().ok()?;
        let has_household = self.rng.random_bool(0.8);
        if has_household {
            let household = commands::household(&father, &mother, self.seed, self.next_index());
            self.write_one(&household).await?.result.ok()?;
        }
        Some(Couple {
            father,
            mother,
            has_household,
        })
    }

    /// Files an application. Returns its approval and the step that races it.
    async fn file_birth(&mut self, couple: &Couple) -> Option<[v1::Command; 2]> {
        let Couple { father, mother, .. } = couple;
        let born = CalendarDate::new(2026, 2, 25).ok()?;
        let mut birth = commands::birth(self.seed, self.next_index(), born, Some("40"));
        if let Some(Kind::RegisterBirth(birth)) = &mut birth.kind {
            (birth.father, birth.mother) = (Some(related(father)), Some(related(mother)));
            birth
                .birth_registration_place
                .clone_from(&father.data.birth_registration_place);
        }
        let filing = v1::Filing {
            procedure: v1::Procedure::Birth.into(),
            command: applied(birth.kind.clone()?),
            household: Some(v1::NewbornHousehold {
                other_pin: father.pin.clone(),
                relation: v1::Relation::Child.into(),
                relation_text: String::new(),
            }),
            place: None,
        };
        let id = ApplicationId::from_bytes(self.rng.random());
        let file = step(id, Step::File, Some(mother), Some(filing.clone()));
        self.write_one(&file).await?.result.ok()?;
        self.write_one(&step(id, Step::Agree, Some(father), None))
            .await?
            .result
            .ok()?;
        if !couple.has_household {
            let mut paper = step(id, Step::PaperConsent, None, None);
            if let Some(Kind::ApplicationStep(paper)) = &mut paper.kind {
                (paper.party, paper.expected_version) = (1, AGREED - 1);
            }
            self.write_one(&paper).await?.result.ok()?;
        }
        let theirs = match self.rng.random_range(0..8) {
            0 => step(id, Step::Refuse, None, None),
            1 => step(id, Step::Decline, Some(father), None),
            2 | 3 => step(id, Step::Withdraw, Some(mother), None),
            _ => approval(id, 2, &birth, &filing),
        };
        Some([approval(id, 1, &birth, &filing), theirs])
    }

    fn note_race(&self, theirs: &v1::Command, [ours, other]: [Outcome; 2]) {
        let is_rival = matches!(theirs.kind, Some(Kind::ApproveApplication(_)));
        let state = match (ours.result, other.result) {
            (Err(Rejection::NotInHousehold), _) => "a refused residence stopped a birth",
            (Ok(_), Err(_)) | (Err(_), Ok(_)) if is_rival => "one of two officers approved",
            (Ok(_), Err(_)) => "an approval came before a withdrawal or refusal",
            (Err(_), Ok(_)) => "a withdrawal or refusal came before an approval",
            _ => return,
        };
        self.nation.observer().sometimes(state);
    }
}
