//! Correcting the number of an entry's source document.

use banyan_domain::mistakes::right_document;

use crate::reversals::enter;
use crate::story::Registry;

const AN: &str = "RegisterBirth; name: Vi Thị An; born: 2026-11-01; as: registrar 40";
const BINH: &str = "RegisterBirth; name: Lò Thị Bình; born: 2026-11-09; as: registrar 40";
const CHI: &str = "RegisterBirth; name: Hà Thị Chi; born: 2026-10-02; as: registrar 40";
const CORRECT: &str = "CorrectDocument; pin: of person 1; event: 1";

#[test]
fn a_corrected_number_frees_the_wrong_one_and_takes_the_right_one() {
    let mut registry = Registry::default();
    enter(
        &mut registry,
        &format!(
            "{AN}; document: BIRTH_CERTIFICATE 12
        {BINH}; document: BIRTH_CERTIFICATE 12 => FORM_ALREADY_REGISTERED
        {CORRECT}; document: OTHER 21; as: registrar 01 => outside the actor's area
        {CORRECT}; document: OTHER 12; as: registrar 40 => already cites
        {CORRECT}; document: COURT_DECISION 21; as: registrar 40 => DOCUMENT_INSUFFICIENT
        {CORRECT}; document: OTHER KS-21; as: registrar 40
        CorrectDocument; pin: of person 1; event: 2; document: OTHER 5 => changes nothing
        {AN}; document: BIRTH_CERTIFICATE 12 => FORM_ALREADY_REGISTERED
        {BINH}; document: BIRTH_CERTIFICATE 12
        {CHI}; document: BIRTH_CERTIFICATE KS-21 => FORM_ALREADY_REGISTERED
        {CHI}; document: BIRTH_CERTIFICATE ks-21 => FORM_ALREADY_REGISTERED
        {CORRECT}; document: BIRTH_CERTIFICATE 12 => FORM_ALREADY_REGISTERED"
        ),
    );
}

#[test]
fn a_void_and_its_reversal_use_the_corrected_number() {
    let mut registry = Registry::default();
    enter(
        &mut registry,
        &format!(
            "{AN}; document: BIRTH_CERTIFICATE 12
        {CORRECT}; document: OTHER 21
        {BINH}; document: BIRTH_CERTIFICATE 12
        RequestVoid; pin: of person 1
        VoidRecord; pin: of person 1
        RequestRevert; pin: of person 1; event: 4
        RevertEvent; pin: of person 1; event: 4; $second
        {CHI}; document: BIRTH_CERTIFICATE 21 => FORM_ALREADY_REGISTERED
        RequestVoid; pin: of person 1
        VoidRecord; pin: of person 1
        {CHI}; document: BIRTH_CERTIFICATE 21"
        ),
    );
}

#[test]
fn both_spouses_get_the_right_number_from_the_office_that_entered_it() {
    let mut registry = Registry::default();
    enter(
        &mut registry,
        "RegisterPerson; pin: $man; $form
        RegisterPerson; pin: $wife; name: Lê Thị Ất; born: 1962-03-02; lives-at: 40/412/16663
        RegisterMarriage; pin: $man; with: $wife; on: 2026-06-01; document: MARRIAGE_CERTIFICATE 3",
    );
    let sources = [1, 2].map(|person| registry.record(person).provenance);
    enter(&mut registry,
        "CorrectDocument; pin: $man; event: 2; document: OTHER 8; as: registrar 40 => the office that made
        CorrectDocument; pin: $man; event: 2; document: OTHER 8");
    for (person, source) in (1..).zip(sources) {
        let right = right_document(&registry.view, &registry.record(person), &source).unwrap();
        assert_eq!(right.number.as_str(), "8");
        assert_eq!(right.kind, source.document.kind);
    }
}
