//! Reads of many records on behalf of the signed-in user.

use banyan_reports::Source;
use banyan_wire::errors::Kind;
use banyan_wire::v1::{self, ErrorDetail};

use crate::Page;

/// All pages of a scan, from one snapshot. Dropping it releases the snapshot.
pub(super) struct Scan<'a> {
    page: &'a Page,
    request: Option<v1::ScanPersonsRequest>,
}

impl<'a> Scan<'a> {
    pub(super) fn new(page: &'a Page, request: &v1::ScanPersonsRequest) -> Self {
        Self {
            page,
            request: Some(v1::ScanPersonsRequest {
                page_size: 1_000,
                ..request.clone()
            }),
        }
    }

    pub(super) async fn next(&mut self) -> Result<Option<v1::ScanPersonsResponse>, ErrorDetail> {
        let Some(request) = self.request.clone() else {
            return Ok(None);
        };
        let is_first = request.cursor.is_empty();
        let found = self.page.call(request).await?;
        self.page.saw(found.as_of.as_ref().filter(|_| is_first));
        self.request = (!found.cursor.is_empty()).then(|| v1::ScanPersonsRequest {
            cursor: found.cursor.clone(),
            ..Default::default()
        });
        Ok(Some(found))
    }
}

impl Drop for Scan<'_> {
    fn drop(&mut self) {
        if let Some(request) = self.request.take() {
            self.page.service().abandon_scan(request.cursor);
        }
    }
}

impl Source for Page {
    type Error = ErrorDetail;

    async fn units(
        &self,
        request: v1::GetUnitsRequest,
    ) -> Result<v1::GetUnitsResponse, ErrorDetail> {
        self.call(request).await
    }

    async fn residence(
        &self,
        request: v1::GetResidenceRequest,
    ) -> Result<v1::GetResidenceResponse, ErrorDetail> {
        self.call(request).await
    }

    async fn history(
        &self,
        request: v1::GetHistoryRequest,
    ) -> Result<Option<v1::GetHistoryResponse>, ErrorDetail> {
        match self.call(request).await {
            Err(detail)
                if detail
                    .known_code()
                    .is_some_and(|it| it.kind() == Kind::Denied) =>
            {
                Ok(None)
            }
            read => read.map(Some),
        }
    }
}
