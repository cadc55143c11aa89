//! Single commands, for tests that are written in Rust instead of as scripts.

use banyan_domain::{
    Accepted, Actor, Command, Envelope, FeatureLevel, MemoryView, PersonId, PersonVersion,
    Rejection, Timestamp, Transition, View as _,
};

use super::Registry;
use crate::fixtures::{NOON, commit_and_retry, context, envelope};
use crate::words::{Given, fields};

impl Registry {
    pub(crate) fn at(level: FeatureLevel) -> Self {
        let view = MemoryView::at_level(level);
        Self { view, blocks: 0 }
    }

    pub(crate) fn record(&self, id: u64) -> PersonVersion {
        self.view.version(PersonId(id)).unwrap().unwrap()
    }

    /// Takes the next log index.
    pub(crate) fn advance(&mut self) -> u64 {
        self.blocks += 1;
        self.blocks
    }

    /// Applies a command and its retry at [`NOON`].
    pub(crate) fn send(&mut self, actor: Actor, command: Command) -> Result<Accepted, Rejection> {
        self.send_with(NOON, command, |it| it.actor = actor)
    }

    /// Like [`Self::send`], at any time and with any change to the usual envelope.
    pub(crate) fn send_with(
        &mut self,
        time: Timestamp,
        command: Command,
        change: impl FnOnce(&mut Envelope),
    ) -> Result<Accepted, Rejection> {
        let index = self.advance();
        let (mut context, mut envelope) = (context(index, 0), envelope(index, index, command));
        context.time = time;
        change(&mut envelope);
        commit_and_retry(&mut self.view, &context, &envelope).result
    }

    /// Applies a block written as one line; see [`fields`].
    pub(crate) fn send_line(&mut self, line: &str) -> Transition {
        let (time, envelope) = self.next(&Given(&fields(line)));
        self.decide(time, &envelope)
    }

    /// Applies a line in which `#1` means `of person 1`, and expects a text in its effects.
    #[track_caller]
    pub(crate) fn step(&mut self, line: &str, expected: &str) {
        let told = self.tell(&fields(&line.replace('#', "of person ")));
        assert!(told.contains(expected), "{line}\n{told}");
    }
}
