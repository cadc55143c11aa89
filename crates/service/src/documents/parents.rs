//! What a parent may obtain of a minor child's documents, and the lists of children and bars.

use banyan_document::{Kind, Subject};
use banyan_domain::law::policy::{Action, Denial, Fields};
use banyan_domain::registers::{has_parental_access, kept_record, parent_bars};
use banyan_domain::values::addresses_agree;
use banyan_domain::{
    Actor, CalendarDate, PersonId, PersonRef, PersonVersion, Place, RelationshipRole as Tie,
    View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::person::{name_to_wire, pin_to_wire, provenance_to_wire};
use banyan_wire::v1::{self, ErrorDetail};

use super::refusal::Refusal;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::redaction::{denied, judge_look_up};
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

/// The caller's own record, if the caller is a citizen with access to this child's documents.
pub(crate) fn as_parent(
    view: &ReadView,
    actor: &Actor,
    child: &PersonVersion,
    day: CalendarDate,
) -> Result<Option<PersonVersion>, ViewFault> {
    match actor.citizen().map_or(Ok(None), |it| view.version(it))? {
        Some(own) if has_parental_access(view, &own, child, day)? => Ok(Some(own)),
        _ => Ok(None),
    }
}

/// A person's addresses, without a temporary residence that is over.
fn homes(person: &PersonVersion, day: CalendarDate) -> Vec<&Place> {
    let data = &person.data;
    let stay = data.stay_terms().filter(|it| !it.is_over(day));
    let homes = [&data.permanent_residence, &data.current_residence];
    let all = homes.into_iter().chain(stay.map(|it| it.place()));
    all.filter(|it| !it.is_empty()).collect()
}

/// Whether a parent may know where the child lives and was born.
pub(crate) fn may_see_places(
    view: &ReadView,
    parent: &PersonVersion,
    child: &PersonVersion,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    for kind in banyan_document::KINDS
        .iter()
        .filter(|kind| matches!(kind.subject, Subject::Birth | Subject::Residence))
    {
        if withheld(view, kind, parent, child, day)?.is_some() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Why a parent does not get this kind of document, if there is a reason.
pub(super) fn withheld(
    view: &ReadView,
    kind: &Kind,
    parent: &PersonVersion,
    child: &PersonVersion,
    day: CalendarDate,
) -> Result<Option<Refusal>, ViewFault> {
    let (data, household) = (&child.data, |it: &PersonVersion| it.residence?.household());
    let is_together = household(child).is_some() && household(child) == household(parent);
    let (known, mut other) = (homes(parent, day), homes(child, day));
    other.retain(|it| !(known.contains(it) || is_together && **it == data.permanent_residence));
    // The place of an event may be such a home, or that of the child's other parent or guardian.
    let mut carers = Vec::new();
    for link in &child.links {
        if matches!(link.tie, Tie::Parent | Tie::AdoptiveParent | Tie::Guardian) && !link.is_void()
        {
            carers.extend(kept_record(view, link.person)?);
        }
    }
    let mut hidden = Vec::from_iter(carers.iter().flat_map(|it| homes(it, day)));
    hidden.retain(|it| !known.contains(it));
    hidden.extend(&other);
    let units = view.units()?.on(day);
    let is_other = |place: &Place| {
        hidden.iter().any(|home| {
            let mut streets = place.detail.iter().zip(&home.detail);
            streets.any(|(one, other)| addresses_agree(one.as_str(), other.as_str()))
                && (place.ward.is_none() || units.is_same_commune(place, home))
        })
    };
    let shows_home = kind.facts().any(|(name, _)| match name {
        "birth_place" => is_other(&data.birth_place),
        "birth_registration_place" => is_other(&data.birth_registration_place),
        "native_place" => is_other(&data.native_place),
        "death_place" => child.death.iter().any(|it| is_other(&it.place)),
        _ => false,
    });
    let lives_apart = match kind.subject {
        Subject::Marriage | Subject::MaritalStatus | Subject::Intake => {
            return Ok(Some(Refusal::NOT_FOR_PARENTS));
        }
        Subject::Birth | Subject::Death => false,
        Subject::Residence => !other.is_empty() || household(child).is_some() && !is_together,
        Subject::Pin | Subject::CardApplication => !other.is_empty(),
    };
    Ok((shows_home || lives_apart).then_some(Refusal::OTHER_HOUSEHOLD))
}

pub(crate) async fn list_children(
    service: &Service,
    context: &CallContext,
    request: &v1::ListChildrenRequest,
) -> Result<Logged<v1::ListChildrenResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let (purpose, actor) = (faults.none(purpose)?, context.actor());
    let own = actor.citizen().ok_or_else(|| denied(actor, Denial::Role))?;
    let reading = service.open_reading(context, None).await?;
    let children = reading.read(|view| {
        let mut children = Vec::<v1::MinorChild>::new();
        for link in view.version(own)?.iter().flat_map(|it| &it.links) {
            if matches!(link.tie, Tie::Child | Tie::AdoptedChild)
                && children.iter().all(|it| it.person_id != link.person.get())
                && let Some(child) = view.version(link.person)?
                && as_parent(view, actor, &child, reading.day())?.is_some()
            {
                children.push(v1::MinorChild {
                    person_id: child.person.get(),
                    pin: child.whose().text(),
                    name: Some(name_to_wire(&child.data.name)),
                });
            }
        }
        Ok(children)
    })?;
    let persons = children.iter().map(|it| PersonId(it.person_id)).collect();
    let access = Access::new("ListChildren", purpose, persons);
    let response = |as_of| v1::ListChildrenResponse { children, as_of };
    service.disclose(context, reading, access, response).await
}

pub(crate) async fn list_parent_bars(
    service: &Service,
    context: &CallContext,
    request: &v1::ListParentBarsRequest,
) -> Result<Logged<v1::ListParentBarsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let whose = faults.take("pin", PersonRef::parse(&request.pin));
    let whose = faults
        .none(whose)?
        .ok_or_else(|| incomplete("a pin is required"))?;
    let (reading, actor) = (service.open_reading(context, None).await?, context.actor());
    let child = reading.read(|view| view.get_by(&whose))?;
    let child =
        child.ok_or_else(|| ErrorDetail::new(Code::PersonNotFound, "no person has this number"))?;
    if judge_look_up(&reading, actor, Action::ReadPerson, &child)? != Fields::All {
        return Err(denied(actor, Denial::OutsideArea));
    }
    let (mut bars, mut parents) = (Vec::new(), Vec::new());
    let mut stored = reading.read(|view| parent_bars(view, &child))?;
    stored.sort_by_key(|it| it.entered.time);
    for bar in stored {
        if let Some(parent) = reading.read(|view| kept_record(view, bar.parent))? {
            parents.push(parent.person);
            bars.push(v1::ParentBar {
                pin: pin_to_wire(parent.pin.as_ref()),
                name: Some(name_to_wire(&parent.data.name)),
                entered: Some(provenance_to_wire(&bar.entered)),
                lifted: bar.lifted.as_ref().map(provenance_to_wire),
            });
        }
    }
    // Merged records each hold a copy of a bar.
    bars.dedup();
    let access = Access::new("ListParentBars", purpose, vec![child.person]).naming(parents);
    let response = |as_of| v1::ListParentBarsResponse { bars, as_of };
    service.disclose(context, reading, access, response).await
}
