//! What the user says about a file of forms that the file itself does not.

use std::str::FromStr;

use crate::reasons::typed as reasons;
use banyan_domain::internal::FaultReason;
use banyan_wire::text::ethnicity_of_1979;

use super::names::Target;
use super::{Column, Form, Mapping};

/// How a table is read as forms.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Settings {
    /// Columns to read as other columns, or to ignore.
    pub map: Vec<Mapping>,
    /// Values for empty cells, and for columns that the table lacks.
    pub supplied: Vec<Supplied>,
    /// The numbering of ethnic groups in the file.
    pub ethnic_codes: EthnicCodes,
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
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum EthnicCodes {
    /// That of QCVN 109, which the registry stores.
    #[default]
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
    /// A note that says which numbering this is.
    #[must_use]
    pub fn note(self) -> &'static str {
        self.reason().template()
    }

    pub(super) fn reason(self) -> FaultReason {
        match self {
            Self::Qcvn => reasons::NOTE_QCVN,
            Self::List1979 => reasons::NOTE_1979,
        }
    }

    pub(super) fn convert(self, form: &mut Form) {
        if self == Self::List1979
            && let Ok(number) = form.get(Column::Ethnicity).trim().parse()
            && let Some(code) = ethnicity_of_1979(number)
        {
            form.set(Column::Ethnicity, code);
        }
    }
}
