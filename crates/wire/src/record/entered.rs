//! The entered family facts of a stored version.

use banyan_domain::civil::{Entered, LaterSpouse, Listed, Remarriage, UnlinkedEvent, Words};
use banyan_domain::values::Fault;
use banyan_domain::{FIELDS, LinkEnding, PersonId, RelationshipRole, Text, VersionNumber};

use crate::gather::Gather;
use crate::internal_v1::{StoredEntered, StoredListed, StoredRemarriage, StoredUnlinked};
use crate::person::{
    date_to_wire, person_data_to_wire, place_to_wire, read_date, read_person_data,
    read_place_or_none,
};

pub(super) fn write(entered: &Entered) -> StoredEntered {
    let words = entered.words.as_ref();
    let listed = |it: &Listed| StoredListed {
        head: it.head.get(),
        tie: it.tie.code(),
    };
    let remarriage = |it: &Remarriage| {
        let (linked, named) = match it.later {
            LaterSpouse::Linked(person) => (person.get(), None),
            LaterSpouse::Named(day) => (0, Some(date_to_wire(day))),
            LaterSpouse::Nobody => (0, None),
        };
        StoredRemarriage {
            former: it.former.get(),
            linked,
            named,
        }
    };
    let unlinked = |event: &UnlinkedEvent| {
        let (how, place) = match event {
            UnlinkedEvent::Registered(place) => (0, place_to_wire(place)),
            UnlinkedEvent::Ended(how) => (how.code(), None),
        };
        Box::new(StoredUnlinked { how, place })
    };
    let fields = words.iter().flat_map(|it| &it.fields);
    let number = entered.household_number.as_ref();
    StoredEntered {
        fields: fields.map(|it| *it as u32 + 1).collect(),
        words: words.map(|it| person_data_to_wire(&it.data).into()),
        marriage_stated: entered.marriage_stated.map_or(0, VersionNumber::get),
        listed: entered.listed.iter().map(listed).collect(),
        is_list_read: entered.is_list_read,
        remarriages: entered.remarriages.iter().map(remarriage).collect(),
        household_number: number.map_or("", Text::as_str).to_owned(),
        is_derived: entered.is_derived,
        assumed: entered.assumed.iter().map(|it| *it as u32 + 1).collect(),
        is_confirmation: entered.is_confirmation,
        unlinked: entered.unlinked.as_deref().map(unlinked),
    }
}

pub(super) fn read(stored: &StoredEntered) -> Result<Box<Entered>, Vec<Fault>> {
    let mut gather = Gather::default();
    let lists = [("fields", &stored.fields), ("assumed", &stored.assumed)];
    let [fields, assumed] = lists.map(|(list, numbers)| {
        let mut fields = Vec::new();
        for number in numbers {
            match FIELDS.get(number.wrapping_sub(1) as usize) {
                Some(info) => fields.push(info.field),
                None => gather.missing(list),
            }
        }
        fields
    });
    let data = gather.maybe("words", stored.words.as_deref(), read_person_data);
    let mut entered = Box::new(Entered {
        words: data.map(|it| Words {
            fields,
            data: it.into(),
        }),
        marriage_stated: Some(VersionNumber(stored.marriage_stated)).filter(|it| it.get() > 0),
        is_list_read: stored.is_list_read,
        household_number: gather.optional("household_number", &stored.household_number, Text::new),
        is_derived: stored.is_derived,
        assumed,
        is_confirmation: stored.is_confirmation,
        ..Entered::default()
    });
    for it in &stored.listed {
        let (head, tie) = (
            PersonId(it.head),
            gather.code("tie", it.tie, RelationshipRole::from_code),
        );
        entered.listed.extend(tie.map(|tie| Listed { head, tie }));
    }
    for it in &stored.remarriages {
        let later = match (
            it.linked,
            gather.maybe("named", it.named.as_ref(), read_date),
        ) {
            (0, None) => LaterSpouse::Nobody,
            (0, Some(day)) => LaterSpouse::Named(day),
            (person, _) => LaterSpouse::Linked(PersonId(person)),
        };
        entered.remarriages.push(Remarriage {
            former: PersonId(it.former),
            later,
        });
    }
    if let Some(it) = &stored.unlinked {
        let event = match gather.maybe_code("how", it.how, LinkEnding::from_code) {
            Some(how) => UnlinkedEvent::Ended(how),
            None => UnlinkedEvent::Registered(read_place_or_none(
                &mut gather,
                "place",
                it.place.as_ref(),
            )),
        };
        entered.unlinked = Some(Box::new(event));
    }
    gather.finish(Some(entered))
}
