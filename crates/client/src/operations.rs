//! The client's methods, generated from the [operation table](banyan_wire::operations!).

use banyan_wire::operations::Rpc;
use banyan_wire::{transfers, v1};
use futures::future::{BoxFuture, FutureExt as _};
use prost::bytes::Bytes;

use crate::erased::{Call, IfLost, Reply, send, typed};
use crate::{CallError, Client, Read, SubmitOptions};

/// The table's `client` column.
#[derive(Clone, Copy, PartialEq)]
enum Sending {
    Stream,
    Unary,
    Slow,
}

macro_rules! methods {
    (routed { $($service:ident { $(
        #[$doc:meta] $name:ident($request:ident) -> $response:ident
            = $method:ident in $($module:ident)::+:
            $access:ident, $effect:ident, $route:ident, $data:ident,
            $path:literal, $client:ident, $subject:ident, $releases:tt, $freshness:ident;
    )+ })+ } administration $administration:tt) => {
        impl Client {
            $($(methods! { $client #[$doc] $method($request) -> $response, $route })+)+
        }
    };
    (custom $($row:tt)+) => {};
    (stream $($row:tt)+) => { methods! { @Stream $($row)+ } };
    (unary $($row:tt)+) => { methods! { @Unary $($row)+ } };
    (slow $($row:tt)+) => { methods! { @Slow $($row)+ } };
    (@$sending:ident #[$doc:meta] $method:ident($request:ident) -> $response:ident, $route:ident) => {
        #[$doc]
        ///
        /// With an `endpoint`, only that node is called.
        ///
        /// # Errors
        /// [`CallError`], never [`CallError::OutcomeUnknown`]: repeating the call does not repeat
        /// its effect. A write may have taken effect after [`CallError::Unavailable`], so repeat it.
        pub fn $method<'a>(
            &'a self,
            endpoint: Option<&'a str>,
            request: v1::$request,
        ) -> BoxFuture<'a, Result<Read<v1::$response>, CallError>> {
            let at_leader = stringify!($route).starts_with("leader");
            self.call(endpoint, request, at_leader, Sending::$sending)
        }
    };
}

banyan_wire::operations!(methods);

impl Client {
    /// The only code that is compiled for each operation.
    fn call<'a, R: Rpc>(
        &'a self,
        endpoint: Option<&'a str>,
        request: R,
        at_leader: bool,
        sending: Sending,
    ) -> BoxFuture<'a, Result<Read<R::Response>, CallError>> {
        let call = Call {
            path: R::PATH,
            message: Bytes::from(request.encoded()),
            streamed: (sending == Sending::Stream).then(|| request.into_method()),
        };
        self.route(endpoint, call, at_leader, sending)
            .map(|reply| typed(reply?, R::response, IfLost::Unavailable))
            .boxed()
    }

    fn route<'a>(
        &'a self,
        endpoint: Option<&'a str>,
        call: Call,
        at_leader: bool,
        sending: Sending,
    ) -> BoxFuture<'a, Result<Read<Reply>, CallError>> {
        Box::pin(async move {
            let mut journey = match endpoint {
                // Another node would answer from its own outbox, hiding the caller's items.
                None if call.path.contains("Outbox") => {
                    self.read_journey(Some(self.outbox_node()))?
                }
                None if at_leader => self.write_journey(&SubmitOptions::default())?,
                _ => self.read_journey(endpoint)?,
            };
            if transfers::is_transfer(call.path) {
                journey = journey.for_transfer();
            } else if sending == Sending::Slow {
                journey = journey.without_try_timeout();
            } else if sending == Sending::Unary {
                // Requests with images can queue for longer than the try timeout.
                journey = journey.with_growing_try_timeout();
            }
            send(journey, call, IfLost::Unavailable).await
        })
    }
}
