//! The forms that bar a parent from a child's documents, and the notice on the child's record.

use banyan_wire::v1::{self, command::Kind};
use maud::{Html, html};

use super::events::Draft;
use super::jobs::Offers;
use super::kinship::choose_link;
use super::subject::Subject;
use crate::form::Field;
use crate::{Failure, Input, Page, person, ui};

pub(super) fn form<const BARRED: bool>(page: &Page, input: &mut Input, subject: &Subject) -> Draft {
    let (parent, [pin, other_pin]) = choose_link(page, input, subject, "job.which_parent");
    let reason = input.get("reason").into();
    let bar = Box::new(v1::BarParent {
        pin,
        other_pin,
        reason,
    });
    let kind = if BARRED {
        Kind::BarParent(bar)
    } else {
        Kind::LiftParentBar(bar)
    };
    (
        vec![parent, Field::textarea("reason", "field.reason")],
        kind,
    )
}

/// Warns the counter of each bar in force.
pub(super) async fn notice(
    page: &Page,
    child: &v1::PersonVersion,
    offers: &Offers,
) -> Result<Html, Failure> {
    let is_parent = |it: &v1::Link| matches!(it.tie(), v1::Tie::Parent | v1::Tie::AdoptiveParent);
    if person::is_closed(child) || !child.withheld.is_empty() || !child.links.iter().any(is_parent)
    {
        return Ok(html! {});
    }
    let request = v1::ListParentBarsRequest {
        pin: person::number(child),
        purpose: page.purpose(),
    };
    let bars = page.call(request).await?.bars;
    Ok(html! {
        @for bar in bars.into_iter().filter(|it| it.lifted.is_none()) {
            @let entered = bar.entered.unwrap_or_default();
            @let number = entered.document.unwrap_or_default().number;
            p.notice.warn {
                strong { (page.tf("documents.barred", &[&ui::name(bar.name.as_ref()), &number])) }
                " “" (entered.reason) "” "
                @if offers.allows("lift-parent-bar") {
                    a href={ "/console/counter/lift-parent-bar?person=" (child.person_id) } { (page.t("command.LiftParentBar")) }
                }
            }
        }
    })
}
