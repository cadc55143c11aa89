//! The unary operations of the table, without their message types, so that all of them share one
//! compiled gRPC server.

use std::sync::Arc;

use banyan_service::pipeline::operation::{Operation, mismatched};
use banyan_service::{CallContext, Service};
use banyan_wire::bounded;
use banyan_wire::codec::Outgoing;
use banyan_wire::compiled::{Compiled, Reader};
use banyan_wire::operations::Rpc;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail};
use bytes::Bytes;
use futures::future::BoxFuture;
use tonic::Status;
use tonic::codec::EncodeBuf;

/// The response of any operation.
pub(super) struct Reply(Box<dyn Outgoing>);

impl Outgoing for Reply {
    fn put_into(&self, buffer: &mut EncodeBuf<'_>) {
        self.0.put_into(buffer);
    }
}

type Serving = BoxFuture<'static, Result<Reply, ErrorDetail>>;

/// The request of any operation.
pub(super) enum Unary {
    Routed {
        method: Box<Method>,
        /// Returns `None` for another operation's response.
        reply: fn(Answer) -> Option<Reply>,
    },
    Administration(Box<dyn FnOnce(Arc<Service>, CallContext) -> Serving + Send>),
}

impl Unary {
    pub(super) async fn serve(
        self,
        service: Arc<Service>,
        context: CallContext,
    ) -> Result<Reply, ErrorDetail> {
        match self {
            Self::Routed { method, reply } => match *method {
                Method::GetPerson(request) => {
                    let response = service.get_person_encoded(context, request).await?;
                    Ok(Reply(Box::new(response)))
                }
                method => reply(method.execute(&service, context).await?).ok_or_else(mismatched),
            },
            Self::Administration(serve) => serve(service, context).await,
        }
    }
}

/// An operation of the table.
pub(super) struct Route {
    pub(super) path: &'static str,
    /// The name of its gRPC service, without the package.
    pub(super) service: &'static str,
    pub(super) decode: fn(Bytes) -> Result<Unary, Status>,
}

macro_rules! routes {
    (
        routed { $($service:ident { $(
            #[$doc:meta] $name:ident($request:ident) -> $response:ident
                = $handler:ident in $($module:ident)::+: $($column:tt),+;
        )+ })+ }
        administration { $($admin:ident { $(
            $a_name:ident($a_request:ident) -> $a_response:ident
                = $a_handler:ident in $($a_module:ident)::+: $($a_column:tt),+;
        )+ })+ }
    ) => {
        pub(super) const ROUTES: &[Route] = &[
            $($(Route {
                path: <v1::$request as Rpc>::PATH,
                service: stringify!($service),
                decode: routed::<v1::$request>,
            },)+)+
            $($(Route {
                path: concat!("/banyan.v1.", stringify!($admin), "/", stringify!($a_name)),
                service: stringify!($admin),
                decode: administration::<v1::$a_request>,
            },)+)+
        ];
    };
}

banyan_wire::operations!(routes);

fn routed<R: Rpc>(bytes: Bytes) -> Result<Unary, Status> {
    let request: R = bounded::decode(reader(R::PATH, &bytes))?;
    Ok(Unary::Routed {
        method: Box::new(request.into_method()),
        reply: reply::<R>,
    })
}

/// Images and scans stay in the buffer in which they arrived. The registry's requests hold only
/// short keys and tokens, which must not keep that buffer in memory.
fn reader<'a>(path: &str, bytes: &'a Bytes) -> Reader<'a> {
    if path.starts_with("/banyan.v1.Registry/") {
        Reader::copying(bytes)
    } else {
        Reader::sharing(bytes)
    }
}

fn reply<R: Rpc>(answer: Answer) -> Option<Reply> {
    let response = R::response(answer)?;
    Some(Reply(Box::new(response)))
}

fn administration<O>(bytes: Bytes) -> Result<Unary, Status>
where
    O: Operation<Response: Outgoing> + Compiled,
{
    let request: O = bounded::decode(Reader::copying(&bytes))?;
    let serve = move |service: Arc<Service>, context: CallContext| -> Serving {
        Box::pin(async move {
            let response = request.execute(&service, context).await?;
            Ok(Reply(Box::new(response)))
        })
    };
    Ok(Unary::Administration(Box::new(serve)))
}
