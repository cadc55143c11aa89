//! What the service says about the jobs that the caller may start.

use banyan_domain::CommandName;
use banyan_domain::cards::CardId;
use banyan_wire::v1::{self, ErrorDetail, OfferVerdict};

use crate::{Failure, Page};

/// A job is named by the path of its form, and a card's step by its command.
pub(crate) struct Offers(Vec<v1::Offer>);

/// A record with its offers. One of which anything is withheld has none.
pub(crate) type Offered = (Box<v1::PersonVersion>, Offers);

impl Offers {
    /// The offers before a record is chosen.
    pub(crate) fn to_role(page: &Page) -> Self {
        Self(page.service().offers_to(page.actor()))
    }

    /// The offers of these steps on a card file.
    pub(crate) fn on_card(page: &Page, card: &v1::Card, steps: &[CommandName]) -> Self {
        Self(
            page.service()
                .offers_on_card(page.actor(), CardId(card.card), steps),
        )
    }

    /// Like [`Page::person`].
    pub(crate) async fn by_key(page: &Page, id: u64) -> Result<Offered, Failure> {
        let found = Self::by_number(page, &page.number_of(id)?).await?;
        found.ok_or(Failure::NotFound)
    }

    /// Like [`Page::look_up`].
    pub(crate) async fn by_number(
        page: &Page,
        number: &str,
    ) -> Result<Option<Offered>, ErrorDetail> {
        let request = v1::GetPersonRequest {
            offers: true,
            ..page.person_request(number)
        };
        let response = page.call(request).await?;
        page.saw(response.as_of.as_ref());
        let offers = Self(response.offers);
        Ok(response.person.map(|person| (Box::new(person), offers)))
    }

    fn find(&self, job: &str) -> Option<&v1::Offer> {
        self.0.iter().find(|offer| offer.job == job)
    }

    pub(crate) fn allows(&self, job: &str) -> bool {
        self.find(job).map(v1::Offer::verdict) == Some(OfferVerdict::Allowed)
    }

    /// If a higher office decides the job, the key of a sentence that says which.
    pub(crate) fn referral(&self, job: &str) -> Option<&'static str> {
        match self.find(job)?.verdict() {
            OfferVerdict::ForProvince => Some("job.by_province"),
            OfferVerdict::ForCentre => Some("job.by_centre"),
            _ => None,
        }
    }

    /// The rejection that the job would get, whatever its form says.
    pub(crate) fn refusal(&self, job: &str) -> Option<ErrorDetail> {
        self.find(job)?.refusal.clone().map(ErrorDetail::rejected)
    }
}
