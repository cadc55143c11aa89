//! The offices' lists of move requests, which are kept by locality.

use banyan_domain::directory::DirectoryKey;
use banyan_domain::internal::Area;
use banyan_domain::moves::MoveList;
use banyan_domain::{Locality, Timestamp, ViewFault};

use super::{ReadView, StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{Family, directory, locality_bytes};

impl ReadView {
    /// Visits the list of each locality that is `wanted`, from a time and number on, until `visit`
    /// returns false for it. Any other locality costs one seek, however long its list is.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_moves(
        &self,
        list: MoveList,
        from: Option<(Timestamp, u32)>,
        mut wanted: impl FnMut(Locality) -> bool,
        visit: impl FnMut(Timestamp, u32) -> bool,
    ) -> Result<(), ViewFault> {
        let mut places =
            self.localities(&[directory::LISTED_MOVE, list as u8], &Area::country())?;
        places.retain(|it| wanted(*it));
        visit_lists(self, &places, list, from, visit)
    }
}

impl<S: Records> StateView<S> {
    /// Like [`ReadView::visit_moves`], but seeks only the localities of an area.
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
