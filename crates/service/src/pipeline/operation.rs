//! Dispatch of requests to their handlers, generated from the [table](banyan_wire::operations!).

pub mod access;

pub use access::{Access, Effect, Freshness, Row};
use banyan_domain::{Pin, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail};
use futures::future::{BoxFuture, FutureExt as _};

use crate::pipeline::access_log::Logged;
use crate::pipeline::bodies::check_size;
use crate::pipeline::redaction::for_citizen;
use crate::pipeline::routing;
use crate::sharing::directory::accounts::fill_office;
use crate::{CallContext, Service};

/// The tag and length around a request in a [`Method`].
const FRAME_BYTES: usize = 8;

/// A request that the service can execute.
pub trait Operation: Send {
    /// The response.
    type Response: Send + 'static;

    /// The operation's row in the table.
    fn row(&self) -> &'static Row;

    /// Routes and executes an admitted request.
    fn execute(
        self,
        service: &Service,
        context: CallContext,
    ) -> impl Future<Output = Result<Self::Response, ErrorDetail>> + Send;
}

/// The node that serves a request.
pub(crate) enum Route {
    Local,
    Leader,
    LeaderIfStale,
}

macro_rules! route {
    (local, $request:ident) => {
        Route::Local
    };
    (leader, $request:ident) => {
        Route::Leader
    };
    (chosen, $request:ident) => {
        if $request.at_leader {
            Route::Leader
        } else {
            Route::Local
        }
    };
    (leader_or_local, $request:ident) => {
        if $request.local {
            Route::Local
        } else {
            Route::Leader
        }
    };
    (read, $request:ident) => {
        match &$request.consistency {
            Some(consistency) if consistency.forward => Route::LeaderIfStale,
            _ => Route::Local,
        }
    };
    (submit, $request:ident) => {
        if $request.dry_run {
            Route::Local
        } else {
            route!(batch, $request)
        }
    };
    (batch, $request:ident) => {
        if $request.hint_leader {
            Route::Local
        } else {
            Route::Leader
        }
    };
}

macro_rules! subject {
    (pin, $request:ident) => {
        Some((&$request.pin, &$request.purpose))
    };
    (other, $request:ident) => {
        None
    };
}

macro_rules! release {
    (personal, $result:expr) => {
        $result.map(Logged::release)
    };
    (audited, $result:expr) => {
        $result
    };
    (own, $result:expr) => {
        $result
    };
    (public, $result:expr) => {
        $result
    };
}

macro_rules! releases {
    (nothing) => {
        None
    };
    (varies) => {
        None
    };
    ($kind:literal) => {
        Some($kind)
    };
}

macro_rules! freshness {
    (any) => {
        Freshness::Any
    };
    (vouches) => {
        Freshness::Vouches
    };
    (current) => {
        Freshness::Current
    };
}

macro_rules! row {
    ($service:ident, $name:ident, $access:ident, $effect:ident, $freshness:ident) => {
        Row {
            path: concat!("/banyan.v1.", stringify!($service), "/", stringify!($name)),
            name: stringify!($name),
            access: access::$access,
            effect: Effect::$effect,
            freshness: freshness!($freshness),
        }
    };
}

macro_rules! implement {
    (
        routed { $($service:ident { $(
            #[$doc:meta] $name:ident($request:ident) -> $response:ident
                = $handler:ident in $($module:ident)::+:
                $access:ident, $effect:ident, $route:ident, $data:ident,
                $path:literal, $client:ident, $subject:ident, $releases:tt, $freshness:ident;
        )+ })+ }
        administration { $($admin:ident { $(
            $a_name:ident($a_request:ident) -> $a_response:ident
                = $a_handler:ident in $($a_module:ident)::+: $a_access:ident, $a_effect:ident;
        )+ })+ }
    ) => {
        /// Every operation.
        pub const ROWS: &[Row] = &[
            $($(row!($service, $name, $access, $effect, $freshness),)+)+
            $($(row!($admin, $a_name, $a_access, $a_effect, any),)+)+
        ];

        #[cfg(test)]
        const RESPONSES: &[(&str, &str, &str)] = &[
            $($((stringify!($response), stringify!($data), stringify!($releases)),)+)+
            $($((stringify!($a_response), "public", "nothing"),)+)+
        ];

        /// The kind of data that an operation releases, unless its handler names that.
        pub(crate) fn released_by(operation: &str) -> Option<&'static str> {
            match operation {
                $($(stringify!($name) => releases!($releases),)+)+
                _ => None,
            }
        }

        pub(crate) fn route_of(method: &Method) -> Route {
            match method {
                $($(Method::$name(_request) => route!($route, _request),)+)+
            }
        }

        /// The PIN and purpose of a request whose row says `pin`.
        pub(crate) fn subject_of(method: &Method) -> Option<(&str, &str)> {
            match method {
                $($(Method::$name(_request) => subject!($subject, _request),)+)+
            }
        }

        /// Calls the handler on this node.
        #[allow(clippy::cognitive_complexity, reason = "one arm for each row of the table")]
        pub(crate) async fn dispatch(
            service: &Service,
            context: &CallContext,
            method: &Method,
        ) -> Answer {
            let detail = match method {
                $($(Method::$name(request) => {
                    use crate::$($module)::+::$handler;
                    let result = Box::pin($handler(service, context, request)).await;
                    match release!($data, result) {
                        Ok(response) => return Answer::$name(response),
                        Err(detail) => detail,
                    }
                })+)+
            };
            Box::pin(service.record_refusal(context, method, &detail)).await;
            Answer::Error(detail)
        }

        impl Operation for Method {
            type Response = Answer;

            fn row(&self) -> &'static Row {
                match self {
                    $($(Self::$name(request) => request.row(),)+)+
                }
            }

            fn execute(
                self,
                service: &Service,
                context: CallContext,
            ) -> impl Future<Output = Result<Answer, ErrorDetail>> + Send {
                execute_routed(self, service, context)
            }
        }

        $($(impl Operation for v1::$request {
            type Response = v1::$response;

            fn row(&self) -> &'static Row {
                &row!($service, $name, $access, $effect, $freshness)
            }

            async fn execute(
                self,
                service: &Service,
                context: CallContext,
            ) -> Result<Self::Response, ErrorDetail> {
                match Method::$name(self).execute(service, context).await? {
                    Answer::$name(response) => Ok(response),
                    _ => Err(mismatched()),
                }
            }
        })+)+

        $($(impl Operation for v1::$a_request {
            type Response = v1::$a_response;

            fn row(&self) -> &'static Row {
                &row!($admin, $a_name, $a_access, $a_effect, any)
            }

            // Boxed for the same reason as `execute_routed`.
            #[inline(never)]
            fn execute(
                self,
                service: &Service,
                context: CallContext,
            ) -> impl Future<Output = Result<Self::Response, ErrorDetail>> + Send {
                async move {
                    let result = crate::$($a_module)::+::$a_handler(service, &context, &self).await;
                    result.inspect_err(|detail| log_failure(stringify!($a_name), detail))
                }
                .boxed()
            }
        })+)+
    };
}

