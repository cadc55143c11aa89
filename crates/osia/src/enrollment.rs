//! Enrollment Services. An enrollment is a draft, and finalizing it registers the person.

use banyan_domain::PersonId;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, DraftKind};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::attributes::Attributes;
use crate::drafts::{Draft, merge_patch};
use crate::error::{Error, Result};
use crate::members::{equal, only, select};
use crate::reply::{Reply, json, json_text, no_content};
use crate::request::Request;
use crate::routes::{Route, routes};

pub(crate) const ROUTES: &[Route] = routes! { "enrollment":
    POST "/v1/enrollments" "findEnrollments" "enroll.read" OFFICES Reads find;
    POST "/v1/enrollments/{id}" "createEnrollment" "enroll.write" OFFICES Writes create;
    GET "/v1/enrollments/{id}" "readEnrollment" "enroll.read" OFFICES Reads read;
    PUT "/v1/enrollments/{id}" "updateEnrollment" "enroll.write" OFFICES Writes update;
    PATCH "/v1/enrollments/{id}" "partialUpdateEnrollment" "enroll.write" OFFICES Writes patch;
    DELETE "/v1/enrollments/{id}" "deleteEnrollment" "enroll.write" OFFICES Writes delete;
    PUT "/v1/enrollments/{id}/finalize" "finalizeEnrollment" "enroll.write" OFFICES Writes finalize;
    POST "/v1/enrollments/{id}/buffer" "createBuffer" "enroll.buf.write" OFFICES Writes buffer;
    GET "/v1/enrollments/{id}/buffer/{buffer}" "readBuffer" "enroll.buf.read" OFFICES Reads buffer;
};

const KIND: DraftKind = DraftKind::Enrollment;
const SECTIONS: [&str; 4] = [
    "biographicData",
    "contextualData",
    "requestData",
    "enrollmentFlags",
];
const READ_ONLY: [&str; 2] = ["enrollmentId", "status"];
/// Pages of drafts that one search reads.
const SEARCH_PAGES_MAX: usize = 100;

