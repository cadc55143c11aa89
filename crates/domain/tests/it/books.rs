//! A certificate's number is entered once a year.

use banyan_domain::FeatureLevel;

use crate::reversals::enter;
use crate::story::Registry;

const KINDS: [&str; 5] = [
    "BIRTH_CERTIFICATE",
    "CIVIL_STATUS_EXTRACT",
    "COURT_DECISION",
    "AUTHORITY_DECISION",
    "OTHER",
];

#[test]
fn a_number_is_refused_in_its_own_year_whichever_level_stored_it() {
    for (kind, level) in KINDS
        .iter()
        .flat_map(|kind| (1..=4).map(move |at| (kind, at)))
    {
        let birth = format!("RegisterBirth; as: registrar 40; document: {kind}");
        let mut registry = Registry::at(FeatureLevel(level));
        let first = format!("{birth} 01a; name: Hà Văn Một; born: 2025-07-02; issued: 2025-07-02");
        let next = format!("{birth} 01a; name: Tạ Thị Hai; born: 2026-01-02; issued: 2026-01-02");
        enter(&mut registry, &first);
        if level < 4 {
            enter(&mut registry, &format!("{next} => FORM_ALREADY"));
            registry.tell(&[("given", "an upgrade")]);
        }
        let lines = format!(
            "{first} => FORM_ALREADY
            {birth} 01a; name: Lê Thị Ba; born: 2025-12-30; issued: 2025-12-31 => FORM_ALREADY
            {birth} 01 A; name: Lê Thị Ba; born: 2025-12-30; issued: 2025-12-31 => FORM_ALREADY
            {birth} 01a; name: Hà Văn Một; born: 2025-07-02; issued: 2026-07-02 => FORM_ALREADY
            {next}
            {birth} 01a; name: Lê Thị Ba; born: 2026-03-01; issued: 2026-03-02 => FORM_ALREADY
            {birth} 01a; name: Lê Thị Ba; born: 2026-03-01 => FORM_ALREADY"
        );
        enter(&mut registry, &lines);
    }
}

#[test]
fn an_undated_certificate_counts_in_the_year_of_its_entry_and_a_form_in_all() {
    enter(
        &mut Registry::default(),
        "RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Hà Thị Một
        RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Hà Thị Hai; today: 2026-12-31 => FORM_ALREADY
        RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Hà Thị Hai; today: 2027-01-01
        RegisterPerson; document: UPDATE_FORM 1; $form; issued: 2025-01-01; today: 2027-01-01
        RegisterPerson; document: UPDATE_FORM 1; born: 1990; issued: 2026-01-01; today: 2027-01-01 => FORM_ALREADY",
    );
}

#[test]
fn voiding_frees_the_number_of_its_own_year_only() {
    enter(
        &mut Registry::default(),
        "RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Hà Thị Một; born: 2025-07-02; issued: 2025-07-02
        RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Hà Thị Hai
        RequestVoid; pin: of person 2
        VoidRecord; pin: of person 2
        RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Lê Thị Ba; born: 2025-08-02; issued: 2025-08-02 => FORM_ALREADY
        RegisterBirth; document: BIRTH_CERTIFICATE 1; name: Lê Thị Ba",
    );
}
