//! Integrity of the card system: one valid card per person, and queues, counts and histories that
//! match the files.

use std::collections::BTreeMap;

use banyan_domain::cards::{
    Backlog, Card, CardId, CardKey, CardValue, CardView as _, card_queue_keys, revoked_signers,
    signer_keys,
};
use banyan_domain::engine::Feature;
use banyan_domain::statistics::Census;
use banyan_domain::{CountryCode, PersonVersion, VersionNumber, View as _, ViewFault};
use banyan_wire::record::encode_card_value;

use super::expected::Sum;
use super::{Invariant, Run, Tally};
use crate::state::records::Records;
use crate::state::reservations::Series;
use crate::state::schema::{Family, cards};
use crate::state::view::{StateView, fault};

impl<S: Records> StateView<S> {
    pub(super) fn examine_cards(
        &self,
        tally: &mut Tally,
        run: &mut Run<'_>,
    ) -> Result<(), ViewFault> {
        let [mut files, mut events, mut queued, mut pending] = [Sum::default(); 4];
        let mut backlogs = BTreeMap::from_iter(Backlog::ALL.iter().map(|it| (*it, 0)));
        let (mut counts, mut tallies) = (BTreeMap::new(), BTreeMap::new());
        // Nothing else implies the revocations and keys, so they only have to decode.
        revoked_signers(self)?;
        signer_keys(self)?;
        let features = self.features()?;
        let reserved = self.reserved(Series::CardFiles)?;
        for id in reserved
            .used(self.card_number(&CardKey::Total)?)
            .map(CardId)
        {
            if !run.step() {
                return Ok(());
            }
            files.add(&cards::key(&CardKey::Card(id)), &[]);
            let Some(card) = self.card(id)? else { continue };
            for version in (1..=card.version.get()).map(VersionNumber) {
                events.add(&cards::key(&CardKey::Event(id, version)), &[]);
            }
            for key in card_queue_keys(&card) {
                queued.add(&cards::key(&key), &[]);
            }
            for backlog in card.backlogs() {
                pending.add(&cards::key(&CardKey::Pending(backlog, id)), &[]);
                *backlogs.entry(backlog).or_default() += 1;
            }
            *counts.entry((card.province, card.state)).or_default() += 1;
            if Feature::CardTallies.indexes(features, card.person) {
                for key in card.tallies() {
                    *tallies.entry(key).or_default() += 1;
                }
            }
            let holder = self.version(card.person)?;
            let record = |person| {
                self.version(person)?
                    .ok_or_else(|| fault("a merged record is missing"))
            };
            if holder.is_some()
                && let Some(fact) = Census::of_card(features, &card, record)?
            {
                tally.count(fact);
            }
            if !self.may_exist(&card, holder)? {
                let what = format!("card file {id} should be closed");
                run.found
                    .breach(Invariant::OneValidCard, Some(card.person), what);
            }
        }
        for (tag, expected, what) in [
            (cards::CARD, files, "the file numbers have gaps"),
            (cards::CARD_EVENT, events, "a history is incomplete"),
            (cards::QUEUED, queued, "the queues differ from the files"),
            (
                cards::PENDING,
                pending,
                "the biometric backlogs differ from the files",
            ),
            (
                cards::MATCHER_SUBJECT,
                self.subjects(run)?,
                "the matcher's ids differ from the captures",
            ),
        ] {
            let mut stored = Sum::default();
            self.records
                .scan(Family::Indexes, &[tag], &[tag + 1], |key, _| {
                    stored.add(key, &[]);
                    Ok(run.step())
                })?;
            if stored != expected && !run.stopped {
                run.found.breach(Invariant::CardFilesAreIndexed, None, what);
            }
        }
        let mut differs = counts != self.card_counts()? || !self.has_tallies(tallies)?;
        for (backlog, count) in backlogs {
            differs |= self.card_number(&CardKey::PendingCount(backlog))? != count;
        }
        if differs {
            run.found.breach(
                Invariant::CountsAreTrue,
                None,
                "card counts differ from the files",
            );
        }
        Ok(())
    }

    fn has_tallies(&self, tallies: BTreeMap<CardKey, u64>) -> Result<bool, ViewFault> {
        let [mut expected, mut stored] = [Sum::default(); 2];
        for (key, count) in tallies {
            expected.add(
                &cards::key(&key),
                &encode_card_value(&CardValue::Number(count)),
            );
        }
        for tag in [cards::SIGNED_COUNT, cards::REVIEW_COUNT] {
            self.records
                .scan(Family::Indexes, &[tag], &[tag + 1], |key, plain| {
                    stored.add(key, plain);
                    Ok(true)
                })?;
        }
        Ok(stored == expected)
    }

    fn subjects(&self, run: &mut Run<'_>) -> Result<Sum, ViewFault> {
        let mut subjects = Sum::default();
        for number in (1..=self.capture_count()?).take_while(|_| run.step()) {
            subjects.add(
                &cards::key(&CardKey::Subject(self.enrolment(number)?.subject)),
                &[],
            );
        }
        Ok(subjects)
    }

    /// An open file or a current card must be the only one of a living national with that PIN.
    fn may_exist(&self, card: &Card, holder: Option<PersonVersion>) -> Result<bool, ViewFault> {
        let Some(own) = holder else {
            return Ok(!card.state.is_open() && !card.state.is_current());
        };
        // A merge passes a person's only card on to the kept record.
        let heir = own.merged_into().filter(|_| card.state.is_current());
        let only = match card.state {
            state if state.is_open() => self.latest_card(card.person)?,
            state if state.is_current() => self.delivered_card(heir.unwrap_or(card.person))?,
            _ => return Ok(true),
        };
        let has_pin = own.pin == Some(card.pin);
        let holder = heir.map_or(Ok(Some(own)), |kept| self.version(kept))?;
        let entitled = holder.is_some_and(|person| {
            !person.is_gone() && person.data.nationalities.codes().contains(&CountryCode::VN)
        });
        Ok(has_pin && entitled && only.is_some_and(|only| only.id == card.id))
    }
}
