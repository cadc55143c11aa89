//! Scans: everyone of a scope, page after page, at the node that gave the first one.

use banyan_wire::v1;

use crate::client::Client;
use crate::error::CallError;
use crate::reads::{Read, step};
use crate::retry::{Journey, Roaming};
use crate::target::Target;

/// A scan in progress. Drop it to end it: the node discards its cursor, after 60 s by
/// default (`docs/internals/requests.md#scans`).
#[derive(Debug)]
pub struct Scan {
    client: Client,
    stage: Stage,
}

#[derive(Debug)]
enum Stage {
    /// The first page is still to come, from this endpoint where one is named.
    First {
        endpoint: Option<String>,
        request: v1::ScanPersonsRequest,
    },
    /// The next page is to come from the node that gave the ones before.
    Next {
        target: Target,
        request: v1::ScanPersonsRequest,
    },
    Ended,
}

impl Client {
    /// A scan of everyone of a scope, from `endpoint` or else the home endpoints first. Nothing is
    /// asked before [`Scan::next`]. `request` is that of the first page.
    #[must_use]
    pub fn scan_persons(&self, endpoint: Option<&str>, request: v1::ScanPersonsRequest) -> Scan {
        let endpoint = endpoint.map(str::to_owned);
        Scan {
            client: self.clone(),
            stage: Stage::First { endpoint, request },
        }
    }
}

impl Scan {
    /// The next page, or `None` after the last one. All pages are as of one position. A page may hold nobody where more follow. After an
    /// error the same page is asked for again.
    ///
    /// # Errors
    /// [`CallError`], never [`CallError::OutcomeUnknown`]. [`CallError::Refused`] with `CURSOR_EXPIRED` ends the scan: its node holds it
    /// no longer.
    pub async fn next(&mut self) -> Result<Option<Read<v1::ScanPersonsResponse>>, CallError> {
        let shared = &self.client.shared;
        let (mut journey, request) = match &self.stage {
            Stage::First { endpoint, request } => {
                (self.client.read_journey(endpoint.as_deref())?, request)
            }
            Stage::Next { target, request } => {
                let (route, deadline) = (vec![target.clone()], shared.options.deadline);
                let journey = Journey::new(shared, route, Roaming::Stay, deadline);
                (journey, request)
            }
            Stage::Ended => return Ok(None),
        };
        let answer = step(&mut journey, |link, time| {
            let request = request.clone();
            async move { link.unary(request, time).await }
        })
        .await?;
        let stage = if answer.cursor.is_empty() {
            Stage::Ended
        } else {
            let request = v1::ScanPersonsRequest {
                cursor: answer.cursor.clone(),
                ..Default::default()
            };
            let target = journey.target().clone();
            Stage::Next { target, request }
        };
        let stats = journey.stats();
        self.stage = stage;
        Ok(Some(Read { answer, stats }))
    }
}
