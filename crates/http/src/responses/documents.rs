//! The JSON form of issued documents.

use banyan_wire::cards::given;
use banyan_wire::json::parent_bars::ParentBar;
use banyan_wire::json::{AsOf, full_name, token, word};
use banyan_wire::v1::{self, ErrorDetail};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Json, Sent};

/// A child whose documents the caller may obtain.
#[derive(Serialize, JsonSchema)]
pub(crate) struct MinorChild {
    pin: String,
    name: String,
}

impl MinorChild {
    fn of(child: v1::MinorChild) -> Self {
        let name = child.name.as_ref().map(full_name).unwrap_or_default();
        Self {
            pin: child.pin,
            name,
        }
    }
}

shapes! {
    it, sent;
    IssueDocumentResponse => SignedDocument {
        document: v1::IssuedDocument = it.document.unwrap_or_default(),
        code: String = it.code,
        pdf: String = token(&it.pdf).unwrap_or_default(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    VerifyDocumentResponse => DocumentVerdict {
        validity: String = given(word(it.validity().as_str_name(), "DOCUMENT_VALIDITY_")).unwrap_or_else(|| "no_document".into()),
        outbox_state: Option<String> = it.outbox_state.map(|_| word(it.outbox_state().as_str_name(), "OUTBOX_STATE_")),
        reason: Option<String> = given(it.reason),
        document: Option<v1::IssuedDocument> = it.document,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ListChildrenResponse => MinorChildren {
        children: Vec<MinorChild> = it.children.into_iter().map(MinorChild::of).collect(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ListParentBarsResponse => ParentBars {
        bars: Vec<ParentBar> = it.bars.iter().map(ParentBar::of).collect(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetDocumentKeysResponse => DocumentKeys {
        key_set: String = it.key_set,
    }
}
