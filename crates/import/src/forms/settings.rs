//! What the user says about a file of forms that the file itself does not.

use std::str::FromStr;

use banyan_domain::values::FaultReason;
use banyan_wire::text::{ETHNICITIES, ethnicity_of_1979};

use super::names::Target;
use super::{Column, Form, Mapping, RowFault};
use crate::reasons;
use crate::table::Options;

/// How a table is read as forms.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The encoding and the sheet.
    pub table: Options,
    /// Columns to read as other columns, or to ignore.
    pub map: Vec<Mapping>,
    /// Values for empty cells, and for columns that the table lacks.
    pub supplied: Vec<Supplied>,
    /// The numbering of ethnic groups in the file. Unless this or the file's format names one, a
    /// code on which the numberings differ is refused.
    pub ethnic_codes: Option<EthnicCodes>,
    /// Reads hidden and struck-out rows instead of refusing them.
    pub include_hidden: bool,
}

/// A value written `COLUMN=VALUE`. In the value, `{line}` stands for the row's line and `{sheet}`
/// for the name of its sheet.
#[derive(Debug, Clone)]
pub struct Supplied {
    pub(super) target: Target,
    pub(super) value: String,
}

impl FromStr for Supplied {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (name, value) = text.split_once('=').ok_or("must be COLUMN=VALUE")?;
        let target = Target::of_name(name.trim()).filter(|it| !it.columns().is_empty());
        Ok(Self {
            target: target.ok_or("must start with a column name")?,
            value: value.trim().to_owned(),
        })
    }
}

impl std::fmt::Display for Supplied {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}={}", self.target.name(), self.value)
    }
}

/// The two official numberings of ethnic groups, which differ in 37 codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EthnicCodes {
    /// That of QCVN 109, which the registry stores.
    Qcvn,
    /// That of the 1979 list and of the 2019 census tables.
    List1979,
}

impl FromStr for EthnicCodes {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "qcvn" => Ok(Self::Qcvn),
            "1979" => Ok(Self::List1979),
            _ => Err("must be qcvn or 1979"),
        }
    }
}

impl EthnicCodes {
    pub(super) fn reason(self) -> FaultReason {
        match self {
            Self::Qcvn => reasons::NOTE_QCVN,
            Self::List1979 => reasons::NOTE_1979,
        }
    }

    /// Converts a form's code from the file's numbering, or refuses one that needs a numbering.
    pub(super) fn convert(numbering: Option<Self>, form: &mut Form) -> Option<RowFault> {
        let readings = readings(form.get(Column::Ethnicity))?;
        let Some(numbering) = numbering else {
            return Some(RowFault::of(Column::Ethnicity, reasons::ETHNIC_CODE));
        };
        if numbering == Self::List1979 {
            form.set(Column::Ethnicity, numbering.choose(readings));
        }
        None
    }

    /// The name of the group that a cell means, if its code depends on the numbering.
    pub(super) fn name(self, cell: &str) -> Option<&'static str> {
        let code = self.choose(readings(cell)?);
        ETHNICITIES.entries().find(|it| it.0 == code).map(|it| it.1)
    }

    fn choose(self, (qcvn, of_1979): (String, String)) -> String {
        match self {
            Self::Qcvn => qcvn,
            Self::List1979 => of_1979,
        }
    }
}

/// The stored codes that a cell means in QCVN 109 and in the 1979 list, if they differ.
fn readings(cell: &str) -> Option<(String, String)> {
    let number: usize = cell.trim().parse().ok()?;
    let (qcvn, of_1979) = (format!("{number:02}"), ethnicity_of_1979(number)?);
    (qcvn != of_1979).then_some((qcvn, of_1979))
}
