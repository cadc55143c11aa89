//! Reading forms from a table or JSON Lines, one row at a time, each with its own verdict.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::io::{self, BufRead};

use banyan_domain::residence::number::canonical;
use banyan_domain::values::FaultReason;
use banyan_wire::v1;

use super::corrections::Copy;
use super::household::{self, Head, Households};
use super::layout::Layout;
use super::names::Target;
use super::sections::{self, Divider};
use super::sheets::{self, Sheets};
use super::tally::Tally;
use super::{
    COLUMNS, Column, EthnicCodes, Form, Format, OpenFault, Origin, RowFault, Settings, command,
    footer, header, json, origin, placeholder, repair,
};
use crate::reasons;
use crate::table::{Options, Table};
use crate::values::{self, Font};

/// Longest line that is read, in bytes. A longer one is refused and skipped without being held in memory.
pub const LINE_BYTES_MAX: usize = 64 * 1024;

pub(super) const HIDDEN: FaultReason = reasons::HIDDEN;

/// One row of a file.
#[derive(Debug)]
pub struct Row {
    /// First line of the row in the file, from 1.
    pub line: u64,
    /// Number of that line below the header, from 0; lines of white space are not counted.
    pub ordinal: u64,
    /// Bytes of the file up to the end of this line.
    pub end_offset: u64,
    /// What the row's idempotency key has beside its time: the same whenever the same file is read.
    pub key_bits: [u8; 10],
    /// The form's number where it could be read, else empty.
    pub form_number: String,
    /// The command, or everything that is wrong with the row.
    pub content: Result<v1::Command, Vec<RowFault>>,
    /// The values that no cell states.
    pub origin: Origin,
    /// For a faulty row of an update: a command that the registry refuses, and that lets it hold
    /// back the row's household.
    pub stand_in: Option<Box<v1::Command>>,
}

impl Row {
    /// What an update sends for the row.
    #[must_use]
    pub fn command(&self) -> Option<&v1::Command> {
        self.content.as_ref().ok().or(self.stand_in.as_deref())
    }
}

/// Reads rows. One bad line never disturbs its neighbours.
pub struct Reader<R: BufRead> {
    table: Table<R>,
    later_sheets: VecDeque<Table<R>>,
    format: Format,
    layout: Layout,
    settings: Settings,
    /// The numbering that the user or the file's format names.
    ethnic_codes: Option<EthnicCodes>,
    /// `None` for JSON and canonical CSV, whose rows are read alone.
    context: Option<Context>,
    notes: Vec<FaultReason>,
    tally: Tally,
    has_tall_header: bool,
    earlier_blank_rows: u64,
    /// Decided from the start of the file, so that a resumed import decides the same.
    month_first: bool,
    /// The rows correct existing records, whose household may have no head.
    is_update: bool,
    /// The columns that [`Self::copy_at`] has added.
    added: Vec<(String, Target)>,
    /// That of the row which was read last.
    origin: Origin,
    /// In an update, the form of that row.
    pub(super) last_form: Option<Form>,
}

/// What a row of an office's list can take from the rows above it.
struct Context {
    above: Option<Form>,
    /// The previous row's cell in the hamlet column.
    hamlet: String,
    /// The hamlet that the heading above names.
    heading: Option<String>,
    /// The line of a header with other columns, below which no row can be read.
    other_header: Option<u64>,
    /// The line of a heading which says that the persons below it have died or left.
    departed: Option<u64>,
    /// Whether that heading has hamlets below it, rather than being part of one. The first hamlet
    /// or person after it decides.
    spans_hamlets: Option<bool>,
    /// The line of a title which says the same of the whole sheet.
    departed_title: Option<u64>,
    households: Households,
    /// The sheet's blank rows above the previous row.
    blank_rows: u64,
}

impl Context {
    fn new<R>(layout: &Layout, table: &Table<R>) -> Self {
        Self {
            above: None,
            hamlet: String::new(),
            heading: sections::title_hamlet(table, layout),
            other_header: None,
            departed: None,
            spans_hamlets: None,
            departed_title: sections::title_departure(table, layout),
            households: Households::new(layout),
            blank_rows: 0,
        }
    }

