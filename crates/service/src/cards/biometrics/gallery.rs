//! The matcher's gallery, addressed by enrolment number. Each capture is a separate OSIA person,
//! so the matcher never learns which captures belong to one record.

use banyan_abis_client::{Client, Error, Evidence, Kind, Sample};
use banyan_domain::cards::{
    Capture, CaptureRef, Card, CardId, CardKey, CardView as _, EnrolmentProgress, ImagePosition,
    MatchingMode, SubjectId, have_images_expired,
};
use banyan_domain::{PersonId, PersonVersion, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::cards::{given, object_name};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::Service;
use crate::cards::images::{own_store, store_error};

pub(super) const GALLERY: &str = "banyan-cards";

pub(super) type Result<T> = std::result::Result<T, ErrorDetail>;

/// The matcher, and the registry that gives its ids their meaning.
#[derive(Clone, Copy)]
pub(super) struct Gallery<'a> {
    pub(super) service: &'a Service,
    pub(super) client: &'a Client,
    /// The work is a follower's, which must leave it to the leader to call an image lost.
    pub(super) is_delegated: bool,
}

/// A capture that a search returned.
pub(super) struct Hit {
    pub(super) number: u64,
    pub(super) capture: CaptureRef,
    /// The record that stands for the applicant today.
    pub(super) person: PersonId,
    /// A card was delivered with this capture.
    pub(super) delivered: bool,
    /// Its file waits for the matcher to check this capture.
    pub(super) awaits_screening: bool,
    pub(super) score: f32,
}

/// The result of a search.
pub(super) struct Search {
    /// Best first.
    pub(super) hits: Vec<Hit>,
    /// The limit on candidates hid no hit.
    pub(super) is_complete: bool,
}

impl Search {
    /// Whether the matcher did not find a capture, although the list had room for it.
    pub(super) fn misses(&self, number: u64) -> bool {
        self.is_complete && self.hits.iter().all(|it| it.number != number)
    }
}

impl<'a> Gallery<'a> {
    pub(super) fn configured(service: &'a Service) -> Result<Self> {
        let client = service.matcher.client.as_deref();
        let client = client.ok_or_else(|| unavailable("the leader has no [abis] configuration"))?;
        Ok(Self {
            service,
            client,
            is_delegated: false,
        })
    }

    /// As [`Self::configured`], but only while the leader keeps the gallery up to date.
    pub(super) fn open(service: &'a Service) -> Result<Self> {
        require_on(service)?;
        Self::configured(service)
    }

    pub(super) fn progress(self) -> Result<EnrolmentProgress> {
        self.service.read_local(|view| view.enrolment_progress())
    }

    pub(super) fn id(self, number: u64) -> Result<String> {
        let enrolment = self.service.read_local(|view| view.enrolment(number))?;
        Ok(format!("{:032x}", enrolment.subject.0))
    }

    pub(super) fn capture(self, number: u64) -> Result<(CardId, Capture)> {
        self.service.read_local(|view| {
            let CaptureRef { card, round } = view.enrolment(number)?.capture;
            let captures = view.captures(&view.referenced_card(card)?)?;
            let capture = captures.into_iter().find(|it| it.round == round);
            let missing = || ViewFault::Unreadable(format!("enrolment {number} has no capture"));
            Ok((card, capture.ok_or_else(missing)?))
        })
    }

    /// The single fingers and the portrait of a capture; `None` if one of them is lost.
    pub(super) async fn samples(self, number: u64) -> Result<Option<Vec<Sample>>> {
        let (card, capture) = self.capture(number)?;
        self.images(card, &capture, |it| !is_slap(it)).await
    }

    /// The flat images of a capture; `None` if one of them is lost.
    pub(super) async fn slaps(self, number: u64) -> Result<Option<Vec<Sample>>> {
        let (card, capture) = self.capture(number)?;
        self.images(card, &capture, is_slap).await
    }

    /// Some of the images of a capture; `None` if one of them is lost.
    pub(super) async fn images(
        self,
        card: CardId,
        capture: &Capture,
        wanted: fn(ImagePosition) -> bool,
    ) -> Result<Option<Vec<Sample>>> {
        let mut samples = Vec::new();
        for (&position, hash) in &capture.images {
            let kind = match position {
                _ if !wanted(position) => continue,
                ImagePosition::Portrait => Kind::Face,
                print => Kind::Finger(print as u8),
            };
            let name = object_name(card, capture.round, position, hash);
            match own_store(self.service)?.get(&name).await {
                Ok(image) => samples.push(Sample { kind, image }),
                Err(banyan_objects::Error::NotFound | banyan_objects::Error::Corrupt { .. })
                    if !self.is_delegated =>
                {
                    return Ok(None);
                }
                Err(error) => return Err(store_error("cannot read the images", &error)),
            }
        }
        Ok(Some(samples))
    }

    /// The number of fingers that the matcher can compare; `None` if it lacks the capture.
    /// Zero says nothing about them, because a vendor may list no templates.
    pub(super) async fn usable_fingers(self, number: u64) -> Result<Option<usize>> {
        let id = self.id(number)?;
        match self.client.usable_fingers(&id, &id).await {
            Err(Error::NotFound) => Ok(None),
            result => result.map(Some).map_err(unavailable),
        }
    }

    /// Returns each capture with its [`Self::usable_fingers`], in the given order.
    pub(super) async fn templates(self, numbers: Vec<u64>) -> Result<Vec<(u64, Option<usize>)>> {
        let look_up =
            |number: u64| async move { Result::Ok((number, self.usable_fingers(number).await?)) };
        let found = stream::iter(numbers)
            .map(look_up)
            .buffered(self.service.matcher.concurrency);
        found.boxed().try_collect().await
    }

