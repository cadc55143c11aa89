//! The stored form of the bars on a child's documents.

use banyan_domain::PersonId;
use banyan_domain::registers::ParentBar;
use prost::Message as _;

use super::attachments::{read_decision, stored_decision};
use super::{DecodeError, decode};
use crate::internal_v1::{StoredParentBars, stored_parent_bars::Bar};

pub(super) fn encode(bars: &[ParentBar]) -> Vec<u8> {
    let bars = Vec::from_iter(bars.iter().map(|it| Bar {
        child: it.child.get(),
        parent: it.parent.get(),
        entered: Some(stored_decision(&it.entered)),
        lifted: it.lifted.as_ref().map(stored_decision),
    }));
    StoredParentBars { bars }.encode_to_vec()
}

pub(super) fn decode_bars(bytes: &[u8]) -> Result<Vec<ParentBar>, DecodeError> {
    decode("parent bars", bytes, |stored: StoredParentBars| {
        let bars = stored.bars.into_iter().map(|it| {
            Ok(ParentBar {
                child: PersonId(it.child),
                parent: PersonId(it.parent),
                entered: read_decision(it.entered.unwrap_or_default())?,
                lifted: it.lifted.map(read_decision).transpose()?,
            })
        });
        bars.collect()
    })
}
