//! The offices' lists of move requests, which are kept by locality.

use banyan_domain::residence::moves::MoveList;
use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::units::Area;
use banyan_domain::{Locality, Timestamp, ViewFault};

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{Family, directory, locality_bytes};

impl<S: Records> StateView<S> {
    /// Visits the list of each locality of an area, from a time and number on, until `visit`
    /// returns false for it.
    pub fn visit_moves_in(
        &self,
        area: &Area<'_>,
        list: MoveList,
        from: Option<(Timestamp, u32)>,
        visit: impl FnMut(Timestamp, u32) -> bool,
    ) -> Result<(), ViewFault> {
        let places = self.localities(&[directory::LISTED_MOVE, list as u8], area)?;
        visit_lists(self, &places, list, from, visit)
    }
}

fn visit_lists(
    view: &StateView<impl Records>,
    places: &[Locality],
    list: MoveList,
    from: Option<(Timestamp, u32)>,
    mut visit: impl FnMut(Timestamp, u32) -> bool,
) -> Result<(), ViewFault> {
    for place in places {
        let prefix = [
            &[directory::LISTED_MOVE, list as u8][..],
            &locality_bytes(place),
        ]
        .concat();
        let until = [&prefix[..], &[u8::MAX; 13]].concat();
        let from = from.map_or(prefix, |(time, number)| {
            directory::key(&DirectoryKey::ListedMove(list, *place, time, number))
        });
        view.records
            .scan(Family::Indexes, &from, &until, |key, _| {
                let (time, number) = directory::listed_move(list, key)
                    .ok_or_else(|| fault("a move list key does not parse"))?;
                Ok(visit(time, number))
            })?;
    }
    Ok(())
}
