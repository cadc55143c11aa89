//! Lets Banyan send a request of its own through the network that it gave to openraft.

use std::{sync::Arc, time::Duration};

use futures::{FutureExt as _, future::BoxFuture};
use openraft::{
    RaftNetworkFactory,
    errors::RPCError,
    network::{NetTransferLeader as _, RPCOption},
    raft::{TransferLeaderRequest, TransferLeaderResponse},
};
use openraft_rt::AsyncRuntime;
use tokio::sync::Mutex;

use crate::{cluster::member::Member, types::TypeConfig};

/// A network factory with several owners. It is locked only while it makes a client.
pub(crate) struct SharedNetwork<NF>(Arc<Mutex<NF>>);

impl<NF> SharedNetwork<NF> {
    pub(crate) fn new(network: NF) -> Self {
        Self(Arc::new(Mutex::new(network)))
    }
}

impl<NF> Clone for SharedNetwork<NF> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<R, NF> RaftNetworkFactory<TypeConfig<R>> for SharedNetwork<NF>
where
    R: AsyncRuntime,
    NF: RaftNetworkFactory<TypeConfig<R>>,
{
    type Network = NF::Network;

    async fn new_client(&mut self, target: u64, node: &Member) -> Self::Network {
        self.0.lock().await.new_client(target, node).await
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Member) -> Self::Network {
        self.0.lock().await.new_heartbeat_client(target, node).await
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &Member) -> Self::Network {
        self.0.lock().await.new_snapshot_client(target, node).await
    }
}

type TransferReply<R> = Result<TransferLeaderResponse<TypeConfig<R>>, RPCError<TypeConfig<R>>>;

/// Asks a voter to start an election now.
pub(crate) trait TransferWire<R: AsyncRuntime>: Send + Sync {
    fn send(
        &self,
        target: Member,
        request: TransferLeaderRequest<TypeConfig<R>>,
        within: Duration,
    ) -> BoxFuture<'static, TransferReply<R>>;
}

impl<R, NF> TransferWire<R> for SharedNetwork<NF>
where
    R: AsyncRuntime,
    NF: RaftNetworkFactory<TypeConfig<R>>,
{
    fn send(
        &self,
        target: Member,
        request: TransferLeaderRequest<TypeConfig<R>>,
        within: Duration,
    ) -> BoxFuture<'static, TransferReply<R>> {
        let mut network = self.clone();
        async move {
            let mut client = network.new_client(*request.to_node_id(), &target).await;
            let option = RPCOption::new(within);
            client.transfer_leader(request, option).await
        }
        .boxed()
    }
}
