//! Write latency with and without 63 learners, and what their number costs a reader in a province.
//!
//! The learners are simulated, because 63 databases on one machine would hide the leader's cost.
//! Each speaks the peer protocol over mutual TLS and stores nothing.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use banyan_client::{Options, new_key};
use banyan_wire::v1;

use super::{Bench, say};
use crate::figures::{Figures, Recorder};
use crate::learners::Learners;
use crate::load;
use crate::rows::System;
use crate::systems::Source;
use crate::systems::banyan::{self, Banyan, Timing, learner_site};

const LEARNERS: usize = 63;
const PER_SECOND: f64 = 500.0;
const READ_INTERVAL: Duration = Duration::from_millis(20);

/// Measures with and without learners in turn.
pub(super) async fn measure(bench: &mut Bench) -> anyhow::Result<()> {
    say("starting Banyan without learners, and with 63 simulated ones");
    // One cluster runs at a time: even idle learners would slow the control.
    for (row, system, alternation) in bench.plan.runs() {
        let folder = bench.folder.join(format!("learners-{alternation}"));
        let figures = if system == System::BanyanLearners {
            let (joined, learners) = start(&folder.join("joined"), LEARNERS).await?;
            let before = learners.counts();
            let figures = write(bench, &joined).await?;
            learners.check(before, learners.counts(), figures.operations)?;
            figures
        } else {
            let alone = Banyan::start(&folder.join("alone"), Timing::Local).await?;
            write(bench, &alone).await?
        };
        bench.note(row, system, alternation, figures).await;
    }
    Box::pin(read_at_a_province(bench)).await
}

async fn write(bench: &Bench, banyan: &Banyan) -> anyhow::Result<Figures> {
    let source = Source::new(Arc::clone(&bench.persons));
    let target = banyan::registrations(banyan.streams(1)?, source);
    Ok(load::open(&target, 1, PER_SECOND, bench.plan.window).await)
}

fn name(learner: usize) -> String {
    format!("{}-1", learner_site(learner))
}

/// Starts a cluster in which the first `simulated` learners are simulated and the rest are real.
async fn start(folder: &Path, simulated: usize) -> anyhow::Result<(Banyan, Learners)> {
    let names: Vec<String> = (0..simulated).map(name).collect();
    let banyan = Banyan::start_with(folder, Timing::Local, LEARNERS, |mut options| {
        options.simulated = names.iter().cloned().collect();
        options
    })
    .await?;
    let learners = Learners::start(&banyan, &names).await?;
    Ok((banyan, learners))
}

/// Measures read-your-writes latency, then staleness, at one real learner under the same load.
async fn read_at_a_province(bench: &mut Bench) -> anyhow::Result<()> {
    let (banyan, _learners) = start(&bench.folder.join("province"), LEARNERS - 1).await?;
    let source = Source::new(Arc::clone(&bench.persons));
    let target = banyan::registrations(banyan.streams(1)?, source.clone());
    let (cluster, province, window) = (&banyan.cluster, name(LEARNERS - 1), bench.plan.window);
    let node = cluster.topology().node(&province).context("no such node")?;
    let client = cluster.client_with(&cluster.centre_name(), &[node], Options::default())?;
    let (latency, staleness) = (Recorder::new(), Recorder::new());
    let reading = async {
        let mut request = v1::GetPersonRequest {
            purpose: "measurement".to_owned(),
            ..Default::default()
        };
        tokio::time::sleep(window.warm_up).await;
        let begun = Instant::now();
        while begun.elapsed() < window.counted / 2 {
            let person = source.next();
            let token = target.clients[0]
                .submit(new_key(), person.command)
                .await?
                .outcome
                .token;
            request.number = Some(v1::get_person_request::Number::Pin(person.pin));
            request.consistency = Some(v1::Consistency {
                level: Some(v1::consistency::Level::Session(v1::Session { token })),
                forward: false,
            });
            let sent = Instant::now();
            let read = client.get_person_from(&province, request.clone()).await?;
            latency.record(0, sent.elapsed(), Ok(1), true);
            read.answer.person.context("the province lacks the write")?;
            tokio::time::sleep(READ_INTERVAL).await;
        }
        request.consistency = None;
        let begun = Instant::now();
        while begun.elapsed() < window.counted / 2 {
            let read = client.get_person_from(&province, request.clone()).await?;
            let bound = read.answer.as_of.and_then(|as_of| as_of.staleness_ms);
            let bound = Duration::from_millis(bound.context("the staleness is unknown")?);
            staleness.record(0, bound, Ok(1), true);
            tokio::time::sleep(READ_INTERVAL).await;
        }
        anyhow::Ok(())
    };
    tokio::join!(load::open(&target, 1, PER_SECOND, window), reading).1?;
    let [latency, staleness] = [latency, staleness].map(|it| it.figures(window.counted / 2));
    let text = format!(
        "at one real learner among 63, reading one's own write took {:.1} ms at the median, and \
         local reads reported a staleness of {} ms at the median and {} ms at most",
        latency.p50_us as f64 / 1e3,
        staleness.p50_us / 1000,
        staleness.max_us / 1000,
    );
    say(&text);
    bench.setting("province", text);
    Ok(())
}
