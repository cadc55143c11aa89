//! Omits or marks the facts that the registry does not vouch for.

use banyan_document::Subject;
use banyan_document::words::{UNCONFIRMED, UNDER_REVIEW};
use banyan_domain::person::{DoubtCause, read};
use banyan_domain::{FIELDS, PersonField as Field, PersonVersion, ViewFault};

use super::{Gatherer, Refusal, require};

/// The relatives whom a document names only if a source has stated them.
const RELATIVES: [Field; 3] = [Field::Father, Field::Mother, Field::Spouse];

/// Pairs of a fact and its mark.
pub(super) type Marks = Vec<(&'static str, &'static str)>;

impl Gatherer<'_> {
    /// Refuses a document whose very subject is in doubt, or only inferred.
    pub(super) fn require_subject(&self) -> Result<(), Refusal> {
        let field = match self.kind.subject {
            Subject::Death => "life_status",
            Subject::MaritalStatus => "marital_status",
            _ => return Ok(()),
        };
        let mut doubts = self.reading.doubts.iter();
        let is_requested = doubts.any(|it| it.field == field && it.cause.is_request_to_revert());
        require(!is_requested, Refusal::REVERT_REQUESTED)?;
        if self.kind.subject == Subject::MaritalStatus {
            require(!self.reading.doubts(field), Refusal::STATUS_DISPUTED)?;
            let is_inferred = self.reading.is_inferred(Field::MaritalStatus);
            require(!is_inferred, Refusal::STATUS_INFERRED)?;
        }
        Ok(())
    }

    /// Whether the document leaves out the relative whom a field names.
    pub(super) fn omits(&self, field: Field) -> bool {
        let is_relative = RELATIVES.contains(&field);
        // A marriage extract names the spouse of a registered marriage, maybe an earlier one.
        let is_registered = self.kind.subject == Subject::Marriage;
        self.stated.has_marks && is_relative && !is_registered && self.reading.is_inferred(field)
    }

    /// Notes the marks of facts that are fields of a relative's record.
    pub(super) fn mark_relative(
        &mut self,
        relative: &PersonVersion,
        facts: &[(&'static str, Field)],
    ) -> Result<(), ViewFault> {
        if !self.stated.has_marks || !facts.iter().any(|(name, _)| self.states(name)) {
            return Ok(());
        }
        let reading = read(self.view, relative, self.today)?;
        for &(name, field) in facts {
            if reading.doubts(field.info().name) {
                self.marks.push((name, UNDER_REVIEW));
            }
            if reading.is_inferred(field) {
                self.marks.push((name, UNCONFIRMED));
            }
        }
        Ok(())
    }

    /// Lists the facts that are in doubt or that nobody has stated.
    pub(super) fn mark(&mut self) {
        let (reading, has_marks) = (self.reading, self.stated.has_marks);
        if !has_marks && self.kind.subject == Subject::CardApplication {
            return;
        }
        for doubt in &reading.doubts {
            // A disputed marriage is listed once, as the status.
            let is_repeated =
                doubt.field == "spouse" && doubt.cause == DoubtCause::MarriageDisputed;
            if !is_repeated && (has_marks || !doubt.cause.is_request_to_revert()) {
                self.marks.push((doubt.field, UNDER_REVIEW));
            }
        }
        for info in FIELDS.iter().filter(|_| has_marks) {
            let is_marked = if RELATIVES.contains(&info.field) {
                self.omits(info.field)
            } else {
                reading.is_inferred(info.field) && self.values.contains_key(info.name)
            };
            self.marks
                .extend(is_marked.then_some((info.name, UNCONFIRMED)));
        }
        for mark in [UNDER_REVIEW, UNCONFIRMED] {
            let names = self.kind.facts().map(|(name, _)| name);
            let names = Vec::from_iter(names.filter(|name| self.marks.contains(&(*name, mark))));
            self.set(mark, names.join(" "));
        }
    }
}
