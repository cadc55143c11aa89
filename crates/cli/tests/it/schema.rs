//! Compares JSON output with what `banyan schema` prints.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use serde_json::{Value, json};

/// Large shared types whose fields the released OpenAPI documents already pin.
const PINNED_BY_OPENAPI: [&str; 5] = ["AsOf", "Data", "Person", "Place", "Provenance"];

pub(crate) struct Schema {
    document: Value,
    /// Accept output that lacks required fields, as that of an earlier release may.
    pub(crate) allow_missing: bool,
}

impl Schema {
    pub(crate) fn of(command: &str) -> Self {
        static KNOWN: Mutex<BTreeMap<String, Value>> = Mutex::new(BTreeMap::new());
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        let document = known.entry(command.to_owned()).or_insert_with(|| {
            let printed = crate::banyan(Path::new("."), &["schema", "--", command], "");
            assert!(
                printed.status.success(),
                "add `{command}` to shell/schema.rs"
            );
            crate::json(&printed)
        });
        Self {
            document: document.clone(),
            allow_missing: false,
        }
    }

    /// The fields of `output`, at any depth, that are unknown, missing or of another type.
    pub(crate) fn faults(&self, output: &Value) -> Vec<String> {
        self.check(&self.document, output, "")
    }

    /// Every field, as in `digest: .nodes[].state`, under the first command that has this schema.
    pub(crate) fn fields(&self) -> BTreeSet<String> {
        let title = self.document["title"].as_str().unwrap();
        let command = title.split(',').next().unwrap();
        self.paths(&self.document, &format!("{command}: "))
    }

    fn paths(&self, schema: &Value, path: &str) -> BTreeSet<String> {
        let mut paths = BTreeSet::new();
        for form in self.forms(schema) {
            if PINNED_BY_OPENAPI
                .iter()
                .any(|name| self.document["$defs"][*name] == form)
            {
                continue;
            }
            for (name, field) in members(&form["properties"]) {
                let path = format!("{path}.{name}");
                paths.extend(self.paths(field, &path));
                paths.insert(path);
            }
            if let Some(item) = form.get("items") {
                paths.extend(self.paths(item, &format!("{path}[]")));
            }
        }
        paths
    }

    /// Resolves references, and returns each alternative with the fields that all of them share.
    fn forms(&self, schema: &Value) -> Vec<Value> {
        if let Some(reference) = schema["$ref"].as_str() {
            return self.forms(self.document.pointer(&reference[1..]).unwrap());
        }
        let Some(choices) = schema.get("anyOf").or(schema.get("oneOf")) else {
            return vec![schema.clone()];
        };
        let mut forms = Vec::from_iter(items(choices).flat_map(|it| self.forms(it)));
        for form in &mut forms {
            for (name, field) in members(&schema["properties"]) {
                form["properties"][name] = field.clone();
            }
            if let Some(shared) = schema.get("required") {
                let required =
                    Value::from_iter(items(shared).chain(items(&form["required"])).cloned());
                form["required"] = required;
            }
        }
        forms
    }

    /// Returns the faults of the alternative that fits best.
    fn check(&self, schema: &Value, value: &Value, path: &str) -> Vec<String> {
        self.forms(schema)
            .into_iter()
            .filter(|form| has_type(value, &form["type"]))
            .map(|form| self.check_contents(&form, value, path))
            .min_by_key(Vec::len)
            .unwrap_or_else(|| vec![format!("{path} has another type")])
    }

    fn check_contents(&self, form: &Value, value: &Value, path: &str) -> Vec<String> {
        let mut faults = Vec::new();
        for name in items(&form["required"]).filter_map(Value::as_str) {
            if !self.allow_missing && value.get(name).is_none() {
                faults.push(format!("{path}.{name} is missing"));
            }
        }
        for (name, member) in members(value) {
            let field = match form.get("properties") {
                Some(fields) => fields.get(name),
                None => Some(&form["additionalProperties"]),
            };
            match field {
                Some(field) => faults.extend(self.check(field, member, &format!("{path}.{name}"))),
                None => faults.push(format!("{path}.{name} is unknown")),
            }
        }
        for item in items(value) {
            faults.extend(self.check(&form["items"], item, &format!("{path}[]")));
        }
        faults
    }
}

fn has_type(value: &Value, types: &Value) -> bool {
    match types.as_str() {
        Some("null") => value.is_null(),
        Some("boolean") => value.is_boolean(),
        Some("integer" | "number") => value.is_number(),
        Some("string") => value.is_string(),
        Some("array") => value.is_array(),
        Some(_) => value.is_object(),
        None => types.is_null() || items(types).any(|it| has_type(value, it)),
    }
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

#[test]
fn output_that_drifts_from_its_schema_is_found() {
    let output = json!({ "error": { "exit": "2", "faults": [{ "field": "", "rule": "" }] } });
    assert_eq!(
        Schema::of("error").faults(&output),
        [
            ".error.message is missing",
            ".error.exit has another type",
            ".error.faults[].message is missing",
            ".error.faults[].rule is unknown",
        ]
    );
}

#[test]
fn an_incomplete_or_unknown_command_has_no_schema() {
    for command in ["person", "person got", ""] {
        let printed = crate::banyan(Path::new("."), &["schema", command], "");
        assert_eq!(crate::code(&printed), 4, "{command}");
    }
}
