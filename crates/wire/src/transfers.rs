//! Calls that carry images, whose duration depends on the line.
//!
//! Their deadline bounds each node's work but not the transfer, which fails when it stops making
//! progress.

use std::time::Duration;

/// The slowest line that is expected to work, in bytes per second: 64 kbit/s.
pub const RATE_MIN: u64 = 8_000;
/// The longest transfer: the largest upload at [`RATE_MIN`].
pub const TIME_MAX: Duration = Duration::from_secs(1_024);
/// Replaces `grpc-timeout` in a transfer, because gRPC libraries cancel the call when that expires.
pub const TIMEOUT_HEADER: &str = "banyan-timeout";

/// Whether the operation with this name or path is a transfer.
#[must_use]
pub fn is_transfer(operation: &str) -> bool {
    matches!(
        operation.rsplit('/').next(),
        Some(
            "PutCardImages"
                | "GetCardImages"
                | "PutAttachment"
                | "GetAttachment"
                | "PutApplicationScan"
                | "GetApplicationFile"
        )
    )
}

/// The time that so many bytes take on the slowest line.
#[must_use]
pub const fn time_for(bytes: usize) -> Duration {
    Duration::from_millis(bytes as u64 * 1_000 / RATE_MIN)
}
