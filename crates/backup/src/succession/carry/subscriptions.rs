//! Carries removals, pauses, URLs and secrets of subscriptions into the kept history.

use banyan_wire::record::feed::{Change, StoredSubscription};

/// One subscription in the kept state and at the end of a discarded history.
pub(super) struct Difference {
    pub(super) kept: StoredSubscription,
    pub(super) later: Option<StoredSubscription>,
    /// Whether the discarded history directly continued the kept state.
    pub(super) is_continuation: bool,
    /// Whether the kept state may have changes that the discarded history lacks.
    pub(super) own_goes_on: bool,
}

impl Difference {
    /// Returns the change that `current` still needs, and its description. `current` includes what
    /// earlier histories have carried.
    pub(super) fn change(&self, current: &StoredSubscription) -> Option<(Change, String)> {
        let (mut new, mut effects) = (current.clone(), Vec::new());
        match &self.later {
            None if self.is_continuation => {
                let removal = Change::RemoveSubscription(current.name().clone());
                return Some((removal, "removed".into()));
            }
            None => new.paused = true,
            Some(later) => {
                effects.extend(self.carry_url(later, &mut new));
                effects.extend(carry_secret(later, &mut new));
                new.stays_paused |= later.stays_paused;
                new.held |= later.held;
                new.paused |= later.paused;
            }
        }
        if new.held != current.held {
            effects.push("paused by the centre");
        } else if (new.paused, new.stays_paused) != (current.paused, current.stays_paused) {
            effects.push("paused");
        }
        (!effects.is_empty()).then(|| (Change::PutSubscription(Box::new(new)), effects.join("; ")))
    }

    /// The agency may no longer control an address that it has left.
    fn carry_url(
        &self,
        later: &StoredSubscription,
        new: &mut StoredSubscription,
    ) -> Option<&'static str> {
        if later.webhook().url == new.webhook().url {
            return None;
        }
        // This history may have missed the move that another one has carried.
        let has_moved = later.webhook().url != self.kept.webhook().url;
        if has_moved && !self.own_goes_on {
            new.webhook.clone_from(&later.webhook);
            new.confirmed = later.confirmed;
        }
        if has_moved && self.is_continuation {
            return Some("has the later URL");
        }
        new.paused = true;
        Some("its URL is in doubt")
    }
}

/// Carries a rotation, or the revocation of the previous secret.
fn carry_secret(later: &StoredSubscription, new: &mut StoredSubscription) -> Option<&'static str> {
    if later.secret_version == new.secret_version
        && later.old_secret_until_ms < new.old_secret_until_ms
    {
        new.old_secret_until_ms = later.old_secret_until_ms;
        return Some("its previous secret ends earlier");
    }
    if later.secret_version <= new.secret_version {
        return None;
    }
    new.old_secret_salt = later.old_secret_salt;
    new.old_secret_until_ms = later.old_secret_until_ms;
    new.secret_version = later.secret_version;
    new.secret_salt = later.secret_salt;
    new.key_check.clone_from(&later.key_check);
    Some("has the later secret")
}

/// Returns a line for the report if a subscription that was delivering may no longer do so.
pub(super) fn lost_resumption(
    current: &StoredSubscription,
    replaced: &StoredSubscription,
) -> Option<String> {
    let now = match current.paused {
        _ if replaced.paused || replaced.salt != current.salt => return None,
        true if current.held => "is held",
        true => "is paused",
        false if current.owner != replaced.owner => "has another owner",
        false => return None,
    };
    Some(format!(
        "whether subscription {} must be resumed; it was active in the discarded history, and now {now}",
        current.name()
    ))
}

#[cfg(test)]
mod tests {
    use banyan_wire::record::feed::FeedName;

    use super::*;

    const EDITS: [fn(&mut StoredSubscription); 6] = [
        |_| {},
        |it| it.paused = true,
        |it| (it.paused, it.held) = (true, true),
        |it| it.webhook.as_mut().unwrap().url.push('x'),
        |it| it.old_secret_until_ms = 0,
        |it| {
            it.old_secret_salt = it.secret_salt;
            it.old_secret_until_ms = 9;
            it.secret_salt += 1;
            it.secret_version += 1;
        },
    ];

    fn subscription(edit: fn(&mut StoredSubscription)) -> StoredSubscription {
        let mut it = StoredSubscription {
            name: Some(FeedName {
                organisation: "finance".into(),
                id: "a".into(),
            }),
            webhook: Some(Default::default()),
            old_secret_until_ms: 9,
            ..Default::default()
        };
        edit(&mut it);
        it
    }

    fn difference(later: &StoredSubscription, is_continuation: bool) -> Difference {
        Difference {
            kept: subscription(|_| {}),
            later: Some(later.clone()),
            is_continuation,
            own_goes_on: false,
        }
    }

    #[test]
    fn any_three_successive_histories_leave_the_last_url_and_secret_and_every_pause() {
        for case in 0..EDITS.len().pow(3) {
            let (mut current, mut later) = (subscription(|_| {}), subscription(|_| {}));
            for history in 0..3 {
                let before = later.clone();
                EDITS[case / EDITS.len().pow(history) % EDITS.len()](&mut later);
                let difference = difference(&later, history == 0);
                if let Some((Change::PutSubscription(it), _)) = difference.change(&current) {
                    current = *it;
                }
                assert!(difference.change(&current).is_none(), "case {case}");
                later.paused |= history > 0 && later.webhook != before.webhook;
                assert_eq!(current, later, "case {case}");
            }
        }
    }

    #[test]
    fn a_rival_history_brings_back_no_secret_and_no_url() {
        let revoked = subscription(|it| it.old_secret_until_ms = 0);
        let mut rival = difference(&subscription(|_| {}), false);
        rival.own_goes_on = true;
        assert!(rival.change(&revoked).is_none());

        let moved = subscription(EDITS[3]);
        let paused = StoredSubscription {
            paused: true,
            ..moved.clone()
        };
        rival.kept = moved.clone();
        for it in [rival, difference(&subscription(|_| {}), true)] {
            let (change, _) = it.change(&moved).unwrap();
            assert_eq!(change, Change::PutSubscription(Box::new(paused.clone())));
        }

        let rotated_apart = StoredSubscription {
            secret_salt: 7,
            ..revoked.clone()
        };
        let (change, _) = difference(&rotated_apart, true)
            .change(&subscription(|_| {}))
            .unwrap();
        assert_eq!(change, Change::PutSubscription(Box::new(revoked)));
    }

    #[test]
    fn a_lost_resumption_or_owner_is_reported() {
        let [active, paused] = [EDITS[0], EDITS[1]].map(subscription);
        for (current, replaced, expected) in [
            (&paused, &active, Some("is paused")),
            (&subscription(EDITS[2]), &active, Some("is held")),
            (
                &subscription(|it| it.owner = "former".into()),
                &active,
                Some("has another owner"),
            ),
            (&subscription(|it| it.delivered = 1), &active, None),
            (&paused, &paused, None),
            (&paused, &subscription(|it| it.salt = 1), None),
        ] {
            let line = lost_resumption(current, replaced);
            assert_eq!(
                line.as_ref().and_then(|it| it.split("now ").nth(1)),
                expected
            );
        }
    }
}
