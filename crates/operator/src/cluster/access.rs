//! Clients by principal, and status queries to all nodes.

use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banyan_client::{
    CallError, Client, ConnectError, Context, ContextFault, ContextParts, Options,
};
use banyan_topology::{Node, Topology};
use banyan_wire::v1;
use tokio::task::JoinSet;

use banyan_pki::identities;

/// A node that does not tell its status within this time counts as silent.
const STATUS_WITHIN: Duration = Duration::from_secs(3);

/// Why there is no client.
#[derive(Debug, thiserror::Error)]
pub enum AccessError {
    #[error("the development infrastructure knows no {principal}; it knows: {}", known.join(", "))]
    Unknown {
        principal: String,
        known: Vec<String>,
    },
    #[error("cannot read {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{principal} has no valid context: {}", faults.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Context {
        principal: String,
        faults: Vec<ContextFault>,
    },
    #[error("{principal} cannot connect")]
    Connect {
        principal: String,
        #[source]
        source: ConnectError,
    },
}

/// What drills ask of a client: short tries, so that a dead node is left soon, and an overall deadline past any election. Pauses are short as well:
/// what is measured is when the registry serves again, not how patient its clients are.
pub fn call_options() -> Options {
    Options {
        deadline: Duration::from_secs(20),
        try_timeout: Duration::from_secs(3),
        backoff_max: Duration::from_millis(100),
        ..Options::default()
    }
}

/// A client for one principal of a development infrastructure that knows the given nodes; those at its home come first
/// for reads. Connects when first used.
///
/// # Errors
/// [`AccessError`].
pub fn connect(
    topology: &Topology,
    pki: &Path,
    principal: &str,
    nodes: &[&Node],
    options: Options,
) -> Result<Client, AccessError> {
    let Some(found) = identities::find(topology, principal) else {
        let known = identities::principals(topology);
        let known = known.into_iter().map(|known| known.name).collect();
        return Err(AccessError::Unknown {
            principal: principal.to_owned(),
            known,
        });
    };
    let read =
        |path: PathBuf| std::fs::read(&path).map_err(|source| AccessError::Read { path, source });
    let clients = pki.join("clients");
    let home = identities::home(nodes, &found.home).map(str::to_owned);
    let context = Context::new(ContextParts {
        name: principal.to_owned(),
        cluster: Some(topology.cluster().to_owned()),
        certificate_pem: read(clients.join(format!("{principal}.pem")))?,
        key_pem: read(clients.join(format!("{principal}.key")))?,
        authority_pem: read(pki.join("server-ca.pem"))?,
        endpoints: nodes
            .iter()
            .map(|node| {
                (
                    node.name().to_owned(),
                    format!("https://{}", node.client_endpoint()),
                )
            })
            .collect(),
        home,
    })
    .map_err(|faults| AccessError::Context {
        principal: principal.to_owned(),
        faults,
    })?;
    Client::with_options(context, options).map_err(|source| AccessError::Connect {
        principal: principal.to_owned(),
        source,
    })
}

/// What every named node says of itself, or why it says nothing.
pub async fn status_of_all(
    operator: &Client,
    nodes: &[String],
) -> BTreeMap<String, Result<v1::StatusResponse, String>> {
    let mut asked = JoinSet::new();
    for name in nodes {
        let (operator, name) = (operator.clone(), name.clone());
        asked.spawn(async move {
            let answer = match tokio::time::timeout(STATUS_WITHIN, operator.status(&name)).await {
                Ok(Ok(status)) => Ok(status.answer),
                Ok(Err(error)) => Err(reason(&error)),
                Err(_) => Err("the request timed out".to_owned()),
            };
            (name, answer)
        });
    }
    let mut answers = BTreeMap::new();
    while let Some(joined) = asked.join_next().await {
        if let Ok((name, answer)) = joined {
            answers.insert(name, answer);
        }
    }
    answers
}

/// The leader, of what nodes say of themselves. One that was cut off goes on calling itself that, in an older term.
pub fn leader<'a>(
    answered: impl IntoIterator<Item = &'a v1::StatusResponse>,
) -> Option<&'a v1::StatusResponse> {
    let leaders = answered
        .into_iter()
        .filter(|status| status.role == "leader");
    leaders.max_by_key(|status| status.term)
}

/// An error with all its sources, in one line.
pub fn reason(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}

/// Whether a call's failure leaves open that the command takes effect.
pub fn outcome_unknown(error: &CallError) -> bool {
    matches!(error, CallError::OutcomeUnknown { .. })
}

/// Makes a call until it has a definite answer, for so long: nodes may be away meanwhile, or lag.
pub async fn until_answered<T>(
    within: Duration,
    mut call: impl AsyncFnMut() -> Result<T, CallError>,
) -> Result<T, CallError> {
    let end = Instant::now() + within;
    loop {
        match call().await {
            Err(error) if try_again(&error) && Instant::now() < end => {}
            settled => return settled,
        }
    }
}

/// Whether the same call may come to a definite answer later.
pub fn try_again(error: &CallError) -> bool {
    error.is_retryable()
}
