//! A position in a queue. It is an index key, so it stays valid while entries come and go.

use banyan_domain::{CalendarDate, DistrictCode, Locality, ProvinceCode, WardCode};

/// Each index uses the parts that it is ordered by.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Cursor {
    pub(super) locality: Locality,
    pub(super) day: Option<CalendarDate>,
    /// A task's kind, a household's key or a command's place in its batch.
    pub(super) rank: u32,
    /// A record, a card file or a log index.
    pub(super) id: u64,
}

impl Cursor {
    pub(super) fn at(id: u64) -> Self {
        Self {
            id,
            ..Self::default()
        }
    }

    pub(super) fn text(self) -> String {
        let parts = [
            self.locality.province.map(|it| it.to_string()),
            self.locality.district.map(|it| it.to_string()),
            self.locality.ward.map(|it| it.to_string()),
            self.day.map(|it| it.to_string()),
            Some(self.rank.to_string()),
            Some(self.id.to_string()),
        ];
        parts.map(Option::unwrap_or_default).join("_")
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('_');
        let cursor = Self {
            locality: Locality {
                province: ProvinceCode::new(parts.next()?).ok(),
                district: DistrictCode::new(parts.next()?).ok(),
                ward: WardCode::new(parts.next()?).ok(),
            },
            day: CalendarDate::parse(parts.next()?).ok(),
            rank: parts.next()?.parse().ok()?,
            id: parts.next()?.parse().ok()?,
        };
        (cursor.id < u64::MAX && cursor.text() == text).then_some(cursor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_text_of_a_cursor_parses() {
        assert_eq!(Cursor::parse("____0_7"), Some(Cursor::at(7)));
        let good = ["40", "412", "16681", "2026-02-28", "4", "17"];
        assert!(Cursor::parse(&good.join("_")).is_some());
        for at in 0..good.len() {
            for bad in ["ẫ", "-1", "_", "2026-02-30", "18446744073709551615"] {
                let mut parts = good;
                parts[at] = bad;
                assert_eq!(Cursor::parse(&parts.join("_")), None, "{parts:?}");
            }
        }
    }
}
