//! The rows of a form's other persons, and the move request that a family may need.

use banyan_domain::values::limits::HOUSEHOLD_MEMBERS_MAX;
use banyan_wire::v1::{self, command::Kind};

use crate::counter::events::Draft;
use crate::counter::tenants;
use crate::form::Field;
use crate::relation::{self, Entered};
use crate::{Input, Page, ui};

/// The empty rows of a form that lists nobody yet: enough for a family of four.
const BLANK_ROWS: usize = 3;
pub(super) const MEMBER_PARTS: [&str; 3] = ["pin", "relation", "relation_text"];
/// A hidden field, set if the form asks another area. A retry thus submits the same command.
pub(super) const ASKS: &str = "asks";
/// The field for the household's number.
pub(super) const NUMBER: &str = "household_number";

/// Adds the rows of the other persons, and turns the command into a request if it has to be one.
pub(in crate::counter) fn with_members(
    page: &Page,
    input: &mut Input,
    (mut fields, kind): Draft,
) -> Draft {
    let (members, is_stay) = (take_members(input), matches!(kind, Kind::RegisterStay(_)));
    let takes_family = matches!(kind, Kind::RegisterHousehold(_));
    if takes_family || !members.is_empty() || page.service().has_level_three() {
        fields.extend([Field::heading("counter.other_members"), Field::hidden(ASKS)]);
        let is_move = takes_family && fields.iter().any(|it| it.name == "place");
        let adds = input.get("step") == "add";
        let blank = match members.is_empty() {
            true if is_move => BLANK_ROWS + usize::from(adds),
            true if adds => BLANK_ROWS,
            _ => usize::from(adds),
        };
        for at in 0..members.len() + blank {
            let pin = Field::person(&format!("members[{at}].pin"), "counter.member_pin");
            let is_blank = at >= members.len();
            let mut row = vec![if is_blank {
                pin
            } else {
                pin.hint("counter.member_hint")
            }];
            if !is_stay {
                row.extend(relation::fields(page, &format!("members[{at}].")));
            }
            let row = row.into_iter().map(Field::in_table);
            fields.extend(row.map(|it| if is_blank { it.optional() } else { it }));
        }
        fields.push(Field::button("add", "counter.add_member"));
    }
    if !input.checked(ASKS) && (takes_family || members.is_empty()) {
        return (fields, kind);
    }
    let entered = Entered::read(input, "");
    let first = v1::Newcomer {
        pin: input.digits("pin"),
        relation: entered.relation,
        relation_text: entered.text,
    };
    let others = members.into_iter().map(|it| v1::Newcomer {
        pin: it.pin,
        relation: it.relation,
        relation_text: it.relation_text,
    });
    let request = v1::RequestMove {
        members: [first].into_iter().chain(others).collect(),
        place: input.place("place"),
        other_pin: input.digits("other_pin"),
        date: input.date(if is_stay { "from" } else { "date" }),
        until: is_stay.then(|| input.date("until").unwrap_or_default()),
        consented: input.checked("consented"),
        number: input.get(NUMBER).to_owned(),
        host: tenants::host(input),
    };
    let fields = fields.into_iter().map(|it| it.sent_as(path_in_request));
    (fields.collect(), Kind::RequestMove(request.into()))
}

/// A request lists the first person among the members.
pub(super) fn path_in_request(name: &str) -> String {
    let row = name
        .strip_prefix("members[")
        .and_then(|it| it.split_once(']'));
    match (name, row) {
        (_, Some((at, part))) => format!("members[{}]{part}", at.parse().unwrap_or(0) + 1),
        ("from", _) => "date".to_owned(),
        (NUMBER, _) => "number".to_owned(),
        _ if MEMBER_PARTS.contains(&name) => format!("members[0].{name}"),
        _ => name.to_owned(),
    }
}

/// Drops rows without a PIN and renumbers the rest, so that rows match the indexes in faults.
pub(in crate::counter) fn take_members(input: &mut Input) -> Vec<v1::NamedMember> {
    let mut members = Vec::new();
    for at in 0..=HOUSEHOLD_MEMBERS_MAX {
        let name = format!("members[{at}]");
        let pin = input.digits(&format!("{name}.pin"));
        let entered = Entered::read(input, &format!("{name}."));
        let row = MEMBER_PARTS.map(|part| input.part(&name, part).to_owned());
        set_member(input, at, Default::default());
        if !pin.is_empty() {
            set_member(input, members.len(), row);
            members.push(v1::NamedMember {
                pin,
                relation: entered.relation,
                relation_text: entered.text,
            });
        }
    }
    members
}

/// Fills in the parts of a row: the PIN, the chosen relation and its free text.
pub(in crate::counter) fn set_member(input: &mut Input, at: usize, row: [String; 3]) {
    for (part, value) in MEMBER_PARTS.into_iter().zip(row) {
        input.set(&format!("members[{at}].{part}"), value);
    }
}

/// A member without a PIN is listed by name, which is refused until the officer clears it.
pub(in crate::counter) fn pin_or_name(member: &v1::HouseholdMember) -> String {
    match member.pin.as_str() {
        "" => ui::name(member.name.as_ref()),
        pin => pin.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_a_member_renumbers_the_rows() {
        let mut input = Input::default();
        set_member(&mut input, 0, ["", "13", "lodger"].map(String::from));
        set_member(&mut input, 1, ["001090123456", "4", ""].map(String::from));
        let child = v1::NamedMember {
            pin: "001090123456".into(),
            relation: 4,
            relation_text: String::new(),
        };
        assert_eq!(take_members(&mut input), [child]);
        let names: Vec<_> = input
            .under("members")
            .map(|(name, _)| name.as_str())
            .collect();
        assert_eq!(names, ["members[0].pin", "members[0].relation"]);
    }
}
