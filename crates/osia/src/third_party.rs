//! The Third Party service.

use banyan_domain::values::Agreement;
use banyan_wire::v1;
use serde::Deserialize;
use serde_json::json;

use crate::attributes::{self, Attributes};
use crate::claims::verdict;
use crate::cms::biometrics::{Biometric, probe};
use crate::error::{Error, Result};
use crate::expression::Expression;
use crate::lookup::{REPLACED_UIN, released, require_known};
use crate::reply::{self, Reply};
use crate::request::Request;
use crate::routes::{Route, routes};

pub(crate) const ROUTES: &[Route] = routes! { "3rdparty":
    POST "/v1/verify/{identifier}" "verify" "id.verify" READ_OR_QUERY Reads verify;
    GET "/v1/attributes/{attributeSetName}/{identifier}" "readAttributeSet"
        "id.{attributeSetName}.read" QUERY_PERSON Reads read_set;
    POST "/v1/attributes/{identifier}" "readAttributes" "id.read" READ_OR_QUERY Reads read;
    POST "/v1/identify" "identify" "id.identify" QUERY_PERSON Reads identify;
};

/// Other members are refused: a verification must not skip anything that it was given.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct AttributeSet {
    biographic_data: Attributes,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Prints {
    biometric_data: Vec<Biometric>,
}

/// Tells [`Prints`] from an [`AttributeSet`].
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Members {
    biometric_data: Option<serde::de::IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Search {
    attribute_set: Prints,
    output_attribute_set_name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct OutputAttributeSet {
    output_biographic_data: Vec<String>,
}

fn uin(request: &Request) -> Result<&str> {
    if request
        .query("identifierType")
        .is_some_and(|it| !it.eq_ignore_ascii_case("uin"))
    {
        return Err(Error::invalid("identifierType", "must be uin"));
    }
    Ok(request.path("identifier"))
}

async fn verify(request: &Request) -> Reply {
    if request.flag("verificationProofRequired")? {
        return Err(Error::invalid(
            "verificationProofRequired",
            "proofs are not issued",
        ));
    }
    let has_prints = request
        .large_json::<Members>()
        .await?
        .biometric_data
        .is_some();
    let outcomes = if has_prints {
        vec![Agreement::from(verify_prints(request).await?)]
    } else {
        let expressions = Expression::equalities(request.json::<AttributeSet>()?.biographic_data)?;
        require_known(&expressions)?;
        request.check(uin(request)?, &expressions).await?
    };
    verdict(&outcomes, |outcome| {
        let is_replaced = request.current_uin.get().is_some();
        let (code, message) = match outcome {
            Agreement::Matches if is_replaced => (0, "Match; the UIN has been replaced"),
            Agreement::Matches => (0, "Match"),
            Agreement::Undecided => (1, "Cannot be decided"),
            Agreement::Contradicted => (1, "No match"),
        };
        reply::json(&json!({"verificationCode": code, "verificationMessage": message}))
    })
}

async fn verify_prints(request: &Request) -> Result<bool> {
    let images = probe(&request.large_json::<Prints>().await?.biometric_data)?;
    let purpose = request.granted_purpose().await?.id;
    let v1::QueryPersonRequest {
        purpose,
        pin,
        name,
        birth_date,
        ..
    } = request.agency_query(uin(request)?, purpose, &[])?;
    let response = request
        .call(v1::VerifyBiometricsRequest {
            purpose,
            pin,
            name,
            birth_date,
            images,
        })
        .await?;
    if !response.current_pin.is_empty() {
        request.current_uin.get_or_init(|| response.current_pin);
    }
    Ok(response.matched)
}

/// OSIA has no operation for the second officer, who approves through another API.
async fn identify(request: &Request) -> Reply {
    let search: Search = request.large_json().await?;
    let case = request
        .header("banyan-case")
        .ok_or_else(|| Error::invalid("Banyan-Case", "must be given"))?;
    let found = request
        .call(v1::IdentifyRequest {
            purpose: search.output_attribute_set_name,
            case_number: case.into(),
            images: probe(&search.attribute_set.biometric_data)?,
        })
        .await?;
    reply::json(&Vec::from_iter(found.candidates.into_iter().map(candidate)))
}

fn candidate(person: v1::IdentifiedPerson) -> serde_json::Value {
    let response = v1::QueryPersonResponse {
        data: person.data,
        life_status: person.life_status,
        under_review: person.under_review,
        ..Default::default()
    };
    json!({"biographicData": released(&person.pin, response)})
}

/// An attribute set is a purpose.
async fn read_set(request: &Request) -> Reply {
    let known = request
        .read_for(
            uin(request)?,
            request.path("attributeSetName").into(),
            &attributes::names(),
        )
        .await?;
    reply::json(&json!({"biographicData": known}))
}

async fn read(request: &Request) -> Reply {
    let names = request.json::<OutputAttributeSet>()?.output_biographic_data;
    if let Some(name) = names.iter().find(|it| !attributes::is_known(it)) {
        return Err(attributes::unknown(name));
    }
    let wanted = Vec::from_iter(names.iter().map(String::as_str));
    let mut known = request.read(uin(request)?, &wanted).await?;
    known.retain(|name, _| names.contains(name) || name == REPLACED_UIN);
    reply::json(&json!({"biographicData": known}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_candidate_omits_values_under_review() {
        let person = v1::IdentifiedPerson {
            pin: "001090000001".into(),
            data: Some(v1::PersonData {
                sex: v1::Sex::Male.into(),
                cmnd: "123456789".into(),
                ..Default::default()
            }),
            life_status: v1::LifeStatus::Alive.into(),
            under_review: vec!["life_status".into(), "sex".into()],
            ..Default::default()
        };
        assert_eq!(
            candidate(person),
            json!({"biographicData": {"uin": "001090000001", "cmnd": "123456789"}})
        );
    }
}
