//! Searches, and galleries: the residents of each administrative unit.

use axum::http::header;
use axum::response::IntoResponse as _;
use banyan_domain::AreaCode;
use banyan_service::pipeline::long_work::Size;
use banyan_wire::v1;
use serde::Serialize;

use super::model::Content;
use crate::error::{Error, Result};
use crate::reply::{Reply, json};
use crate::request::Request;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    person_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    identity_id: Option<String>,
}

pub(super) async fn find(request: &Request) -> Reply {
    let ((offset, limit), group) = (request.page(100)?, request.flag("group")?);
    request.flag("reference")?;
    if request.query("gallery").is_some() {
        return Err(Error::invalid(
            "gallery",
            "is not supported; compare permanentResidence.province instead",
        ));
    }
    let mut entries = Vec::new();
    for (person_id, record) in request
        .find(&request.expressions()?)
        .await?
        .into_iter()
        .skip(offset)
        .take(limit)
    {
        let is_named = !group && record.withheld.is_empty();
        entries.push(Entry {
            person_id,
            identity_id: is_named
                .then(|| reference_id(request, &record))
                .transpose()?,
        });
    }
    json(&entries)
}

/// The provinces for the centre; a registrar's area and its subunits.
pub(super) async fn galleries(request: &Request) -> Reply {
    let units = Vec::from_iter(request.actor().role.area().map(|it| it.as_str().to_owned()));
    let found = request
        .call(v1::GetUnitsRequest {
            parts: !units.is_empty(),
            units,
            consistency: request.consistency(),
            ..Default::default()
        })
        .await?;
    json(&Vec::from_iter(found.units.iter().map(|it| &it.unit)))
}

pub(super) async fn gallery(request: &Request) -> Reply {
    let ((offset, limit), unit) = (request.page(1_000)?, request.path("galleryId"));
    let known = v1::GetUnitsRequest {
        units: vec![unit.into()],
        consistency: request.consistency(),
        ..Default::default()
    };
    if AreaCode::parse(unit).is_err() || request.call(known).await?.units.is_empty() {
        return Err(Error::not_found("gallery"));
    }
    let page_size = (offset + limit).clamp(1, 1_000) as u32;
    let mut scan = v1::ScanPersonsRequest {
        unit: unit.into(),
        page_size,
        consistency: request.consistency(),
        purpose: request.purpose(),
        ..Default::default()
    };
    let mut entries = Vec::new();
    loop {
        let page = request.call(scan).await?;
        let add = || -> Result<()> {
            for record in &page.persons {
                if let Some(person_id) = request.alias(record.person_id)? {
                    entries.push(Entry {
                        person_id,
                        identity_id: Some(reference_id(request, record)?),
                    });
                }
            }
            Ok(())
        };
        let size = Size::Records(page.persons.len());
        request.service.compute(request.actor(), size, add).await?;
        if page.cursor.is_empty() || entries.len() >= offset + limit {
            request.service.abandon_scan(page.cursor);
            break;
        }
        scan = v1::ScanPersonsRequest {
            cursor: page.cursor,
            ..Default::default()
        };
    }
    let entries = entries.into_iter().skip(offset).take(limit);
    if request.header("accept") != Some("text/csv") {
        return json(&Vec::from_iter(entries));
    }
    let lines = entries
        .map(|it| banyan_wire::csv::line(&[it.person_id, it.identity_id.unwrap_or_default()]));
    Ok((
        [(header::CONTENT_TYPE, "text/csv")],
        format!("personId,identityId\n{}", String::from_iter(lines)),
    )
        .into_response())
}

fn reference_id(request: &Request, record: &v1::PersonVersion) -> Result<String> {
    let stored = request
        .service
        .alias_content(banyan_domain::PersonId(record.person_id))?;
    let mut content: Content = serde_json::from_str(&stored).unwrap_or_default();
    content.show(request, record)?;
    Ok(content.reference)
}
