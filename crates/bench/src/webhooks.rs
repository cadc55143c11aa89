//! `banyan-bench webhooks`: what subscriptions cost registrations, and deliveries per second to
//! loopback subscribers while others hang.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use banyan_drill::cluster::{LocalCluster, Options};
use banyan_drill::receiver::{HANG, Receiver};
use banyan_wire::v1::{self, DirectoryEntry as Entry, command::Kind};
use clap::{Args, value_parser};
use serde_json::json;

use crate::folder::Data;
use crate::load;
use crate::persons::Persons;
use crate::process::resident;
use crate::results::write_json;
use crate::systems::Source;
use crate::systems::banyan::{self, Banyan, Timing};

const AGENCY: &str = "agency@central";
const PURPOSE: &str = "feed";
const HANGING: u32 = 10;
/// Rounds of registrations, of which the first is a warm-up and every second has no subscriptions.
const ROUNDS: u64 = 7;

#[derive(Args)]
pub(crate) struct Webhooks {
    /// Folder for the cluster and for webhooks.json
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Registrations in each of seven rounds, which make each subscriber's backlog
    #[arg(long, value_name = "COUNT", default_value_t = 20_000, value_parser = value_parser!(u64).range(1..))]
    events: u64,
    /// Subscribers that respond; ten more hang
    #[arg(long, value_name = "COUNT", default_value_t = 100, value_parser = value_parser!(u32).range(1..=118))]
    subscribers: u32,
    /// Length of the run, unless the backlog ends first
    #[arg(long, value_name = "SECONDS", default_value_t = 40, value_parser = value_parser!(u64).range(1..))]
    seconds: u64,
}

pub(crate) async fn run(arguments: &Webhooks) -> anyhow::Result<()> {
    let data = Data::create(arguments.out.join("webhooks"))?;
    let receiver = Receiver::start().await?;
    let config = receiver.config(data.path())?;
    let configure = |it: Options| Options {
        extra_config: format!("{}{config}", it.extra_config),
        ..it
    };
    let mut banyan = Banyan::start_with(data.path(), Timing::Wide, 0, configure).await?;
    onboard(&banyan.cluster).await?;
    let agency = banyan.cluster.client(AGENCY)?;
    let paths: Vec<_> = (0..HANGING + arguments.subscribers)
        .map(|it| it.to_string())
        .collect();
    let (hanging, healthy) = paths.split_at(HANGING as usize);
    hanging.iter().for_each(|path| receiver.respond(path, HANG));
    for path in &paths {
        let webhook = v1::Webhook {
            url: receiver.url(path),
            purpose: PURPOSE.into(),
            ..Default::default()
        };
        let action = v1::SubscriptionAction::Add.into();
        agency
            .change_subscription(
                None,
                v1::ChangeSubscriptionRequest {
                    action,
                    id: path.clone(),
                    webhook: Some(webhook),
                    ..Default::default()
                },
            )
            .await?;
    }
    let writes = banyan::registrations(banyan.streams(1)?, Source::new(Arc::new(Persons::new()?)));
    let mut spent = [Duration::ZERO; 2];
    for round in 0..ROUNDS {
        let is_paused = round % 2 == 1;
        for path in &paths {
            let action = [
                v1::SubscriptionAction::Resume,
                v1::SubscriptionAction::Pause,
            ];
            let request = v1::ChangeSubscriptionRequest {
                action: action[usize::from(is_paused)].into(),
                id: path.clone(),
                ..Default::default()
            };
            agency.change_subscription(None, request).await?;
        }
        let start = Instant::now();
        load::drain(&writes, 256, arguments.events)
            .await
            .map_err(anyhow::Error::msg)?;
        if round > 0 {
            spent[usize::from(is_paused)] += start.elapsed();
        }
    }
    let [with, without] = spent.map(|it| (ROUNDS / 2 * arguments.events) as f64 / it.as_secs_f64());

    let mut reached = vec![0; healthy.len()];
    collect(&receiver, healthy, &mut reached)?;
    let (start, before) = (Instant::now(), reached.iter().sum::<u64>());
    let (mut duplicates, mut memory) = (0, Vec::new());
    while start.elapsed().as_secs() < arguments.seconds
        && reached.iter().any(|it| *it < ROUNDS * arguments.events)
    {
        tokio::time::sleep(Duration::from_secs(1)).await;
        duplicates += collect(&receiver, healthy, &mut reached)?;
        let mut nodes = banyan.cluster.process_ids().into_values();
        memory.push(nodes.try_fold(0, |most, it| resident(it).map(|bytes| bytes.max(most)))? >> 20);
    }
    let (seconds, deliveries) = (
        start.elapsed().as_secs_f64(),
        reached.iter().sum::<u64>() - before,
    );
    let report = json!({
        "subscribers": healthy.len(),
        "hanging": HANGING,
        "hanging_attempts": hanging.iter().map(|it| receiver.inbox(it, |it| it.attempts)).sum::<usize>(),
        "registrations_per_second": with,
        "registrations_per_second_without_subscriptions": without,
        "registration_ratio": with / without,
        "seconds": seconds,
        "deliveries_per_second": deliveries as f64 / seconds,
        "duplicates": duplicates,
        "slowest_subscriber_events": reached.iter().min(),
        "largest_node_mib_each_second": memory,
    });
    write_json(&arguments.out.join("webhooks.json"), &report)
}

