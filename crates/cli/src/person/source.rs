//! The reads of exports and duplicate scans, through the client.

use banyan_reports::Source;
use banyan_wire::v1;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::session::Session;

impl Source for Session {
    type Error = Failure;

    async fn units(&self, request: v1::GetUnitsRequest) -> Result<v1::GetUnitsResponse, Failure> {
        let read = self.client.get_units(self.node.as_deref(), request);
        Ok(read.await?.answer)
    }

    async fn residence(
        &self,
        request: v1::GetResidenceRequest,
    ) -> Result<v1::GetResidenceResponse, Failure> {
        let read = self.client.get_residence(self.node.as_deref(), request);
        Ok(read.await?.answer)
    }

    async fn history(
        &self,
        request: v1::GetHistoryRequest,
    ) -> Result<Option<v1::GetHistoryResponse>, Failure> {
        let read = self.client.get_history(self.node.as_deref(), request).await;
        match read.map_err(Failure::from) {
            Err(failure) if failure.exit == Exit::Denied => Ok(None),
            read => Ok(Some(read?.answer)),
        }
    }
}
