//! The results of `scale` and `nation`. They are saved after each figure, so that a long run keeps
//! what it has measured if it fails.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};

use crate::machine::{self, Machine};
use crate::markdown::number;
use crate::peers::say;
use crate::results::write_json;

/// The figures at one registry size, by name.
pub(crate) type Size = BTreeMap<String, f64>;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Sheet {
    #[serde(skip)]
    pub(crate) path: PathBuf,
    /// The block of `capacity.md` that shows these results.
    pub(crate) block: String,
    pub(crate) command: String,
    pub(crate) build: String,
    pub(crate) machine: Machine,
    pub(crate) postgres_version: Option<String>,
    pub(crate) sizes: Vec<Size>,
}

impl Sheet {
    /// Prepares `out/BLOCK.json`.
    pub(crate) fn new(out: &Path, block: &str) -> Result<Sheet> {
        Ok(Sheet {
            path: out.join(block).with_extension("json"),
            block: block.to_owned(),
            command: machine::command(),
            build: machine::build(),
            machine: Machine::look(out)?,
            ..Sheet::default()
        })
    }

    /// Starts the figures of another size.
    pub(crate) fn begin(&mut self, persons: u64) -> Result<()> {
        self.sizes.push(Size::new());
        self.set("persons", persons as f64)
    }

    pub(crate) fn set(&mut self, name: &str, value: f64) -> Result<()> {
        say(&format!("{name:36} {}", number(Some(value))));
        let size = self.sizes.last_mut().context("no size has begun")?;
        size.insert(name.to_owned(), value);
        write_json(&self.path, self)
    }

    /// Records the ratio of two figures of the current size, if both were measured.
    pub(crate) fn ratio(&mut self, name: &str, top: &str, bottom: &str) -> Result<()> {
        let size = self.sizes.last();
        let ratio = size.and_then(|size| Some(size.get(top)? / size.get(bottom)?));
        ratio
            .filter(|it| it.is_finite())
            .map_or(Ok(()), |ratio| self.set(name, ratio))
    }
}
