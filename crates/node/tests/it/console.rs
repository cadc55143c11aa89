//! The console as a browser sees it: pages in English, with redirects followed.

use super::api::Api;

const LANGUAGE: &str = "Accept-Language: en\r\n";

/// The status and the whole response of the page at which a GET ends.
pub(crate) fn get(api: &Api, node: usize, who: &str, path: &str) -> (u16, String) {
    let line = format!("GET /console/{path}");
    follow(api, node, who, api.raw(node, who, &line, LANGUAGE, ""))
}

/// A page of the first node, which must open.
#[track_caller]
pub(crate) fn page(api: &Api, who: &str, path: &str) -> String {
    let (status, page) = get(api, 0, who, path);
    assert_eq!(status, 200, "{who} {path}: {page}");
    page
}

/// Posts a URL-encoded form to the first node. The page that it leads to must open.
#[track_caller]
pub(crate) fn post(api: &Api, who: &str, path: &str, form: &str) -> String {
    let line = format!("POST /console/{path}");
    let headers = format!("Origin: https://node\r\n{LANGUAGE}");
    let (status, page) = follow(api, 0, who, api.raw(0, who, &line, &headers, form));
    assert_eq!(status, 200, "{who} {path}: {page}");
    page
}

pub(crate) fn follow(api: &Api, node: usize, who: &str, response: String) -> (u16, String) {
    match response.split_once("\r\nlocation: /console/") {
        Some((_, rest)) => get(api, node, who, rest.lines().next().unwrap()),
        None => (response[9..12].parse().unwrap(), response),
    }
}
