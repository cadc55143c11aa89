//! Refusals between peers that mean that one of the two nodes must stop permanently.

use tonic::{Code, Status, metadata::MetadataValue};

const KEY: &str = "banyan-refusal";

/// The reason for such a refusal. It travels in the metadata of the status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FinalRefusal {
    /// The sender is no longer a member, or predates a restore.
    Removed,
    /// The receiver has lost acknowledged entries.
    RolledBack,
    /// The receiver has applied entries that contradict the leader's log.
    Diverged,
}

impl FinalRefusal {
    const ALL: [Self; 3] = [Self::Removed, Self::RolledBack, Self::Diverged];

    /// Returns the code, the metadata value and the message.
    const fn parts(self) -> (Code, &'static str, &'static str) {
        match self {
            Self::Removed => (
                Code::PermissionDenied,
                "removed",
                "the sender was permanently removed from the cluster",
            ),
            Self::RolledBack => (
                Code::DataLoss,
                "rolled-back",
                "the receiver has lost log entries that it had acknowledged",
            ),
            Self::Diverged => (
                Code::DataLoss,
                "diverged",
                "the receiver has applied entries that contradict the leader's log",
            ),
        }
    }

    pub(crate) const fn message(self) -> &'static str {
        self.parts().2
    }

    pub(crate) fn of(status: &Status) -> Option<Self> {
        Self::ALL.into_iter().find(|it| {
            let (code, name, _) = it.parts();
            status.code() == code && status.metadata().get(KEY).is_some_and(|sent| sent == name)
        })
    }
}

impl From<FinalRefusal> for Status {
    fn from(refusal: FinalRefusal) -> Self {
        let (code, name, message) = refusal.parts();
        let mut status = Self::new(code, message);
        let name = MetadataValue::from_static(name);
        status.metadata_mut().insert(KEY, name);
        status
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metadata_decides_whatever_the_message_says() {
        for refusal in FinalRefusal::ALL {
            let sent = Status::from(refusal);
            for message in ["", FinalRefusal::Diverged.message()] {
                let status = Status::with_metadata(sent.code(), message, sent.metadata().clone());
                assert_eq!(FinalRefusal::of(&status), Some(refusal));
            }
        }
        let only_words = Status::permission_denied(FinalRefusal::Removed.message());
        assert_eq!(FinalRefusal::of(&only_words), None);
    }
}
