//! Registers a birth and reads the new record.

use banyan_client::{Client, Contexts, new_key, text, v1};

#[tokio::main]
#[expect(clippy::print_stdout, reason = "the example shows its result")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let contexts = Contexts::load("target/demo/contexts.toml".as_ref())?;
    let client = Client::connect(contexts.context("registrar@nghe-an")?)?;
    let birth = v1::RegisterBirth {
        name: Some(text::name("Lò Thị Mai")?),
        birth_date: Some(text::date("2025-08-09")?),
        sex: v1::Sex::Female.into(),
        nationalities: vec!["VN".into()],
        birth_registration_place: Some(text::place("40")?),
        ..Default::default()
    };
    let command = v1::Command {
        office: "HT.40".into(),
        legal_basis: v1::LegalBasis::BirthRegistration.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::BirthCertificate.into(),
            number: "KS-117".into(),
            ..Default::default()
        }),
        kind: Some(v1::command::Kind::RegisterBirth(birth.into())),
    };

    // After `CallError::OutcomeUnknown`, submit again with the same key.
    let key = new_key();
    let submitted = client.submit(key, command).await?;
    let Some(accepted) = submitted.accepted() else {
        return Err(format!("{:?}", submitted.rejected()).into());
    };

    // A linearizable read sees the write, even on a provincial replica.
    let request = v1::GetPersonRequest {
        number: Some(v1::get_person_request::Number::Pin(accepted.pin.clone())),
        consistency: Some(v1::Consistency {
            level: Some(v1::consistency::Level::Linearizable(Default::default())),
            ..Default::default()
        }),
        ..Default::default()
    };
    let read = client.get_person(request).await?;
    let person = read.answer.person.ok_or("not found")?;
    println!("PIN {}, version {}", person.pin, person.version);
    Ok(())
}
