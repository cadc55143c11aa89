//! Reads of persons, and what every call without effect has in common.

use std::time::Duration;

use banyan_wire::v1;
use futures::future::BoxFuture;
use tonic::Status;

use crate::client::{Client, read_error};
use crate::error::CallError;
use crate::link::Link;
use crate::options::Stats;
use crate::retry::{Journey, Roaming};

/// The answer to a call without effect.
#[derive(Debug, Clone)]
pub struct Read<T> {
    /// What the node answered.
    pub answer: T,
    /// What the call took.
    pub stats: Stats,
}

impl<T> Read<Box<T>> {
    fn unboxed(self) -> Read<T> {
        Read {
            answer: *self.answer,
            stats: self.stats,
        }
    }
}

impl Client {
    /// One person by number, from the home endpoints first.
    ///
    /// # Errors
    /// [`CallError`], never [`CallError::OutcomeUnknown`].
    pub async fn get_person(
        &self,
        request: v1::GetPersonRequest,
    ) -> Result<Read<v1::GetPersonResponse>, CallError> {
        self.look_up(None, &request).await.map(Read::unboxed)
    }

    /// One person by number, from this endpoint only.
    ///
    /// # Errors
    /// As [`Client::get_person`], and [`CallError::UnknownEndpoint`].
    pub async fn get_person_from(
        &self,
        endpoint: &str,
        request: v1::GetPersonRequest,
    ) -> Result<Read<v1::GetPersonResponse>, CallError> {
        self.look_up(Some(endpoint), &request)
            .await
            .map(Read::unboxed)
    }

    /// Returns a boxed future so that the busiest call is compiled here, not in each caller.
    #[inline(never)]
    fn look_up<'a>(
        &'a self,
        endpoint: Option<&'a str>,
        request: &'a v1::GetPersonRequest,
    ) -> BoxFuture<'a, Result<Read<Box<v1::GetPersonResponse>>, CallError>> {
        Box::pin(async move {
            let attempt = move |link: Link, time| link.get_person(request, time);
            let mut journey = self.read_journey(endpoint)?;
            let answer = step(&mut journey, attempt).await?;
            let stats = journey.stats();
            Ok(Read { answer, stats })
        })
    }

    /// Up to 1,000 persons by number, from `endpoint` or else the home endpoints first. One answer
    /// for each number, in their order.
    ///
    /// All are of one snapshot, unless the records are so large that no one answer holds them: the rest is then asked for again, within
    /// the same deadline, and is not older. `as_of` is that of the first answer.
    ///
    /// # Errors
    /// [`CallError`], never [`CallError::OutcomeUnknown`].
    pub async fn get_persons(
        &self,
        endpoint: Option<&str>,
        mut request: v1::GetPersonsRequest,
    ) -> Result<Read<v1::GetPersonsResponse>, CallError> {
        let mut journey = self.read_journey(endpoint)?;
        let mut whole: Option<v1::GetPersonsResponse> = None;
        loop {
            let part = step(&mut journey, |link, time| {
                let request = request.clone();
                async move { link.unary(request, time).await }
            })
            .await?;
            let answered = part.answers.len().min(request.pins.len());
            request.pins.drain(..answered);
            request.consistency = not_older(part.as_of.as_ref());
            let goes_on = part.more && answered > 0 && !request.pins.is_empty();
            let answer = match whole.take() {
                None => part,
                Some(mut answer) => {
                    answer.answers.extend(part.answers);
                    answer.more = part.more;
                    answer
                }
            };
            if !goes_on {
                let stats = journey.stats();
                return Ok(Read { answer, stats });
            }
            whole = Some(answer);
        }
    }

    /// All versions of a person's record, oldest first, from `endpoint` or else the home endpoints
    /// first. Asks for page after page, `limit` versions at a time, within one deadline. `as_of` is
    /// that of the last page: a history only grows, so that the whole is as of then.
    ///
    /// The consistency asked for holds for the first page; the others are not older.
    ///
    /// # Errors
    /// [`CallError`], never [`CallError::OutcomeUnknown`].
    pub async fn get_history(
        &self,
        endpoint: Option<&str>,
        mut request: v1::GetHistoryRequest,
    ) -> Result<Read<v1::GetHistoryResponse>, CallError> {
        let mut journey = self.read_journey(endpoint)?;
        let (mut versions, mut reversible, mut relations) = (Vec::new(), Vec::new(), Vec::new());
        loop {
            let mut page = step(&mut journey, |link, time| {
                let request = request.clone();
                async move { link.call(request, time).await }
            })
            .await?;
            versions.append(&mut page.versions);
            reversible.append(&mut page.reversible);
            relations.append(&mut page.relations);
            let newest = versions.last().map(|version| version.version);
            match newest.filter(|newest| page.more && *newest > request.after_version) {
                Some(newest) => {
                    request.after_version = newest;
                    request.consistency = not_older(page.as_of.as_ref());
                }
                None => {
                    (page.versions, page.reversible) = (versions, reversible);
                    page.relations = relations;
                    return Ok(Read {
                        answer: page,
                        stats: journey.stats(),
                    });
                }
            }
        }
    }

    pub(crate) fn read_journey(&self, pinned: Option<&str>) -> Result<Journey<'_>, CallError> {
        let deadline = self.shared.options.deadline;
        if let Some(name) = pinned {
            let route = vec![self.target(name)?];
            return Ok(Journey::new(&self.shared, route, Roaming::Stay, deadline));
        }
        let targets = self.shared.context.targets();
        let home = self
            .shared
            .context
            .home()
            .iter()
            .map(|place| targets[*place].clone());
        Ok(Journey::preferring(
            &self.shared,
            home,
            Roaming::Endpoints,
            deadline,
        ))
    }
}

/// The consistency of a read that goes on where an answer ended.
fn not_older(as_of: Option<&v1::AsOf>) -> Option<v1::Consistency> {
    let token = as_of?.token.clone();
    let level = v1::consistency::Level::Session(v1::Session { token });
    Some(v1::Consistency {
        level: Some(level),
        forward: false,
    })
}

/// One answer of a call that may need several: the next one is asked for where this one came from.
pub(crate) async fn step<T, F, Fut>(journey: &mut Journey<'_>, attempt: F) -> Result<T, CallError>
where
    F: FnMut(Link, Duration) -> Fut,
    Fut: Future<Output = Result<T, Status>>,
{
    let answer = journey.run(attempt).await;
    answer.map_err(|end| read_error(end, journey.stats()))
}
