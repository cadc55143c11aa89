//! The columns of a list of cards, and the names that a header can give them.

use std::str::FromStr;

use crate::forms::header::label;
use crate::forms::names::{REFUSAL, Target};
use crate::forms::{Column, HeaderFault, OpenFault};
use crate::reasons;
use crate::values::{self, is_one_of, same_words};

/// What a column is read as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Pin,
    Issued,
    Expires,
    State,
    BirthDate,
    /// The holder's name, or the part of it that has this rank.
    Name(u8),
    /// Not stored, but a row that has one must give its state.
    Remark,
    Ignored,
    /// A column without a name, whose cells must be empty.
    Unnamed,
}

pub(super) const REQUIRED: [Field; 2] = [Field::Pin, Field::Issued];

/// The columns that are read, with the names that they have besides those of forms.
#[rustfmt::skip]
pub(super) const READ: [(Field, &str); 6] = [
    (Field::Pin, "số thẻ|số thẻ CCCD|số thẻ căn cước|số căn cước công dân|card number"),
    (Field::Issued, "ngày cấp|ngày cấp thẻ|ngày cấp CCCD|ngày tháng năm cấp|cấp ngày|issue date|\
        date of issue"),
    (Field::Expires, "ngày hết hạn|ngày tháng năm hết hạn|có giá trị đến|giá trị đến|hạn sử dụng|\
        hết hạn|thời hạn|expiry|expiry date|date of expiry|valid until"),
    (Field::State, "trạng thái|trạng thái thẻ|tình trạng|tình trạng thẻ|status"),
    (Field::Name(0), "name"),
    (Field::BirthDate, "born"),
];
const IGNORED: &str = "STT|TT|số thứ tự|nơi cấp|cơ quan cấp|nơi cư trú|địa chỉ|\
    đặc điểm nhận dạng|loại thẻ|số sê-ri|serial|address|residence|place of issue";

impl Field {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Pin => "pin",
            Self::Issued => "issued",
            Self::Expires => "expires",
            Self::State => "state",
            Self::BirthDate => "birth_date",
            Self::Name(_) => "full_name",
            Self::Remark | Self::Ignored | Self::Unnamed => "-",
        }
    }

    pub(super) fn is_read(self) -> bool {
        self.name() != "-"
    }

    pub(super) const fn takes_date(self) -> bool {
        matches!(self, Self::Issued | Self::Expires | Self::BirthDate)
    }

    fn of_name(name: &str) -> Option<Self> {
        let is_named = |(field, names): &&(Self, &str)| {
            same_words(name, field.name()) || is_one_of(name, names)
        };
        if let Some((field, _)) = READ.iter().find(is_named) {
            return Some(*field);
        }
        if name == REFUSAL[0] || is_one_of(name, IGNORED) {
            return Some(Self::Ignored);
        }
        Some(match Target::of_name(name)? {
            Target::Column(Column::Pin) | Target::PinOrCmnd(Column::Pin) => Self::Pin,
            Target::Column(Column::BirthDate) => Self::BirthDate,
            Target::FullName(Column::FamilyName)
            | Target::FamilyAndMiddle
            | Target::Column(Column::FamilyName) => Self::Name(0),
            Target::Column(Column::MiddleName) => Self::Name(1),
            Target::Column(Column::GivenName) | Target::NameEnd => Self::Name(2),
            // In a list of cards, "Ngày mất" may be the day of a loss.
            Target::Column(Column::DeathDate) | Target::BirthPart(_) | Target::Unnamed => {
                return None;
            }
            Target::Remark => Self::Remark,
            _ => Self::Ignored,
        })
    }
}

/// An override written `SOURCE=TARGET`: a header name or a position from 1, and a column name or
/// `-` to ignore the column.
#[derive(Debug, Clone)]
pub struct Mapping {
    source: String,
    field: Field,
}

impl FromStr for Mapping {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (source, target) = text.rsplit_once('=').ok_or("must be SOURCE=TARGET")?;
        let field = match target.trim() {
            "-" => Some(Field::Ignored),
            name => Field::of_name(name).filter(|it| it.is_read()),
        };
        let rule = "the target must be pin, issued, expires, state, full_name, birth_date or -";
        Ok(Self {
            source: source.trim().to_owned(),
            field: field.ok_or(rule)?,
        })
    }
}

/// The meaning of a header name; a mapping takes precedence.
pub(super) fn field_of(name: &str, map: &[Mapping]) -> Option<Field> {
    let mapped = map
        .iter()
        .find(|it| !values::is_digits(&it.source) && same_words(&it.source, name));
    mapped.map(|it| it.field).or_else(|| Field::of_name(name))
}

/// Resolves every name. An unknown one is refused, because it may be a misspelt `state`.
pub(super) fn resolve(
    names: &[String],
    map: &[Mapping],
    needs_holder: bool,
) -> Result<Vec<Field>, OpenFault> {
    if names.iter().any(|it| values::date(it).is_ok()) {
        return Err(OpenFault::Malformed(reasons::NO_HEADER));
    }
    let mut known = Vec::from_iter(names.iter().map(|it| field_of(it, map)));
    let is_header = known.iter().flatten().count() >= REQUIRED.len();
    for Mapping { source, field } in map {
        match source.parse::<usize>() {
            Ok(position) if (1..=names.len()).contains(&position) => {
                known[position - 1] = Some(*field)
            }
            Err(_) if names.iter().any(|name| same_words(source, name)) => {}
            _ => {
                return Err(OpenFault::Malformed(reasons::MAP_SOURCE.with(&[source])));
            }
        }
    }
    let (mut fields, mut fault) = (Vec::new(), HeaderFault::default());
    for (position, (name, field)) in (1..).zip(names.iter().zip(known)) {
        match field {
            None if !name.is_empty() => fault.unknown.push(label(position, name, is_header)),
            Some(Field::Name(2)) => {}
            Some(field) if field.is_read() && fields.contains(&field) => {
                fault.repeated.push(field.name().to_owned())
            }
            _ => {}
        }
        fields.push(field.unwrap_or(Field::Unnamed));
    }
    fault.missing.extend(
        REQUIRED
            .iter()
            .filter(|it| !fields.contains(it))
            .map(|it| it.name()),
    );
    let names_holder = |it: &Field| matches!(it, Field::Name(_) | Field::BirthDate);
    if needs_holder && !fields.iter().any(names_holder) {
        fault.missing.push("full_name or birth_date");
    }
    if fault == HeaderFault::default() {
        Ok(fields)
    } else {
        Err(OpenFault::Header(fault))
    }
}

/// The ignored columns, and what is assumed for absent ones.
pub(super) fn notes(names: &[String], fields: &[Field]) -> Vec<String> {
    let mut notes = Vec::new();
    for (position, (name, field)) in (1..).zip(names.iter().zip(fields)) {
        if matches!(field, Field::Ignored | Field::Remark) {
            notes.push(format!("column {position} ({name}) is ignored"));
        }
    }
    for (field, effect) in [
        (Field::Expires, "the law on the issue date sets the expiry"),
        (Field::State, "each person's newest card is active"),
    ] {
        if !fields.contains(&field) {
            notes.push(format!("there is no {} column, so {effect}", field.name()));
        }
    }
    notes
}
