//! The JSON form of residence confirmations.

use banyan_wire::cards::given;
use banyan_wire::json::{AsOf, date, token, word};
use banyan_wire::v1::{self, ErrorDetail};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Json, Sent, list};

shapes! {
    it, sent;
    IssueConfirmationResponse => Issued {
        statement: Statement = it.statement.unwrap_or_default().json(sent)?,
        code: String = it.code,
        pdf: String = token(&it.pdf).unwrap_or_default(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    VerifyConfirmationResponse => Verified {
        validity: String = word(it.validity().as_str_name(), "CONFIRMATION_VALIDITY_"),
        statement: Option<Statement> = it.statement.map(|one| one.json(sent)).transpose()?,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ResidenceStatement => Statement {
        pin: String = it.pin,
        name: String = it.name,
        birth_date: Option<String> = it.birth_date.as_ref().map(date),
        permanent_residence: Option<String> = given(it.permanent_residence),
        temporary_residence: Option<String> = given(it.temporary_residence),
        members: Vec<StatedMember> = list(it.members, sent)?,
        issued: Option<String> = it.issued.as_ref().map(date),
        expires: Option<String> = it.expires.as_ref().map(date),
        under_review: Vec<String> = it.under_review,
        unconfirmed: Vec<String> = it.unconfirmed,
    }
    StatedMember => StatedMember {
        relation: String = word(it.relation().as_str_name(), "RELATION_"),
        name: String = it.name,
        relation_text: Option<String> = given(it.relation_text),
        mark: Option<String> = given(it.mark),
    }
}
