//! Checks that the configuration, keys and certificates now on disk would start this node again.

#![expect(
    clippy::disallowed_methods,
    reason = "the whole check runs on a `Resource`"
)]

use std::net::{IpAddr, ToSocketAddrs as _};
use std::sync::Arc;
use std::time::Duration;

use banyan_io::blocking::Resource;
use banyan_objects::Keys;
use banyan_service::Service;
use banyan_service::cluster::health::{Files, RESTART_CHECK};
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_service::pipeline::clock::SharedClock;
use banyan_storage::{check_directory, check_master_key};

use super::opening::{Prerequisites, identity};
use crate::certificates::{Credentials, PemFiles};
use crate::config::NodeConfig;
use crate::edge::tls::TlsError;
use crate::logging::chain;
use crate::master_key::Source;

const PERIOD: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) fn job(running: &NodeConfig) -> Job {
    let running = Arc::new(running.clone());
    let init = move || Arc::clone(&running);
    Job::new(
        RESTART_CHECK,
        Placement::EveryNode,
        PERIOD,
        init,
        |running, run| {
            let (running, service) = (Arc::clone(running), run.service.clone());
            Box::pin(async move {
                let name = format!("files and hosts named in {}", running.file().display());
                let check = move || service.observe_files(read_files(&service, &running));
                let checked = Resource::new(name, 1).run_within(TIMEOUT, check).await;
                checked
                    .map(|()| Outcome::Done)
                    .map_err(|it| it.to_string())
                    .inspect_err(|cause| run.service.observe_hung_files(cause.clone()))
            })
        },
    )
    .first_after(Duration::ZERO)
}

fn read_files(service: &Service, running: &NodeConfig) -> Files {
    let backup = running.backup.as_ref();
    let mut files = Files {
        loopback: crate::config::loopback_warning(running),
        backup_keys: backup.and_then(|it| Keys::load(&it.key_file).ok()),
        ..Files::default()
    };
    match NodeConfig::load(running.file()) {
        Ok(loaded) => {
            match would_start(service, running, &loaded.config) {
                Ok(it) => files.image_keys = it.images.map(|it| it.keys().clone()),
                Err(cause) => files.fault = Some(cause),
            }
            files.topology = Some(loaded.config.topology().clone());
        }
        Err(error) => files.fault = Some(chain(&error)),
    }
    files
}

/// Mends the key ring, and takes the steps of a start that change nothing.
fn would_start(
    service: &Service,
    running: &NodeConfig,
    next: &NodeConfig,
) -> Result<Prerequisites, String> {
    let (file, clock): (_, &SharedClock) = (next.file().display(), &service.clock);
    if identity(next) != identity(running) {
        return Err(format!(
            "{file} and its topology now name another cluster or node id"
        ));
    }
    let directory = running.data_dir();
    if next.data_dir().canonicalize().ok() != directory.canonicalize().ok() {
        return Err(format!("{file} now names another node.data_dir"));
    }
    check_directory(directory, &identity(running))?;
    service.stores.repair_key_ring()?;
    let features = service
        .stores
        .state
        .view()
        .ok()
        .and_then(|it| banyan_domain::View::features(&it).ok());
    if features.is_some_and(|it| it.required() > next.feature_level_max()) {
        return Err(format!(
            "{file} limits the feature level to less than the cluster's"
        ));
    }
    let master = next.master_key();
    let source = next.encryption.as_ref().map(|it| &it.master.current.source);
    match (source, &master) {
        // A token locks after a few wrong PINs, so only a start logs in to it.
        (Some(Source::Token(_)), Some(master)) => master.id().map(drop),
        _ => check_master_key(directory, master.as_ref()).map_err(|it| it.to_string()),
    }
    .map_err(|cause| format!("master key: {cause}"))?;
    let credentials =
        Credentials::parse(PemFiles::read(next.tls()), next).map_err(|it| chain(&it))?;
    let mut errors = credentials.errors(clock.now_ms() / 1000).into_iter();
    if let Some(error) = errors.find(|it| !matches!(it, TlsError::NotYetValid { .. })) {
        return Err(chain(&error));
    }
    let endpoints = |it: &NodeConfig| {
        let it = it.endpoints();
        [it.peer(), it.client(), it.http()].map(str::to_owned)
    };
    for (next, running) in endpoints(next).into_iter().zip(endpoints(running)) {
        if next != running {
            can_listen(&next).map_err(|cause| format!("cannot listen on {next}: {cause}"))?;
        }
    }
    Prerequisites::load(next, clock).map_err(|error| chain(&error))
}

/// Whether an endpoint's host is an address of this machine.
fn can_listen(endpoint: &str) -> std::io::Result<()> {
    let hosts = endpoint.to_socket_addrs()?.map(|it| it.ip());
    let any_port = Vec::from_iter(hosts.map(|ip: IpAddr| (ip, 0).into()));
    std::net::TcpListener::bind(&any_port[..]).map(drop)
}
