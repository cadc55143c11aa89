//! Rows that an office has referred to the centre, as the drafts that hold them.

use banyan_domain::person::GENERATED_HOUSEHOLD;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use prost::Message as _;
use serde::{Deserialize, Serialize};

use crate::v1::{self, command::Kind};

/// What has become of a referred row.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The centre has not decided.
    Waiting,
    /// The person is registered.
    Confirmed {
        /// The record.
        person_id: u64,
        /// Its PIN, or empty.
        pin: String,
    },
    /// The centre will not register the row as it is.
    Declined {
        /// For the office that referred it.
        reason: String,
    },
    /// The office has taken the row back.
    Withdrawn,
}

#[derive(Serialize, Deserialize)]
struct Content {
    /// The row's `Command`, in base64.
    row: String,
    state: State,
    #[serde(default)]
    import: String,
}

/// A referred row.
#[derive(Clone)]
pub struct Referral {
    /// The office's area, a hyphen and a hash.
    pub id: String,
    /// The draft's version, or 0 before it is saved.
    pub version: u32,
    /// What has become of it.
    pub state: State,
    /// The id of the import that referred it, or empty.
    pub import: String,
    /// The row, without its form.
    source: v1::Command,
    /// The row's form.
    pub form: Box<v1::RegisterPerson>,
}

impl Referral {
    /// A referral that is not saved yet. `None` if the command is not a row that registers.
    #[must_use]
    pub fn new(id: String, mut row: v1::Command) -> Option<Self> {
        let Some(Kind::RegisterPerson(form)) = row.kind.take() else {
            return None;
        };
        // Under the centre's name, such a document would confirm a PIN with a wrong year or sex.
        if let Some(document) = &mut row.document
            && document.kind() == v1::DocumentKind::AuthorityDecision
        {
            document.set_kind(v1::DocumentKind::CollectionForm);
        }
        let registers = form.row.iter().any(|it| !it.update);
        registers.then_some(Self {
            id,
            version: 0,
            state: State::Waiting,
            import: String::new(),
            source: row,
            form,
        })
    }

    /// Reads a draft. `None` if it holds no referral.
    #[must_use]
    pub fn of(draft: &v1::Draft) -> Option<Self> {
        let content: Content = serde_json::from_str(&draft.content).ok()?;
        let row = v1::Command::decode(&STANDARD.decode(content.row).ok()?[..]).ok()?;
        Some(Self {
            version: draft.version,
            // An office can write any content into a draft that it hides.
            state: match draft.hidden {
                true => State::Withdrawn,
                false => content.state,
            },
            import: content.import,
            ..Self::new(draft.id.clone(), row)?
        })
    }

    /// Whether undoing the import with this id withdraws the referral.
    #[must_use]
    pub fn is_undone_with(&self, import: &str) -> bool {
        let is_open = matches!(self.state, State::Waiting | State::Declined { .. });
        is_open && self.import.eq_ignore_ascii_case(import)
    }

    /// The code of the area that referred the row.
    #[must_use]
    pub fn area(&self) -> &str {
        self.id.split('-').next().unwrap_or_default()
    }

    /// The row's form number, or its list's number and its line.
    #[must_use]
    pub fn form_number(&self) -> &str {
        self.source.document.as_ref().map_or("", |it| &it.number)
    }

    /// Whether both say the same of their person, wherever each row stands in its list.
    #[must_use]
    pub fn has_values_of(&self, other: &Self) -> bool {
        let values = |form: &v1::RegisterPerson| {
            let mut form = form.clone();
            form.row = None;
            if let Some(household) = form.data.as_mut().and_then(|it| it.household.as_mut())
                && household.number.starts_with(GENERATED_HOUSEHOLD)
            {
                household.number.clear();
            }
            form
        };
        values(&self.form) == values(&other.form)
    }

    /// The row, which the centre sends in a batch of its own to confirm it. `is_distinct`: the
    /// centre has checked that a person whom the row resembles is somebody else.
    #[must_use]
    pub fn row(&self, is_distinct: bool) -> v1::Command {
        let mut form = self.form.clone();
        if let Some(row) = &mut form.row {
            row.distinct |= is_distinct;
        }
        v1::Command {
            kind: Some(Kind::RegisterPerson(form)),
            ..self.source.clone()
        }
    }

    /// The command that saves the referral in a state, under an office or else the row's own.
    #[must_use]
    pub fn saved_as(&self, state: State, office: Option<String>) -> v1::Command {
        let hidden = state == State::Withdrawn;
        let row = STANDARD.encode(self.row(false).encode_to_vec());
        let import = self.import.clone();
        let draft = v1::Draft {
            kind: v1::DraftKind::Referral.into(),
            id: self.id.clone(),
            version: self.version,
            pin: String::new(),
            hidden,
            content: serde_json::json!(Content { row, state, import }).to_string(),
        };
        v1::Command {
            office: office.unwrap_or_else(|| self.source.office.clone()),
            legal_basis: v1::LegalBasis::Collection.into(),
            document: self.source.document.clone(),
            kind: Some(Kind::SaveDraft(Box::new(draft))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn referral(household: &str, document: v1::DocumentKind) -> Referral {
        let mut data = v1::PersonData::default();
        data.household.get_or_insert_default().number = household.to_owned();
        let form = v1::RegisterPerson {
            data: Some(data),
            row: Some(Box::default()),
            ..Default::default()
        };
        let mut row = v1::Command {
            kind: Some(Kind::RegisterPerson(Box::new(form))),
            ..Default::default()
        };
        row.document.get_or_insert_default().set_kind(document);
        Referral::new("16681-a".to_owned(), row).unwrap()
    }

    #[test]
    fn only_a_generated_household_number_may_differ() {
        let [first, moved, numbered] =
            ["L-1", "L-2", "7"].map(|it| referral(it, v1::DocumentKind::CollectionForm));
        assert!(first.has_values_of(&moved) && !first.has_values_of(&numbered));
    }

    #[test]
    fn an_office_cannot_refer_a_decision_of_the_centre() {
        let row = referral("7", v1::DocumentKind::AuthorityDecision).row(false);
        assert_eq!(
            row.document.unwrap().kind(),
            v1::DocumentKind::CollectionForm
        );
    }

    #[test]
    fn a_hidden_draft_is_withdrawn_whatever_it_says() {
        let saved = referral("7", v1::DocumentKind::CollectionForm).saved_as(State::Waiting, None);
        let Some(Kind::SaveDraft(mut draft)) = saved.kind else {
            panic!("no draft");
        };
        assert!(Referral::of(&draft).unwrap().state == State::Waiting);
        draft.hidden = true;
        assert!(Referral::of(&draft).unwrap().state == State::Withdrawn);
    }
}
