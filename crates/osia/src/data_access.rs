//! The Data Access service.

use axum::http::header;
use axum::response::IntoResponse as _;
use banyan_domain::values::Agreement;
use banyan_wire::v1;
use serde_json::{Value, json};

use crate::attributes::{self, Attributes};
use crate::claims::verdict;
use crate::error::Error;
use crate::expression::Expression;
use crate::lookup::{REPLACED_UIN, require_known};
use crate::reply::{self, Reply};
use crate::request::Request;
use crate::routes::{Route, routes};

pub(crate) const ROUTES: &[Route] = routes! { "dataaccess":
    GET "/v1/persons" "queryPersonList" "pr.person.read" FIND_PERSONS Reads query;
    GET "/v1/persons/{uin}" "readPersonAttributes" "pr.person.read" READ_OR_QUERY Reads read;
    POST "/v1/persons/{uin}/match" "matchPersonAttributes" "pr.person.match"
        READ_OR_QUERY Reads compare;
    POST "/v1/persons/{uin}/verify" "verifyPersonAttributes" "pr.person.verify"
        READ_OR_QUERY Reads verify;
    GET "/v1/persons/{uin}/document" "readDocument" "pr.document.read" READ_PERSON Reads document;
};

const NAMES_MAX: usize = 100;

async fn query(request: &Request) -> Reply {
    let ((offset, limit), names) = (request.page(100)?, request.queries("names"));
    if names.len() > NAMES_MAX {
        return Err(Error::invalid(
            "names",
            format!("at most {NAMES_MAX} can be given"),
        ));
    }
    let criteria = request
        .query
        .iter()
        .filter(|it| !["names", "offset", "limit", "transactionId"].contains(&it.0.as_str()));
    let criteria = Expression::equalities(
        criteria.map(|(name, value)| (name.clone(), value.as_str().into())),
    )?;
    let found = request.find(&criteria).await?;
    let page = found
        .iter()
        .map(|it| &it.1)
        .filter(|it| !it.pin.is_empty())
        .skip(offset)
        .take(limit);
    let page: Vec<_> = page
        .map(|it| {
            if names.is_empty() {
                json!(it.pin)
            } else {
                select(&attributes::of(it), &names)
            }
        })
        .collect();
    if page.is_empty() {
        return Err(Error::not_found("person"));
    }
    reply::json(&page)
}

async fn read(request: &Request) -> Reply {
    let names = request.queries("attributeNames");
    if !(1..=NAMES_MAX).contains(&names.len()) {
        return Err(Error::invalid(
            "attributeNames",
            format!("1 to {NAMES_MAX} must be given"),
        ));
    }
    reply::json(&select(
        &request.read(request.path("uin"), &names).await?,
        &names,
    ))
}

fn select(known: &Attributes, names: &[&str]) -> Value {
    let value = |name: &str| match known.get(name) {
        Some(value) => value.clone(),
        None if attributes::is_known(name) => {
            json!({"code": 1024, "message": "Not recorded or not released"})
        }
        None => json!({"code": 1023, "message": "Unknown attribute name"}),
    };
    let flag = known.contains_key(REPLACED_UIN).then_some(&REPLACED_UIN);
    names
        .iter()
        .chain(flag)
        .map(|name| (*name, value(name)))
        .collect()
}

async fn compare(request: &Request) -> Reply {
    let expressions = Expression::equalities(request.json::<Attributes>()?)?;
    let results = request.check(request.path("uin"), &expressions).await?;
    let failed = expressions
        .iter()
        .zip(results)
        .filter(|it| it.1 != Agreement::Matches);
    let failed = failed.map(|(it, outcome)| {
        let code = u8::from(outcome == Agreement::Contradicted);
        json!({"attributeName": it.attribute_name, "errorCode": code})
    });
    reply::json(&failed.collect::<Value>())
}

async fn verify(request: &Request) -> Reply {
    let expressions = request.expressions()?;
    require_known(&expressions)?;
    let results = request.check(request.path("uin"), &expressions).await?;
    verdict(&results, |it| reply::json(&(it == Agreement::Matches)))
}

async fn document(request: &Request) -> Reply {
    if request.required("doctype")? != "residence" || request.query("secondaryUin").is_some() {
        return Err(Error::invalid(
            "doctype",
            "must be residence, without a secondaryUin",
        ));
    }
    if request.required("format")? != "pdf" {
        return Err(Error::invalid("format", "must be pdf").with_status(415));
    }
    let pin = request.by_uin(request.path("uin")).await?.pin;
    if pin != request.path("uin") {
        request.current_uin.get_or_init(|| pin.clone());
    }
    let (kind, purpose) = ("residence".to_owned(), request.purpose());
    let issue = v1::IssueDocumentRequest { kind, pin, purpose };
    let pdf = request.call(issue).await?.pdf;
    // A file cannot contain its own hash.
    let boundary = blake3::hash(&pdf);
    let head = format!("--{boundary}\r\nContent-Type: application/pdf\r\n\r\n");
    let body = [
        head.as_bytes(),
        &pdf,
        format!("\r\n--{boundary}--\r\n").as_bytes(),
    ]
    .concat();
    Ok((
        [(
            header::CONTENT_TYPE,
            format!("multipart/mixed; boundary={boundary}"),
        )],
        body,
    )
        .into_response())
}
