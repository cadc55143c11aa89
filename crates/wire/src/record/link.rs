//! Links of a stored version.

use banyan_domain::values::Fault;
use banyan_domain::{
    FindingCode, Link, LinkEnd, LinkEnding, PersonId, Pin, RelationshipRole, VersionNumber,
};

use super::read_label;
use crate::gather::Gather;
use crate::person::{read_birth_date, read_date, read_place_or_none};
use crate::v1;

pub(super) fn read_links(gather: &mut Gather, links: &[v1::Link]) -> Vec<Link> {
    let read = links.iter().map(|link| gather.nested("links", read(link)));
    read.flatten().collect()
}

fn read(link: &v1::Link) -> Result<Link, Vec<Fault>> {
    let mut gather = Gather::default();
    let tie = gather.code("tie", link.tie, RelationshipRole::from_code);
    let pin = gather.optional("pin", &link.pin, Pin::parse);
    let since = gather.required("since", link.since.as_ref(), read_date);
    let place = read_place_or_none(&mut gather, "place", link.place.as_ref());
    let (all, label) = (FindingCode::ALL, FindingCode::label);
    let codes = link.findings.iter();
    let findings = codes
        .filter_map(|code| read_label(&mut gather, "findings", all, label, code))
        .collect();
    let ended = gather.maybe("ended", link.ended.as_ref(), read_end);
    let whole = move || {
        Some(Link {
            tie: tie?,
            person: PersonId(link.person_id),
            pin,
            since: since?,
            place,
            recorded: VersionNumber(link.recorded),
            findings,
            ended,
            from_forms: link.from_forms,
        })
    };
    gather.finish(whole())
}

fn read_end(end: &v1::LinkEnd) -> Result<LinkEnd, Vec<Fault>> {
    let mut gather = Gather::default();
    let how = gather.code("how", end.how, LinkEnding::from_code);
    let date = gather.required("date", end.date.as_ref(), read_birth_date);
    let whole = move || {
        Some(LinkEnd {
            how: how?,
            date: date?,
            recorded: VersionNumber(end.recorded),
        })
    };
    gather.finish(whole())
}
