//! The JSON form of the `Applications` service's responses.

use banyan_wire::cards::given;
use banyan_wire::json::applications::{
    ApplicationPage, ApplicationReport, ChangedApplication, OneApplication,
};
use banyan_wire::json::{AsOf, token};
use banyan_wire::v1::{self, ErrorDetail};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Json, Sent};

shapes! {
    it, sent;
    FileApplicationResponse as ChangedApplication =
        Ok(Self::Shape::of(it.application, it.token.as_ref(), sent.dry_run));
    AnswerApplicationResponse as ChangedApplication =
        Ok(Self::Shape::of(it.application, it.token.as_ref(), false));
    DecideApplicationResponse as ChangedApplication =
        Ok(Self::Shape::of(it.application, it.token.as_ref(), sent.dry_run));
    ListApplicationsResponse as ApplicationPage = Ok(Self::Shape::of(&it));
    GetApplicationResponse as OneApplication = Ok(Self::Shape::of(&it));
    GetApplicationReportResponse as ApplicationReport = Ok(Self::Shape::of(&it));
}

shapes! {
    it, sent;
    PutApplicationScanResponse => UploadedScan {
        upload: String = it.upload,
    }
    GetApplicationFileResponse => ApplicationFile {
        content: String = token(&it.content).unwrap_or_default(),
        media_type: String = it.media_type,
        code: Option<String> = given(it.code),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
}
