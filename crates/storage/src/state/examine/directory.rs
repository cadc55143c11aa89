//! Integrity of the directory: complete histories, and indexes that match the entries.

use banyan_domain::directory::{DirectoryKey, DirectoryValue, DirectoryView as _, EntryKind};
use banyan_domain::moves::{MoveState, MoveView as _};
use banyan_domain::{VersionNumber, View as _, ViewFault};
use banyan_wire::record::encode_directory_value;

use super::expected::Sum;
use super::{Invariant, Run};
use crate::state::records::Records;
use crate::state::reservations::Series;
use crate::state::schema::Family;
use crate::state::schema::directory::{
    CORRECTION, LISTED_MOVE, MOVE, OPEN, OPEN_MOVE, REPLACED, SUBJECT, key, person,
};
use crate::state::view::StateView;

impl<S: Records> StateView<S> {
    pub(super) fn examine_moves(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        let [mut expected, mut stored] = [Sum::default(); 2];
        let mut is_stale = false;
        let reserved = self.reserved(Series::Moves)?;
        let numbers = reserved.used(self.last_move()?.into());
        for number in numbers.flat_map(u32::try_from).take_while(|_| run.step()) {
            expected.add(&key(&DirectoryKey::Move(number)), &[]);
            let Some(request) = self.move_request(number)? else {
                continue;
            };
            for (entry, value) in request.index() {
                expected.add(&key(&entry), &encode_directory_value(&value));
            }
            for mover in request
                .movers
                .iter()
                .filter(|_| request.state == MoveState::Open)
            {
                is_stale |= self.version(mover.person)?.is_none_or(|it| it.is_gone());
            }
        }
        for tag in [MOVE, OPEN_MOVE, LISTED_MOVE] {
            self.records
                .scan(Family::Indexes, &[tag], &[tag + 1], |found, value| {
                    stored.add(found, if tag == MOVE { &[] } else { value });
                    Ok(run.step())
                })?;
        }
        if (is_stale || stored != expected) && !run.stopped {
            let what = "the move requests differ from their lists or their persons";
            run.found.breach(Invariant::DirectoryIsIndexed, None, what);
        }
        Ok(())
    }

    pub(super) fn examine_directory(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        let [mut expected, mut stored] = [Sum::default(); 2];
        for &kind in EntryKind::ALL {
            self.visit_directory(kind, "", |current| {
                let id = &current.entry.id;
                for version in (1..current.version.get()).map(VersionNumber) {
                    expected.add(
                        &key(&DirectoryKey::Entry(kind, id.clone(), Some(version))),
                        &[],
                    );
                }
                if let Some(subject) = current.entry.subject() {
                    let holder = encode_directory_value(&DirectoryValue::Officer(id.clone()));
                    expected.add(&key(&DirectoryKey::Subject(subject.clone())), &holder);
                }
                run.step()
            })?;
        }
        let visit = |found: &[u8], value: &[u8]| {
            stored.add(found, if found[0] == SUBJECT { value } else { &[] });
            if let [CORRECTION, .., 0, 0, 0, 0] = found
                && let Some(person) = person(found)
                && let Some(latest) = self.correction(person, None)?
            {
                for number in 0..latest.number {
                    expected.add(&key(&DirectoryKey::Correction(person, Some(number))), &[]);
                }
                if latest.resolution.is_none() {
                    expected.add(&key(&DirectoryKey::OpenCorrection(person)), &[]);
                }
            }
            Ok(run.step())
        };
        self.records
            .scan(Family::Indexes, &[REPLACED], &[OPEN + 1], visit)?;
        if stored != expected && !run.stopped {
            let what = "a history, a token subject or the correction queue differs";
            run.found.breach(Invariant::DirectoryIsIndexed, None, what);
        }
        Ok(())
    }
}
