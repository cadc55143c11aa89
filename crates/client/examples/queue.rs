//! Registers a birth at a province that may be cut off, and follows the item if it is queued.

use banyan_client::{CallError, Client, Contexts, SubmitOptions, SubmittedOrQueued, new_key};
use banyan_wire::{text, v1};

#[tokio::main]
#[expect(clippy::print_stdout, reason = "the example shows its result")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let contexts = Contexts::load("target/demo/contexts.toml".as_ref())?;
    let client = Client::connect(contexts.context("registrar@ha-noi")?)?;
    let birth = v1::RegisterBirth {
        name: Some(text::name("Mạc Văn Thu")?),
        birth_date: Some(text::date("2025-09-10")?),
        sex: v1::Sex::Male.into(),
        nationalities: vec!["VN".into()],
        birth_registration_place: Some(text::place("01")?),
        ..Default::default()
    };
    let command = v1::Command {
        office: "HT.01".into(),
        legal_basis: v1::LegalBasis::BirthRegistration.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::BirthCertificate.into(),
            number: "KS-118".into(),
            ..Default::default()
        }),
        kind: Some(v1::command::Kind::RegisterBirth(birth.into())),
    };

    let (key, options) = (new_key(), SubmitOptions::default());
    let result = match client.submit_or_queue(key, command.clone(), &options).await {
        Err(CallError::OutcomeUnknown { .. }) => {
            client.resubmit_or_queue(key, command, &options).await?
        }
        result => result?,
    };
    if let SubmittedOrQueued::Submitted(submitted) = &result {
        match (submitted.accepted(), submitted.rejected()) {
            (Some(accepted), _) => println!("PIN {}", accepted.pin),
            (_, rejected) => println!("rejected: {:?}", rejected.map(|it| &it.code)),
        }
    } else if let SubmittedOrQueued::Queued { item, .. } = result {
        // The birth is not registered yet, and only this node knows the item.
        let request = v1::GetOutboxItemRequest {
            tracking: item.tracking,
            ..Default::default()
        };
        let node = Some(client.outbox_node());
        let read = client.get_outbox_item(node, request).await?;
        let item = read.answer.item.ok_or("not found")?;
        println!("{}: {:?}", item.tracking, item.state());
    }
    Ok(())
}
