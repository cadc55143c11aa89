//! Access to the fixtures that released binaries wrote.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

/// Every release whose data must still open, oldest first.
pub(crate) const RELEASES: &[Release] = &[
    Release("format-11"),
    Release("format-12"),
    Release("format-13"),
    Release("format-14"),
];

/// A fixture, named by its directory.
#[derive(Debug)]
pub(crate) struct Release(pub(crate) &'static str);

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

    /// Unpacks all archives into `parent`, and returns the path of the node's data directory.
    pub(crate) fn unpack(&self, parent: &Path) -> PathBuf {
        for entry in std::fs::read_dir(self.path("")).expect("the fixture is readable") {
            let path = entry.expect("the fixture is readable").path();
            if path.extension().is_some_and(|it| it == "gz") {
                let mut tar = Command::new("tar");
                let status = tar.arg("-xzf").arg(path).current_dir(parent).status();
                assert!(status.expect("tar runs").success());
            }
        }
        parent.join("data")
    }
}

pub(crate) fn parse_documents(text: &str) -> Vec<Value> {
    let stream = serde_json::Deserializer::from_str(text).into_iter();
    stream.map(|document| document.expect(text)).collect()
}
