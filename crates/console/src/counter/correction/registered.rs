//! The items of a correction that an office has registered: the street address of a household or a
//! temporary residence, the relation to the head, and a parent whom a birth has linked.

use banyan_domain::PersonField;
use banyan_domain::engine::Feature;
use banyan_wire::person::{Entry, Slot, set_stay_street, slot};
use banyan_wire::v1::{self, ErrorDetail};
use maud::Html;

use crate::counter::households::{head_notice, read_members};
use crate::form::Field;
use crate::{Input, Page, person, relation, ui};

const STREET: &str = "street";
const STAY_STREET: &str = "stay_street";
const RELATION: &str = "relation";
/// The first day of the stay that the form showed.
const STAY_FROM: &str = "stay_from";
/// The relation that the form showed.
const SHOWN: &str = "shown_relation";

fn is_ticked(input: &Input, item: &str) -> bool {
    input.checked(&format!("change.{item}"))
}

/// The items that the officer has chosen.
#[derive(Clone, Copy)]
pub(super) struct Chosen {
    street: bool,
    stay: bool,
    relation: bool,
}

impl Chosen {
    pub(super) fn of(input: &Input) -> Self {
        Self {
            street: is_ticked(input, STREET),
            stay: is_ticked(input, STAY_STREET),
            relation: is_ticked(input, RELATION),
        }
    }

    pub(super) const fn is_empty(self) -> bool {
        !(self.street || self.stay || self.relation)
    }

    /// Fills in a new form.
    pub(super) async fn suggest(
        self,
        page: &Page,
        subject: &v1::PersonVersion,
        input: &mut Input,
    ) -> Result<(), ErrorDetail> {
        let data = subject.data.as_ref();
        if let Some(home) = data.and_then(|it| it.permanent_residence.as_ref()) {
            input.set(STREET, &home.detail);
        }
        if let Some(stay) = data.and_then(|it| it.temporary_residence.as_ref()) {
            input.set(STAY_STREET, stay.place.clone().unwrap_or_default().detail);
            input.set(STAY_FROM, ui::date(stay.from.as_ref()));
        }
        if self.relation
            && let Some([choice, text]) = shown_relation(page, subject).await?
        {
            input.set(RELATION, choice);
            input.set("relation_text", text);
            input.set(SHOWN, relation_key(input));
        }
        Ok(())
    }

    /// Names the head while the officer chooses or reviews a relation.
    pub(super) async fn notice(self, page: &Page, subject: &v1::PersonVersion) -> Html {
        if !self.relation {
            return Html::default();
        }
        head_notice(page, subject).await.unwrap_or_default()
    }

    pub(super) fn fields(self, page: &Page) -> Vec<Field> {
        let mut fields = Vec::new();
        if self.street {
            fields.push(Field::text(STREET, "civil.street").hint("civil.street_hint"));
        }
        if self.stay {
            fields
                .push(Field::text(STAY_STREET, "civil.stay_street").hint("civil.stay_street_hint"));
            fields.push(Field::hidden(STAY_FROM));
        }
        if self.relation {
            fields.extend(relation::fields(page, ""));
            fields.push(Field::hidden(SHOWN));
        }
        fields
    }

    pub(super) fn apply(self, data: &mut v1::PersonData, input: &Input) {
        if let Some(home) = data.permanent_residence.as_mut().filter(|_| self.street) {
            input.get(STREET).clone_into(&mut home.detail);
        }
        if let Some(stay) = data.temporary_residence.as_mut().filter(|_| self.stay) {
            set_stay_street(stay, input.date(STAY_FROM), input.get(STAY_STREET));
        }
    }

    /// The relation to the head, if the officer has changed it.
    pub(super) fn relation(self, input: &Input) -> Option<relation::Entered> {
        let is_changed = self.relation && relation_key(input) != input.get(SHOWN);
        is_changed.then(|| relation::Entered::read(input, ""))
    }
}

pub(super) fn is_enabled(page: &Page) -> bool {
    page.service().enables(Feature::ResidenceCorrections)
}

fn relation_key(input: &Input) -> String {
    format!("{}:{}", input.get(RELATION), input.get("relation_text"))
}

/// The answers for a member's relation to the head. One who is in no household yet has the form's.
async fn shown_relation(
    page: &Page,
    subject: &v1::PersonVersion,
) -> Result<Option<[String; 2]>, ErrorDetail> {
    let sex = person::sex(subject);
    if subject.residence.iter().all(|it| it.household_id == 0) {
        let stated = subject.data.as_ref().and_then(|it| it.household.as_ref());
        let stated = stated.filter(|it| it.head.is_some());
        return Ok(stated.map(|it| relation::answers(it.relation(), &it.relation_text, sex)));
    }
    let mut members = read_members(page, subject).await?.into_iter();
    let own = members
        .find(|it| it.pin == subject.pin && ui::name(it.name.as_ref()) == person::name(subject));
    let member = own.filter(|it| it.relation() != v1::Relation::Head);
    Ok(member.map(|it| relation::answers(it.relation(), &it.relation_text, sex)))
}

/// The items that a record offers, each with its label.
pub(super) async fn offered(
    page: &Page,
    subject: &v1::PersonVersion,
    fixed: &[PersonField],
) -> Result<Vec<(&'static str, &'static str)>, ErrorDetail> {
    if !is_enabled(page) || subject.death.is_some() {
        return Ok(Vec::new());
    }
    let is_home_office = !fixed.contains(&PersonField::PermanentResidence);
    let home = subject.residence.as_ref();
    let home = home.filter(|it| is_home_office && it.household_id != 0);
    let has_stay = subject
        .data
        .iter()
        .any(|it| it.temporary_residence.is_some());
    let is_member = is_home_office && shown_relation(page, subject).await?.is_some();
    let items = [
        home.is_some_and(|it| !it.from_forms)
            .then_some((STREET, "civil.street")),
        has_stay.then_some((STAY_STREET, "civil.stay_street")),
        is_member.then_some((RELATION, "field.relation")),
    ];
    let items = items.into_iter().flatten();
    Ok(items.map(|(name, key)| (name, page.t(key))).collect())
}

/// The fields among `entries` that name a parent whom an office has linked.
pub(super) fn linked_parents(subject: &v1::PersonVersion, entries: &[Entry]) -> Vec<&'static str> {
    let mut data = subject.data.clone().unwrap_or_default();
    let is_linked = |pin: &str| {
        let mut parents = subject
            .links
            .iter()
            .filter(|it| it.tie() == v1::Tie::Parent);
        parents.any(|it| it.pin == pin && it.ended.is_none() && !it.from_forms)
    };
    let linked = entries.iter().filter(|entry| {
        entry.part == "pin"
            && matches!(slot(&mut data, entry.field), Slot::Relative(Some(it)) if is_linked(&it.pin))
    });
    linked.map(|it| it.field.info().name).collect()
}

/// Clears the details of a parent whose number the officer has replaced or removed. `shown` has
/// the record's values.
pub(super) fn drop_replaced(input: &mut Input, shown: &Input, parent: &str) {
    let [pin, name, cmnd, nationality] =
        ["pin", "name", "cmnd", "nationality"].map(|part| format!("{parent}.{part}"));
    if input.digits(&pin) == shown.get(&pin) {
        return;
    }
    let is_renamed = input.checked(&name) && input.get(&name) != shown.get(&name);
    let stale = [name, cmnd].into_iter();
    for path in stale.chain((!is_renamed).then_some(nationality)) {
        if input.get(&path) == shown.get(&path) {
            input.set(&path, "");
        }
    }
}
