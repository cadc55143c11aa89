//! The JSON form of issued documents.

use banyan_wire::cards::given;
use banyan_wire::json::{AsOf, token, word};
use banyan_wire::v1::{self, ErrorDetail};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Json, Sent};

shapes! {
    it, sent;
    IssueDocumentResponse => SignedDocument {
        document: v1::IssuedDocument = it.document.unwrap_or_default(),
        code: String = it.code,
        pdf: String = token(&it.pdf).unwrap_or_default(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    VerifyDocumentResponse => DocumentVerdict {
        validity: String = word(it.validity().as_str_name(), "DOCUMENT_VALIDITY_"),
        outbox_state: Option<String> = it.outbox_state.map(|_| word(it.outbox_state().as_str_name(), "OUTBOX_STATE_")),
        reason: Option<String> = given(it.reason),
        document: Option<v1::IssuedDocument> = it.document,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetDocumentKeysResponse => DocumentKeys {
        key_set: String = it.key_set,
    }
}
