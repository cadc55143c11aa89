//! Bounded searches for the records that a command is compared with.
//!
//! Rules read the term index only through [`Work::candidates`], so no limit is reached unnoticed:
//! the command's own record gets a finding, and its home office a task.

use super::reads::Reads;
use super::work::Work;
use crate::engine::gates::Feature;
use crate::indexes::Term;
use crate::values::limits::TERM_RECORDS_MAX;
use crate::{Finding, FindingCode, PersonId, ViewFault};

/// The limit of [`Search::Namesakes`] below feature level 5. Common names reach it.
const EARLIER_NAMESAKES_MAX: usize = 8;

/// What a rule looks for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Search {
    /// Records from a document with the same office and number.
    Document,
    /// Records with the same name and birth date.
    Namesakes,
    /// The heads or the waiting members under a household number.
    Household,
    /// Records that name a person without being linked to them.
    Relatives,
    /// Records whose omission is harmless: another search finds them, or they keep a task.
    Supplementary,
}

impl Search {
    /// The field of the finding, if reaching the limit needs one.
    const fn field(self) -> Option<&'static str> {
        match self {
            Self::Document => Some("document"),
            Self::Namesakes => Some("name"),
            Self::Household => Some("household"),
            Self::Relatives => Some("links"),
            Self::Supplementary => None,
        }
    }
}

/// The first persons under a term. A rule that stops before their end has missed nothing.
pub(crate) struct Candidates<'a> {
    persons: std::vec::IntoIter<PersonId>,
    /// The field to report at the end, if the term has more persons.
    omitted: Option<&'static str>,
    reads: &'a Reads,
}

impl Candidates<'_> {
    /// Whether the search must be reported unless it finds what it needs.
    pub(crate) const fn is_partial(&self) -> bool {
        self.omitted.is_some()
    }

    /// The persons, for a rule that reads them all and then decides on [`Work::cut_short`].
    pub(crate) fn unreported(self) -> std::vec::IntoIter<PersonId> {
        self.persons
    }
}

impl Iterator for Candidates<'_> {
    type Item = PersonId;

    fn next(&mut self) -> Option<PersonId> {
        let next = self.persons.next();
        if let (None, Some(field)) = (next, self.omitted) {
            self.reads.cut_short.borrow_mut().insert(field);
        }
        next
    }
}

impl<'a> Work<'a> {
    /// The persons under a term, up to the limit of the search.
    pub(crate) fn candidates(
        &self,
        term: &Term,
        search: Search,
    ) -> Result<Candidates<'a>, ViewFault> {
        let max = if search == Search::Namesakes && !self.has(Feature::CandidateLimits) {
            EARLIER_NAMESAKES_MAX
        } else {
            TERM_RECORDS_MAX
        };
        let mut persons = self.by_term(term, max + 1)?;
        let omitted = search.field().filter(|_| persons.len() > max);
        persons.truncate(max);
        Ok(Candidates {
            persons: persons.into_iter(),
            omitted,
            reads: self.reads,
        })
    }

    /// Reports a search that a limit has ended, where [`Candidates`] does not.
    pub(crate) fn cut_short(&self, search: Search) {
        self.reads.cut_short.borrow_mut().extend(search.field());
    }

    /// A finding for each kind of search that a limit has ended so far.
    pub(crate) fn limit_findings(&self) -> Vec<Finding> {
        if !self.has(Feature::CandidateLimits) {
            return Vec::new();
        }
        let fields = self.reads.cut_short.borrow();
        let findings = fields
            .iter()
            .map(|field| Finding::new(FindingCode::TooManyCandidates, field));
        findings.collect()
    }
}
