//! One registry of the sweep: three voters, a province and the matcher, and the calls made to it.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use banyan_drill::cluster::LocalCluster;
use banyan_drill::receiver::Receiver;

use super::calls::{Call, Callers, Transport};
use super::inputs;
use super::ranking::Cost;
use super::table::{Line, Verb};
use super::values::{Size, Values};
use crate::cpu;
use crate::process::{self, Launch, Running};
use crate::systems::banyan::{self, Timing};

const WAIT_MAX: Duration = Duration::from_secs(30);
/// For the work that follows a response, such as the followers' apply.
const TAIL: Duration = Duration::from_millis(1);

pub(super) struct Registry {
    callers: Callers,
    values: Values,
    persons: u64,
    /// The nodes and their image decoders.
    processes: Vec<i32>,
    _matcher: Running,
    _subscriber: Receiver,
}

impl Registry {
    /// Starts an empty registry, and writes the forms of the ward and of `persons` others.
    pub(super) async fn start(
        folder: &Path,
        persons: u64,
        seed: u64,
        reform: &Path,
    ) -> Result<Self> {
        let mut values = Values::new(folder);
        values.add_pool("ward", inputs::ward(folder, seed).await?);
        values.add_pool("country", inputs::country(folder, persons, seed + 1).await?);
        inputs::scans(folder)?;
        fs::copy(reform, folder.join("reform.csv")).context("cannot read the reform")?;

        let subscriber = Receiver::start().await?;
        values.set("hook", subscriber.url("hook"));
        let config = format!(
            "[checks]\ndigest_every = \"0s\"{}",
            subscriber.config(folder)?
        );
        let topology = folder.join("bench.toml");
        fs::write(&topology, banyan::topology(Timing::Wide, 1))?;
        let options =
            banyan::with_config(&config)(banyan::local(topology, &folder.join("cluster")));
        LocalCluster::prepare(&options)?.add_abis()?;
        let matcher_config = folder.join("cluster/abis/abis.toml");
        let matcher = Launch {
            name: "banyan-abis".into(),
            program: std::path::absolute(banyan::server()?)?.with_file_name("banyan-abis"),
            arguments: vec!["--config".into(), matcher_config.display().to_string()],
            log: matcher_config.with_extension("log"),
            user: None,
        };
        let matcher = matcher.start()?;
        let mut registry = Self {
            callers: Callers::new(LocalCluster::start(options).await?, folder),
            values,
            persons,
            processes: Vec::new(),
            _matcher: matcher,
            _subscriber: subscriber,
        };
        registry.find_processes();
        Ok(registry)
    }

    pub(super) fn find_processes(&mut self) {
        let nodes = Vec::from_iter(self.callers.cluster.process_ids().into_values());
        self.processes = process::with_children(&nodes);
    }

    pub(super) async fn set_up(&mut self, line: &Line) -> Result<()> {
        let count = if line.verb == Verb::Bulk {
            self.persons / 1_000
        } else {
            1
        };
        for _ in 0..count {
            self.step(line, Size::Small, Transport::Http).await?;
        }
        Ok(())
    }

    /// Runs a line without timing it. A response that matters is read as JSON, over HTTP.
    pub(super) async fn step(
        &mut self,
        line: &Line,
        size: Size,
        transport: Transport,
    ) -> Result<()> {
        let is_read = !line.keep.is_empty() || !line.expected.is_empty();
        let transport = if is_read { Transport::Http } else { transport };
        let started = Instant::now();
        loop {
            let call = self.call(line, size)?;
            let response = Box::pin(self.callers.send(&call, transport))
                .await?
                .unwrap_or_default();
            if response.contains(&line.expected) || !line.waits || started.elapsed() > WAIT_MAX {
                check(line, &response)?;
                return self.values.keep(&line.keep, &response);
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Returns the mean cost of `count` calls.
    pub(super) async fn time(
        &mut self,
        line: &Line,
        size: Size,
        transport: Transport,
        count: u32,
    ) -> Result<Cost> {
        let calls: Vec<Call> = (0..count)
            .map(|_| self.call(line, size))
            .collect::<Result<_>>()?;
        tokio::time::sleep(TAIL).await;
        let before = self.used()?;
        for call in &calls {
            if let Some(response) = Box::pin(self.callers.send(call, transport)).await? {
                check(line, &response)?;
            }
        }
        tokio::time::sleep(TAIL).await;
        let after = self.used()?;
        ensure!(
            after.nodes_us > before.nodes_us,
            "cannot read the nodes' CPU time"
        );
        Ok(Cost {
            nodes_us: (after.nodes_us - before.nodes_us) / f64::from(count),
            cli_us: (after.cli_us - before.cli_us) / f64::from(count),
        })
    }

    fn call(&mut self, line: &Line, size: Size) -> Result<Call> {
        Ok(Call {
            caller: self.values.expand(&line.caller, size)?,
            target: self.values.expand(&line.target, size)?,
            input: self.values.expand(&line.input, size)?,
            allows_rejections: line.verb == Verb::Bulk,
        })
    }

    fn used(&self) -> Result<Cost> {
        Ok(Cost {
            nodes_us: self
                .processes
                .iter()
                .filter_map(|&id| cpu::process_us(id))
                .sum(),
            cli_us: cpu::ended_children_us()?,
        })
    }
}

fn check(line: &Line, response: &str) -> Result<()> {
    let (name, expected) = (&line.name, &line.expected);
    ensure!(
        response.contains(expected.as_str()),
        "the response to {name} lacks {expected}: {response:.300}"
    );
    Ok(())
}
