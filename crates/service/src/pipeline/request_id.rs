//! The id of the request that a task is serving, for its access records.

use bytes::Bytes;

tokio::task_local! {
    static REQUEST_ID: Option<[u8; 16]>;
}

/// Serves a request whose access records carry this UUID.
pub fn with_request_id<F: Future>(
    id: Option<[u8; 16]>,
    work: F,
) -> impl Future<Output = F::Output> {
    REQUEST_ID.scope(id, work)
}

/// The current request's id as it is stored; empty if there is none.
pub(crate) fn current() -> Bytes {
    let id = REQUEST_ID.try_with(|id| *id).ok().flatten();
    id.map_or_else(Bytes::new, |id| Bytes::copy_from_slice(&id))
}

/// A stored id as the caller saw it; empty if there is none.
pub(crate) fn text(stored: &[u8]) -> String {
    <[u8; 16]>::try_from(stored).map_or_else(
        |_| String::new(),
        |id| {
            let mut text = format!("{:032x}", u128::from_be_bytes(id));
            for at in [20, 16, 12, 8] {
                text.insert(at, '-');
            }
            text
        },
    )
}
