//! Reads a table of changes to administrative units, grouped into decisions.

use std::io::{self, BufRead};

use banyan_domain::AreaCode;
use banyan_domain::values::FaultReason;
use banyan_wire::v1;

use crate::forms::{HeaderFault, OpenFault, RowFault};
use crate::reasons;
use crate::table::{Options, Table};
use crate::values::{ZEROS_LOST, is_digits, is_one_of, same_words};

/// The national merger of July 2025.
pub const JULY_2025: &[u8] = include_bytes!("../../../cluster/reforms/2025-07.csv");

const COLUMNS: [(&str, &str); 6] = [
    ("reform", "nghị quyết|quyết định"),
    ("unit", "mã đơn vị"),
    ("name", "tên|tên đơn vị"),
    ("above", "cấp trên|trực thuộc"),
    ("heir_of", "kế thừa"),
    ("part_of", "một phần của"),
];
/// Reading stops once this many faults are found.
const FAULTS_MAX: usize = 20;

/// Why a file of reforms is refused.
#[derive(Debug, thiserror::Error)]
pub enum ReadFault {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Open(#[from] OpenFault),
    #[error("the file has no data rows")]
    Empty,
    /// Each fault with its line.
    #[error("the file has invalid rows")]
    Rows(Vec<(u64, RowFault)>),
}

/// Returns the decisions in the order of their first rows, without their effective date.
///
/// # Errors
/// One invalid row refuses the whole file, because decisions depend on each other.
pub fn read(input: impl BufRead, options: &Options) -> Result<Vec<v1::ReformUnits>, ReadFault> {
    let mut table = Table::open(input, options)?;
    let positions = match table.read_header(|name| column_of(name).is_some()) {
        Err(OpenFault::Empty) => return Err(ReadFault::Empty),
        header => positions_of(&header?)?,
    };
    let mut decisions: Vec<(String, v1::ReformUnits)> = Vec::new();
    let mut faults = Vec::new();
    while faults.len() < FAULTS_MAX && table.advance()? {
        let mut refuse = |column: &str, reason: FaultReason| {
            faults.push((table.record.line, RowFault::named(column, reason)));
        };
        let Ok(cells) = table.cells().map_err(|cause| refuse("row", cause)) else {
            continue;
        };
        let cells: Vec<&str> = cells.collect();
        let cells = positions.map(|position| cells[position]);
        let [reform, unit, name, above, heir_of, part_of] = cells;
        let ends = name.trim().is_empty();
        for ((column, _), cell) in COLUMNS.into_iter().zip(cells) {
            let checked = table.check_cell(cell, column == "reform");
            if let Err(cause) = checked.and_then(|()| check(column, cell.trim(), ends)) {
                refuse(column, cause);
            }
        }
        let known = decisions
            .iter()
            .position(|(known, _)| known == reform.trim());
        let index = known.unwrap_or_else(|| {
            decisions.push((reform.trim().to_owned(), v1::ReformUnits::default()));
            decisions.len() - 1
        });
        let (decision, unit) = (&mut decisions[index].1, unit.trim().to_owned());
        if ends {
            decision.ended.push(unit);
        } else {
            decision.units.push(v1::UnitChange {
                unit,
                name: name.to_owned(),
                above: above.trim().to_owned(),
                heir_of: codes(heir_of).map(str::to_owned).collect(),
                part_of: codes(part_of).map(str::to_owned).collect(),
            });
        }
    }
    if !faults.is_empty() {
        return Err(ReadFault::Rows(faults));
    }
    if decisions.is_empty() {
        return Err(ReadFault::Empty);
    }
    Ok(decisions
        .into_iter()
        .map(|(_, decision)| decision)
        .collect())
}

fn column_of(name: &str) -> Option<&'static str> {
    let found = COLUMNS
        .iter()
        .find(|(english, others)| same_words(name, english) || is_one_of(name, others));
    found.map(|(english, _)| *english)
}

/// All six columns are required, so other columns can safely be ignored.
fn positions_of(header: &[String]) -> Result<[usize; 6], OpenFault> {
    let mut fault = HeaderFault::default();
    let positions = COLUMNS.map(|(column, _)| {
        let has_exact = header.iter().any(|name| name == column);
        let fits = |name: &str| name == column || (!has_exact && column_of(name) == Some(column));
        let mut found = (0..header.len()).filter(|index| fits(&header[*index]));
        match (found.next(), found.next()) {
            (Some(position), None) => return position,
            (None, _) => fault.missing.push(column),
            _ => fault.repeated.push(column.to_owned()),
        }
        0
    });
    if fault == HeaderFault::default() {
        Ok(positions)
    } else {
        Err(OpenFault::Header(fault))
    }
}

fn check(column: &str, cell: &str, ends: bool) -> Result<(), FaultReason> {
    match column {
        "reform" | "name" => Ok(()),
        "unit" => check_code(cell),
        _ if cell.is_empty() => Ok(()),
        _ if ends => Err(reasons::REFORM_ENDS),
        "above" => check_code(cell),
        _ => codes(cell).try_for_each(check_code),
    }
}

/// Codes are never padded here, because only the width tells a ward from a province.
fn check_code(code: &str) -> Result<(), FaultReason> {
    match AreaCode::parse(code) {
        Ok(_) => Ok(()),
        Err(_) if is_digits(code) && code.len() < 5 => {
            Err(reasons::REFORM_ZEROS.with(&[&ZEROS_LOST]))
        }
        Err(_) => Err(reasons::REFORM_CODE),
    }
}

/// A comma alone does not separate codes: it may be a thousands separator, as in `16,681`.
fn codes(cell: &str) -> impl Iterator<Item = &str> {
    cell.split(';')
        .flat_map(str::split_whitespace)
        .map(|code| code.trim_end_matches(','))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(text: &str) -> Result<Vec<v1::ReformUnits>, ReadFault> {
        let text = format!("reform,unit,name,above,heir_of,part_of\n{text}");
        read(text.as_bytes(), &Options::default())
    }

    #[test]
    fn blank_rows_and_spaces_change_nothing() {
        let clean = rows("a,00070,Xã Mới,01,00070 00073,\na,002,,,,\n").unwrap();
        assert_eq!(clean[0].ended, ["002"]);
        assert_eq!(
            rows("a, 00070,Xã Mới,01 ,00070;00073,\r,,,,,\ra ,002, ,,,").unwrap(),
            clean
        );
        assert!(matches!(rows(",,,,,\n"), Err(ReadFault::Empty)));
        assert_eq!(read(JULY_2025, &Options::default()).unwrap().len(), 34);
    }

    #[test]
    fn a_fault_names_line_column_and_cause() {
        for (row, field, cause) in [
            ("a,00070,,,00073,", "line 2, heir_of", "inherits nothing"),
            ("\na,7,Xã Mới,01,,", "line 3, unit", "leading zeros"),
        ] {
            let Err(ReadFault::Rows(faults)) = rows(row) else {
                panic!("{row} must be refused")
            };
            let (line, fault) = &faults[0];
            assert_eq!(format!("line {line}, {}", fault.column), field);
            assert!(fault.reason.to_string().contains(cause));
        }
    }
}
