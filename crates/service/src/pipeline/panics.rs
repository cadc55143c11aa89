//! Confines a panic to the request that caused it. Any other panic ends the process.

use std::backtrace::Backtrace;
use std::cell::Cell;
use std::future::poll_fn;
use std::panic::{self, AssertUnwindSafe};
use std::pin::Pin;
use std::task::Poll;

use banyan_io::output;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

thread_local! {
    static IN_REQUEST: Cell<bool> = const { Cell::new(false) };
}

/// Makes every panic outside [`contain`] abort the process. A thread that applies the log or writes
/// to a store must not leave a node running that has lost it.
pub fn abort_outside_requests() {
    panic::set_hook(Box::new(|info| {
        if IN_REQUEST.get() {
            // The message may quote the request.
            let location = info.location().map(ToString::to_string);
            tracing::error!(location, "a request failed with a panic");
        } else {
            // The default hook would never return if standard error is blocked.
            let (thread, backtrace) = (std::thread::current(), Backtrace::capture());
            let name = thread.name().unwrap_or("unnamed");
            output::print(format_args!("thread '{name}' {info}\n{backtrace}"));
            output::flush();
            std::process::abort();
        }
    }));
}

/// Runs work that reads a caller's input and changes no replicated state.
///
/// # Errors
/// It panicked.
pub fn contain<T>(work: impl FnOnce() -> T) -> Result<T, ErrorDetail> {
    let outer = IN_REQUEST.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IN_REQUEST.set(outer);
    result
        .map_err(|_| ErrorDetail::new(Code::NodeFault, "internal error while serving the request"))
}

/// [`contain`] for a future.
pub fn contained<F: Future>(
    mut work: Pin<&mut F>,
) -> impl Future<Output = Result<F::Output, ErrorDetail>> {
    poll_fn(
        move |context| match contain(|| work.as_mut().poll(context)) {
            Ok(polled) => polled.map(Ok),
            Err(error) => Poll::Ready(Err(error)),
        },
    )
}
