//! Embeds the error pages, so that `banyan explain` works without a checkout.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::path::Path;

const PAGES: &str = "../../docs/errors";

#[expect(
    clippy::disallowed_methods,
    reason = "cargo passes OUT_DIR in the environment"
)]
fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={PAGES}");
    let mut pages = BTreeMap::new();
    for entry in fs::read_dir(PAGES)? {
        let entry = entry?;
        if let Some(code) = entry.file_name().to_string_lossy().strip_suffix(".md") {
            pages.insert(code.to_owned(), fs::read_to_string(entry.path())?);
        }
    }
    let out = Path::new(&std::env::var("OUT_DIR")?).join("error_pages.rs");
    Ok(fs::write(out, format!("&{:?}", Vec::from_iter(pages)))?)
}