banyan_wire::operations!(implement);

/// An async body is compiled in each crate that polls it. Returning a boxed future from a function
/// that is neither generic nor inlined compiles the handlers once, here, instead of in each adapter.
#[inline(never)]
fn execute_routed(
    mut method: Method,
    service: &Service,
    mut context: CallContext,
) -> BoxFuture<'_, Result<Answer, ErrorDetail>> {
    Box::pin(async move {
        if let Err(detail) = service.check_account(&mut context, &method) {
            Box::pin(service.record_refusal(&context, &method, &detail)).await;
            return Err(detail);
        }
        // The adapter's buffer is gone by now, and the decoded request has taken its place.
        let (actor, bytes) = (context.actor(), method.encoded_size());
        check_size(bytes, method.row().bytes_max(actor.role) + FRAME_BYTES)?;
        if method.row().effect == Effect::Writes {
            service.bodies().check_overdraft(&actor.principal)?;
        }
        let _memory = service.reserve(&context, bytes)?;
        if let Some(office) = &context.office {
            fill_office(&mut method, office);
        } else if actor.role == Role::Citizen {
            fill_office(&mut method, super::CITIZEN_OFFICE);
        }
        crate::sharing::consent::require_sign_in(&context, &method)?;
        context.named_pin = subject_of(&method).and_then(|it| Pin::parse(it.0).ok());
        context.freshness = service.freshness_of(&context, &method)?;
        let is_agency_read =
            context.actor().role == Role::Agency && method.row().effect == Effect::Reads;
        let answer = routing::serve(service, &context, method).await;
        match answer {
            Answer::Error(detail) => Err(detail),
            // The node may have learned of a suspension while it caught up for this read.
            answer if is_agency_read => service.check_active(&mut context).map(|()| answer),
            answer if context.actor().citizen().is_some() => Ok(for_citizen(answer)),
            answer => Ok(answer),
        }
    })
}

/// The error for an [`Answer`] that belongs to another operation.
#[must_use]
pub fn mismatched() -> ErrorDetail {
    ErrorDetail::new(
        Code::OutcomeUnknown,
        "the leader sent the response of another method",
    )
}

fn log_failure(method: &str, detail: &ErrorDetail) {
    tracing::info!(
        method,
        code = detail.code,
        message = detail.message,
        "operation failed"
    );
}

#[cfg(test)]
mod tests {
    use prost::Message as _;
    use prost_types::FileDescriptorSet;

    /// Whether a message, at any depth, has a field that identifies or depicts a person.
    fn is_personal(set: &FileDescriptorSet, name: &str) -> bool {
        let files = set.file.iter().filter(|file| file.package() == "banyan.v1");
        let mut messages = files.flat_map(|file| &file.message_type);
        messages
            .find(|message| message.name() == name)
            .is_some_and(|message| {
                message.field.iter().any(|field| {
                    ["pin", "cmnd", "given", "birth_date", "images"].contains(&field.name())
                        || is_personal(set, field.type_name().trim_start_matches(".banyan.v1."))
                })
            })
    }

    #[test]
    fn no_response_with_personal_data_is_declared_public() {
        let set = FileDescriptorSet::decode(banyan_wire::FILE_DESCRIPTOR_SET).unwrap();
        assert!(is_personal(&set, "GetPersonsResponse"));
        for (response, data, releases) in super::RESPONSES {
            assert!(*data != "personal" || *releases != "nothing", "{response}");
            assert!(*data != "public" || *releases == "nothing", "{response}");
            assert!(
                *data != "public" || !is_personal(&set, response),
                "{response}"
            );
        }
    }
}
