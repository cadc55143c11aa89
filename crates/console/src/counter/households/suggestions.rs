//! The members and relations with which the forms for a move and for a new head begin.

use std::collections::BTreeSet;

use banyan_domain::CommandName;
use banyan_wire::v1::{self, ErrorDetail, LinkEnding, Relation, Sex, Tie};

use super::members::{pin_or_name, set_member};
use super::read_members;
use crate::form::own_place;
use crate::{Input, Page, person, relation};

/// Lists the rest of the household when its head moves, or when the person becomes its head.
/// An address in a split ward keeps its street.
pub(in crate::counter) async fn suggest_members(
    page: &Page,
    subject: &v1::PersonVersion,
    command: CommandName,
    input: &mut Input,
) -> Result<(), ErrorDetail> {
    if let Some(home) = page
        .unsettled_home(subject)
        .filter(|_| command == CommandName::RegisterHousehold)
    {
        input.set_place("place", own_place(page).as_ref());
        input.set("place.detail", &home.detail);
    }
    let mut members = read_members(page, subject).await?;
    let is_head = members
        .iter()
        .any(|member| member.pin == subject.pin && member.relation() == Relation::Head);
    if !is_head && command != CommandName::ChangeHead {
        return Ok(());
    }
    members.retain(|member| member.pin != subject.pin);
    let pins = members.iter().map(|member| member.pin.clone());
    let records = person::read_all(page, pins.filter(|pin| !pin.is_empty()).collect()).await?;
    for (at, member) in members.iter().enumerate() {
        let record = records.get(&member.pin);
        let (relation, text) = match is_head {
            true => (member.relation(), member.relation_text.as_str()),
            false => record
                .and_then(|record| by_links(record, subject))
                .unwrap_or((Relation::Unspecified, "")),
        };
        let sex = record.map_or(Sex::Unspecified, person::sex);
        let [choice, text] = relation::answers(relation, text, sex);
        set_member(input, at, [pin_or_name(member), choice, text]);
    }
    Ok(())
}

/// The records that have this role for a person. A death does not end a kinship.
fn kin(person: &v1::PersonVersion, tie: Tie) -> BTreeSet<u64> {
    let lasts = |link: &&v1::Link| {
        link.tie() == tie && link.ended.is_none_or(|end| end.how() == LinkEnding::Death)
    };
    let links = person.links.iter().filter(lasts);
    links.map(|link| link.person_id).collect()
}

/// A member's relation to the head and its words, if their links decide it.
fn by_links(
    member: &v1::PersonVersion,
    head: &v1::PersonVersion,
) -> Option<(Relation, &'static str)> {
    let is = |tie: Tie| kin(head, tie).contains(&member.person_id);
    let share = |members: Tie, heads: Tie| !kin(member, members).is_disjoint(&kin(head, heads));
    let by_sex =
        |of: &v1::PersonVersion, male: &'static str, female: &'static str| match person::sex(of) {
            Sex::Male => Some(male),
            Sex::Female => Some(female),
            _ => None,
        };
    let listed = [
        (is(Tie::Spouse), Relation::Spouse),
        (is(Tie::Child), Relation::Child),
        (is(Tie::Parent), Relation::Parent),
        (share(Tie::Parent, Tie::Parent), Relation::Sibling),
        (share(Tie::Parent, Tie::Child), Relation::Grandchild),
        (share(Tie::Child, Tie::Parent), Relation::Grandparent),
    ];
    let worded = [
        (is(Tie::AdoptedChild), Some("con nuôi")),
        (
            is(Tie::AdoptiveParent),
            by_sex(member, "bố nuôi", "mẹ nuôi"),
        ),
        (
            share(Tie::Spouse, Tie::Child),
            by_sex(member, "con rể", "con dâu"),
        ),
        (
            share(Tie::Child, Tie::Spouse),
            match person::sex(head) {
                Sex::Male => by_sex(member, "bố vợ", "mẹ vợ"),
                Sex::Female => by_sex(member, "bố chồng", "mẹ chồng"),
                _ => None,
            },
        ),
    ];
    if let Some((_, relation)) = listed.into_iter().find(|(holds, _)| *holds) {
        return Some((relation, ""));
    }
    let (_, words) = worded.into_iter().find(|(holds, _)| *holds)?;
    Some((Relation::Other, words?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn woman(person_id: u64, links: &[(Tie, u64)]) -> v1::PersonVersion {
        let link = |&(tie, person_id): &(Tie, u64)| v1::Link {
            tie: tie.into(),
            person_id,
            ..Default::default()
        };
        let data = v1::PersonData {
            sex: Sex::Female.into(),
            ..Default::default()
        };
        v1::PersonVersion {
            person_id,
            data: Some(data),
            links: links.iter().map(link).collect(),
            ..Default::default()
        }
    }

    #[test]
    fn a_widow_who_becomes_head_gets_her_family_but_no_former_in_law() {
        let mut head = woman(1, &[(Tie::Spouse, 2), (Tie::Child, 3), (Tie::Child, 4)]);
        let ended = |how: LinkEnding| v1::LinkEnd {
            how: how.into(),
            ..Default::default()
        };
        head.links[0].ended = Some(ended(LinkEnding::Death));
        let mut bride = woman(5, &[(Tie::Spouse, 4)]);
        for (member, expected) in [
            (woman(3, &[(Tie::Parent, 1)]), (Relation::Child, "")),
            (woman(6, &[(Tie::Parent, 4)]), (Relation::Grandchild, "")),
            (woman(7, &[(Tie::Child, 2)]), (Relation::Other, "mẹ chồng")),
            (bride.clone(), (Relation::Other, "con dâu")),
        ] {
            assert_eq!(by_links(&member, &head), Some(expected));
        }
        bride.links[0].ended = Some(ended(LinkEnding::Divorce));
        assert_eq!(by_links(&bride, &head), None);
    }
}
