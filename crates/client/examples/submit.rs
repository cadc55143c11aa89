//! Submits a command as a registrar.

use banyan_client::{Client, Contexts, new_key};
use banyan_wire::v1::Command;

#[tokio::main]
#[expect(clippy::print_stdout, reason = "the example shows its result")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let contexts = Contexts::load("contexts.toml".as_ref())?;
    let client = Client::connect(contexts.context("registrar@nghe-an")?)?;
    // Fill in the office, legal basis, document and kind.
    let command = Command::default();
    let submitted = client.submit(new_key(), command).await?;
    let (position, tries) = (submitted.outcome.position, submitted.stats.tries);
    println!("decided at {position} after {tries} tries");
    Ok(())
}
