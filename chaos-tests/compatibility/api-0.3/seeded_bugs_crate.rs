//! `banyan_seeded_bugs` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    seeded_bugs::AddedBug::planted(seeded_bugs::AddedBug) -> bool;
    seeded_bugs::planted(seeded_bugs::SeededBug) -> bool;
}

closed_enums! {
    seeded_bugs::SeededBug { AnswerBeforeSync, VoteNotSynced, LeaderRestore, CommittedTooFar,
    TruncationForgotten, PurgePastFlush, ApplyAheadOfLog, PositionApart, OverlayMissing,
    OutcomeNotStored, KeysDroppedEarly, NameIndexStale, OldDomicileKept, ReturnedNotListed,
    LinkOneSided, DayForgotten, AllottedTwice, MergedNumberLost, OfficerIndexStale, DueStaysListed,
    HouseholdNotLeft, TaskStaysListed, CorrectionForgotten, AuditLost, FormNotBound, PageNotCounted,
    ReformNotSeen, EventLost, MembershipNotStored, TestPersonsListed, NumberNotLookedUp,
    TransferHoldKept, HeardLeaderUnseated, RetiredLeaderStays, JointLeftOpen, ChangeJudgedBefore,
    RetiredComesBack, NewVoterShutOut, TimeGoesBack, VersionNotCompared, OutcomesSwapped,
    BarrierNotConfirmed, NoLeaseCheck, BarrierBeforeOwnTerm, BarrierNotReached, StalenessFromAnswer,
    LaggingCallsItselfFresh, BoundNotChecked, TokenIgnored, ClockNotJudged, ClocksNotCounted,
    FollowersKeepLog, BegunFromState, LoadNotFlushed, OlderDonor, WipedVoterReturns,
    MigrationSkipsRecord, OldCardStaysValid }
}

implements! {
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] seeded_bugs::SeededBug,
    seeded_bugs::AddedBug;
}

open_enums! {
    seeded_bugs::AddedBug { JointStepSkipped, DivergenceIgnored, SentItemForgotten }
}

paths! {
    seeded_bugs { AddedBug, SeededBug, planted }
}