    /// Returns those of the captures that the matcher does not store, in the given order.
    pub(super) async fn missing(self, numbers: Vec<u64>) -> Result<Vec<u64>> {
        let templates = self.templates(numbers).await?.into_iter();
        let missing = templates.filter(|(_, count)| count.is_none());
        Ok(missing.map(|(number, _)| number).collect())
    }

    /// Whether a capture's retention period has ended.
    pub(super) fn has_expired(self, number: u64) -> Result<bool> {
        self.service.read_local(|view| {
            let card = view.referenced_card(view.enrolment(number)?.capture.card)?;
            have_images_expired(view, &card)
        })
    }

    /// Returns those of the captures that have not expired.
    pub(super) fn kept(self, numbers: impl IntoIterator<Item = u64>) -> Result<Vec<u64>> {
        let mut found = Vec::new();
        for number in numbers {
            found.extend((!self.has_expired(number)?).then_some(number));
        }
        Ok(found)
    }

    /// Returns those of the captures that still have prints.
    pub(super) fn with_prints(self, numbers: impl IntoIterator<Item = u64>) -> Result<Vec<u64>> {
        let mut found = Vec::new();
        for number in self.kept(numbers)? {
            found.extend((self.capture(number)?.1.finger_count() > 0).then_some(number));
        }
        Ok(found)
    }

    /// Whether the matcher still has the last capture that it accepted. An empty matcher or an
    /// older copy of it fails this test.
    pub(super) async fn is_intact(self, progress: EnrolmentProgress) -> Result<bool> {
        Ok(progress.anchor == 0 || self.usable_fingers(progress.anchor).await?.is_some())
    }

    pub(super) async fn require_intact(self, progress: EnrolmentProgress) -> Result<()> {
        self.is_intact(progress)
            .await?
            .then_some(())
            .ok_or_else(incomplete)
    }

    pub(super) async fn without_repeats(self, fingers: &[Sample]) -> Result<Vec<Sample>> {
        Box::pin(self.client.without_repeats(fingers))
            .await
            .map_err(unavailable)
    }

    /// Compares fingers with a file's latest capture; `None` if there is too little evidence.
    pub(super) async fn verify(self, card: &Card, fingers: &[Sample]) -> Result<Option<Evidence>> {
        let (number, progress) = (card.checks.enrolment, self.progress()?);
        match self
            .client
            .verify(GALLERY, &self.id(number)?, fingers)
            .await
        {
            Err(Error::NotFound) if number > progress.enrolled || progress.skipped == 0 => {
                Err(incomplete())
            }
            Err(Error::NotFound) => self.require_intact(progress).await.map(|()| None),
            result => Ok(unless_refused(result)?.and_then(|it| it.fingers)),
        }
    }

    /// Returns `None` if the probe is unusable.
    pub(super) async fn search(self, probe: &[Sample], max: usize) -> Result<Option<Search>> {
        let found = Box::pin(self.client.identify_across_positions(GALLERY, probe, max)).await;
        let Some(candidates) = unless_refused(found)? else {
            return Ok(None);
        };
        self.service.read_local(|view| {
            let mut hits = Vec::new();
            for candidate in &candidates {
                let score = candidate.fingers.or(candidate.face).unwrap_or_default();
                hits.extend(resolve(view, &candidate.person_id, score)?);
            }
            let is_complete = candidates.len() < max;
            Ok(Some(Search { hits, is_complete }))
        })
    }
}

fn is_slap(position: ImagePosition) -> bool {
    position != ImagePosition::Portrait && !position.is_finger()
}

/// An unknown id, such as one from history that a restore discarded, stands for nobody.
fn resolve(view: &ReadView, id: &str, score: f32) -> std::result::Result<Option<Hit>, ViewFault> {
    let Ok(subject) = u128::from_str_radix(id, 16).map(SubjectId) else {
        return Ok(None);
    };
    let Some(number) = given(view.card_number(&CardKey::Subject(subject))?) else {
        return Ok(None);
    };
    let capture = view.enrolment(number)?.capture;
    let card = view.referenced_card(capture.card)?;
    Ok(Some(Hit {
        number,
        capture,
        person: kept_record(view, card.person)?.person,
        delivered: card.state.was_delivered() && card.round() == capture.round,
        awaits_screening: card.awaits_screening() && card.round() == capture.round,
        score,
    }))
}

/// A person's record, or the one that it was merged into.
pub(crate) fn kept_record(
    view: &ReadView,
    person: PersonId,
) -> std::result::Result<PersonVersion, ViewFault> {
    let record = |id| {
        view.version(id)?
            .ok_or_else(|| ViewFault::Unreadable(format!("record {id} is missing")))
    };
    let own = record(person)?;
    own.merged_into().map_or(Ok(own), record)
}

pub(super) fn require_on(service: &Service) -> Result<()> {
    let text = match service.read_local(|view| view.matching_mode())? {
        Some(MatchingMode::Required) => return Ok(()),
        Some(MatchingMode::Suspended) => "the centre has suspended biometric matching",
        None => "this cluster has no biometric matcher",
    };
    Err(ErrorDetail::new(Code::MatchingOff, text))
}

pub(super) fn unless_refused<T>(result: std::result::Result<T, Error>) -> Result<Option<T>> {
    match result {
        Err(Error::Refused(_)) => Ok(None),
        result => result.map(Some).map_err(unavailable),
    }
}

pub(super) fn unavailable(cause: impl ToString) -> ErrorDetail {
    ErrorDetail::new(Code::MatcherUnavailable, cause.to_string())
}

pub(super) fn incomplete() -> ErrorDetail {
    unavailable("the matcher lacks captures, and the leader is enrolling them")
}
