//! Compares an adapter's claims within a read, on its snapshot and under its policy.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banyan_domain::law::policy::Fields;
use banyan_domain::person::read;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::{Claim, Comparer};
use banyan_domain::values::Agreement;
use banyan_domain::{CalendarDate, PersonVersion, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1::ErrorDetail;

use super::operation::{Operation, Row};
use crate::{CallContext, Service};

/// A `GetPerson`, `FindPersons` or `QueryPerson` that also compares claims with each person whom it
/// returns. A claim about a field that the read withholds is undecided.
///
/// No request can carry such claims, so a read that has any is never forwarded.
pub struct Comparing<O>(pub O, pub Vec<Claim>);

impl<O: Operation> Operation for Comparing<O> {
    /// The read's response and, if there are claims, their outcomes for each person in turn.
    type Response = (O::Response, Vec<Vec<Agreement>>);

    fn row(&self) -> &'static Row {
        self.0.row()
    }

    async fn execute(
        self,
        service: &Service,
        mut context: CallContext,
    ) -> Result<Self::Response, ErrorDetail> {
        let Self(operation, claims) = self;
        let comparison = Arc::new(Comparison {
            claims,
            outcomes: Mutex::default(),
        });
        context.comparison = (!comparison.claims.is_empty()).then(|| Arc::clone(&comparison));
        let response = operation.execute(service, context).await?;
        let outcomes = std::mem::take(&mut *comparison.outcomes());
        Ok((response, outcomes))
    }
}

/// The claims of a [`Comparing`] read, and their outcomes so far.
pub(crate) struct Comparison {
    pub(crate) claims: Vec<Claim>,
    outcomes: Mutex<Vec<Vec<Agreement>>>,
}

impl Comparison {
    /// Adds the outcomes for a person of whom an agency receives these fields.
    pub(crate) fn for_agency(
        &self,
        comparer: Comparer<'_>,
        released: &BTreeSet<SharedField>,
    ) -> Result<(), ViewFault> {
        self.add(|claim| {
            let field = match claim {
                Claim::LifeStatus(_) => Some(SharedField::LifeStatus),
                Claim::DeathDate(_) => Some(SharedField::DeathDate),
                other => other.field().and_then(|it| it.info().shared),
            };
            if field.is_some_and(|it| released.contains(&it)) {
                comparer.compare(claim)
            } else {
                Ok(Agreement::Undecided)
            }
        })
    }

    /// Adds the outcomes for a person of whom an office sees these fields. Outside its area, doubts
    /// never count, because they would reveal the record's findings.
    pub(crate) fn for_office(
        &self,
        view: &ReadView,
        person: &PersonVersion,
        fields: Fields,
        day: CalendarDate,
        heeds_doubts: bool,
    ) -> Result<(), ViewFault> {
        let facts = read(view, person, day)?;
        let comparer = Comparer {
            view,
            facts: &facts,
            day,
            fold_names: false,
        };
        self.add(|claim| {
            let is_shown = fields == Fields::All
                || matches!(claim, Claim::LifeStatus(_))
                || claim.field().is_some_and(|it| fields.shows(it.info()));
            if fields == Fields::All && heeds_doubts {
                comparer.compare(claim)
            } else if is_shown {
                comparer.compare_shown(claim)
            } else {
                Ok(Agreement::Undecided)
            }
        })
    }

    fn add(
        &self,
        compare: impl Fn(&Claim) -> Result<Agreement, ViewFault>,
    ) -> Result<(), ViewFault> {
        let outcomes: Result<Vec<_>, _> = self.claims.iter().map(compare).collect();
        self.outcomes().push(outcomes?);
        Ok(())
    }

    fn outcomes(&self) -> MutexGuard<'_, Vec<Vec<Agreement>>> {
        self.outcomes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
