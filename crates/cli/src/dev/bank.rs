//! `banyan example-bank`: a small site that signs a citizen of a local cluster in with Banyan.
//!
//! A local cluster has no identity provider. So the browser reaches the consent page through the
//! proxy of `banyan console`, which presents the citizen's certificate.

mod set_up;
mod sign_in;
mod site;

use std::path::PathBuf;
use std::time::Duration;

use banyan_document::{KEY_SET_FILE, KeySet};
use banyan_operator::cluster::LocalCluster;
use clap::Args;

use crate::cluster::cluster_failure;
use crate::console;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;
use crate::shell::session::{Session, Usual};

/// The id of the organisation, and of its account, which is the OpenID Connect client.
const BANK: &str = "example-bank";
const PURPOSE: &str = "example-bank-account";
const IDLE_TIMEOUT: Duration = Duration::from_hours(1);

#[derive(Debug, Args)]
pub(crate) struct Bank {
    /// Directory of the local cluster
    #[arg(long, value_name = "DIRECTORY", default_value = "target/demo")]
    dir: PathBuf,
    /// Record id of the citizen who signs in
    #[arg(long, value_name = "ID", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    citizen: u64,
    /// Port of the bank at 127.0.0.1; with 0, any free port
    #[arg(long, default_value_t = 8480)]
    port: u16,
}

pub(crate) async fn run(global: &Global, arguments: &Bank) -> Result<Exit, Failure> {
    let cluster = local_cluster(arguments)?;
    // Before any change, so that a second bank on this port leaves the first one working.
    let (listener, address) = console::listen(arguments.port).await?;
    let (portal_listener, portal_address) = console::listen(0).await?;
    let redirect_uri = format!("http://{address}{}", site::CALLBACK);

    let citizen = cluster.citizen(arguments.citizen);
    let citizen = citizen.map_err(|error| cluster_failure(&error))?;
    set_up::issue_certificate(&cluster)?;
    let acting_as = |principal: &str| Global {
        contexts: Some(banyan_pki::contexts_file(&cluster.layout().pki())),
        principal: Some(principal.to_owned()),
        ..global.clone()
    };
    let session = |principal: &str| Session::open(&acting_as(principal), Usual::Nobody);
    set_up::register(&session(&cluster.centre_name())?, &redirect_uri).await?;
    set_up::check_citizen(&session(&citizen)?).await?;

    let bank = session(BANK)?;
    let node = bank.client.https_origin(bank.any_node()?).await?;
    let portal = format!("http://{portal_address}");
    let client = sign_in::Client::discover(bank.client.context(), &node, &portal, redirect_uri);
    let client = client.await.map_err(|error| Failure::fault(&error))?;
    let site = site::router(client, bank, portal, address.port());

    note(&format!("The bank is ready for {citizen}."));
    let (as_citizen, home) = (acting_as(&citizen), Some(format!("http://{address}/")));
    tokio::select! {
        ended = Box::pin(console::serve(&as_citizen, portal_listener, IDLE_TIMEOUT, home)) => ended,
        ended = axum::serve(listener, site) => match ended {
            Ok(()) => Ok(Exit::Done),
            Err(error) => Err(Failure::because(Exit::Unavailable, &error)),
        },
    }
}

/// Only a local cluster's document keys are marked as specimens.
fn local_cluster(Bank { dir, .. }: &Bank) -> Result<LocalCluster, Failure> {
    let keys = std::fs::read_to_string(dir.join("pki").join(KEY_SET_FILE)).unwrap_or_default();
    if !KeySet::parse(&keys).is_ok_and(|keys| keys.is_specimen()) {
        let message = format!("{} holds no local cluster", dir.display());
        return Err(Failure::new(Exit::NotFound, message)
            .with_advice("The example bank never connects to a real cluster.")
            .with_next("banyan demo --citizens 5000 --keep"));
    }
    LocalCluster::attach(dir).map_err(|error| cluster_failure(&error))
}
