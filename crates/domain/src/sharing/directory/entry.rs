//! Organisations, officers and purposes.

use std::collections::BTreeSet;

pub use crate::person::fields::SharedField;
use crate::values::codes::coded;
use crate::{AsciiCode, Office, Principal, Provenance, Reason, Role, Text, VersionNumber};

/// The name of an entry, unique within its kind. An officer's is the principal.
pub type EntryId = Principal;
/// An identity provider's name for a user.
pub type Subject = AsciiCode<255>;
/// A display name or a reference to a law.
pub type Title = Text<200>;

coded! {
    /// The kind of an entry.
    EntryKind {
        /// See [`Organisation`].
        Organisation = 1 "organisation",
        /// See [`Officer`].
        Officer = 2 "officer",
        /// See [`Purpose`].
        Purpose = 3 "purpose",
    }
}

coded! {
    /// A rule that refuses a change. The label is its message.
    DirectoryRule {
        /// The feature level is too low.
        NotEnabled = 1 "the cluster upgrade must be finalized first",
        /// An officer belongs to an organisation.
        OrganisationUnknown = 2 "the organisation does not exist",
        /// Only defined purposes can be granted.
        PurposeUnknown = 3 "a granted purpose does not exist",
        /// A token identifies one officer.
        SubjectTaken = 4 "another officer signs in with this subject",
        /// Officers cannot lock themselves out or extend their own rights.
        OwnEntry = 5 "officers cannot change their own entry or suspend their own organisation",
        /// A search needs two officers.
        SecondOfficer = 6 "a search can only be approved for another active officer of the same agency",
        /// A search needs its own approval.
        NotApproved = 7 "no unused, unexpired approval covers this officer, purpose, case number and images",
        /// An approval is not replaced, so a search has one approver.
        AlreadyApproved = 8 "this search is already approved and has not been run",
        /// The state is bounded.
        ApprovalsFull = 9 "the officer has 20 unused approvals",
        /// The directory says where an officer works.
        OtherOffice = 10 "the office code is not the caller's in the directory; omit it, or see `banyan whoami`",
        /// Every node keeps every version of a draft.
        DraftQuota = 11 "the caller has used today's quota for drafts; it starts anew at midnight",
        /// One officer could otherwise create both accounts of a search.
        SameSponsor = 12 "one centre officer created both accounts; another must first approve one of them",
        /// A mistyped PIN must not bar a stranger instead of the parent.
        NotAParent = 13 "the record links no parent or adoptive parent with this PIN",
        /// A parent has at most one bar in force.
        AlreadyBarred = 14 "this parent is already barred",
        /// Only a bar in force can be lifted.
        NotBarred = 15 "no parent with this PIN is barred",
        /// Nobody chooses a newborn's PIN.
        NotReserved = 16 "a birth takes only a PIN that was reserved for it",
    }
}

/// A body that uses the registry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Organisation {
    /// The name that citizens see.
    pub title: Title,
    /// The purposes that it may use.
    pub purposes: BTreeSet<EntryId>,
}

/// A person or system that acts for an organisation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Officer {
    /// The organisation.
    pub organisation: EntryId,
    /// The role after signing in with a token, and the most that a certificate may have.
    pub role: Role,
    /// The subject of the officer's tokens.
    pub subject: Option<Subject>,
}

/// A reason to query persons, and what it permits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Purpose {
    /// The name that citizens see.
    pub title: Title,
    /// The law that permits it. Without one, each citizen must consent.
    pub legal_basis: Option<Title>,
    /// Fields that are returned in full.
    pub released: BTreeSet<SharedField>,
    /// Fields that can only be checked.
    pub verified: BTreeSet<SharedField>,
    /// PIN, name and birth date must be given together (Decree 70/2024/ND-CP Art. 10).
    pub identity_required: bool,
    /// Queries per organisation and day.
    pub daily_limit: u32,
    /// Queries that find nobody, per organisation and day.
    pub miss_limit: u32,
    /// Days until the citizen sees an access.
    pub disclosure_delay_days: u32,
    /// Access to the change feed.
    pub feed: Option<super::FeedGrant>,
    /// Fingerprints can be checked against one person's.
    pub biometric_verify: bool,
    /// Fingerprints can be searched for, with a case number and a second officer.
    pub biometric_identify: bool,
}

impl Purpose {
    /// Whether it reaches only citizens who have consented.
    #[must_use]
    pub const fn needs_consent(&self) -> bool {
        self.legal_basis.is_none()
    }
}

/// The part of an entry that depends on its kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Details {
    /// An organisation.
    Organisation(Organisation),
    /// An officer.
    Officer(Officer),
    /// A purpose.
    Purpose(Purpose),
}

/// An entry. Entries are suspended, never deleted, because access records refer to them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// Its name.
    pub id: EntryId,
    /// Whether calls that rely on it are refused.
    pub suspended: bool,
    /// The rest.
    pub details: Details,
}

impl Entry {
    /// The entry's kind.
    #[must_use]
    pub const fn kind(&self) -> EntryKind {
        match self.details {
            Details::Organisation(_) => EntryKind::Organisation,
            Details::Officer(_) => EntryKind::Officer,
            Details::Purpose(_) => EntryKind::Purpose,
        }
    }

    /// The details, if this is an officer.
    #[must_use]
    pub const fn officer(&self) -> Option<&Officer> {
        match &self.details {
            Details::Officer(officer) => Some(officer),
            _ => None,
        }
    }

    /// The token subject, if this is an officer with one.
    #[must_use]
    pub fn subject(&self) -> Option<&Subject> {
        self.officer()?.subject.as_ref()
    }
}

