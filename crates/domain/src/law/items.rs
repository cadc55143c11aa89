//! What the law lets the registry keep of a person: 18 items until the end of June 2024, 26 since then.
//!
//! The day of the paper selects the law. Nobody was asked for an e-mail address in 2021, so that a form of that year has none.

use crate::person::fields::{FIELDS, FieldInfo};
use crate::person::record::PersonData;
use crate::values::codes::coded;
use crate::values::date::CalendarDate;

coded! {
    /// An item that the law lists.
    Item {
        /// Name in the birth certificate.
        Name = 1 "name",
        /// Another name by which the person is called.
        OtherName = 2 "other_name",
        /// Personal identification number.
        Pin = 3 "pin",
        /// Date of birth.
        BirthDate = 4 "birth_date",
        /// Sex.
        Sex = 5 "sex",
        /// Place of birth.
        BirthPlace = 6 "birth_place",
        /// Place of birth registration.
        BirthRegistrationPlace = 7 "birth_registration_place",
        /// Native place.
        NativePlace = 8 "native_place",
        /// Ethnicity.
        Ethnicity = 9 "ethnicity",
        /// Religion.
        Religion = 10 "religion",
        /// Nationality.
        Nationality = 11 "nationalities",
        /// Blood group.
        BloodGroup = 12 "blood_group",
        /// Number of the old card.
        Cmnd = 13 "cmnd",
        /// Cards: when and where they were issued, and until when they are valid.
        Cards = 14 "cards",
        /// Parents, spouse, children, representative and represented.
        Kin = 15 "links",
        /// Permanent residence.
        PermanentResidence = 16 "permanent_residence",
        /// Temporary residence.
        TemporaryResidence = 17 "temporary_residence",
        /// Where the person lives at the moment.
        CurrentResidence = 18 "current_residence",
        /// Declared absence.
        TemporaryAbsence = 19 "temporary_absence",
        /// Number of the residence file.
        ResidenceFile = 20 "household.number",
        /// Marital status.
        MaritalStatus = 21 "marital_status",
        /// Relation to the head of the household.
        RelationToHead = 22 "household.relation",
        /// Head and members of the household.
        Household = 23 "household",
        /// Date of death or disappearance.
        Death = 24 "death",
        /// Mobile number and e-mail address.
        Contact = 25 "contact",
        /// What the Government adds.
        Other = 26 "other",
    }
}

/// A law that lists the items of the population database.
#[derive(Debug)]
pub struct ItemList {
    /// Where it stands.
    pub source: &'static str,
    /// Last day in force: year, month, day. None while it is.
    pub until: Option<(u16, u8, u8)>,
    /// What it lists, in its order.
    pub items: &'static [Item],
}

/// The lists, one after the other. The first one is that of every older paper, too: the registry is kept by it since 2016.
pub const ITEM_LISTS: [ItemList; 2] = [
    ItemList {
        source: "Law 59/2014/QH13 Art. 9(1), as amended by Law 68/2020/QH14 Art. 37(1)",
        until: Some((2024, 6, 30)),
        items: &[
            Item::Name,
            Item::BirthDate,
            Item::Sex,
            Item::BirthRegistrationPlace,
            Item::NativePlace,
            Item::Ethnicity,
            Item::Religion,
            Item::Nationality,
            Item::MaritalStatus,
            Item::PermanentResidence,
            Item::TemporaryResidence,
            Item::TemporaryAbsence,
            Item::CurrentResidence,
            Item::BloodGroup,
            Item::Kin,
            Item::RelationToHead,
            Item::Household,
            Item::Death,
        ],
    },
    ItemList {
        source: "Law 26/2023/QH15 Art. 9",
        until: None,
        items: Item::ALL,
    },
];

impl ItemList {
    /// The list that is in force on a day.
    #[must_use]
    pub fn on(day: CalendarDate) -> &'static Self {
        let day = (day.year(), day.month(), day.day());
        let [first, newest] = &ITEM_LISTS;
        match first.until {
            Some(until) if day <= until => first,
            _ => newest,
        }
    }

    /// The items to which `after` gives a new value although this law does not list them.
    ///
    /// The CMND number is exempt, because forms asked for it before the law listed it.
    #[must_use]
    pub fn unlisted(&self, before: Option<&PersonData>, after: &PersonData) -> Vec<Item> {
        let is_new = |info: &&FieldInfo| {
            let value = after.value(info.field);
            !value.is_empty() && before.is_none_or(|before| before.value(info.field) != value)
        };
        let is_unlisted =
            |info: &&FieldInfo| info.item != Item::Cmnd && !self.items.contains(&info.item);
        let fields = FIELDS.iter().filter(is_unlisted).filter(is_new);
        fields.map(|info| info.item).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_law_lists_its_items_until_its_last_day() {
        let on = |day: &str| ItemList::on(CalendarDate::parse(day).unwrap()).items.len();
        assert_eq!(
            [on("1990-01-01"), on("2021-02-25"), on("2024-06-30")],
            [18; 3]
        );
        assert_eq!([on("2024-07-01"), on("2026-12-23")], [26; 2]);
    }
}
