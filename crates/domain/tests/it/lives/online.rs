//! Citizens apply online, and the approval must do exactly what the counter would have done.

use std::collections::BTreeSet;

use banyan_domain::applications::{ApplicationState, ApplicationView as _, Procedure};
use banyan_domain::registers::verify_registers;
use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::{
    Command, CommandName, EventSequence, Mutation, Outcome, PersonVersion, Pin, Rejection,
    Transition,
};

use super::events::fields;
use super::town::WARDS;
use super::{History, Rules};
use crate::fixtures::{application_id, key};
use crate::story::Registry;
use crate::told::told_place;
use crate::words::Given;

/// The commands that were approved. `true` marks a birth with its residence.
pub(super) type Approved = BTreeSet<(CommandName, bool)>;

fn decide(registry: &mut Registry, block: &str) -> (Command, Transition) {
    let (time, envelope) = registry.next(&Given(&fields(block)));
    let transition = registry.decide(time, &envelope);
    (envelope.command, transition)
}

/// What a command does to records, households, moves, tasks, indexes, statistics and the feed.
fn effects(mutations: Vec<Mutation>) -> Vec<Mutation> {
    use DirectoryKey as Key;
    let kept = mutations.into_iter().filter_map(|mut mutation| {
        match &mut mutation {
            Mutation::SetDirectory(
                Key::Application(_)
                | Key::ListedApplication(..)
                | Key::ApplicationTimer(..)
                | Key::ApplicationOfMove(_)
                | Key::ApplicationEvent(_)
                | Key::ApplicationFigures(..)
                | Key::DirectOutcome(_),
                _,
            )
            | Mutation::AppendAudit(_)
            | Mutation::PutOutcome { .. }
            | Mutation::DropOutcome { .. }
            | Mutation::PutCounters(_) => return None,
            Mutation::AppendEvent(event) if !event.kind.makes_version() => return None,
            Mutation::AppendEvent(event) => event.sequence = EventSequence(0),
            // The counter needs two requests for a birth and its residence.
            Mutation::PutVersion(version) => version.key = key(0),
            _ => {}
        }
        Some(mutation)
    });
    kept.collect()
}

/// The counter's block for the residence of a child that was just registered.
fn residence(given: &Given<'_>, birth: &Outcome) -> Option<String> {
    let (child, index) = (
        birth.result.as_ref().ok()?.version()?.pin?,
        birth.position.index,
    );
    let (parent, relation) = given.get("joins")?.split_once(' ')?;
    let today = given.get("today")?;
    Some(format!(
        "command: JoinHousehold; pin: {}; with: {parent}; relation: {relation}; \
         document: OTHER {index}; key: j{index}; made: {today}; today: {today}",
        child.as_str()
    ))
}

impl History {
    /// Files an application for a block, and prepares it. Returns the block that approves it.
    ///
    /// The choices follow from the block's text, so that a shrunk history keeps them.
    pub(super) fn apply_online(&mut self, block: &str) -> Option<String> {
        self.online.as_ref()?;
        let given = Given(&fields(block));
        let dice = given.fingerprint().0;
        let command = self.registry.command(&given);
        let procedure = Procedure::of(&command).filter(|it| *it != Procedure::Guests)?;
        let named = command.applied_for();
        let living = || self.town.open().filter(|it| it.death.is_none());
        let applicant = match procedure {
            _ if dice[0].is_multiple_of(4) => return None,
            Procedure::Death => living()
                .filter_map(|it| it.pin)
                .find(|it| !named.contains(it))?,
            _ => *named.last()?,
        };
        let home = |pin: Pin| {
            let home = &self.town.holder(pin)?.data.permanent_residence;
            home.ward.map(|_| told_place(home))
        };
        let joined = given.get("with").and_then(|it| home(Pin::parse(it).ok()?));
        let ward = joined.unwrap_or_else(|| WARDS[0].into());
        let mut words = block.replacen("command: ", "for: ", 1);
        let mut approval = format!("{block}; approves: {}", self.registry.index());
        let has_household = |it: &PersonVersion| self.town.household(it).is_some();
        if procedure == Procedure::Birth
            && self.town.holder(applicant).is_some_and(has_household)
            && let Some(home) = home(applicant)
        {
            // The officer corrects the place of registration to the block's.
            let joins = format!("joins: {} CO_TENANT", applicant.as_str());
            words = format!("registered-at: {home}; {joins}; {words}");
            approval += &format!("; {joins}");
        }
        let (number, today) = (self.registry.index(), given.get("today")?);
        let which = format!("application: {number}; today: {today}");
        let portal = if dice[1] % 2 == 0 {
            "; portal: national"
        } else {
            ""
        };
        let words = words.split("; as: ").next()?;
        self.prepare(format!(
            "command: FileApplication; by: {}{portal}; {which}; ward: {ward}; at: {ward}; {words}",
            applicant.as_str()
        ))?;
        let filed = self
            .registry
            .view
            .application(application_id(number))
            .unwrap()?;
        for at in 0..filed.parties.len() {
            // One answer can stand for several parties.
            let now = self.registry.view.application(filed.id).unwrap()?;
            let party = Some(&now.parties[at]).filter(|it| !it.has_agreed());
            let pin = party
                .and_then(|it| self.town.kept(it.person?).pin)
                .filter(|_| dice[2] % 4 > 0);
            let agreed = pin.and_then(|pin| {
                let by = pin.as_str();
                self.prepare(format!(
                    "command: AnswerApplication; by: {by}; step: AGREE; {which}"
                ))
            });
            if party.is_some() && agreed.is_none() {
                self.prepare(format!(
                    "command: DecideApplication; step: PAPER_CONSENT; party: {at}; {which}"
                ));
            }
        }
        if procedure == Procedure::Marriage {
            self.prepare(format!("command: DecideApplication; step: INVITE; {which}"));
        }
        Some(approval)
    }

