//! Fills in the templates of `samples.txt`.

use std::collections::BTreeMap;
use std::iter::Cycle;
use std::path::{Path, PathBuf};
use std::vec::IntoIter;

use anyhow::{Context as _, Result};
use serde_json::Value;

/// The names and values of a person's fields.
pub(super) type Adult = [(&'static str, String); 5];

/// Which of a sample's two requests.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Size {
    Small,
    Large,
}

/// The variables of one registry.
pub(super) struct Values {
    folder: PathBuf,
    named: BTreeMap<String, String>,
    pools: BTreeMap<&'static str, Cycle<IntoIter<Adult>>>,
    serial: u64,
}

impl Values {
    pub(super) fn new(folder: &Path) -> Self {
        let today = time::OffsetDateTime::now_utc().date();
        let dates = [
            ("today", today.to_string()),
            ("later", (today + time::Duration::days(90)).to_string()),
            ("year", today.year().to_string()),
            ("month", u8::from(today.month()).to_string()),
        ];
        Self {
            folder: folder.to_owned(),
            named: dates.map(|(name, value)| (name.to_owned(), value)).into(),
            pools: BTreeMap::new(),
            serial: 1_000_000,
        }
    }

    pub(super) fn set(&mut self, name: &str, value: String) {
        self.named.insert(name.to_owned(), value);
    }

    pub(super) fn add_pool(&mut self, name: &'static str, adults: Vec<Adult>) {
        self.pools.insert(name, adults.into_iter().cycle());
    }

    /// Sets a variable from a JSON response for each word of the form `name=/json/pointer`.
    pub(super) fn keep(&mut self, words: &str, response: &str) -> Result<()> {
        for (name, pointer) in words.split(' ').filter_map(|it| it.split_once('=')) {
            let response: Value = serde_json::from_str(response)?;
            let value = response.pointer(pointer).filter(|it| !it.is_null());
            match value.with_context(|| format!("the response has no {pointer}"))? {
                Value::String(text) => self.set(name, text.clone()),
                other => self.set(name, other.to_string()),
            }
        }
        Ok(())
    }

    pub(super) fn expand(&mut self, template: &str, size: Size) -> Result<String> {
        let text = replace(template, ["<", ">"], |choices| {
            let (small, large) = choices
                .split_once('|')
                .context("a size needs two choices")?;
            Ok(if size == Size::Small { small } else { large }.to_owned())
        })?;
        let text = replace(&text, ["[*", "*]"], |list| {
            let (count, item) = list.split_once(' ').context("a list needs a count")?;
            let items = (0..count.parse::<u32>()?).map(|_| self.fill(item));
            Ok(format!(
                "[{}]",
                items.collect::<Result<Vec<_>>>()?.join(",")
            ))
        })?;
        self.fill(&text)
    }

    fn fill(&mut self, text: &str) -> Result<String> {
        self.serial += 1;
        for (pool, adults) in &mut self.pools {
            if text.contains(&format!("${{{pool}.")) {
                for (field, value) in adults.next().context("the population has no adult")? {
                    self.named.insert(format!("{pool}.{field}"), value);
                }
            }
        }
        replace(text, ["${", "}"], |name| self.value(name))
    }

    fn value(&self, name: &str) -> Result<String> {
        if let Some(file) = name.strip_prefix('@') {
            let content = std::fs::read(self.folder.join(file)).context(file.to_owned())?;
            return Ok(banyan_wire::json::token(&content).unwrap_or_default());
        }
        match name {
            "key" => Ok(banyan_client::new_key().to_string()),
            "serial" => Ok(self.serial.to_string()),
            _ => self
                .named
                .get(name)
                .cloned()
                .with_context(|| format!("no step has set `{name}`")),
        }
    }
}

/// Replaces each part between the two marks, and the marks themselves.
fn replace(
    text: &str,
    [open, close]: [&str; 2],
    mut with: impl FnMut(&str) -> Result<String>,
) -> Result<String> {
    let mut parts = text.split(open);
    let mut replaced = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (inside, rest) = part
            .split_once(close)
            .with_context(|| format!("`{close}` is missing"))?;
        replaced.push_str(&with(inside)?);
        replaced.push_str(rest);
    }
    Ok(replaced)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_item_of_a_list_gets_the_next_person() {
        let mut values = Values::new(Path::new(""));
        let adult = |pin: &str| ["pin", "a", "b", "c", "d"].map(|field| (field, pin.to_owned()));
        values.add_pool("ward", vec![adult("1"), adult("2")]);
        let template = "{[*<1|3> {${ward.pin}=${ward.a}}*]}";
        assert_eq!(values.expand(template, Size::Small).unwrap(), "{[{1=1}]}");
        assert_eq!(
            values.expand(template, Size::Large).unwrap(),
            "{[{2=2},{1=1},{2=2}]}"
        );
        assert!(values.expand("${unknown}", Size::Small).is_err());
    }
}
