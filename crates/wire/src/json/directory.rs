//! The JSON form of the `Directory` service's responses.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use super::{AsOf, Data, Provenance, full_name, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct Caller {
    principal: String,
    role: String,
    area: Option<String>,
    organisation: Option<String>,
    purposes: Vec<v1::DirectoryEntry>,
    pin: Option<String>,
    office: Option<String>,
}

impl Caller {
    pub fn of(it: v1::WhoAmIResponse) -> Self {
        Self {
            principal: it.principal,
            role: it.role,
            area: given(it.area),
            organisation: given(it.organisation),
            purposes: it.purposes,
            pin: given(it.pin),
            office: given(it.office),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct DirectoryPage {
    entries: Vec<DirectoryVersion>,
    cursor: Option<String>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
struct DirectoryVersion {
    entry: v1::DirectoryEntry,
    version: u32,
    provenance: Option<Provenance>,
    /// A change that waits for a second officer.
    pending: Option<v1::Officer>,
    /// The officer who alone vouches for this account's sign-in.
    sponsor: Option<String>,
    /// The officer who last granted or widened a purpose through this entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    grantor: Option<String>,
    /// What accounts cannot use through this entry until a second officer approves them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waiting: Vec<v1::WaitingGrant>,
    /// The officer's calls are refused because of their organisation.
    organisation_suspended: bool,
    /// No command was submitted under this account's name, so it may match no certificate.
    name_unseen: bool,
}

impl DirectoryPage {
    pub fn of(page: v1::ListDirectoryResponse) -> Self {
        let version = |it: v1::DirectoryVersion| DirectoryVersion {
            entry: it.entry.unwrap_or_default(),
            version: it.version,
            pending: it.pending,
            sponsor: given(it.sponsor),
            grantor: given(it.grantor),
            waiting: it.waiting,
            organisation_suspended: it.organisation_suspended,
            name_unseen: it.name_unseen,
            provenance: it.provenance.as_ref().map(Provenance::of),
        };
        Self {
            entries: page.entries.into_iter().map(version).collect(),
            cursor: given(page.cursor),
            as_of: page.as_of.as_ref().map(AsOf::of),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Released {
    data: Data,
    #[serde(skip_serializing_if = "Option::is_none")]
    life_status: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    death_date: Option<String>,
    /// Fields that the registry does not vouch for, and claims that it cannot decide. `pin` stands
    /// for the whole record.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    under_review: Vec<String>,
    /// Whether each claim is confirmed. `false` means wrong only if the field is not under review.
    verified: BTreeMap<String, bool>,
    /// The PIN in the request is no longer the person's.
    replaced: bool,
    /// Set if the PIN was replaced, or if the request gave a CMND.
    current_pin: Option<String>,
    /// Set if the request asked about a card.
    card: Option<CardCheck>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
struct CardCheck {
    validity: String,
    expires: Option<String>,
}

impl Released {
    pub fn of(it: v1::QueryPersonResponse) -> Self {
        let life_status = given(word(it.life_status().as_str_name(), "LIFE_STATUS_"));
        let validity = given(word(it.card().as_str_name(), "CARD_VALIDITY_"));
        let expires = it.card_expires.as_ref().map(super::date);
        let matched = it.matched.into_iter().map(|field| (field, true));
        let mismatched = it.mismatched.into_iter().map(|field| (field, false));
        Self {
            data: Data::of(&it.data.unwrap_or_default()),
            under_review: it.under_review,
            life_status,
            death_date: it.death_date.as_ref().map(super::date),
            verified: matched.chain(mismatched).collect(),
            replaced: it.replaced,
            current_pin: given(it.current_pin),
            card: validity.map(|validity| CardCheck { validity, expires }),
            as_of: it.as_of.as_ref().map(AsOf::of),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct CorrectionPage {
    pub corrections: Vec<Correction>,
    cursor: Option<u64>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub struct Correction {
    pub pin: String,
    pub name: String,
    pub number: u32,
    /// `open`, `upheld` or `declined`.
    pub state: &'static str,
    pub text: String,
    pub requested: Option<String>,
    pub resolved: Option<String>,
    pub reply: Option<String>,
}

impl Correction {
    pub fn of(it: v1::Correction) -> Self {
        Self {
            pin: it.pin,
            name: full_name(&it.name.unwrap_or_default()),
            number: it.number,
            state: match (it.resolved_ms, it.upheld) {
                (0, _) => "open",
                (_, true) => "upheld",
                (_, false) => "declined",
            },
            text: it.text,
            requested: timestamp(it.requested_ms),
            resolved: timestamp(it.resolved_ms),
            reply: given(it.reply),
        }
    }
}

impl CorrectionPage {
    pub fn of(page: v1::ListCorrectionsResponse) -> Self {
        Self {
            corrections: page.corrections.into_iter().map(Correction::of).collect(),
            cursor: given(page.cursor),
            as_of: page.as_of.as_ref().map(AsOf::of),
        }
    }
}
