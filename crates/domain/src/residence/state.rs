//! Move requests in the state: their index entries and typed reads.

use super::moves::{Move, MoveList, MoveState, MoverState};
use crate::sharing::directory::{DirectoryKey, DirectoryValue, DirectoryView};
use crate::{Locality, PersonId, Place, View, ViewFault};

impl Move {
    /// Its entries in the offices' lists and in the index of open requests.
    #[must_use]
    pub fn index(&self) -> Vec<(DirectoryKey, DirectoryValue)> {
        let listed = |list, locality| {
            let key = DirectoryKey::ListedMove(list, locality, self.listed_at(), self.number);
            (key, DirectoryValue::Locality(locality))
        };
        let destination = Locality::of(&self.place, &Place::default());
        if self.state != MoveState::Open {
            let was_asked = self.movers.iter().any(|it| it.state != MoverState::Exempt);
            let answered = was_asked.then(|| listed(MoveList::Answered, destination));
            let departed = self.left.iter().map(|it| listed(MoveList::Departed, *it));
            return answered.into_iter().chain(departed).collect();
        }
        let mut entries = vec![listed(MoveList::Waiting, destination)];
        let mut homes = Vec::new();
        for mover in &self.movers {
            let number = DirectoryValue::Number(self.number.into());
            entries.push((DirectoryKey::OpenMove(mover.person), number));
            if mover.state == MoverState::Waiting && !homes.contains(&mover.home) {
                homes.push(mover.home);
                entries.push(listed(MoveList::ToConfirm, mover.home));
            }
        }
        entries
    }
}

/// Typed reads of requests. Each fails only if the state cannot be read.
pub trait MoveView: DirectoryView {
    /// The request with a number.
    fn move_request(&self, number: u32) -> Result<Option<Move>, ViewFault> {
        Ok(match self.directory_value(&DirectoryKey::Move(number))? {
            Some(DirectoryValue::Move(request)) => Some(*request),
            _ => None,
        })
    }

    /// The open request that a person is in.
    fn open_move(&self, person: PersonId) -> Result<Option<Move>, ViewFault> {
        let number = self.number(&DirectoryKey::OpenMove(person))?;
        let number = number.and_then(|it| u32::try_from(it).ok());
        number.map_or(Ok(None), |number| self.move_request(number))
    }

    /// The number of the latest request, or 0.
    fn last_move(&self) -> Result<u32, ViewFault> {
        let last = self.number(&DirectoryKey::LastMove)?.unwrap_or(0);
        Ok(u32::try_from(last).unwrap_or(u32::MAX))
    }
}

impl<V: View + ?Sized> MoveView for V {}
