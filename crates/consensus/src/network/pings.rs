//! The client side of pings, which return a peer's clock and version.

use std::time::Duration;

use banyan_domain::{FeatureLevel, Timestamp};
use banyan_wire::internal_v1 as wire;
use futures::{FutureExt as _, future::BoxFuture, join};
use openraft_rt::AsyncRuntime;

use crate::{
    cluster::member::Member,
    cluster::pings::PingWire,
    network::{client::PeerNetwork, connections::Client},
};

/// The release that a member runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerVersion {
    /// Its version number.
    pub version: String,
    /// The highest feature level that the member accepts.
    pub feature_level_max: FeatureLevel,
}

impl<R: AsyncRuntime> PeerNetwork<R> {
    pub(crate) async fn version(&self, member: &Member) -> Result<PeerVersion, String> {
        let [_, heartbeats] = self.election_clients(member.node.get(), member)?;
        let reply = ask::<R>(heartbeats, self.ping_time()).await?;
        Ok(PeerVersion {
            version: reply.version,
            feature_level_max: FeatureLevel(reply.feature_level_max),
        })
    }
}

impl<R: AsyncRuntime> PingWire for PeerNetwork<R> {
    fn ping(&self, node: u64, member: &Member) -> BoxFuture<'static, Result<Timestamp, String>> {
        let clients = self.election_clients(node, member);
        let within = self.ping_time();
        let network = self.clone();
        async move {
            let [votes, heartbeats] = clients?;
            // At once: one that stays silent costs the other one no time.
            let (_, answer) = join!(ask::<R>(votes, within), ask::<R>(heartbeats, within));
            if let Ok(reply) = &answer {
                network.disks().set_voter(node, reply.disk_low);
            }
            // The connection of heartbeats waits behind no bulk data: its clock is the more exact one.
            answer.map(|reply| Timestamp(reply.unix_time_ms))
        }
        .boxed()
    }
}

async fn ask<R: AsyncRuntime>(
    mut client: Client,
    within: Duration,
) -> Result<wire::PingReply, String> {
    match R::timeout(within, Box::pin(client.ping(wire::PingRequest {}))).await {
        Ok(Ok(reply)) => Ok(reply.into_inner()),
        Ok(Err(status)) => Err(format!("{}: {}", status.code(), status.message())),
        Err(_elapsed) => Err(format!("no response within {within:?}")),
    }
}
