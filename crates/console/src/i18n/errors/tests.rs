//! Every error that a page can meet has a translation, whatever its English message says.

#[path = "../../../../../chaos-tests/compatibility/pin.rs"]
mod pin;

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::path::Path;

use banyan_domain::law::policy::Denial;
use banyan_domain::registers::attachments;
use banyan_domain::residence::moves;
use banyan_domain::sharing::directory;
use banyan_domain::values::reasons;
use banyan_domain::{FIELDS, MergeObstacle, Rejection, Text, UnitProblem, VoidRule, cards, law};
use banyan_wire::errors::{Kind, rejected_to_wire};

use super::*;
use crate::i18n::tests::sources;

fn source_of(name: &str) -> String {
    sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name))
}

fn family(name: &str, all: &[impl Debug]) -> Vec<String> {
    all.iter().map(|it| Cause::of(name, it).reason).collect()
}

/// The reasons of an enum that has no list of its variants.
fn declared(source: &str, name: &str, family: &str) -> Vec<String> {
    let body = source.split_once(&format!(" enum {name} {{")).unwrap().1;
    let lines = body.lines().take_while(|it| *it != "}").map(str::trim);
    let variants = lines.filter(|it| it.starts_with(char::is_uppercase));
    variants
        .map(|it| Cause::of(family, &format_args!("{}", it.trim_end_matches(','))).reason)
        .collect()
}

/// The reason codes of rules, denials and faults, and those that the service names.
fn reason_codes() -> Vec<String> {
    let domain = source_of("domain/src");
    let service = ["service/src", "outbox/src", "wire/src/record"]
        .map(source_of)
        .concat()
        + include_str!("../../../../wire/src/lists.rs");
    let mut all = [
        family("rule", law::Rule::ALL),
        family("merge", MergeObstacle::ALL),
        family("void", VoidRule::ALL),
        family("revert", banyan_domain::RevertRule::ALL),
        family("unit", UnitProblem::ALL),
        family("card", cards::CardRule::ALL),
        family("directory", directory::DirectoryRule::ALL),
        family("move", moves::MoveRule::ALL),
        family(
            "application",
            banyan_domain::applications::ApplicationRule::ALL,
        ),
        family("attachment", attachments::AttachmentRule::ALL),
        declared(&domain, "Denial", "denial"),
        declared(&domain, "RowDoubt", "row"),
        declared(&domain, "Contradiction", "contradiction"),
        declared(&domain, "PlaceProblem", "no_pin"),
        declared(&source_of("fingerprint/src"), "Refusal", "print"),
        declared(
            &source_of("service/src/sharing/consent"),
            "Refusal",
            "consent",
        ),
    ]
    .concat();
    let faults = reasons::ALL.iter().chain(banyan_import::reasons::ALL);
    all.extend(faults.map(|reason| reason.code().unwrap()));
    for call in [".because(", "Cause::new("] {
        let literals = service
            .split(call)
            .filter_map(|it| it.trim_start().strip_prefix('"'));
        all.extend(literals.filter_map(|it| Some(it.split_once('"')?.0.to_owned())));
    }
    assert!(all.iter().any(|it| it == "denial.own_affair"));
    all
}

