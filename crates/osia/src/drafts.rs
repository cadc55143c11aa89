//! Typed JSON content in the registry's drafts.

use banyan_domain::sharing::drafts::CONTENT_BYTES_MAX;
use banyan_domain::values::reasons;
use banyan_wire::directory::entry_id;
use banyan_wire::v1::{self, DraftKind, LegalBasis, command::Kind};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::error::{Error, Result};
use crate::request::Request;

pub(crate) struct Draft<T = Value> {
    pub(crate) id: String,
    /// 0 until it is saved.
    pub(crate) version: u32,
    pub(crate) pin: String,
    pub(crate) hidden: bool,
    pub(crate) content: T,
}

impl<T: DeserializeOwned> Draft<T> {
    pub(crate) fn new(id: impl Into<String>, content: T) -> Self {
        Self {
            id: id.into(),
            version: 0,
            pin: String::new(),
            hidden: false,
            content,
        }
    }

    pub(crate) fn parse(draft: v1::Draft) -> Result<Self> {
        let content = serde_json::from_str(&draft.content);
        let content = content.map_err(|_| {
            Error::invalid("draft", "was saved by another client in an unknown format")
        })?;
        Ok(Self {
            id: draft.id,
            version: draft.version,
            pin: draft.pin,
            hidden: draft.hidden,
            content,
        })
    }
}

impl Request {
    /// A draft, even if it is hidden.
    pub(crate) async fn draft<T: DeserializeOwned>(
        &self,
        kind: DraftKind,
        id: &str,
    ) -> Result<Option<Draft<T>>> {
        entry_id(id).map_err(|rule| Error::invalid("id", rule))?;
        let mut page = self.list_drafts(kind, id, "").await?;
        for draft in &page.drafts {
            self.reserve("draft", draft.content.as_bytes())?;
        }
        page.drafts.pop().map(Draft::parse).transpose()
    }

    /// Fails if the draft has changed since it was read.
    pub(crate) async fn save<T: Serialize>(
        &self,
        step: &str,
        kind: DraftKind,
        draft: &Draft<T>,
    ) -> Result<()> {
        let draft = v1::Draft {
            kind: kind.into(),
            id: draft.id.clone(),
            version: draft.version,
            pin: draft.pin.clone(),
            hidden: draft.hidden,
            content: encode(&draft.content)?,
        };
        let command = self.command(LegalBasis::Collection, Kind::SaveDraft(Box::new(draft)))?;
        self.submit(step, command).await.map(drop)
    }

    /// One draft by id, or a page. Parse them one at a time: each can take megabytes.
    pub(crate) async fn list_drafts(
        &self,
        kind: DraftKind,
        id: &str,
        cursor: &str,
    ) -> Result<v1::ListDraftsResponse> {
        let (consistency, purpose) = (self.consistency(), self.purpose());
        self.call(v1::ListDraftsRequest {
            kind: kind.into(),
            id: id.into(),
            version: 0,
            cursor: cursor.into(),
            consistency,
            purpose,
        })
        .await
    }
}

/// The stored text, with sorted members. Sorting copies the tree, so the size is checked first.
fn encode(content: &impl Serialize) -> Result<String> {
    if serde_json::to_vec(content).is_ok_and(|it| it.len() > CONTENT_BYTES_MAX) {
        let rule = reasons::CONTENT_TOO_LONG.with(&[&CONTENT_BYTES_MAX]);
        return Err(Error::invalid("content", rule));
    }
    let text = json!(content).to_string();
    // Content that is nested too deeply could be written but never read.
    serde_json::from_str::<Value>(&text)
        .map_err(|_| Error::invalid("body", "is nested too deeply"))?;
    Ok(text)
}

/// Applies a JSON merge patch (RFC 7396).
pub(crate) fn merge_patch(target: &mut Value, patch: Value) {
    let Value::Object(patch) = patch else {
        *target = patch;
        return;
    };
    let mut merged = target
        .as_object_mut()
        .map(std::mem::take)
        .unwrap_or_default();
    for (name, value) in patch {
        if value.is_null() {
            merged.remove(&name);
        } else {
            merge_patch(merged.entry(name).or_insert(Value::Null), value);
        }
    }
    *target = merged.into();
}