#[derive(Serialize, Deserialize)]
struct Enrollment {
    body: Value,
    stage: Stage,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Stage {
    Open,
    /// The registration may have been sent.
    Locked {
        by: String,
        /// Any caller can complete it. Before feature level 3, only `by` can learn the outcome.
        #[serde(default)]
        shared: bool,
    },
    Registered {
        record: u64,
    },
}

async fn create(request: &Request) -> Reply {
    if !request.done("save").await? {
        let id = request.path("id");
        if request.draft::<Enrollment>(KIND, id).await?.is_some() {
            return Err(Error::conflict("this enrollmentId is taken"));
        }
        store(
            request,
            Draft::new(
                id,
                Enrollment {
                    body: request.json()?,
                    stage: Stage::Open,
                },
            ),
        )
        .await?;
    }
    finalize_if_asked(request).await
}

async fn update(request: &Request) -> Reply {
    change(request, |body, new| *body = new).await
}

async fn patch(request: &Request) -> Reply {
    change(request, merge_patch).await
}

async fn change(request: &Request, edit: fn(&mut Value, Value)) -> Reply {
    if !request.done("save").await? {
        let mut draft = load_open(request).await?;
        edit(&mut draft.content.body, request.json()?);
        store(request, draft).await?;
    }
    finalize_if_asked(request).await
}

async fn store(request: &Request, draft: Draft<Enrollment>) -> Result<()> {
    validate(&draft.content.body)?;
    if request.flag("finalize")? {
        registration(request, &draft.content.body)?;
    }
    request.save("save", KIND, &draft).await
}

fn validate(body: &Value) -> Result<()> {
    only(
        "body",
        body,
        &[&SECTIONS[..], &READ_ONLY, &["enrollmentType"]].concat(),
    )?;
    if let Some(name) = SECTIONS
        .into_iter()
        .find(|name| body.get(name).is_some_and(|it| !it.is_object()))
    {
        return Err(Error::invalid(name, "must be an object"));
    }
    if body
        .get("enrollmentType")
        .is_some_and(|it| it != "citizen" && it != "birth")
    {
        return Err(Error::invalid("enrollmentType", "must be citizen or birth"));
    }
    Ok(())
}

async fn delete(request: &Request) -> Reply {
    if !request.done("hide").await? {
        let draft = Draft {
            hidden: true,
            ..load_open(request).await?
        };
        request.save("hide", KIND, &draft).await?;
    }
    no_content()
}

async fn finalize_if_asked(request: &Request) -> Reply {
    if request.flag("finalize")? {
        finalize(request).await
    } else {
        no_content()
    }
}

/// Takes three commands. The lock keeps an edit from getting between them, and
/// a repeated call continues where an interrupted one stopped.
async fn finalize(request: &Request) -> Reply {
    let mut draft = load(request).await?;
    let caller = request.actor().principal.as_str();
    match &draft.content.stage {
        Stage::Registered { .. } => return no_content(),
        Stage::Locked { by, shared: false } if by != caller => {
            return Err(request.refuse("another caller is finalizing this enrollment"));
        }
        _ => {}
    }
    let command = registration(request, &draft.content.body)?;
    let was_open = matches!(draft.content.stage, Stage::Open);
    if was_open {
        advance(
            request,
            &mut draft,
            Stage::Locked {
                by: caller.into(),
                shared: request.service.shares_progress()?,
            },
        )
        .await?;
    }
    let holds_lock = matches!(&draft.content.stage, Stage::Locked { by, .. } if by == caller);
    match request
        .register_once(&format!("enroll/{}", draft.id), command, false)
        .await
    {
        Ok(person) => {
            draft.pin = person.pin;
            advance(
                request,
                &mut draft,
                Stage::Registered {
                    record: person.person_id,
                },
            )
            .await?;
            no_content()
        }
        Err(refusal)
            if holds_lock && matches!(refusal.status, 400 | 403)
                || was_open && refusal.is(Code::AllotmentSpent) =>
        {
            advance(request, &mut draft, Stage::Open).await?;
            Err(refusal)
        }
        Err(unknown) => Err(unknown),
    }
}

async fn advance(request: &Request, draft: &mut Draft<Enrollment>, stage: Stage) -> Result<()> {
    draft.content.stage = stage;
    request
        .save(&format!("stage/{}", draft.version), KIND, draft)
        .await?;
    draft.version += 1;
    Ok(())
}

fn registration(request: &Request, body: &Value) -> Result<v1::Command> {
    let data = body["biographicData"]
        .as_object()
        .ok_or_else(|| Error::invalid("biographicData", "is required"))?;
    request.registration(data, body["enrollmentType"] == "birth")
}

async fn load(request: &Request) -> Result<Draft<Enrollment>> {
    let draft = request.draft(KIND, request.path("id")).await?;
    draft
        .filter(|it| !it.hidden)
        .ok_or_else(|| Error::not_found("enrollment"))
}

async fn load_open(request: &Request) -> Result<Draft<Enrollment>> {
    let draft = load(request).await?;
    match draft.content.stage {
        Stage::Open => Ok(draft),
        Stage::Locked { .. } => Err(request.refuse("finalizing has begun: repeat that call")),
        Stage::Registered { .. } => Err(request
            .refuse("a finalized enrollment is the source of a record and is kept unchanged")),
    }
}

/// `None` if the registered person has been deleted or is outside the caller's area.
fn show(request: &Request, draft: Draft<Enrollment>) -> Result<Option<Value>> {
    let Enrollment { mut body, stage } = draft.content;
    // A draft can also be written over gRPC, and indexing anything but an object would panic.
    if validate(&body).is_err() {
        return Ok(None);
    }
    body["enrollmentId"] = draft.id.into();
    body["status"] = "IN_PROGRESS".into();
    if let Stage::Registered { record } = stage {
        let is_readable = request
            .service
            .person_reference(request.actor(), PersonId(record))?
            .is_some();
        let Some(alias) = request.alias(record)?.filter(|_| is_readable) else {
            return Ok(None);
        };
        body["status"] = "FINALIZED".into();
        body["contextualData"]["personId"] = alias.into();
        if !draft.pin.is_empty() {
            body["biographicData"]["uin"] = draft.pin.into();
        }
    }
    Ok(Some(body))
}

async fn read(request: &Request) -> Reply {
    let shown =
        show(request, load(request).await?)?.ok_or_else(|| Error::not_found("enrollment"))?;
    json(&select(request, shown, &READ_ONLY))
}

async fn find(request: &Request) -> Reply {
    let (expressions, (offset, limit)) = (request.expressions()?, request.page(100)?);
    let matches = |shown: &Value| {
        let parts = [&shown["biographicData"], shown]
            .into_iter()
            .filter_map(Value::as_object);
        let attributes: Attributes = parts.flat_map(Attributes::clone).collect();
        expressions.iter().all(|it| it.holds(&attributes))
    };
    let (mut found, mut seen, mut cursor) = (Vec::new(), 0, String::new());
    for _ in 0..SEARCH_PAGES_MAX {
        let (named, page) = match equal(&expressions, "enrollmentId") {
            Some(id) => (request.draft(KIND, id).await?, Default::default()),
            None => (None, request.list_drafts(KIND, "", &cursor).await?),
        };
        // Foreign formats are skipped.
        let listed = page.drafts.into_iter().flat_map(Draft::parse);
        for draft in listed.chain(named.filter(|it| !it.hidden)) {
            if let Some(shown) = show(request, draft)?.filter(matches) {
                seen += 1;
                found.extend((seen > offset && found.len() < limit).then(|| shown.to_string()));
            }
        }
        if page.cursor.is_empty() || found.len() == limit {
            return json_text(format!("[{}]", found.join(",")));
        }
        cursor = page.cursor;
    }
    Err(Error::invalid(
        "body",
        "there are too many enrollments to search: read one by its id",
    ))
}

async fn buffer(request: &Request) -> Reply {
    Err(request.refuse("buffers are not implemented: send images inside a credential request"))
}
