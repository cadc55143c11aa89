//! The unary operations of the table. Only decoding and encoding are compiled for each of them.

use banyan_service::pipeline::operation::{Operation, mismatched};
use banyan_service::{CallContext, MESSAGE_BYTES_MAX, Service};
use banyan_wire::bounded;
use banyan_wire::compiled::{Compiled, Reader};
use banyan_wire::operations::Rpc;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail};
use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tonic::Status;

use crate::edge::gate::{Arrived, Entered, Reply, detail_of};

/// Returns the encoded response.
type Serving<'a> = BoxFuture<'a, Result<Vec<u8>, ErrorDetail>>;
/// Decodes a request and starts to serve it.
type Begin = for<'a> fn(&'a Service, CallContext, Bytes) -> Result<Serving<'a>, Status>;

/// An operation of the table.
pub(super) struct Route {
    pub(super) path: &'static str,
    /// The name of its gRPC service, without the package.
    service: &'static str,
    begin: Begin,
}

impl Route {
    pub(super) async fn serve(
        &self,
        service: &Service,
        call: Entered,
    ) -> Result<Reply, ErrorDetail> {
        let Arrived {
            message,
            context,
            counted: _counted,
        } = call.arrived().await?;
        let serving = (self.begin)(service, context, message).map_err(|it| detail_of(&it))?;
        let bytes = serving.await?;
        let bytes_max = match self.service {
            "Registry" | "Cards" | "Directory" | "ClusterAdmin" => MESSAGE_BYTES_MAX,
            _ => usize::MAX,
        };
        Ok(Reply::Message { bytes, bytes_max })
    }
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
                begin: routed::<v1::$request>,
            },)+)+
            $($(Route {
                path: concat!("/banyan.v1.", stringify!($admin), "/", stringify!($a_name)),
                service: stringify!($admin),
                begin: administration::<v1::$a_request>,
            },)+)+
        ];
    };
}

banyan_wire::operations!(routes);

fn routed<R: Rpc>(
    service: &Service,
    context: CallContext,
    bytes: Bytes,
) -> Result<Serving<'_>, Status> {
    let request: R = bounded::decode(reader(R::PATH, &bytes))?;
    Ok(execute(
        service,
        context,
        request.into_method(),
        encode::<R>,
    ))
}

/// `encode` returns `None` for another operation's response.
#[inline(never)]
fn execute(
    service: &Service,
    context: CallContext,
    method: Method,
    encode: fn(Answer) -> Option<Vec<u8>>,
) -> Serving<'_> {
    match method {
        Method::GetPerson(request) => service.get_person_encoded(context, request).boxed(),
        method => method
            .execute(service, context)
            .map(move |result| result.and_then(|answer| encode(answer).ok_or_else(mismatched)))
            .boxed(),
    }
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

fn encode<R: Rpc>(answer: Answer) -> Option<Vec<u8>> {
    R::response(answer).map(|response| response.encoded())
}

fn administration<O>(
    service: &Service,
    context: CallContext,
    bytes: Bytes,
) -> Result<Serving<'_>, Status>
where
    O: Operation<Response: Compiled> + Compiled,
{
    let request: O = bounded::decode(Reader::copying(&bytes))?;
    Ok(Box::pin(async move {
        let response = request.execute(service, context).await?;
        Ok(response.encoded())
    }))
}