    /// A sheet without a header stays under the headings of the sheet before it.
    fn next_sheet<R>(self, layout: &Layout, table: &Table<R>) -> Self {
        let new = Self::new(layout, table);
        let has_header = table.record.line > 0;
        if has_header {
            return new;
        }
        let name = table.sheet.as_ref().map_or("", |it| &it.name);
        let has_own_hamlet = values::hamlet::heading(name, true).is_some();
        Self {
            heading: self.heading.filter(|_| !has_own_hamlet),
            other_header: self.other_header,
            departed: self.departed,
            spans_hamlets: self.spans_hamlets,
            departed_title: new.departed_title.or(self.departed_title),
            ..new
        }
    }

    fn pass(&mut self, divider: &Divider, line: u64) {
        divider.change_hamlet(&mut self.heading);
        match divider {
            // A household can go on over the page.
            Divider::Header => return,
            Divider::OtherHeader => self.other_header = Some(line),
            Divider::Departed => {
                self.departed = Some(line);
                self.spans_hamlets.take_if(|it| !*it);
            }
            Divider::Hamlet(_) if self.departed.is_some() && self.spans_hamlets != Some(false) => {
                self.spans_hamlets = Some(true);
            }
            Divider::Hamlet(_) | Divider::Present => {
                (self.departed, self.spans_hamlets) = (None, None)
            }
            _ => {}
        }
        self.above = None;
        self.households.interrupt();
    }
}

/// A form with the faults found in reading it.
type Reading = (Form, Vec<RowFault>);

impl<R: BufRead> std::fmt::Debug for Reader<R> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Reader")
            .field("format", &self.format)
            .field("line", &self.table.record.line)
            .finish_non_exhaustive()
    }
}

impl<R: BufRead> Reader<R> {
    /// Starts reading; of a CSV file the header is read and checked at once. Gives up on a workbook
    /// once `stop` returns `true`, if the program has called [`crate::table::isolate_workbooks`].
    ///
    /// # Errors
    /// The header does not fit; nothing has been read as a row then. An abandoned workbook is
    /// reported as taking too long.
    pub fn open(
        input: R,
        format: Format,
        settings: &Settings,
        stop: &dyn Fn() -> bool,
    ) -> Result<Self, OpenFault> {
        let options = &settings.table;
        let tables = Table::open_all(input, options, stop)?;
        tables
            .iter()
            .try_for_each(|table| json::check_start(table, format))?;
        let font = options.encoding.as_deref().and_then(Font::of_label);
        let is_name = |name: &str| header::target_of(name, &settings.map).is_some();
        let mut sheets = match format {
            Format::Csv => sheets::read(tables, &is_name, font)?,
            Format::JsonLines
                if settings.map.is_empty() && settings.supplied.is_empty() && font.is_none() =>
            {
                Sheets {
                    tables: tables.into(),
                    names: COLUMNS.iter().map(|it| it.name().to_owned()).collect(),
                    notes: Vec::new(),
                    has_tall_header: false,
                }
            }
            Format::JsonLines => {
                return Err(OpenFault::Malformed(reasons::MAP_JSON));
            }
        };
        let table = sheets.tables.pop_front().ok_or(OpenFault::Empty)?;
        let layout = Layout::new(sheets.names, options, settings)?;
        let is_list = format == Format::Csv && (table.sheet.is_some() || !layout.is_canonical());
        // These are Banyan's own formats for programs, which define their codes as the API does.
        let is_own = format == Format::JsonLines || table.sheet.is_none() && layout.is_complete();
        Ok(Self {
            ethnic_codes: settings
                .ethnic_codes
                .or(is_own.then_some(EthnicCodes::Qcvn)),
            month_first: suggests_month_first(&table),
            context: is_list.then(|| Context::new(&layout, &table)),
            table,
            later_sheets: sheets.tables,
            format,
            settings: settings.clone(),
            layout,
            notes: sheets.notes,
            tally: Tally::default(),
            has_tall_header: sheets.has_tall_header,
            earlier_blank_rows: 0,
            is_update: false,
            added: Vec::new(),
            origin: Origin::default(),
            last_form: None,
        })
    }

    /// The names in a table's header, each with what it is read as if it is known. This also
    /// reads a header that [`Self::open`] refuses.
    ///
    /// # Errors
    /// The file cannot be read as a table.
    pub fn header(
        input: R,
        options: &Options,
        stop: &dyn Fn() -> bool,
    ) -> Result<Vec<(String, Option<String>)>, OpenFault> {
        let font = options.encoding.as_deref().and_then(Font::of_label);
        let is_name = |name: &str| Target::of_name(name).is_some();
        let names = sheets::read(Table::open_all(input, options, stop)?, &is_name, font)?.names;
        Ok(names
            .iter()
            .map(|it| (it.clone(), Target::of_name(it).map(Target::name)))
            .collect())
    }

