//! The table of operations, and the matching of paths.

use std::pin::Pin;

use banyan_service::pipeline::operation::Row;
use percent_encoding::percent_decode_str;

use crate::reply::Reply;
use crate::request::Request;

const SERVICES: &[&[Route]] = &[
    crate::uin::ROUTES,
    crate::data_access::ROUTES,
    crate::population::ROUTES,
    crate::third_party::ROUTES,
    crate::notification::ROUTES,
    crate::enrollment::ROUTES,
    crate::cms::ROUTES,
];

type Handler = for<'a> fn(&'a Request) -> Pin<Box<dyn Future<Output = Reply> + Send + 'a>>;
pub(crate) type Parameters = Vec<(String, String)>;

pub(crate) struct Route {
    pub(crate) service: &'static str,
    pub(crate) method: &'static str,
    /// The scope that a token needs. It may name path parameters.
    pub(crate) scope: &'static str,
    pub(crate) row: Row,
    pub(crate) handler: Handler,
}

/// A service's base path, then: method, path, operation id, scope, roles, effect and handler.
macro_rules! routes {
    ($service:literal: $($method:ident $path:literal $id:literal $scope:literal $access:ident $effect:ident $handler:path;)+) => {
        &[$($crate::routes::Route {
            service: $service,
            method: stringify!($method),
            scope: $scope,
            row: banyan_service::pipeline::operation::access::row(
                concat!("/osia/", $service, $path),
                $id,
                banyan_service::pipeline::operation::access::$access,
                banyan_service::pipeline::operation::Effect::$effect,
            ),
            handler: |request| Box::pin($handler(request)),
        }),+]
    };
}
pub(crate) use routes;

/// The routes that have this path, each with its path parameters.
pub(crate) fn at(path: &str) -> impl Iterator<Item = (&'static Route, Parameters)> {
    let all = SERVICES.iter().copied().flatten();
    all.filter_map(move |route| Some((route, capture(route.row.path, path)?)))
}

/// The published id of the operation that serves a request.
#[must_use]
pub fn operation_id(method: &str, path: &str) -> Option<&'static str> {
    at(path)
        .find(|(route, _)| route.method == method)
        .map(|(route, _)| route.row.name)
}

fn capture(pattern: &str, path: &str) -> Option<Parameters> {
    let (mut segments, mut found) = (path.split('/'), Vec::new());
    for expected in pattern.split('/') {
        let segment = segments.next()?;
        if let Some(name) = expected.strip_prefix('{').filter(|_| !segment.is_empty()) {
            let value = percent_decode_str(segment).decode_utf8_lossy();
            found.push((name.trim_end_matches('}').to_owned(), value.into_owned()));
        } else if expected != segment {
            return None;
        }
    }
    segments.next().is_none().then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_parameter_is_one_decoded_segment() {
        assert_eq!(
            capture("/a/{id}", "/a/x%40y+z&k=%2F").unwrap(),
            [("id".into(), "x@y+z&k=/".into())]
        );
        for path in ["/a", "/a/", "/a/x/y", "/b/x"] {
            assert_eq!(capture("/a/{id}", path), None, "{path}");
        }
    }
}
