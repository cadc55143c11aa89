//! The offices' lists of move requests, which are kept by locality.

use banyan_domain::residence::moves::MoveList;
use banyan_domain::units::Area;
use banyan_domain::{Locality, Timestamp, ViewFault};

use super::localities::Next;
use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::directory;

impl<S: Records> StateView<S> {
    /// Visits the list of each locality of an area, from a time and number on, until `visit`
    /// returns false for it.
    pub fn visit_moves_in(
        &self,
        area: &Area<'_>,
        list: MoveList,
        from: Option<(Timestamp, u32)>,
        mut visit: impl FnMut(Timestamp, u32) -> bool,
    ) -> Result<(), ViewFault> {
        let prefix = [directory::LISTED_MOVE, list as u8];
        let from = from.map_or_else(Vec::new, |(time, number)| {
            directory::listed_move_suffix(list, time, number)
        });
        self.scan_area(&prefix, area, Locality::default(), |_, suffix, _| {
            if suffix < from.as_slice() {
                return Ok(Next::Suffix(from.clone()));
            }
            let (time, number) = directory::listed_move(list, suffix)
                .ok_or_else(|| fault("a move list key does not parse"))?;
            Ok(match visit(time, number) {
                true => Next::Key,
                false => Next::Locality,
            })
        })
    }
}