/// One version of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EntryVersion {
    /// The content.
    pub entry: Entry,
    /// The version, from 1.
    pub version: VersionNumber,
    /// The decision that made it.
    pub provenance: Provenance,
    /// Its further settings.
    pub terms: Terms,
    /// A change that this version's author has proposed and a second officer must approve.
    pub pending: Option<Officer>,
    /// The officer who created this account's sign-in, until another one approves it.
    pub sponsor: Option<Principal>,
    /// The officer who last granted or widened a purpose through this entry. Not part of the stable
    /// API.
    pub grantor: Option<Principal>,
}

/// Further settings of an officer or a purpose.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Terms {
    /// The only office code under which an officer submits commands.
    pub office: Option<Office>,
    /// A query may ask whether the person's card is valid.
    pub card_status: bool,
    /// A query may name the person by CMND.
    pub by_cmnd: bool,
    /// A name without diacritics matches the name with them.
    pub fold_names: bool,
    /// The change feed has only the organisation's listed customers.
    pub customers_only: bool,
    /// A listing expires so many days after it was last added.
    pub listing_days: Option<u16>,
    /// Stored for release 0.4, in which a citizen can end a listing only with this.
    pub citizens_may_end: bool,
    /// How old the data behind an answer may be. A caller can only tighten it.
    pub max_staleness_seconds: Option<u32>,
    /// A trusted portal files and answers applications for citizens whom it has signed in.
    pub files_applications: bool,
    /// The agency may record a consent by the number of its form.
    pub paper_consent: bool,
    /// The `acr` values of the sign-ins with which a citizen may consent.
    pub assurance: BTreeSet<AsciiCode<255>>,
    /// Where an agency's account gets authorization codes.
    pub redirect_uris: BTreeSet<AsciiCode<500>>,
    /// The public keys of that account's client assertions, each as a JSON Web Key.
    pub client_keys: BTreeSet<AsciiCode<1500>>,
}

impl Terms {
    /// How old the data behind an answer that vouches may be, unless another bound is set.
    pub const DEFAULT_STALENESS_SECONDS: u32 = 30;
    const CONSENT_DAYS: u16 = 365;
    /// How long a node that is cut off may go on reading under a consent that was withdrawn.
    const CONSENT_STALENESS_SECONDS: u32 = 5;

    /// These terms as they apply to a purpose that needs consent.
    #[must_use]
    pub fn under_consent(self) -> Self {
        Self {
            customers_only: true,
            files_applications: false,
            listing_days: self.listing_days.or(Some(Self::CONSENT_DAYS)),
            max_staleness_seconds: self
                .max_staleness_seconds
                .or(Some(Self::CONSENT_STALENESS_SECONDS)),
            ..self
        }
    }

    /// These terms without what the later ones in `other` forbid.
    #[must_use]
    pub fn narrowed(&self, other: &Self) -> Self {
        Self {
            office: other.office.clone().or_else(|| self.office.clone()),
            card_status: self.card_status && other.card_status,
            by_cmnd: self.by_cmnd && other.by_cmnd,
            files_applications: self.files_applications && other.files_applications,
            fold_names: self.fold_names && other.fold_names,
            paper_consent: self.paper_consent && other.paper_consent,
            assurance: &self.assurance & &other.assurance,
            redirect_uris: &self.redirect_uris & &other.redirect_uris,
            client_keys: &self.client_keys & &other.client_keys,
            customers_only: self.customers_only || other.customers_only,
            listing_days: self
                .listing_days
                .into_iter()
                .chain(other.listing_days)
                .min(),
            citizens_may_end: self.citizens_may_end || other.citizens_may_end,
            max_staleness_seconds: match (self.max_staleness_seconds, other.max_staleness_seconds) {
                (Some(own), Some(later)) => Some(own.min(later)),
                (own, later) => own
                    .or(later)
                    .map(|it| it.min(Self::DEFAULT_STALENESS_SECONDS)),
            },
        }
    }
}

/// Creates or replaces an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DirectoryChange {
    /// The new content.
    pub entry: Entry,
    /// The version that it replaces; 0 for a new entry.
    pub expected_version: VersionNumber,
    /// Why the entry is changed, for its history.
    pub reason: Option<Reason>,
}

impl DirectoryChange {
    /// Whether the change has a setting for consent or for signing in with Banyan.
    pub(crate) fn concerns_consent(&self, terms: Option<&Terms>) -> bool {
        let is_set = |terms: &Terms| {
            terms.paper_consent
                || !(terms.assurance.is_empty()
                    && terms.redirect_uris.is_empty()
                    && terms.client_keys.is_empty())
        };
        terms.is_some_and(is_set)
            || matches!(&self.entry.details, Details::Purpose(purpose) if purpose.needs_consent())
    }

    /// Whether the change lets a purpose file applications or follow them.
    pub(crate) fn serves_portals(&self, terms: Option<&Terms>) -> bool {
        let follows = |purpose: &Purpose| {
            let mut kinds = purpose.feed.iter().flat_map(|grant| &grant.kinds);
            kinds.any(|kind| *kind == crate::EventKind::ApplicationChanged)
        };
        terms.is_some_and(|terms| terms.files_applications)
            || matches!(&self.entry.details, Details::Purpose(purpose) if follows(purpose))
    }

    /// Whether the change has a setting that release 0.3 does not know.
    pub(crate) fn needs_level_4(&self, terms: Option<&Terms>) -> bool {
        let covers_death_date = |it: &Purpose| {
            let mut fields = it.released.union(&it.verified);
            fields.any(|it| *it == SharedField::DeathDate)
        };
        terms.is_some_and(|it| it.listing_days.is_some() || it.citizens_may_end)
            || matches!(&self.entry.details, Details::Purpose(it) if covers_death_date(it))
    }
}
