//! A program written for release 0.2.0. Frozen: do not edit.

use banyan_card::scan::{self, ScanError};
use banyan_client::{Context, ContextParts, Submission, new_key};
use banyan_domain::{
    Accepted, Actor, ApplyContext, Envelope, MemoryView, NodeId, Pin, Position, Principal,
    Rejection, Role, Sex, apply,
};
use banyan_import::forms::{Format, Reader};
use banyan_topology::{NodeRole, Parsed, Topology};
use banyan_wire::command::{command_from_wire, fingerprint};
use banyan_wire::v1;

const FORMS: &str = "\
form_number,office,issued,pin,family_name,given_name,birth_date,sex,birth_registration_province
F-1,UBND-40,2025-01-15,040085910009,Nguyễn,An,1985-03-02,male,40
";

const TOPOLOGY: &str = r#"
[cluster]
name = "caller"
survival_goal = "none"

[timing]
heartbeat_ms = 100
election_min_ms = 500
election_max_ms = 1000

[ports]
peer = 7400
client = 7500
http = 7600
health = 7700

[[sites]]
name = "central"
title = "Hà Nội"
role = "central"
province = "01"
address = "127.0.0.1"

[[nodes]]
id = 1
name = "central-1"
site = "central"
role = "voter"
"#;

fn submit(registry: &mut MemoryView, command: v1::Command) -> Result<Accepted, Rejection> {
    let Submission { key, command } = Submission {
        key: new_key(),
        command,
    };
    let (head, parsed) = command_from_wire(&command).unwrap();
    let envelope = Envelope {
        actor: Actor {
            principal: Principal::new("caller").unwrap(),
            role: Role::Centre,
            admitted_by: NodeId(1),
        },
        key,
        fingerprint: fingerprint(&command),
        salt: 7,
        head,
        command: parsed,
    };
    let context = ApplyContext {
        position: Position { term: 1, index: 1 },
        ordinal: 0,
        time: key.made(),
    };
    let transition = apply(registry, &context, &envelope).unwrap();
    registry.absorb(transition.mutations);
    transition.outcome.result
}

#[test]
fn an_imported_form_registers_one_person() {
    let mut rows = Reader::open(FORMS.as_bytes(), Format::Csv).unwrap();
    let command: v1::Command = rows.next().unwrap().unwrap().content.unwrap();
    let mut registry = MemoryView::new();
    let first = submit(&mut registry, command.clone());
    assert!(matches!(first, Ok(Accepted::Version(_))), "{first:?}");
    let second = submit(&mut registry, command);
    assert_eq!(second, Err(Rejection::FormAlreadyRegistered));
    let years: Vec<u16> = registry
        .versions()
        .map(|version| version.data.birth_date.year())
        .collect();
    assert_eq!(years, [1985]);
}

#[test]
fn a_message_built_from_its_default_is_validated() {
    let command = v1::Command {
        office: "UBND-40".to_owned(),
        legal_basis: v1::LegalBasis::Unspecified.into(),
        kind: Some(v1::command::Kind::AllotPin(Box::new(v1::AllotPin {
            person_id: 1,
            ..Default::default()
        }))),
        ..Default::default()
    };
    let faults = command_from_wire(&command).unwrap_err();
    let named = |field: &str| faults.iter().any(|fault| fault.field.ends_with(field));
    assert!(named("legal_basis") && !named("office"), "{faults:?}");
}

#[test]
fn a_scanned_card_gives_a_number_that_can_be_explained() {
    let card = scan::parse("040085910009||Nguyễn An|02031985|Nam|Nghệ An|15012025").unwrap();
    let number = Pin::parse(&card.pin).unwrap().explain();
    assert_eq!((number.birth_year, number.sex), (1985, Sex::Male));
    assert_eq!(scan::parse("no card"), Err(ScanError::Format));
}

#[test]
fn a_topology_lists_its_nodes() {
    let Parsed { topology, .. } = Topology::parse(TOPOLOGY).unwrap();
    let node = topology.node("central-1").unwrap();
    assert_eq!(node.role(), NodeRole::Voter);
    assert_eq!(topology.voters().count(), 1);
}

#[test]
fn a_context_without_credentials_names_what_is_missing() {
    let parts = ContextParts {
        name: "caller".to_owned(),
        cluster: None,
        certificate_pem: Vec::new(),
        key_pem: Vec::new(),
        authority_pem: Vec::new(),
        endpoints: vec![("central-1".to_owned(), "https://127.0.0.1:7500".to_owned())],
        home: None,
    };
    let faults = Context::new(parts).unwrap_err();
    let keys: Vec<&str> = faults.iter().map(|fault| fault.key.as_str()).collect();
    assert_eq!(keys, ["cert", "key", "ca"]);
}
