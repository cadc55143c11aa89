//! Finds and repairs captures that the matcher stores but does not search.
//!
//! OSIA lets a matcher store a capture before it encodes it, so only a search proves an enrolment.

use banyan_abis_client::Kind;
use banyan_domain::cards::CardView as _;

use super::{Enroller, canary};
use crate::cards::biometrics::gallery::{Gallery, Result, Search};
use crate::cards::biometrics::late_hits;
use crate::cards::biometrics::screening::CANDIDATES_MAX;

/// Searches for each step of the audit. They are made one at a time.
const SEARCHES_MAX: usize = 5;

/// Why a search must be made with a capture's own fingers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Suspicion {
    /// The matcher may be unable to find the capture.
    Unproven,
    /// Earlier searches missed the capture, so its hits must be reported.
    Missed,
    /// As `Missed`, and a hit waits for the feature level that can record it.
    Deferred,
    /// No search is possible, because the matcher refuses the prints or they are lost.
    Unusable,
}

impl Enroller {
    /// Notes the captures for which the matcher lists no templates. Some vendors never list any.
    /// Their captures are searched in this leader's first pass only.
    pub(super) fn note_templates(&self, templates: &[(u64, Option<usize>)]) {
        let mut state = self.state();
        for &(number, count) in templates {
            state.lists_templates |= count > Some(0);
            if count == Some(0) && (state.lists_templates || !state.has_audited_all) {
                state.suspects.entry(number).or_insert(Suspicion::Unproven);
            }
        }
    }

    /// Searches with some of the suspects. One that fails is tried again later.
    pub(super) async fn search_suspects(&self, gallery: Gallery<'_>) -> Result<()> {
        let can_record = late_hits::are_recorded(gallery)?;
        let due: Vec<u64> = {
            let state = self.state();
            let due = state.suspects.iter().filter(|(_, why)| match why {
                Suspicion::Unproven | Suspicion::Missed => true,
                Suspicion::Deferred => can_record,
                Suspicion::Unusable => false,
            });
            due.map(|(number, _)| *number).take(SEARCHES_MAX).collect()
        };
        let mut result = Ok(());
        for number in due {
            result = result.and(Box::pin(self.make_searchable(gallery, number)).await);
        }
        result
    }

    /// Enrols a capture again if a search with its own fingers misses it, and reports the
    /// duplicates that this has hidden. It is skipped if the search still misses it.
    pub(in crate::cards::biometrics) async fn make_searchable(
        &self,
        gallery: Gallery<'_>,
        number: u64,
    ) -> Result<()> {
        let Some(mut search) = search_with(gallery, number).await? else {
            self.state().suspects.insert(number, Suspicion::Unusable);
            return Ok(());
        };
        if search.misses(number) {
            // The hits are recorded first: once the capture is found, the next leader cannot tell
            // that it was ever missed. A waiting file will find it without help.
            search.hits.retain(|it| !it.awaits_screening);
            if !report(gallery, number, &search).await? {
                self.state().suspects.insert(number, Suspicion::Deferred);
                let cause = "it matches another person's; finalize the upgrade to review both";
                return self.skip(gallery, number, cause);
            }
            self.state().suspects.insert(number, Suspicion::Missed);
            Box::pin(self.enrol(gallery, vec![number])).await?;
            self.state().repairs += 1;
            search = search_with(gallery, number).await?.unwrap_or(search);
            if search.misses(number) {
                Box::pin(canary(gallery, number, true)).await?;
                self.skip(gallery, number, "the matcher's search does not find it")?;
            } else {
                tracing::warn!("enrolled a capture that the matcher's search had missed");
                let mut state = self.state();
                state.sweep = state.progress.enrolled;
            }
        }
        let why = self.state().suspects.get(&number).copied();
        let was_missed = matches!(why, Some(Suspicion::Missed | Suspicion::Deferred));
        if was_missed && !report(gallery, number, &search).await? {
            self.state().suspects.insert(number, Suspicion::Deferred);
        } else {
            self.state().suspects.remove(&number);
        }
        Ok(())
    }
}

/// Reports nothing for a capture that is yet to be screened, which will make the same search.
async fn report(gallery: Gallery<'_>, number: u64, search: &Search) -> Result<bool> {
    let card = gallery
        .service
        .read_local(|view| view.referenced_card(view.enrolment(number)?.capture.card))?;
    if card.awaits_screening() && card.checks.enrolment == number {
        return Ok(true);
    }
    Box::pin(late_hits::report(gallery, number, &search.hits)).await
}

/// Searches with a capture's fingers; `None` if it has none that the matcher can use.
async fn search_with(gallery: Gallery<'_>, number: u64) -> Result<Option<Search>> {
    if gallery.has_expired(number)? {
        return Ok(None);
    }
    let mut fingers = gallery.samples(number).await?.unwrap_or_default();
    fingers.retain(|it| it.kind != Kind::Face);
    if fingers.is_empty() {
        return Ok(None);
    }
    Box::pin(gallery.search(&fingers, CANDIDATES_MAX)).await
}
