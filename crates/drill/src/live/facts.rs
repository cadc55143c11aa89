//! What a record says, as the country that lives keeps it for itself and as the registry tells it.

use banyan_wire::v1;

/// Ties between two records of one person. The model has one record for each person.
const OF_RECORDS: [v1::Tie; 2] = [v1::Tie::MayBeSame, v1::Tie::ClosedRecord];

/// The part of a record that events change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Facts {
    pub(super) pin: String,
    pub(super) version: u32,
    pub(super) sex: i32,
    pub(super) blood_group: i32,
    pub(super) marital_status: i32,
    pub(super) life_status: i32,
    /// Ward and address of the permanent residence; both empty without one.
    pub(super) lives: (String, String),
    /// Province of a temporary residence.
    pub(super) stays: Option<String>,
    /// Where to and why somebody has declared to be away.
    pub(super) away: Option<(String, i32)>,
    /// In the order in which they were recorded.
    pub(super) ties: Vec<Bond>,
}

/// A link to another person, by the key of that one's record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Bond {
    pub(super) tie: v1::Tie,
    pub(super) record: u64,
    pub(super) ended: v1::LinkEnding,
}

impl Facts {
    pub(super) fn of(version: &v1::PersonVersion) -> Facts {
        let data = version.data.clone().unwrap_or_default();
        let home = data.permanent_residence.unwrap_or_default();
        let province = |stay: &v1::TemporaryStay| {
            let place = stay.place.as_ref();
            place.map_or_else(String::new, |place| place.province.clone())
        };
        Facts {
            pin: version.pin.clone(),
            version: version.version,
            sex: data.sex,
            blood_group: data.blood_group,
            marital_status: data.marital_status,
            life_status: version.life_status,
            lives: (home.ward, home.detail),
            stays: data.temporary_residence.as_ref().map(province),
            away: data
                .temporary_absence
                .as_ref()
                .map(|absence| (province(absence), absence.absence)),
            ties: version
                .links
                .iter()
                .filter(|link| !OF_RECORDS.contains(&link.tie()))
                .map(Bond::of)
                .collect(),
        }
    }

    /// The items in which two accounts of the same person differ. Names only: what they say stays out of every report.
    pub(super) fn differ(&self, other: &Facts) -> Vec<&'static str> {
        let items = [
            ("number", self.pin != other.pin),
            ("version", self.version != other.version),
            ("sex", self.sex != other.sex),
            ("blood group", self.blood_group != other.blood_group),
            (
                "marital status",
                self.marital_status != other.marital_status,
            ),
            ("life status", self.life_status != other.life_status),
            ("permanent residence", self.lives != other.lives),
            ("temporary residence", self.stays != other.stays),
            ("absence", self.away != other.away),
            ("links", self.ties != other.ties),
        ];
        let differ = items.into_iter().filter(|(_, differ)| *differ);
        differ.map(|(item, _)| item).collect()
    }
}

impl Bond {
    fn of(link: &v1::Link) -> Bond {
        let ended = link.ended.as_ref();
        Bond {
            tie: link.tie(),
            record: link.person_id,
            ended: ended.map_or(v1::LinkEnding::Unspecified, v1::LinkEnd::how),
        }
    }

    pub(super) fn holds(&self) -> bool {
        self.ended == v1::LinkEnding::Unspecified
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_item_that_differs_is_told() {
        let bond = Bond {
            tie: v1::Tie::Spouse,
            record: 7,
            ended: v1::LinkEnding::Unspecified,
        };
        let known = Facts {
            ties: vec![bond.clone()],
            ..Facts::default()
        };
        type Change = fn(&mut Facts);
        let differs: [(&str, Change); 10] = [
            ("number", |facts| facts.pin.push('1')),
            ("version", |facts| facts.version += 1),
            ("sex", |facts| facts.sex += 1),
            ("blood group", |facts| facts.blood_group += 1),
            ("marital status", |facts| facts.marital_status += 1),
            ("life status", |facts| facts.life_status += 1),
            ("permanent residence", |facts| facts.lives.1.push('1')),
            ("temporary residence", |facts| {
                facts.stays = Some(String::new());
            }),
            ("absence", |facts| facts.away = Some((String::new(), 4))),
            ("links", |facts| {
                facts.ties[0].ended = v1::LinkEnding::Divorce;
            }),
        ];
        assert!(known.differ(&known.clone()).is_empty());
        for (item, change) in differs {
            let mut told = known.clone();
            change(&mut told);
            assert_eq!(known.differ(&told), [item]);
        }
    }
}
