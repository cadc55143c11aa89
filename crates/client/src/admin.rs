//! Calls about the cluster: questions to the one node that the caller names, and changes, which go to the leader wherever it is.

use std::time::Duration;

use banyan_wire::compiled::Compiled;
use banyan_wire::v1;

use crate::client::{Client, distinct};
use crate::erased::{Call, IfLost, send, typed};
use crate::error::CallError;
use crate::reads::Read;
use crate::retry::{Journey, Roaming};
use crate::target::Target;

/// Time for a question about one node; a node that is down is reported quickly, and callers ask again.
const QUESTION_TIMEOUT: Duration = Duration::from_secs(3);

impl Client {
    /// What one node knows: its role, positions and members. One try at this endpoint only, of at most 3 s.
    ///
    /// # Errors
    /// [`CallError::Unavailable`] if that node did not answer; [`CallError::UnknownEndpoint`] or [`CallError::Url`] if `endpoint` is neither a
    /// name of the context nor a URL; [`CallError::Refused`] and [`CallError::Untrusted`] as for any call.
    pub async fn status(&self, endpoint: &str) -> Result<Read<v1::StatusResponse>, CallError> {
        read(self.question(endpoint)?, &v1::StatusRequest {}).await
    }

    /// One node's digest at the mark with the log index `position`. One try at this endpoint only, of at most 3 s.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn get_digest(
        &self,
        endpoint: &str,
        position: u64,
    ) -> Result<Read<v1::GetDigestResponse>, CallError> {
        read(self.question(endpoint)?, &v1::GetDigestRequest { position }).await
    }

    /// Has one node hold its whole state against itself, or joins the verification that is under way there. One try at this endpoint only, of at most 3 s.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn start_verification(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::VerificationStatus>, CallError> {
        read(self.question(endpoint)?, &v1::StartVerificationRequest {}).await
    }

    /// How far that has come, or what the last one has found. One try at this endpoint only, of at most 3 s.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn get_verification(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::VerificationStatus>, CallError> {
        read(self.question(endpoint)?, &v1::GetVerificationRequest {}).await
    }

    /// Starts or polls a backup job on one node. Repeat the request until the job has finished.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn run_backup(
        &self,
        endpoint: &str,
        request: &v1::RunBackupRequest,
    ) -> Result<Read<v1::RunBackupResponse>, CallError> {
        read(self.at(endpoint)?, request).await
    }

    /// Shows the keys that encrypt one node's data directory.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn get_keys(&self, endpoint: &str) -> Result<Read<v1::KeyStatus>, CallError> {
        read(self.question(endpoint)?, &v1::GetKeysRequest {}).await
    }

    /// Rotates one node's master key or data key. A retry can add a further data key.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn rotate_key(
        &self,
        endpoint: &str,
        master: bool,
    ) -> Result<Read<v1::KeyStatus>, CallError> {
        read(self.question(endpoint)?, &v1::RotateKeyRequest { master }).await
    }

    /// Lists one node's background jobs.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn list_jobs(&self, endpoint: &str) -> Result<Read<v1::ListJobsResponse>, CallError> {
        read(self.question(endpoint)?, &v1::ListJobsRequest {}).await
    }

    /// Asks one node to run a job now. [`Client::list_jobs`] shows when the run has ended.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn run_job(
        &self,
        endpoint: &str,
        request: &v1::RunJobRequest,
    ) -> Result<Read<v1::RunJobResponse>, CallError> {
        read(self.question(endpoint)?, request).await
    }

    /// Makes one node take a checkpoint of its state now. Tries this endpoint only, until the deadline.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] it may have been taken.
    pub async fn take_snapshot(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::TakeSnapshotResponse>, CallError> {
        change(self.at(endpoint)?, &v1::TakeSnapshotRequest {}).await
    }

    /// Has one node's disk take `by` longer for each sync, for `time` (whole milliseconds; 10 s and 15 minutes at most); without `by`, as long as it takes.
    /// Tries this endpoint only, until the deadline.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] it may be so. `DISK_NOT_DISTURBED` says that the node's configuration does not allow it.
    pub async fn delay_syncs(
        &self,
        endpoint: &str,
        by: Duration,
        time: Duration,
    ) -> Result<Read<v1::DisturbDiskResponse>, CallError> {
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let request = v1::DisturbDiskRequest {
            sync_delay_ms: millis(by),
            for_ms: millis(time),
            full: false,
        };
        self.disturb_disk(endpoint, request).await
    }

    /// Has one node's disk be full. The node pauses for `time`, 15 minutes at most, and then resumes
    /// by itself. With a `time` of zero it stops on its next write, and may do so before it answers.
    /// Asked once: a node that has been started again must not stop again.
    ///
    /// # Errors
    /// As [`Client::delay_syncs`].
    pub async fn fill_disk(
        &self,
        endpoint: &str,
        time: Duration,
    ) -> Result<Read<v1::DisturbDiskResponse>, CallError> {
        let request = v1::DisturbDiskRequest {
            full: true,
            for_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX),
            sync_delay_ms: 0,
        };
        self.disturb_disk(endpoint, request).await
    }

    async fn disturb_disk(
        &self,
        endpoint: &str,
        request: v1::DisturbDiskRequest,
    ) -> Result<Read<v1::DisturbDiskResponse>, CallError> {
        let mut journey = self.at(endpoint)?;
        if request.full {
            journey = journey.at_most_once();
        }
        change(journey, &request).await
    }

    /// Has one node hear nothing of some members, and say nothing to them, for `time` (whole milliseconds, 15 minutes at most); without members, all
    /// its links are whole again. Replaces what was cut before. Tries this endpoint only, until the deadline.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] they may have been cut. `LINKS_NOT_CUT` says that the node's configuration does not allow it.
    pub async fn cut_links(
        &self,
        endpoint: &str,
        node_ids: &[u64],
        time: Duration,
    ) -> Result<Read<v1::CutLinksResponse>, CallError> {
        let request = v1::CutLinksRequest {
            node_ids: node_ids.to_vec(),
            for_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX),
        };
        change(self.at(endpoint)?, &request).await
    }

    /// Forms the cluster from the topology of the node called, which is its first voter: no other one does it. Safe to repeat.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] the cluster may have been formed.
    pub async fn bootstrap(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::BootstrapResponse>, CallError> {
        change(self.at(endpoint)?, &v1::BootstrapRequest {}).await
    }

    /// Like [`Client::bootstrap`], but follows hints to the first voter or the leader.
    ///
    /// # Errors
    /// As [`Client::bootstrap`].
    pub async fn init_cluster(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::BootstrapResponse>, CallError> {
        change(self.to_the_leader(endpoint)?, &v1::BootstrapRequest {}).await
    }

    /// Sets the registry's time to the leader's clock. Follows leader hints.
    ///
    /// # Errors
    /// [`CallError`]. Safe to retry.
    pub async fn set_time(
        &self,
        endpoint: &str,
        request: &v1::SetTimeRequest,
    ) -> Result<Read<v1::SetTimeResponse>, CallError> {
        change(self.to_the_leader(endpoint)?, request).await
    }

    /// Adds to the cluster's revoked certificates and document keys. Follows leader hints.
    ///
    /// # Errors
    /// [`CallError`]. Safe to retry.
    pub async fn add_revocations(
        &self,
        endpoint: &str,
        request: &v1::AddRevocationsRequest,
    ) -> Result<Read<v1::AddRevocationsResponse>, CallError> {
        let journey = self.to_the_leader(endpoint)?;
        if request.dry_run {
            read(journey, request).await
        } else {
            change(journey, request).await
        }
    }

    /// Takes, renews or releases the drill lock. Follows leader hints.
    ///
    /// # Errors
    /// [`CallError`]. Safe to retry.
    pub async fn hold_drill_lock(
        &self,
        endpoint: &str,
        request: &v1::HoldDrillLockRequest,
    ) -> Result<Read<v1::HoldDrillLockResponse>, CallError> {
        change(self.to_the_leader(endpoint)?, request).await
    }

    /// Returns the page of one node's open outbox items that follows `after`, signed and encrypted.
    ///
    /// # Errors
    /// [`CallError`]. Safe to retry.
    pub async fn export_outbox(
        &self,
        endpoint: &str,
        after: u64,
    ) -> Result<Read<v1::ExportOutboxResponse>, CallError> {
        read(self.at(endpoint)?, &v1::ExportOutboxRequest { after }).await
    }

    /// Decides one page of an exported outbox. Follows leader hints.
    ///
    /// # Errors
    /// [`CallError`]. Safe to retry.
    pub async fn import_outbox(
        &self,
        endpoint: &str,
        request: &v1::ImportOutboxRequest,
    ) -> Result<Read<v1::ImportOutboxResponse>, CallError> {
        let journey = self.to_the_leader(endpoint)?;
        if request.dry_run {
            read(journey, request).await
        } else {
            change(journey, request).await
        }
    }

    /// Asks one node whether it enforces these revocations.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn check_revocations(
        &self,
        endpoint: &str,
        request: &v1::CheckRevocationsRequest,
    ) -> Result<Read<v1::CheckRevocationsResponse>, CallError> {
        read(self.question(endpoint)?, request).await
    }

    /// Moves leadership to a voter, 0 meaning the best caught-up one. Starts at this endpoint, goes on to the others and follows leader hints.
    ///
    /// With 0 it is not asked for again once it may have been done: the new leader would hand over to the next one.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] leadership may have moved.
    pub async fn transfer_leader(
        &self,
        endpoint: &str,
        to_node_id: u64,
    ) -> Result<Read<v1::TransferLeaderResponse>, CallError> {
        let mut journey = self.to_the_leader(endpoint)?;
        if to_node_id == 0 {
            journey = journey.at_most_once();
        }
        let request = v1::TransferLeaderRequest {
            to_node_id,
            stay_for_ms: 0,
        };
        change(journey, &request).await
    }

    /// Moves leadership to a voter that does not have it, and keeps it there for `time` (whole milliseconds, a day at most), whatever site is preferred.
    /// Stalls, stops and planned transfers move it all the same. Otherwise as [`Client::transfer_leader`].
    ///
    /// # Errors
    /// As [`Client::transfer_leader`].
    pub async fn transfer_leader_to_stay(
        &self,
        endpoint: &str,
        to_node_id: u64,
        time: Duration,
    ) -> Result<Read<v1::TransferLeaderResponse>, CallError> {
        let request = v1::TransferLeaderRequest {
            to_node_id,
            stay_for_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX),
        };
        change(self.to_the_leader(endpoint)?, &request).await
    }

    /// Changes the membership, or judges the change only. Starts at this endpoint, goes on to the others and follows leader hints. Asking for what
    /// is so already is no error, so that a retry is safe.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] the change may have been made, or may still be under way.
    /// `SURVIVAL_AT_RISK` and `MEMBERSHIP_MISMATCH` say that nothing was changed.
    pub async fn change_members(
        &self,
        endpoint: &str,
        request: v1::ChangeMembersRequest,
    ) -> Result<Read<v1::ChangeMembersResponse>, CallError> {
        let journey = self.to_the_leader(endpoint)?;
        if request.dry_run {
            read(journey, &request).await
        } else {
            change(journey, &request).await
        }
    }

    /// Proposes a digest mark and answers its position. Starts at this endpoint, goes on to the others and follows leader hints.
    ///
    /// A mark changes no record. A retry may leave a second one in the log, which costs one more hashing of the state.
    ///
    /// # Errors
    /// [`CallError`]; after [`CallError::ChangeUnknown`] a mark may be in the log.
    pub async fn start_digest(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::StartDigestResponse>, CallError> {
        change(self.to_the_leader(endpoint)?, &v1::StartDigestRequest {}).await
    }

    /// Returns the cluster's feature level and what each member supports. Follows leader hints.
    ///
    /// # Errors
    /// [`CallError`].
    pub async fn upgrade_status(
        &self,
        endpoint: &str,
    ) -> Result<Read<v1::UpgradeStatusResponse>, CallError> {
        read(self.to_the_leader(endpoint)?, &v1::UpgradeStatusRequest {}).await
    }

    /// Starts or continues the migration to the latest feature level. Repeat the call until the
    /// returned level is the latest. Follows leader hints.
    ///
    /// # Errors
    /// [`CallError`]; `UPGRADE_BLOCKED` names the members that are not ready. Safe to retry.
    pub async fn finalize_upgrade(
        &self,
        endpoint: &str,
        request: &v1::FinalizeUpgradeRequest,
    ) -> Result<Read<v1::UpgradeProgress>, CallError> {
        change(self.to_the_leader(endpoint)?, request).await
    }

    fn question(&self, endpoint: &str) -> Result<Journey<'_>, CallError> {
        let route = vec![self.target(endpoint)?];
        let deadline = self.shared.options.deadline.min(QUESTION_TIMEOUT);
        Ok(Journey::new(&self.shared, route, Roaming::Once, deadline))
    }

    /// To this endpoint only.
    fn at(&self, endpoint: &str) -> Result<Journey<'_>, CallError> {
        Ok(self.journey(vec![self.target(endpoint)?], Roaming::Stay))
    }

    /// To the leader: from this endpoint, or from whichever of the context's answers.
    fn to_the_leader(&self, endpoint: &str) -> Result<Journey<'_>, CallError> {
        let first = std::iter::once(self.target(endpoint)?);
        let route = distinct(first.chain(self.shared.context.targets().iter().cloned()));
        Ok(self.journey(route, Roaming::Anywhere))
    }

    fn journey(&self, route: Vec<Target>, roaming: Roaming) -> Journey<'_> {
        Journey::new(&self.shared, route, roaming, self.shared.options.deadline)
    }
}