/// Empties the inboxes, fails on a gap in any of them, and returns the count of duplicates.
fn collect(receiver: &Receiver, paths: &[String], reached: &mut [u64]) -> anyhow::Result<u64> {
    let mut duplicates = 0;
    for (path, reached) in paths.iter().zip(reached) {
        for request in receiver.inbox(path, |it| std::mem::take(&mut it.acknowledged)) {
            let sequence: u64 = request.headers["webhook-id"]
                .split('-')
                .next()
                .context("no id")?
                .parse()?;
            ensure!(
                sequence <= *reached + 1,
                "subscriber {path} got {sequence} after {reached}"
            );
            duplicates += u64::from(sequence <= *reached);
            *reached = sequence.max(*reached);
        }
    }
    Ok(duplicates)
}

async fn onboard(cluster: &LocalCluster) -> anyhow::Result<()> {
    let purpose = v1::Purpose {
        title: "Benchmark".into(),
        legal_basis: "None".into(),
        released: ["name", "birth_date", "permanent_residence", "life_status"]
            .map(String::from)
            .into(),
        daily_limit: 1,
        miss_limit: 1,
        feed: Some(v1::FeedGrant {
            kinds: vec!["PersonRegistered".into()],
            area: "all".into(),
            daily_limit: u32::MAX,
        }),
        ..Default::default()
    };
    let organisation = v1::Organisation {
        title: "Benchmark".into(),
        purposes: vec![PURPOSE.into()],
    };
    let officer = v1::Officer {
        organisation: "bench".into(),
        role: "agency".into(),
        ..Default::default()
    };
    let centre = cluster.client(&cluster.centre_name())?;
    for entry in [
        Entry {
            id: PURPOSE.into(),
            purpose: Some(purpose),
            ..Default::default()
        },
        Entry {
            id: "bench".into(),
            organisation: Some(organisation),
            ..Default::default()
        },
        Entry {
            id: AGENCY.into(),
            officer: Some(officer),
            ..Default::default()
        },
    ] {
        let command = v1::Command {
            office: "C06".into(),
            legal_basis: v1::LegalBasis::LocalGovernment.into(),
            document: Some(v1::SourceDocument {
                kind: v1::DocumentKind::AuthorityDecision.into(),
                number: "1".into(),
                issued: None,
            }),
            kind: Some(Kind::ChangeDirectory(Box::new(v1::ChangeDirectory {
                entry: Some(entry),
                expected_version: 0,
                ..Default::default()
            }))),
        };
        centre.submit(banyan_client::new_key(), command).await?;
    }
    Ok(())
}
