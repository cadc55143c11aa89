//! The index of domiciles and the counts of residents against the domain's reference model.

use banyan_domain::statistics::Census;
use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, MemoryView, View as _};
use banyan_storage::ReadView;

/// Who lives where, found in one piece and with a stop after each person, and how many they are.
pub(crate) fn compare(view: &ReadView, model: &MemoryView) {
    let expected: Vec<_> = model.domiciles().copied().collect();
    let counted: Vec<_> = expected
        .chunk_by(|one, next| one.0.locality == next.0.locality)
        .map(|residents| {
            (
                residents[0].0.locality,
                u32::try_from(residents.len()).unwrap(),
            )
        })
        .collect();
    let mut counts = view.resident_counts(&Area::country()).unwrap();
    counts.retain(|(_, residents)| *residents > 0);
    assert_eq!(counts, counted);
    let list = view.units().unwrap().on(CalendarDate::in_viet_nam(
        view.counters().unwrap().last_time,
    ));
    for code in counted
        .iter()
        .flat_map(|it| Vec::from_iter(list.of(&it.0.place())))
    {
        let mut found = view.resident_counts(&Area::new(list, Some(code))).unwrap();
        found.retain(|(_, residents)| *residents > 0);
        let inside = counted.iter().filter(|it| it.0.lies_in(list, code));
        assert!(found.iter().eq(inside), "{code}");
    }

    let places: Vec<_> = counted.iter().map(|(locality, _)| *locality).collect();
    let mut after = None;
    let mut found = Vec::new();
    loop {
        let before = found.len();
        view.visit_residents(&places, None, after.as_ref(), |place, newest| {
            let census = Census::of(view.features().unwrap(), newest.person);
            assert_eq!(Some(place.0), census.domicile(&newest));
            found.push(*place);
            false
        })
        .unwrap();
        if found.len() == before {
            break;
        }
        after = found.last().copied();
    }
    assert_eq!(found, expected);
    for (domicile, _) in &expected {
        let mut household = Vec::new();
        let key = Some(domicile.household);
        view.visit_residents(&places, key, None, |place, _| {
            household.push(*place);
            true
        })
        .unwrap();
        let mut of_this = expected.clone();
        of_this.retain(|(other, _)| other.household == domicile.household);
        assert_eq!(household, of_this);
    }
}