    /// Takes a step before the approval. Returns `None` if it is refused.
    fn prepare(&mut self, block: String) -> Option<()> {
        let (_, transition) = decide(&mut self.registry, &block);
        let mut changes = effects(transition.mutations);
        changes.retain(|it| !matches!(it, Mutation::SetDirectory(..)));
        self.verdict.subject(block.clone());
        self.verdict
            .law("nothing changes before the approval", changes.is_empty());
        self.blocks.push(block);
        transition.outcome.result.ok().map(drop)
    }

    /// Returns the approved command and, for a birth with its residence, the counter's second block.
    pub(super) fn approve(
        &mut self,
        approval: &str,
        block: &str,
    ) -> Result<(Command, Option<String>), Rejection> {
        let given = Given(&fields(approval));
        let mut counter = self.registry.clone();
        let (
            _,
            Transition {
                mut mutations,
                mut outcome,
            },
        ) = decide(&mut counter, block);
        let join = residence(&given, &outcome);
        if let Some(join) = &join {
            counter.skip_to(outcome.position.index);
            let (_, joined) = decide(&mut counter, join);
            match joined.outcome.result {
                Ok(_) => mutations.extend(joined.mutations),
                refused => (mutations, outcome.result) = (Vec::new(), refused),
            }
        }
        let (command, online) = decide(&mut self.registry, approval);
        let (view, result) = (&self.registry.view, online.outcome.result);
        self.verdict.subject(format!(
            "{result:?} online, {:?} at the counter",
            outcome.result
        ));
        self.verdict.law(
            "an approval has the counter's outcome",
            result == outcome.result,
        );
        self.verdict.subject(approval.into());
        self.verdict.law(
            "an approval has the counter's effects",
            effects(online.mutations) == effects(mutations),
        );
        let id = application_id(given.get("approves").unwrap().parse().unwrap());
        let state = view.application(id).unwrap().unwrap().state;
        let is_approved = matches!(
            state,
            ApplicationState::Approved | ApplicationState::Transferred
        );
        self.verdict.law(
            "an application is approved exactly if it is registered",
            is_approved == result.is_ok(),
        );
        let registers = verify_registers(view, || true).unwrap();
        self.verdict.law(
            "verify finds the registers whole",
            registers.iter().all(|it| it.1),
        );
        result?;
        self.online
            .get_or_insert_default()
            .insert((command.name(), join.is_some()));
        Ok((command, join))
    }
}

#[test]
fn the_histories_approve_every_command_that_has_a_procedure() {
    use CommandName::*;
    let commands = [
        RegisterBirth,
        RecordDeath,
        RegisterMarriage,
        RegisterHousehold,
        JoinHousehold,
        RequestMove,
        RegisterStay,
        EndStay,
        DeclareAbsence,
    ];
    let mut missing = Vec::from_iter(commands.map(|it| (it, false)));
    missing.push((RegisterBirth, true));
    let are_all_approved = (0..30).any(|seed| {
        let approved = History::random(Rules::Online, seed).online.unwrap();
        missing.retain(|it| !approved.contains(it));
        missing.is_empty()
    });
    assert!(are_all_approved, "{missing:?}");
}