async fn read<R: Administration>(
    journey: Journey<'_>,
    request: &R,
) -> Result<Read<R::Response>, CallError> {
    let reply = send(journey, request.to_call(), IfLost::Unavailable).await?;
    typed(reply, |_| None, IfLost::Unavailable)
}

async fn change<R: Administration>(
    journey: Journey<'_>,
    request: &R,
) -> Result<Read<R::Response>, CallError> {
    let reply = send(journey, request.to_call(), IfLost::ChangeUnknown).await?;
    typed(reply, |_| None, IfLost::ChangeUnknown)
}

/// The request of an operation in the table's `administration` part.
trait Administration {
    type Response: Compiled;

    fn to_call(&self) -> Call;
}

macro_rules! implement {
    (routed $routed:tt administration { $($service:ident { $(
        $name:ident($request:ident) -> $response:ident
            = $handler:ident in $($module:ident)::+: $access:ident, $effect:ident;
    )+ })+ }) => {$($(
        impl Administration for v1::$request {
            type Response = v1::$response;

            fn to_call(&self) -> Call {
                Call {
                    path: concat!("/banyan.v1.", stringify!($service), "/", stringify!($name)),
                    message: self.encoded().into(),
                    streamed: None,
                }
            }
        }
    )+)+};
}

banyan_wire::operations!(implement);