    /// Each name in the header, then each supplied column, and what it is read as; `-` if it is
    /// ignored.
    pub fn columns(&self) -> impl Iterator<Item = (&str, String)> {
        let targets = self.layout.targets.iter().map(|target| target.name());
        let added = self
            .added
            .iter()
            .map(|(name, _)| (name.as_str(), name.clone()));
        self.layout
            .names
            .iter()
            .map(String::as_str)
            .zip(targets)
            .chain(added)
    }

    /// Reads an exported member without a head as saying nothing about the household.
    pub fn for_update(&mut self) {
        self.is_update = true;
    }

    /// Whether a header has more than one row. Release 0.2 counted the others as rows.
    #[must_use]
    pub fn has_tall_header(&self) -> bool {
        self.has_tall_header
    }

    /// What the reader assumes in this file, and what it has skipped or reinterpreted so far.
    #[must_use]
    pub fn notes(&self) -> Vec<FaultReason> {
        let (mut notes, layout) = (self.notes.clone(), &self.layout);
        for (position, (name, target)) in (1..).zip(layout.names.iter().zip(&layout.targets)) {
            match target {
                Target::Ignored => notes.push(reasons::NOTE_IGNORED.with(&[&position, &name])),
                Target::NameEnd => notes.push(reasons::NOTE_CONTINUES.with(&[&position])),
                _ => {}
            }
        }
        if layout.lacks_nationality {
            notes.push(reasons::NOTE_NATIONALITY);
        }
        if layout.takes_province_from_pin {
            notes.push(reasons::NOTE_PROVINCE);
        }
        if layout.position(Column::Ethnicity).is_some() {
            notes.extend(self.settings.ethnic_codes.map(EthnicCodes::reason));
        }
        let has = |column| layout.position(column).is_some();
        if has(Column::HouseholdRelation)
            && ![Column::SpousePin, Column::FatherPin, Column::MotherPin]
                .into_iter()
                .any(has)
        {
            notes.push(reasons::NOTE_RELATIONS);
        }
        notes.extend(self.tally.notes());
        notes
    }

    /// Blank rows passed so far.
    #[must_use]
    pub fn blank_rows(&self) -> u64 {
        self.earlier_blank_rows + self.table.blank_rows
    }

    /// Skips the next `count` rows that the iterator would yield, to resume an import.
    ///
    /// # Errors
    /// Whatever the input reports.
    pub fn skip_rows(&mut self, count: u64) -> io::Result<()> {
        for _ in 0..count {
            if !self.advance()? {
                break;
            }
            if self.context.is_some() {
                self.read()?;
            }
        }
        Ok(())
    }

    /// Whether this is an office's list, which [`Self::check_footers`] can refuse.
    #[must_use]
    pub fn is_list(&self) -> bool {
        self.context.is_some()
    }

    /// Reads to the end, to find a footer that refuses the rows above it before any is sent.
    ///
    /// # Errors
    /// Whatever the input reports; `InvalidData` with a [`FaultReason`] for such a footer.
    pub fn check_footers(mut self) -> io::Result<()> {
        while self.advance()? {}
        Ok(())
    }