#[test]
fn every_rejection_rule_denial_and_fault_is_translated() {
    let all = reason_codes();
    let rejections = Code::ALL.iter().filter(|it| it.kind() == Kind::Rejection);
    let keys = all
        .iter()
        .map(|it| format!("cause.{it}"))
        .chain(rejections.map(|it| it.name().to_owned()));
    let missing = Vec::from_iter(keys.filter(|key| Language::Vietnamese.find(key).is_none()));
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn no_refusal_is_empty_or_shows_internals_in_either_language() {
    const INTERNALS: [&str; 6] = ["_", "barrier", "position", "same key", "os error", "docs/"];
    let causes = reason_codes().into_iter().map(|it| format!("cause.{it}"));
    let names = Code::ALL.iter().map(|code| code.name().to_owned());
    let keys = causes.chain(names.filter(|name| Language::English.find(name).is_some()));
    let mut bad = Vec::new();
    for key in keys {
        for language in [Language::English, Language::Vietnamese] {
            // Clerks see this heading in an exported list.
            let text = language
                .find(&key)
                .unwrap_or_default()
                .replace("(record_version)", "");
            // An underscore on its own is an allowed sign, not part of a name.
            let text = text.replace(" _", "").to_lowercase();
            if !text.contains(char::is_alphabetic)
                || INTERNALS.iter().any(|word| text.contains(*word))
            {
                bad.push(format!("{key}: {text}"));
            }
        }
        let refusal = key.strip_prefix("cause.").unwrap_or(&key);
        // These appear at the field or cell to correct, or only add to another sentence.
        let needs_none = ["fault.", "import.", "sign_in.", "entry."]
            .iter()
            .any(|family| refusal.starts_with(*family));
        let shown = Language::English.with_step(Language::English.t(&key), refusal);
        if !needs_none && !names_a_step(&shown) {
            bad.push(format!(
                "{key} names no step; add one, or see next_steps.rs"
            ));
        }
    }
    for part in parts_of_fault_paths() {
        if Language::English.part_label(&part).is_none() {
            bad.push(format!("{part} has no label in fault_fields.txt"));
        }
    }
    assert!(bad.is_empty(), "{bad:#?}");
}

/// Whether a clause begins with an instruction.
fn names_a_step(text: &str) -> bool {
    const VERBS: &str = "add apply appoint ask attach capture check choose compare complete confirm \
        contact continue correct decide end enter give go have keep leave look \
        narrow notify open part print produce record refuse register release reload \
        remove return save scan send separate sign spoil start take tell try undo \
        upgrade upload use wait withdraw";
    let text = text.to_lowercase();
    text.split(['.', ';', ':', ',']).any(|clause| {
        let mut words = clause.split_whitespace();
        let first = words.find(|it| !["first", "otherwise", "and", "or", "then"].contains(it));
        VERBS.split(' ').any(|verb| first == Some(verb))
    })
}

/// The parts of the paths that the parsers of commands and the comparison of rows can name.
fn parts_of_fault_paths() -> BTreeSet<String> {
    // No page shows the faults of stored records.
    let wire = source_of("wire/src")
        .replace(&source_of("wire/src/record"), "")
        .replace(include_str!("../../../../wire/src/record.rs"), "");
    let source = String::from_iter((wire + &source_of("domain/src")).split_whitespace());
    let calls = ["Fault::new(", ".at(", "at_path("]
        .into_iter()
        .flat_map(|call| source.split(call).skip(1));
    let gathered = source
        .split("gather.")
        .skip(1)
        .filter_map(|it| Some(it.split_once('(')?.1));
    let paths = calls
        .chain(gathered)
        .filter_map(|it| Some(it.strip_prefix('"')?.split_once('"')?.0));
    let parts = paths
        .chain(FIELDS.iter().map(|it| it.name))
        .flat_map(|path| path.split('.'));
    let parts = BTreeSet::from_iter(
        parts
            .filter(|it| !["", "data"].contains(it))
            .map(str::to_owned),
    );
    assert!(parts.contains("guests"));
    parts
}

#[test]
fn a_step_follows_its_refusal_and_a_path_is_never_shown() {
    let english = Language::English;
    for refusal in next_steps::STEPS.iter().flat_map(|(_, all)| all.split(' ')) {
        let text = english
            .find(refusal)
            .or_else(|| english.find(&format!("cause.{refusal}")));
        assert!(text.is_some(), "{refusal} is no refusal");
        assert!(!text.is_some_and(names_a_step), "{refusal} has two steps");
    }
    let detail = ErrorDetail::new(Code::LinkRefused, "").because("rule.one_spouse", &[]);
    let step = english.t("next_step.records");
    assert!(english.error_text(&detail).ends_with(step));
    assert!(
        english
            .explain(&detail, detail.causes.first())
            .ends_with(step)
    );
    assert!(english.explain(&detail, None).ends_with(step));
    assert_eq!(
        english.field_label("guests[1].passport"),
        "Guests – Passport"
    );
    assert_eq!(
        english.fields(&["of_a_newer_release".to_owned()]),
        "Another item"
    );
}

/// Most reason codes are made from the names of variants, so a rename would change the API.
mod compatibility {
    use super::*;

    #[test]
    fn reason_codes_only_grow() {
        let rejections = Code::ALL.iter().filter(|it| it.kind() == Kind::Rejection);
        let own = rejections.map(|code| code.name().to_lowercase());
        pin::assert_only_grows(
            "reasons.txt",
            &reason_codes().into_iter().chain(own).collect(),
        );
    }
}

#[test]
fn faults_of_commands_come_from_the_table_of_reasons() {
    let folders = ["domain/src", "wire/src/command"];
    let source = folders.map(source_of).concat();
    let calls = ["Fault::new(", "gather.add("]
        .into_iter()
        .flat_map(|call| source.split(call).skip(1));
    let literals = calls.flat_map(|it| it.split(')').next().unwrap().split('"').skip(1).step_by(2));
    let sentences = Vec::from_iter(literals.filter(|it| it.trim().contains(' ')));
    assert!(sentences.is_empty(), "{sentences:#?}");
}

#[test]
fn the_cause_decides_and_the_message_is_never_shown() {
    let text = |mut detail: ErrorDetail| {
        detail.message = Denial::OutsideArea.reason().to_owned();
        Language::Vietnamese.error_text(&detail)
    };
    let denial = Denial::NumberUnconfirmed;
    let expected = Language::Vietnamese.t("cause.denial.number_unconfirmed");
    assert_eq!(text(ErrorDetail::denied(denial)), expected);
    assert_eq!(
        text(ErrorDetail::rejected(rejected_to_wire(
            &Rejection::NotAllowed { denial }
        ))),
        expected
    );
    let fault = Text::<3>::new("Vinh").unwrap_err().at("name");
    assert_eq!(
        text(ErrorDetail::invalid_fields(&[fault])),
        "Đã nhập 4 ký tự, tối đa là 3 ký tự."
    );
    for code in Code::ALL {
        let shown = text(ErrorDetail::new(*code, "").because("of_a_newer_release", &[]));
        assert!(
            !shown.contains("actor") && !shown.contains(['_', '⟦']),
            "{code}"
        );
    }
}

#[test]
fn nested_messages_of_a_list_are_translated_throughout() {
    use banyan_import::reasons::{IN_FILE, IN_SHEET, NO_HEADER};
    let reason = IN_FILE.with_reason(IN_SHEET.with(&[&2]).with_reason(NO_HEADER));
    let text = Language::Vietnamese.reason_text(&reason);
    assert!(text.contains("Trang tính 2: Dòng đầu là dữ liệu"), "{text}");
    let sex = reasons::ONE_OF.with(&[&"male, female, unknown"]);
    assert!(Language::Vietnamese.reason_text(&sex).contains("nam, nữ"));
}
