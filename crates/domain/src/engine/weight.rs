//! Estimates what a command costs to apply, so that a leader can bound the work in one log entry.
//!
//! The unit is one changed record. Weights do not affect any outcome, so replicas need not agree
//! on them.

use crate::{Command, RelatedPerson};

/// The weight of a full log entry. A changed record takes about 40 µs in a release build, so such
/// an entry holds the apply thread for less than 50 ms.
pub const ENTRY_WEIGHT_MAX: usize = 1_000;

/// A command about one person, which often changes one other record or register.
const USUAL: usize = 2;
/// A command whose effects spread to a family or household that it does not list.
const FAMILY: usize = 5;

/// The relatives that a number identifies. Each is likely to get a new version.
fn identified<'a>(relatives: impl IntoIterator<Item = &'a Option<RelatedPerson>>) -> usize {
    let relatives = relatives.into_iter().flatten();
    relatives
        .filter(|it| it.pin.is_some() || it.cmnd.is_some())
        .count()
}

impl Command {
    /// The records that this is likely to change, judged without reading the state. At least 1.
    #[must_use]
    pub fn weight(&self) -> usize {
        match self.plain() {
            Self::RegisterPerson(form) | Self::ImportPerson(form, _) => {
                let data = &form.data;
                let relatives = [
                    &data.father,
                    &data.mother,
                    &data.spouse,
                    &data.legal_representative,
                ];
                let household = data.household.as_ref();
                let others = household.map_or(0, |it| {
                    usize::from(it.head().is_some()) + it.members().len()
                });
                1 + identified(relatives) + others
            }
            Self::RegisterBirth(birth) | Self::BirthWithPin(birth, _) => {
                1 + identified([&birth.father, &birth.mother, &birth.legal_representative])
            }
            Self::RegisterHousehold(household) if household.place.is_some() => {
                USUAL + household.members.len()
            }
            Self::RegisterHousehold(household) => FAMILY + household.members.len(),
            Self::RequestMove(request) => USUAL + request.members.len(),
            Self::ReformUnits(reform) => USUAL + reform.units.len() + reform.ended.len(),
            Self::CorrectPerson(_)
            | Self::ReestablishPin(_)
            | Self::AnswerMove(_)
            | Self::Duplicate(_)
            | Self::VoidRecord(_)
            | Self::RevertEvent(_) => FAMILY,
            _ => USUAL,
        }
    }
}
