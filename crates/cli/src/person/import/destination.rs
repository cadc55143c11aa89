//! Where the rows of an import go: to a registry that runs, or to the first voter of one that never did.

use std::path::Path;
use std::time::Duration;

use banyan_import::pipeline::{ImportError, LoaderError, Loading, Options, Taker};
use banyan_operator::cluster::find_banyand;

use super::{Import, PATIENCE};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::next::same_command;
use crate::shell::session::{Session, Usual};

pub(super) struct Destination {
    pub(super) taker: Taker,
    /// What the registry is known by, so that a later run goes on at the same one.
    pub(super) registry: String,
    pub(super) options: Options,
    loading: Option<Loading>,
}

impl Destination {
    /// `content`: what the file is known by.
    pub(super) async fn open(
        global: &Global,
        import: &Import,
        content: &str,
    ) -> Result<Self, Failure> {
        if let Some(config) = &import.offline {
            return Self::offline(import, config, content).await;
        }
        let session = Session::open(global, Usual::Nobody)?;
        Ok(Self::online(global, import, session))
    }

    pub(super) fn online(global: &Global, import: &Import, session: Session) -> Self {
        let patience = import.patience.or(global.timeout).unwrap_or(PATIENCE);
        Self {
            taker: session.client.into(),
            registry: session.registry,
            options: Options {
                patience: Duration::from_secs(patience),
                first: session.node,
                dry_run: import.dry_run,
                ..options(import, Options::default())
            },
            loading: None,
        }
    }

    async fn offline(import: &Import, config: &Path, content: &str) -> Result<Self, Failure> {
        let cluster = import.confirm.as_deref().unwrap_or_default();
        let banyand = find_banyand(None).map_err(|error| Failure::because(Exit::Usage, &error))?;
        let loading = Loading::start(&banyand, config, cluster, content)
            .await
            .map_err(|error| match error {
                LoaderError::Ended { code: None, .. } => interrupted(&error),
                _ => Failure::of_banyand(exit_of(&error), &error),
            })?;
        Ok(Self {
            taker: loading.loader().into(),
            registry: format!("{cluster}, load {}", loading.id),
            options: options(import, Options::offline()),
            loading: Some(loading),
        })
    }

    pub(super) fn stalest_dry_run(&self) -> Option<banyan_wire::v1::AsOf> {
        match &self.taker {
            Taker::Registry(client) => client.stalest_dry_run(),
            Taker::Loader(_) => None,
        }
    }

    /// Ends what has to be ended when all rows are settled.
    pub(super) async fn finish(&mut self) -> Result<(), Failure> {
        let Some(loading) = self.loading.take() else {
            return Ok(());
        };
        let finished = loading.finish().await;
        finished.map_err(|error| interrupted(&error))
    }

    /// Why an import stopped. Whoever waited for a batch knows only that the program has ended.
    pub(super) async fn explain(&mut self, error: ImportError) -> ImportError {
        match (error, &mut self.loading) {
            (ImportError::Load { from, to, .. }, Some(loading)) => {
                let source = loading.ended().await;
                ImportError::Load { from, to, source }
            }
            (error, _) => error,
        }
    }
}

/// The loader stopped before the first row or after the last.
fn interrupted(error: &LoaderError) -> Failure {
    let mut failure = Failure::of_banyand(exit_of(error), error);
    let advice = "Run the same command to resume; rows are not imported twice.";
    failure.advice.get_or_insert_with(|| advice.to_owned());
    failure.with_next(same_command())
}

/// By the exit codes of `banyand`: a name that does not fit, a configuration that is wrong, a node that is not to be loaded.
fn exit_of(error: &LoaderError) -> Exit {
    match error {
        LoaderError::Ended {
            code: Some(2..=4), ..
        } => Exit::Usage,
        _ => Exit::Fault,
    }
}

fn options(import: &Import, usual: Options) -> Options {
    Options {
        batch_rows: import.batch.map_or(usual.batch_rows, usize::from),
        in_flight: import.in_flight.map_or(usual.in_flight, usize::from),
        ..usual
    }
}
