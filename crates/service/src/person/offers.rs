//! The jobs that a caller may start.

use banyan_domain::cards::{CardId, CardView as _};
use banyan_domain::law::{
    Job, Offer, links_for, offers_on, offers_on_card, offers_to, uncorrectable_fields,
};
use banyan_domain::{
    Actor, CommandName, Link, PersonField, PersonId, PersonVersion, Timestamp, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::rejected_to_wire;
use banyan_wire::v1::{self, OfferVerdict};

use crate::Service;

impl Service {
    /// The jobs of the caller's role, before a record is chosen. There are none if the state cannot
    /// be read.
    #[must_use]
    pub fn offers_to(&self, actor: &Actor) -> Vec<v1::Offer> {
        let features = self.read_local(|view| view.features());
        let offers = features.map(|features| offers_to(features, actor.role));
        offers.into_iter().flatten().map(to_wire).collect()
    }

    /// The links of a record on which the caller may do the job with this name. There are none if
    /// the state cannot be read. Not part of the stable API.
    #[must_use]
    pub fn links_for(&self, actor: &Actor, person: PersonId, job: &str) -> Vec<Link> {
        let job = Job::ALL.iter().find(|known| known.label() == job);
        let now = Timestamp(self.clock.now_ms());
        self.read_local(|view| match (view.version(person)?, job) {
            (Some(record), Some(job)) => links_for(view, actor, &record, *job, now),
            _ => Ok(Vec::new()),
        })
        .unwrap_or_default()
    }

    /// The fields of a record that the caller's correction cannot change. There are none if the
    /// state cannot be read. Not part of the stable API.
    #[must_use]
    pub fn uncorrectable_fields(&self, actor: &Actor, person: PersonId) -> Vec<PersonField> {
        let now = Timestamp(self.clock.now_ms());
        self.read_local(|view| match view.version(person)? {
            Some(record) => uncorrectable_fields(view, actor, &record, now),
            None => Ok(Vec::new()),
        })
        .unwrap_or_default()
    }

    /// The verdicts on these steps of a card file that the caller has read, each under its
    /// command's name. There are none if the state cannot be read. Not part of the stable API.
    #[must_use]
    pub fn offers_on_card(
        &self,
        actor: &Actor,
        card: CardId,
        steps: &[CommandName],
    ) -> Vec<v1::Offer> {
        let now = Timestamp(self.clock.now_ms());
        let offers = self.read_local(|view| match view.card(card)? {
            Some(card) => offers_on_card(view, actor, &card, steps, now),
            None => Ok(Vec::new()),
        });
        let offers = offers.into_iter().flatten();
        offers
            .map(|(step, offer)| named(step.label(), offer))
            .collect()
    }

    /// The jobs on the newest version of a record that the caller may read in full.
    pub(super) fn offers_on(
        &self,
        view: &ReadView,
        actor: &Actor,
        newest: &PersonVersion,
    ) -> Result<Vec<v1::Offer>, ViewFault> {
        let offers = offers_on(view, actor, newest, Timestamp(self.clock.now_ms()))?;
        Ok(offers.into_iter().map(to_wire).collect())
    }
}

fn to_wire((job, offer): (Job, Offer)) -> v1::Offer {
    named(job.label(), offer)
}

fn named(job: &str, offer: Offer) -> v1::Offer {
    let (verdict, refusal) = match offer {
        Offer::Allowed => (OfferVerdict::Allowed, None),
        Offer::ForProvince => (OfferVerdict::ForProvince, None),
        Offer::ForCentre => (OfferVerdict::ForCentre, None),
        Offer::Unfit => (OfferVerdict::Unfit, None),
        Offer::Refused(rejection) => (OfferVerdict::Refused, Some(rejected_to_wire(&rejection))),
    };
    v1::Offer {
        job: job.to_owned(),
        verdict: verdict.into(),
        refusal,
    }
}
