//! Access to the fixtures that released binaries wrote.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

/// Every release whose data must still open.
pub(crate) const RELEASES: &[Release] = &[Release("format-11")];

/// A fixture, named by its directory.
#[derive(Debug)]
pub(crate) struct Release(&'static str);

impl Release {
    pub(crate) fn path(&self, file: &str) -> PathBuf {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../chaos-tests/compatibility");
        root.join(self.0).join(file)
    }

    /// The JSON documents in a file; there is at least one.
    pub(crate) fn documents(&self, file: &str) -> Vec<Value> {
        let text = std::fs::read_to_string(self.path(file)).expect("the fixture is readable");
        let documents = parse_documents(&text);
        assert!(!documents.is_empty(), "{self:?}: {file} is empty");
        documents
    }

    /// Unpacks the data directory to `parent/data` and returns that path.
    pub(crate) fn unpack(&self, parent: &Path) -> PathBuf {
        let status = Command::new("tar")
            .arg("-xzf")
            .arg(self.path("data.tar.gz"))
            .current_dir(parent)
            .status();
        assert!(status.expect("tar runs").success());
        parent.join("data")
    }
}

pub(crate) fn parse_documents(text: &str) -> Vec<Value> {
    let stream = serde_json::Deserializer::from_str(text).into_iter();
    stream.map(|document| document.expect(text)).collect()
}
