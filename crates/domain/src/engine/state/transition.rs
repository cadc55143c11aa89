//! The mutations that a command produces. The store writes them in one batch.

use std::sync::Arc;

use crate::cards::{CardKey, CardValue};
use crate::engine::audit::AuditRecord;
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::outcome::{Outcome, StoredOutcome};
use crate::engine::command::provenance::{FormKey, Principal};
use crate::engine::event::Event;
use crate::engine::state::view::Counters;
use crate::indexes::{QualityCounts, SearchKey, SearchValue, Term};
use crate::person::pin::{Cmnd, Pin, PinBucket};
use crate::person::pin_page::PinPage;
use crate::person::version::PersonVersion;
use crate::residence::domicile::{Domicile, Locality};
use crate::residence::household::{HouseholdVersion, Task};
use crate::residence::short_stay::ShortStay;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::statistics::{Counts, RowKey};
use crate::units::{ReformRecord, Units};
use crate::values::ids::PersonId;
use crate::values::name::NameKey;

/// One change of the state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Mutation {
    /// Adds a version; it is the newest of its person.
    PutVersion(Box<PersonVersion>),
    /// Gives a number to a person, for ever.
    BindPin {
        /// The number.
        pin: Pin,
        /// The person.
        person: PersonId,
    },
    /// So many numbers of the page are given out.
    CountPage {
        /// The page.
        page: PinPage,
        /// Numbers given out, this one included.
        used: u16,
    },
    /// So many pages of the bucket have no free number left.
    CountFullPages {
        /// The bucket.
        bucket: PinBucket,
        /// Full pages.
        pages: u16,
    },
    /// The person's newest version carries this card number.
    BindCmnd {
        /// The card number.
        cmnd: Cmnd,
        /// The person.
        person: PersonId,
    },
    /// No newest version carries this card number any more.
    UnbindCmnd {
        /// The card number.
        cmnd: Cmnd,
    },
    /// The person acts in the registry under this name.
    BindOfficer {
        /// The name.
        principal: Principal,
        /// The person.
        person: PersonId,
    },
    /// Nobody acts under this name any more.
    UnbindOfficer {
        /// The name.
        principal: Principal,
    },
    /// The document registered this person.
    BindForm {
        /// The document.
        form: FormKey,
        /// The person.
        person: PersonId,
    },
    /// The record that this document registered is void, so the document may be entered again.
    UnbindForm {
        /// The document.
        form: FormKey,
    },
    /// The person's newest version has this name and birth date.
    IndexName {
        /// Key of name and birth date.
        key: NameKey,
        /// The person.
        person: PersonId,
    },
    /// The person's newest version has this name and birth date no more.
    UnindexName {
        /// Key of name and birth date.
        key: NameKey,
        /// The person.
        person: PersonId,
    },
    /// The person has its domicile here, as of its newest version, and lives as far as is known.
    IndexDomicile {
        /// Where.
        domicile: Domicile,
        /// The person.
        person: PersonId,
    },
    /// The person has moved away from here, or died.
    UnindexDomicile {
        /// Where.
        domicile: Domicile,
        /// The person.
        person: PersonId,
    },
    /// The person is to get a number: a first one, or another one.
    ListDue {
        /// The person.
        person: PersonId,
    },
    /// The person has got one, or the old one agrees with the record again.
    UnlistDue {
        /// The person.
        person: PersonId,
    },
    /// Adds a version of a household; it is the newest. A migration may replace the newest instead.
    PutHousehold(Box<HouseholdVersion>),
    /// Adds a version of a short stay; it is the newest.
    PutShortStay(Box<ShortStay>),
    /// Adds a reform of the administrative units; it is the newest.
    PutReform {
        /// The reform.
        record: Box<ReformRecord>,
        /// The units with it.
        units: Arc<Units>,
    },
    /// An office has something to look at.
    ListTask {
        /// What.
        task: Task,
        /// The person under whom it is listed.
        person: PersonId,
    },
    /// That is done, or has become something else.
    UnlistTask {
        /// What.
        task: Task,
        /// The person under whom it was listed.
        person: PersonId,
    },
    /// So many persons have their domicile there.
    CountResidents {
        /// Where.
        locality: Locality,
        /// Persons.
        residents: u32,
    },
    /// Keeps the first outcome under a key.
    PutOutcome {
        /// Whose key.
        principal: Principal,
        /// The key.
        key: IdempotencyKey,
        /// The outcome.
        stored: Box<StoredOutcome>,
    },
    /// Drops the outcome under a key whose window has passed.
    DropOutcome {
        /// Whose key.
        principal: Principal,
        /// The key.
        key: IdempotencyKey,
    },
    /// Sets or deletes an entry of the card system.
    SetCardEntry(CardKey, Option<CardValue>),
    /// Sets or deletes a value of the directory.
    SetDirectory(DirectoryKey, Option<DirectoryValue>),
    /// Indexes a person under a term, permanently.
    AddTerm {
        /// The term.
        term: Term,
        /// The person.
        person: PersonId,
        /// Whether this is the term's first person.
        is_first: bool,
    },
    /// Sets or deletes an entry of the name search index.
    SetSearchEntry(SearchKey, Option<SearchValue>),
    /// Sets the quality counts of a locality.
    CountQuality {
        /// The locality.
        locality: Locality,
        /// All its counts.
        counts: QualityCounts,
    },
    /// Sets a row of the statistics, or deletes it if it has no counts.
    SetStatisticsRow(RowKey, Counts),
    /// Adds an event.
    AppendEvent(Event),
    /// Adds an audit record.
    AppendAudit(Box<AuditRecord>),
    /// Sets the counters.
    PutCounters(Counters),
    /// Marks a reform as withdrawn.
    WithdrawReform {
        /// The reform.
        number: crate::ReformNumber,
        /// Who withdrew it, and why.
        provenance: Box<crate::Provenance>,
        /// The units without it.
        units: Arc<Units>,
    },
}

impl Mutation {
    /// Whether this sets a running total, which many commands of a batch overwrite. A store may
    /// skip these and write [`OverlayView::into_totals`](crate::OverlayView::into_totals) instead.
    #[must_use]
    pub const fn is_total(&self) -> bool {
        matches!(
            self,
            Self::CountResidents { .. }
                | Self::CountQuality { .. }
                | Self::SetStatisticsRow(..)
                | Self::PutCounters(_)
        )
    }
}

/// What a command does, and what is answered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transition {
    /// The changes, in order.
    pub mutations: Vec<Mutation>,
    /// The answer.
    pub outcome: Outcome,
}