    /// Skips to the row on `line` and returns its cells, one for each of [`Self::columns`]. A row
    /// that cannot be split is returned whole in the first cell.
    ///
    /// # Errors
    /// Whatever the input reports; `InvalidData` if no row ahead starts on that line.
    pub fn cells_at(&mut self, line: u64) -> io::Result<Vec<String>> {
        while self.table.line() < line && self.advance()? {}
        if self.table.line() != line {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let cells = match self.format {
            Format::Csv => self
                .layout
                .cells(&self.table, true)
                .ok()
                .map(|cells| cells.into_iter().map(Cow::into_owned).collect()),
            Format::JsonLines => self
                .plain_form()
                .ok()
                .map(|(form, _)| form.values().map(str::to_owned).collect()),
        };
        let mut cells = cells
            .unwrap_or_else(|| vec![String::from_utf8_lossy(&self.table.record.raw).into_owned()]);
        cells.resize(self.layout.names.len(), String::new());
        Ok(cells)
    }

    /// [`Self::cells_at`] for a workbook of refused rows: the cells also hold what the row took
    /// from other rows. That can add to [`Self::columns`], so ask for those after the last row.
    ///
    /// # Errors
    /// As [`Self::cells_at`].
    pub fn copy_at(&mut self, line: u64) -> io::Result<Vec<String>> {
        let mut whole = None;
        while self.table.line() < line && self.advance()? {
            if let Some(mut context) = self.context.take() {
                let reading = self.list_form(&mut context, &mut Tally::default());
                self.context = Some(context);
                whole = Some(reading?.0);
            }
        }
        let (table, layout) = (&self.table, &self.layout);
        let alone = layout.form(table, (None, &mut String::new()), &mut Tally::default());
        let mut cells = match (
            whole.zip(self.context.as_ref()),
            alone,
            layout.cells(table, false),
        ) {
            (Some((whole, context)), Ok((own, _)), Ok(cells)) if table.line() == line => {
                let mut copy = Copy {
                    layout,
                    added: &mut self.added,
                    cells: cells.into_iter().map(Cow::into_owned).collect(),
                };
                let heading = context.departed.or(context.departed_title);
                if heading.is_some() || table.commented_column().is_some() {
                    copy.mark_remark();
                }
                copy.complete(&own, &whole, &context.hamlet)
            }
            _ => self.cells_at(line)?,
        };
        // A workbook names no numbering. One in a legacy font needs the same flags anyway.
        if let Some(numbering) = self.ethnic_codes.filter(|_| self.layout.font.is_none())
            && let Some(at) = self.layout.position(Column::Ethnicity)
            && let Some(name) = numbering.name(&cells[at])
        {
            cells[at] = name.to_owned();
        }
        Ok(cells)
    }

    /// The next form as it is written, without the command that it asks for; none at the end.
    ///
    /// # Errors
    /// Whatever the input reports; a line that is no form, as `InvalidData`.
    pub fn next_form(&mut self) -> io::Result<Option<Form>> {
        if !self.advance()? {
            return Ok(None);
        }
        match self.read()? {
            (form, faults) if faults.is_empty() => Ok(Some(form)),
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    /// Moves to the next row, past headings, totals and footers, and on to the next sheet.
    fn advance(&mut self) -> io::Result<bool> {
        loop {
            if self.table.advance()? {
                let Some(context) = &mut self.context else {
                    return Ok(true);
                };
                if !footer::starts(&mut self.table, self.layout.font)? {
                    let Some(divider) = sections::divider(&self.table, &self.layout) else {
                        context.spans_hamlets.get_or_insert(false);
                        return Ok(true);
                    };
                    context.pass(&divider, self.table.line());
                    let Some(note) = divider.note() else {
                        return Ok(true);
                    };
                    self.tally.count(note);
                    continue;
                }
                if let Some(total @ Divider::Total { .. }) =
                    sections::divider(&self.table, &self.layout)
                {
                    total.change_hamlet(&mut context.heading);
                }
                self.notes.push(footer::skip_or_refuse(&mut self.table)?);
            }
            let Some(next) = self.later_sheets.pop_front() else {
                return Ok(false);
            };
            self.earlier_blank_rows += self.table.blank_rows;
            self.month_first = suggests_month_first(&next);
            self.table = next;
            self.context = self
                .context
                .take()
                .map(|it| it.next_sheet(&self.layout, &self.table));
        }
    }

    /// A row that stands alone, and whether it may have placeholders.
    fn plain_form(&self) -> Result<(Form, bool), Vec<RowFault>> {
        let unreadable = |cause: FaultReason| vec![RowFault::of_row(cause)];
        if self.format == Format::Csv {
            return self.layout.plain_form(&self.table).map_err(unreadable);
        }
        let text = self.table.text().map_err(unreadable)?;
        let form = json::form_of(text.strip_prefix('\u{feff}').unwrap_or(text))?;
        let has_marks = form.values().any(placeholder::may_be_mark);
        Ok((form, has_marks))
    }

    fn read(&mut self) -> io::Result<Reading> {
        let mut tally = std::mem::take(&mut self.tally);
        let reading = self.read_counting(&mut tally);
        self.tally = tally;
        reading
    }

    fn read_counting(&mut self, tally: &mut Tally) -> io::Result<Reading> {
        self.origin = Origin::default();
        let (mut form, mut faults) = if let Some(mut context) = self.context.take() {
            let reading = self.list_form(&mut context, tally);
            self.context = Some(context);
            reading?
        } else {
            match self.plain_form() {
                Ok((mut form, true)) => {
                    let mut faults = Vec::new();
                    placeholder::clear(&mut form, tally, &mut faults);
                    (form, faults)
                }
                Ok((form, false)) => (form, Vec::new()),
                Err(faults) => (Form::new(), faults),
            }
        };
        self.layout
            .add_defaults(&mut form, &mut self.origin, self.is_update);
        faults.extend(EthnicCodes::convert(self.ethnic_codes, &mut form));
        Ok((form, faults))
    }

    fn list_form(&mut self, context: &mut Context, tally: &mut Tally) -> io::Result<Reading> {
        let (table, layout) = (&mut self.table, &self.layout);
        if let Some(line) = context.other_header {
            let cause = reasons::OTHER_HEADER.with(&[&line]);
            return Ok((Form::new(), vec![RowFault::of_row(cause)]));
        }
        // An export holds stored values: none is a ditto mark, a remark or a name with a title.
        let is_exported = layout.is_exported(table);
        if layout.is_corrections || is_exported {
            context.above = None;
        }
        let (mut form, mut faults) = layout
            .form(table, (context.above.as_ref(), &mut context.hamlet), tally)
            .unwrap_or_else(|cause| (Form::new(), vec![RowFault::of_row(cause)]));
        if is_exported {
            placeholder::clear_marks(&mut form, tally, &mut faults);
        } else {
            placeholder::clear(&mut form, tally, &mut faults);
        }
        if table.is_hidden() && self.settings.include_hidden {
            tally.count(reasons::COUNT_INCLUDED);
        } else if table.is_hidden() {
            tally.count(reasons::COUNT_REFUSED);
            faults.push(RowFault::of_row(HIDDEN));
        }
        if std::mem::replace(&mut context.blank_rows, table.blank_rows) != table.blank_rows
            && [Column::HouseholdNumber, Column::HeadGivenName]
                .iter()
                .all(|it| form.get(*it).trim().is_empty())
        {
            context.households.interrupt();
        }
        // Refused rows have lost their neighbours, so only a name ties a member to the row above.
        if layout.is_corrections && form.get(Column::HeadGivenName).trim().is_empty() {
            context.households.interrupt();
        }
        // An export names every head, so another row with the same number must not supply one.
        if is_exported || self.is_update && layout.keys.iter().any(|it| it == "permanent_today") {
            household::drop_headless(&mut form, tally);
        }
        let own = origin::own_places(layout, &form);
        // A member without any address takes the head's, rather than that of the list.
        let heading = context.heading.as_deref();
        let is_member = household::is_head(form.get(Column::HouseholdRelation)) == Some(false);
        let waits = is_member && household::is_blank(&form, Column::PermanentProvince, 5);
        if !waits {
            layout.supply_places(table, (&mut form, &faults), heading, tally);
        }
        let below = |number: &str, adjacent| head_below(table, layout, heading, number, adjacent);
        let fault = context
            .households
            .complete(&mut form, &faults, below, tally)?;
        if waits {
            let heading =
                heading.filter(|_| household::is_blank(&form, Column::PermanentProvince, 5));
            layout.supply_places(table, (&mut form, &faults), heading, tally);
        }
        faults.extend(fault);
        self.origin = Origin::of(layout, table, &form, &own, heading);
        context.above = faults.is_empty().then(|| form.clone());
        faults.extend(layout.check_remarks(table, &form, tally));
        if form.get(Column::DeathDate).trim().is_empty() {
            let below = context
                .departed
                .or(context.departed_title)
                .map(|it| reasons::DEPARTED_HEADING.with(&[&it]));
            faults.extend(below.map(RowFault::of_row));
            let homes = [Column::PermanentDetail, Column::CurrentDetail].into_iter();
            let remarked =
                homes.filter(|it| !is_exported && placeholder::tells_of_departure(form.get(*it)));
            faults.extend(remarked.map(|it| RowFault::of(it, reasons::ADDRESS_REMARK)));
        }
        Ok((form, faults))
    }

    fn row(&mut self) -> io::Result<Row> {
        let (form, mut faults) = self.read()?;
        let form_number = form.get(Column::FormNumber).to_owned();
        self.last_form = self.is_update.then(|| form.clone());
        faults.extend(repair::lost_letters(&form));
        if self.month_first {
            faults.extend(repair::check_date_order(&form).err().unwrap_or_default());
        }
        let mut content = if faults.is_empty() {
            // A row that stands alone is read again if needed, which spares valid rows the copy.
            let copy = self.context.is_some().then(|| form.clone());
            // A valid row is sent exactly as written: its key must always carry the same command.
            match (command::command_of(form), copy) {
                (Ok(command), _) => Ok(command),
                (Err(_), Some(form)) => repair::command_of(form),
                (Err(_), None) => repair::command_of(self.read_counting(&mut Tally::default())?.0),
            }
        } else {
            Err(faults)
        };
        if let Err(faults) = &mut content
            && self.table.record.lacks_line_end
            && faults.iter().any(|fault| fault.column == "row")
        {
            faults.push(RowFault::of_row(reasons::CUT_OFF));
        }
        let record = &self.table.record;
        Ok(Row {
            line: self.table.line(),
            ordinal: record.ordinal,
            end_offset: self.table.offset(),
            key_bits: key_bits(record.ordinal, &record.raw),
            form_number,
            content,
            origin: std::mem::take(&mut self.origin),
            stand_in: None,
        })
    }
}

impl<R: BufRead> Iterator for Reader<R> {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        match self.advance() {
            Ok(true) => Some(self.row()),
            Ok(false) => None,
            Err(error) => Some(Err(error)),
        }
    }
}

pub(super) fn suggests_month_first<R: BufRead>(table: &Table<R>) -> bool {
    values::suggests_month_first(&String::from_utf8_lossy(table.ahead()))
}

/// Finds the head of a household in the next 64 KiB; if `adjacent`, before any other household.
fn head_below<R: BufRead>(
    table: &mut Table<R>,
    layout: &Layout,
    heading: Option<&str>,
    number: &str,
    adjacent: bool,
) -> io::Result<Option<Head>> {
    let Some(number_at) = layout.position(Column::HouseholdNumber) else {
        return Ok(None);
    };
    let (mut ahead, mut tally) = (table.peek()?.0, Tally::default());
    let (mut heading, meaning) = (heading.map(str::to_owned), canonical(number));
    while ahead.advance()? {
        let cell = |index| ahead.loose_cells().nth(index).unwrap_or_default().trim();
        if canonical(cell(number_at)) != meaning {
            match sections::divider(&ahead, layout) {
                Some(Divider::Header) => continue,
                Some(Divider::OtherHeader) => break,
                Some(divider) => divider.change_hamlet(&mut heading),
                None => {}
            }
            if adjacent {
                break;
            }
            continue;
        }
        if let Ok((mut form, faults)) = layout.form(&ahead, (None, &mut String::new()), &mut tally)
            && !ahead.is_hidden()
            && household::is_head(form.get(Column::HouseholdRelation)) == Some(true)
        {
            placeholder::clear(&mut form, &mut tally, &mut Vec::new());
            layout.supply_places(&ahead, (&mut form, &faults), heading.as_deref(), &mut tally);
            return Ok(Head::of(&form, &faults));
        }
    }
    Ok(None)
}

/// What a row's idempotency key has beside its time. All rows of a file share the time, so the ordinal by the thousand comes
/// first, where RFC 9562 §6.2 puts a counter, and keys arrive nearly in their order; then BLAKE3 of ordinal and line.
pub(super) fn key_bits(ordinal: u64, line: &[u8]) -> [u8; 10] {
    let mut hasher = blake3::Hasher::new_derive_key("banyan form row, key of its import, 1");
    hasher.update(&ordinal.to_le_bytes());
    hasher.update(line);
    let mut bits = [0; 10];
    bits[3..].copy_from_slice(&hasher.finalize().as_bytes()[..7]);
    // A UUIDv7 takes four bits of the first byte, eight of the second and six of the third.
    let thousand = ordinal >> 10;
    bits[0] = (thousand >> 14).to_le_bytes()[0] & 0x0f;
    bits[1] = (thousand >> 6).to_le_bytes()[0];
    bits[2] = thousand.to_le_bytes()[0] & 0x3f;
    bits
}
