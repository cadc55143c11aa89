//! Reforms of administrative units, possible ones and others.

use banyan_domain::{
    AreaCode, CalendarDate, Command, CountryChange, CountryCode, CountryNumber, DocumentKind,
    Envelope, LegalBasis, Reform, Timestamp, UnitChange, UnitName, Units, View,
};
use rand::RngExt;

use super::{PROVINCES, WARDS, Workload};

impl Workload {
    /// From today or from next week on: a province that goes into another one, a ward that moves to another district, one that gives a part to a new one, or a district
    /// that ends.
    pub(super) fn reform(&mut self) -> Envelope {
        let code = |code: &str| AreaCode::parse(code).unwrap();
        let days = self.rng.random_range(0..2) * 7;
        let today = CalendarDate::in_viet_nam(Timestamp(self.time)).days_later(days);
        let newest = self.model.units().unwrap().reforms().last().copied();
        let since = today.max(newest.unwrap_or(Units::FIRST_DAY.next()));
        let ward = code(WARDS[self.rng.random_range(0..WARDS.len())]);
        let province = code(PROVINCES[self.rng.random_range(0..PROVINCES.len())]);
        let new = code(&format!("{}", self.rng.random_range(40_000..40_100)));
        let (unit, above, heir_of, part_of) = match self.rng.random_range(0..4) {
            0 => (province, None, vec![province, code("74")], vec![]),
            1 => (ward, Some(code("412")), vec![ward], vec![]),
            2 => (new, Some(code("412")), vec![], vec![ward]),
            _ => (province, None, vec![province], vec![]),
        };
        let change = UnitChange {
            unit,
            name: UnitName::new("Vùng mới").ok(),
            above,
            heir_of,
            part_of,
        };
        let ended = self.rng.random_bool(0.2).then(|| code("001"));
        let countries = self.rng.random_bool(0.3).then(|| CountryChange {
            country: CountryCode::new("LA").unwrap(),
            number: CountryNumber::parse("101").unwrap(),
        });
        let reform = Reform {
            since,
            units: vec![change],
            ended: ended.into_iter().collect(),
            countries: countries.into_iter().collect(),
        };
        self.seal(
            LegalBasis::LocalGovernment,
            DocumentKind::AuthorityDecision,
            Command::ReformUnits(Box::new(reform)),
        )
    }
}
