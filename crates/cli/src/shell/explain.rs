//! `banyan explain`: prints the page of an error code.

use banyan_import::values::{CodeList, ETHNICITIES, RELIGIONS};
use banyan_wire::errors::Code;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};

/// Pairs of a code and its page, written by `build.rs`.
const PAGES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/error_pages.rs"));

#[derive(Debug, Args)]
pub(crate) struct Explain {
    /// A code or its name, such as BNY-0303, 303 or NOT_LEADER; `ethnicity` and `religion` list
    /// those codes [default: list all error codes]
    #[arg(value_name = "CODE")]
    code: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Codes<T> {
    codes: Vec<T>,
}

/// An error code.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Summary {
    code: &'static str,
    name: &'static str,
    title: &'static str,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Page {
    #[serde(flatten)]
    summary: Summary,
    text: &'static str,
}

/// An ethnicity or a religion.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Entry {
    code: String,
    name: &'static str,
}

pub(crate) fn run(global: &Global, explain: &Explain) -> Result<Exit, Failure> {
    let Some(typed) = &explain.code else {
        let codes: Vec<Summary> = Code::ALL.iter().copied().map(summary).collect();
        global.output().answer(&Codes { codes }, || {
            let mut table = table(["code", "name", "meaning"]);
            for code in Code::ALL {
                table.add_row([code.label(), code.name(), code.row().title]);
            }
            text_of(&table)
        });
        return Ok(Exit::Done);
    };
    match typed.as_str() {
        "ethnicity" => return Ok(list(global, &ETHNICITIES)),
        "religion" => return Ok(list(global, &RELIGIONS)),
        _ => {}
    }
    let (code, page) = find(typed).ok_or_else(|| {
        Failure::new(
            Exit::NotFound,
            "no such error code; codes look like BNY-0303",
        )
        .with_next("banyan explain")
    })?;
    let shape = Page {
        summary: summary(code),
        text: page,
    };
    global.output().answer(&shape, || page.to_owned());
    Ok(Exit::Done)
}

fn list(global: &Global, list: &CodeList) -> Exit {
    let (mut codes, mut table) = (Vec::new(), table(["code", "name"]));
    for (code, name) in list.entries() {
        table.add_row([code.as_str(), name]);
        codes.push(Entry { code, name });
    }
    global.output().answer(&Codes { codes }, || text_of(&table));
    Exit::Done
}

fn summary(code: Code) -> Summary {
    Summary {
        code: code.label(),
        name: code.name(),
        title: code.row().title,
    }
}

fn find(typed: &str) -> Option<(Code, &'static str)> {
    let typed = typed.trim().to_ascii_uppercase();
    let number = typed.strip_prefix("BNY-").unwrap_or(&typed).parse().ok();
    let code = Code::ALL
        .iter()
        .find(|code| code.name() == typed || Some(code.row().number) == number)?;
    let (_, page) = PAGES.iter().find(|(label, _)| *label == code.label())?;
    Some((*code, page))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_page_is_found_by_code_number_and_name() {
        for code in Code::ALL {
            let (number, loose) = (
                code.row().number.to_string(),
                format!(" {} ", code.label().to_lowercase()),
            );
            for typed in [code.label(), code.name(), &number, &loose] {
                let (_, page) = find(typed).unwrap();
                assert!(page.starts_with(&format!("# {} ", code.label())), "{typed}");
            }
        }
        for typed in ["", "BNY-9999", "README", "../cli"] {
            assert_eq!(find(typed), None);
        }
    }
}
