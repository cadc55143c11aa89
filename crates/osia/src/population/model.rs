//! An OSIA person: a draft, a record, or both.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::PersonId;
use banyan_wire::json::timestamp;
use banyan_wire::v1::{self, DraftKind};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::attributes::{self, Attributes};
use crate::drafts::Draft;
use crate::error::{Error, Result};
use crate::request::Request;

/// The step that completes most writes.
pub(super) const SAVE: &str = "save";

#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(super) enum Status {
    Claimed,
    #[default]
    Valid,
    Invalid,
    Revoked,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Identity {
    #[serde(default)]
    pub(super) identity_id: String,
    pub(super) identity_type: String,
    pub(super) status: Status,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) created_date: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) updated_date: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) galleries: BTreeSet<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) client_data: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) contextual_data: Option<Value>,
    #[serde(default)]
    pub(super) biographic_data: Attributes,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Content {
    pub(super) inactive: bool,
    pub(super) identities: BTreeMap<String, Identity>,
    /// Empty until the person is registered.
    pub(super) reference: String,
}

pub(super) struct Person {
    pub(super) draft: Draft<Content>,
    pub(super) record: Option<Box<v1::PersonVersion>>,
}

impl Person {
    /// The person whom the path names.
    pub(super) async fn of(request: &Request) -> Result<Self> {
        Self::load(request, request.path("personId")).await
    }

    /// [`Self::of`], even if the caller has deleted the person and the request is still open.
    pub(super) async fn to_delete(request: &Request) -> Result<Self> {
        Self::find(request, request.path("personId"), true).await
    }

    pub(super) async fn load(request: &Request, id: &str) -> Result<Self> {
        Self::find(request, id, false).await
    }

    async fn find(request: &Request, id: &str, finds_deleted: bool) -> Result<Self> {
        let missing = || Error::not_found("person");
        let (mut id, key) = (id.to_owned(), request.service.record_of_alias(id)?);
        let mut stored = request.draft::<Content>(DraftKind::Person, &id).await?;
        // R and a record's key also leads to a record whose default alias is opaque.
        if let (None, Some(key)) = (&stored, key)
            && let default = request.service.default_alias(key)?
            && default != id
        {
            stored = request.draft(DraftKind::Person, &default).await?;
            id = default;
        }
        let (mut draft, number) = match (stored, key) {
            (Some(draft), _) if draft.hidden && !finds_deleted => return Err(missing()),
            (Some(draft), _) if draft.pin.is_empty() => {
                return Ok(Self {
                    draft,
                    record: None,
                });
            }
            (Some(draft), _) => {
                let pin = draft.pin.clone();
                (draft, pin)
            }
            (None, Some(key)) => {
                let number = request.service.person_reference(request.actor(), key)?;
                (
                    Draft::new(&id, Content::default()),
                    number.ok_or_else(missing)?.text(),
                )
            }
            (None, _) => return Err(missing()),
        };
        let record = request.unvoided(&number).await?;
        // After a merge, the PIN leads to the other person.
        let is_closed = record
            .links
            .iter()
            .any(|it| it.tie() == v1::Tie::KeptRecord && it.ended.is_none());
        if is_closed || request.service.alias(PersonId(record.person_id))? != Some(id) {
            return Err(missing());
        }
        if draft.pin.is_empty() {
            draft.pin.clone_from(&record.pin);
        }
        draft.content.show(request, &record)?;
        Ok(Self {
            draft,
            record: Some(Box::new(record)),
        })
    }

    pub(super) async fn save(&self, request: &Request, step: &str) -> Result<()> {
        request.save(step, DraftKind::Person, &self.draft).await
    }

    pub(super) fn registered(&self) -> Result<&v1::PersonVersion> {
        let record = self.record.as_deref().filter(|it| !it.pin.is_empty());
        record.ok_or_else(|| {
            Error::invalid(
                "personId",
                "the person needs a reference identity and a UIN first",
            )
        })
    }
}

impl Content {
    pub(super) fn identity(&self, id: &str) -> Result<&Identity> {
        self.identities
            .get(id)
            .ok_or_else(|| Error::not_found("identity"))
    }

    pub(super) fn add(&mut self, identity: Identity) -> Result<()> {
        let replaced = self
            .identities
            .insert(identity.identity_id.clone(), identity);
        replaced.map_or(Ok(()), |_| {
            Err(Error::conflict(
                "the person already has an identity with this id",
            ))
        })
    }

    /// [`Self::add`] for an identity from another person. An interrupted call may have copied it.
    pub(super) fn receive(&mut self, identity: Identity) -> Result<()> {
        if self.identities.get(&identity.identity_id) == Some(&identity) {
            return Ok(());
        }
        self.add(identity)
    }

    pub(super) fn remove(&mut self, id: &str) -> Result<Identity> {
        if id == self.reference {
            return Err(Error::forbidden(
                "the reference identity is the legal record; define another reference first",
            ));
        }
        self.identities
            .remove(id)
            .ok_or_else(|| Error::not_found("identity"))
    }

    /// Makes the reference identity show the current record.
    pub(super) fn show(&mut self, request: &Request, record: &v1::PersonVersion) -> Result<()> {
        if self.reference.is_empty() {
            self.reference = request.service.default_alias(PersonId(record.person_id))?;
        }
        let new = Identity {
            identity_id: self.reference.clone(),
            identity_type: "record".into(),
            ..Default::default()
        };
        let identity = self.identities.entry(self.reference.clone()).or_insert(new);
        identity.biographic_data = attributes::of(record);
        identity.updated_date = record
            .provenance
            .as_ref()
            .and_then(|it| timestamp(it.time_ms));
        Ok(())
    }
}

impl Request {
    /// The record of a `personId`.
    pub(crate) async fn person(&self, id: &str) -> Result<v1::PersonVersion> {
        let record = Person::load(self, id).await?.record;
        record
            .map(|it| *it)
            .ok_or_else(|| Error::not_found("registered person"))
    }
}
