//! Routes to handlers. They are boxed, so that axum is compiled once for each list of extractors
//! instead of once for each handler.

use std::pin::Pin;
use std::sync::Arc;

use axum::extract::FromRequest;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodFilter, MethodRouter};

use crate::Console;

type Boxed<A> = Arc<dyn Fn(A) -> Pin<Box<dyn Future<Output = Response> + Send>> + Send + Sync>;

/// An async function whose arguments are the tuple of extractors `A`.
pub(crate) trait Handler<A> {
    fn boxed(self) -> Boxed<A>;
}

macro_rules! handler {
    ($($argument:ident: $extractor:ident),*) => {
        impl<F, R, $($extractor: Send + 'static),*> Handler<($($extractor,)*)> for F
        where
            F: Fn($($extractor),*) -> R + Copy + Send + Sync + 'static,
            R: Future<Output: IntoResponse> + Send,
        {
            fn boxed(self) -> Boxed<($($extractor,)*)> {
                Arc::new(move |($($argument,)*)| {
                    Box::pin(async move { self($($argument),*).await.into_response() })
                })
            }
        }
    };
}

handler!();
handler!(first: A);
handler!(first: A, second: B);
handler!(first: A, second: B, third: C);

pub(crate) fn get<A, M: 'static>(handler: impl Handler<A>) -> MethodRouter<Console>
where
    A: FromRequest<Console, M> + Send + 'static,
{
    on(MethodFilter::GET, handler.boxed())
}

pub(crate) fn post<A, M: 'static>(handler: impl Handler<A>) -> MethodRouter<Console>
where
    A: FromRequest<Console, M> + Send + 'static,
{
    on(MethodFilter::POST, handler.boxed())
}

pub(crate) fn get_post<A, M: 'static>(handler: impl Handler<A>) -> MethodRouter<Console>
where
    A: FromRequest<Console, M> + Send + 'static,
{
    on(MethodFilter::GET.or(MethodFilter::POST), handler.boxed())
}

fn on<A, M: 'static>(methods: MethodFilter, handler: Boxed<A>) -> MethodRouter<Console>
where
    A: FromRequest<Console, M> + Send + 'static,
{
    axum::routing::on(methods, move |extracted: A| handler(extracted))
}
