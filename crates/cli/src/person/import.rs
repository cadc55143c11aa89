//! `banyan import`: a file of collected forms into the registry, row by row, able to go on where it stopped.

pub(crate) mod cards;
mod checkpoint;
mod destination;
mod dry_run;
mod ledger;
pub(crate) mod list;
mod misissued;
pub(crate) mod referrals;
mod rejects;
mod rows;
pub(crate) mod undo;
pub(crate) mod update;
pub(crate) mod workbooks;

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

use banyan_client::new_key;
use banyan_domain::{IdempotencyKey, ImportId, Timestamp};
use banyan_import::forms::{EthnicCodes, Mapping, Settings, Supplied};
use banyan_import::pipeline::{self as import, ImportError, Row, importable};
use banyan_import::table;
use banyan_wire::json::AsOf;
use banyan_wire::v1::command::Kind;
use clap::Args;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::dev::synth::FormatArgument;
use crate::mistakes::void::Step;
use crate::person::import::checkpoint::{Classes, content_mark};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::next::same_command;
use crate::shell::output::note;
use destination::Destination;
use ledger::Ledger;
use rows::Rows;

/// Seconds for which a batch is tried, unless said otherwise.
const PATIENCE: u64 = 120;

/// Faults that a dry run lists.
const DRY_RUN_LISTED_MAX: usize = 20;

#[derive(Debug, Args)]
pub(crate) struct Import {
    /// File of forms (.xlsx, .xls, .ods, CSV, JSON Lines or QCVN 109 XML); `-` is standard input
    #[arg(
        value_name = "FILE",
        default_value = "-",
        hide_default_value = true,
        required_unless_present_any = ["undo", "list", "referrals", "confirm_referral", "decline_referral", "withdraw_referral"]
    )]
    file: PathBuf,
    /// File format [default: inferred from the file name, otherwise csv]
    #[arg(long, value_enum)]
    format: Option<FormatArgument>,
    /// New file for rejected rows [default: FILE.rejected.csv, numbered if that exists]
    #[arg(long, value_name = "FILE")]
    rejected: Option<PathBuf>,
    /// Progress file for resuming an import [default: FILE.progress.json]
    #[arg(long, value_name = "FILE")]
    progress: Option<PathBuf>,
    /// Ignore saved progress and start over; persons who are already registered are recognised
    #[arg(long)]
    restart: bool,
    /// Rows per request [default: 500, or 1000 with --offline]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..=1000))]
    batch: Option<u16>,
    /// Maximum concurrent requests [default: 8, or 128 with --offline]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..=import::IN_FLIGHT_MAX as i64))]
    in_flight: Option<u16>,
    /// Seconds to retry a batch while the cluster is unavailable [default: --timeout if given,
    /// otherwise 120]
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=3600))]
    patience: Option<u64>,
    /// Load a cluster before its first start; takes the configuration file of its first voter,
    /// which must be on this machine
    #[arg(
        long,
        value_name = "CONFIG",
        requires = "confirm",
        conflicts_with = "patience"
    )]
    offline: Option<PathBuf>,
    /// With --offline, the full cluster name, to confirm that none of its nodes has ever run
    #[arg(long, value_name = "CLUSTER", requires = "offline")]
    confirm: Option<String>,
    /// Do not assign PINs to rows without one; run `banyan pin campaign` after importing all forms
    #[arg(long)]
    pin_later: bool,
    /// As the centre, enter PINs that were issued with a wrong birth year or sex; each record gets
    /// a finding, and its PIN is due for replacement
    #[arg(long, conflicts_with_all = ["update", "template"])]
    confirm_pins: bool,
    /// Report what the import would do, without changing the registry or writing any file; without
    /// a cluster, check only the file
    #[arg(long)]
    dry_run: bool,
    /// Register the rows that only resemble a registered person: you have checked that they are
    /// other persons
    #[arg(long, conflicts_with = "update")]
    distinct: bool,
    /// Read a column, given by name or position, as another column; TARGET `-` ignores it
    #[arg(long, value_name = "SOURCE=TARGET")]
    map: Vec<Mapping>,
    /// Value for a column that is missing or empty; {sheet} in VALUE stands for the sheet's name
    #[arg(long, value_name = "COLUMN=VALUE")]
    set: Vec<Supplied>,
    /// Numbering of ethnic groups in the file: qcvn (04 is Mường) or 1979 (04 is Hoa); without
    /// it, a list's codes on which the two differ are refused
    #[arg(long, value_name = "LIST")]
    ethnic_codes: Option<EthnicCodes>,
    /// Import hidden and struck-out rows instead of refusing them
    #[arg(long)]
    include_hidden: bool,
    #[command(flatten)]
    table: TableFlags,
    /// Write a blank .xlsx workbook to FILE instead of importing
    #[arg(long, conflicts_with_all = ["dry_run", "offline"])]
    template: bool,
    /// Office to record as the source of XML, of an update, and of rows that name none
    #[arg(long, value_name = "CODE", conflicts_with = "template")]
    office: Option<String>,
    /// Number that identifies the file; forms without a number become NUMBER/1, NUMBER/2 in XML
    /// and NUMBER/LINE in a table. An update records every row under it
    #[arg(long, value_name = "NUMBER", conflicts_with = "template")]
    document: Option<String>,
    /// Correct the records of the rows' persons; empty cells and outdated values change nothing.
    /// A household changes whole or not at all. With --dry-run, only list the differences
    #[arg(long, requires = "reason", conflicts_with_all = ["offline", "template", "pin_later", "rejected", "progress"])]
    update: bool,
    /// Instead of importing, list the imports and updates made in your area, with their ids
    #[arg(long, conflicts_with_all = ["file", "undo", "update", "offline", "template"])]
    list: bool,
    /// Instead of importing, ask to void this import's untouched records, or take back this
    /// update's corrections, and list the others
    #[arg(long, value_name = "ID", value_parser = ImportId::parse, requires_all = ["reason", "office", "document"],
        conflicts_with_all = ["file", "update", "offline", "template"])]
    undo: Option<ImportId>,
    #[command(flatten)]
    step: Step,
    #[command(flatten)]
    referral: referrals::Flags,
    /// With --update or --undo, the reason to store in each record's history; with
    /// --decline-referral, the reason to tell the office
    #[arg(long, value_name = "WORDS")]
    reason: Option<String>,
}

impl Import {
    fn settings(&self) -> Result<Settings, Failure> {
        let mut settings = Settings {
            table: self.table.options(),
            map: self.map.clone(),
            supplied: self.set.clone(),
            ethnic_codes: self.ethnic_codes,
            include_hidden: self.include_hidden,
        };
        let office = self.office.iter().map(|it| format!("office={it}"));
        let number = self
            .document
            .iter()
            .map(|it| format!("form_number={it}/{{line}}"));
        for text in office.chain(number) {
            settings
                .supplied
                .push(text.parse().map_err(Failure::usage)?);
        }
        Ok(settings)
    }

    /// What else decides the rows of the file. Progress made with other values does not count.
    fn variations(&self, rows: &Rows) -> Vec<String> {
        let mut texts = Vec::from_iter(self.table.sheet.clone());
        if self.office.is_some() || self.document.is_some() {
            texts.push(
                [&self.office, &self.document]
                    .map(|it| it.as_deref().unwrap_or_default())
                    .join("\0"),
            );
        }
        texts.extend(self.set.iter().map(Supplied::to_string));
        let switches = [
            (self.ethnic_codes == Some(EthnicCodes::List1979), "1979"),
            (self.include_hidden, "hidden rows"),
            (
                rows.table().is_some_and(|it| it.has_tall_header()),
                "tall header",
            ),
        ];
        texts.extend(switches.iter().filter(|it| it.0).map(|it| it.1.to_owned()));
        texts
    }
}

// Shared with `unit reform`.
#[derive(Debug, Args)]
pub(crate) struct TableFlags {
    /// Encoding of a text file that is neither UTF-8 nor UTF-16, such as windows-1258; forms can
    /// also be converted from the fonts tcvn3 and vni
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// Sheet to read, if several sheets of the workbook have data; for forms, '*' reads all
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
}

impl TableFlags {
    pub(crate) fn options(&self) -> table::Options {
        table::Options {
            encoding: self.encoding.clone(),
            sheet: self.sheet.clone(),
        }
    }
}

/// Counts cover the whole file, including interrupted runs. `seconds` and `per_second` cover this
/// run. A dry run has no `import_id`, and 0 for `imported` and `replayed`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    file: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    import_id: Option<String>,
    rows: u64,
    imported: u64,
    /// Includes the `same` and `stale` rows.
    replayed: u64,
    rejected: u64,
    /// Absent if the registry was not asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    classes: Option<Classes>,
    blank: u64,
    notes: Vec<String>,
    resumed_from_row: u64,
    seconds: f64,
    per_second: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    rejected_file: Option<String>,
    /// In a dry run, the first 20.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rejects: Vec<Listed>,
    #[serde(skip_serializing_if = "Option::is_none")]
    corrections_file: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    columns: Vec<ColumnReading>,
    /// The state against which a dry run was checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
struct ColumnReading {
    name: String,
    read_as: String,
}

/// A refused row, as the file of refused rows has it.
#[derive(Serialize, Deserialize, JsonSchema)]
struct Listed {
    line: u64,
    form_number: String,
    field: String,
    reason: String,
    code: String,
}

impl From<&import::Reject> for Listed {
    fn from(reject: &import::Reject) -> Self {
        Self {
            line: reject.line,
            form_number: reject.form.clone(),
            field: rejects::field_name(reject),
            reason: reject.reason.clone(),
            code: reject.code.clone(),
        }
    }
}

type Input = Box<dyn BufRead + Send>;

/// An opened input.
struct Source {
    reader: Rows,
    /// Bytes and mark of the content; a pipe has neither.
    file: Option<(u64, String)>,
    /// When the keys of the rows are said to be made, if no earlier run has said it.
    keys_made: Timestamp,
}

impl Source {
    /// What the content is known by.
    fn mark(&self) -> &str {
        let mark = self.file.as_ref().map(|(_, mark)| mark.as_str());
        mark.unwrap_or("standard input")
    }
}

pub(crate) async fn run(global: &Global, import: &Import) -> Result<Exit, Failure> {
    if import.list {
        return list::run(global).await;
    }
    if import.referral.is_given() {
        return referrals::run(global, import).await;
    }
    if let Some(id) = import.undo {
        return undo::run(global, import, id).await;
    }
    if !import.step.is_request() || import.reason.is_some() && !import.update {
        return Err(Failure::usage(
            "--approve and --withdraw need --undo, and --reason needs --undo or --update",
        ));
    }
    if import.template {
        return workbooks::write_template(global, &import.file);
    }
    if import.patience.is_some() && global.timeout.is_some() {
        return Err(Failure::usage(
            "--patience and --timeout are equivalent for an import: use only one",
        ));
    }
    if import.offline.is_some() && from_pipe(&import.file) {
        return Err(Failure::usage(
            "--offline takes a file: an interrupted import cannot safely resume from a pipe",
        ));
    }
    let source = open(import)?;
    if source.reader.table().is_some_and(|it| it.is_list())
        && !from_pipe(&import.file)
        && import.file.is_file()
        && let Some(list) = open(import)?.reader.into_table()
    {
        list.check_footers().map_err(rows::unreadable)?;
    }
    if import.update {
        return update::run(global, import, source.reader).await;
    }
    print_notes(global, &source.reader.notes(), &[]);
    if import.dry_run {
        dry_run::run(global, import, source.reader).await
    } else {
        send(global, import, source).await
    }
}

/// Prints the notes that have not been printed before.
fn print_notes(global: &Global, notes: &[String], printed: &[String]) {
    for text in notes
        .iter()
        .filter(|it| !global.json && !printed.contains(it))
    {
        note(text);
    }
}

fn open(import: &Import) -> Result<Source, Failure> {
    let path = &import.file;
    let cannot = |error| cannot_read(path, &error);
    let (input, file, changed): (Input, _, _) = if from_pipe(path) {
        (
            Box::new(BufReader::with_capacity(1 << 16, io::stdin())),
            None,
            None,
        )
    } else {
        let mut file = File::open(path).map_err(cannot)?;
        let metadata = file.metadata().map_err(cannot)?;
        let mark = content_mark(&mut file).map_err(cannot)?;
        (
            Box::new(BufReader::with_capacity(1 << 16, file)),
            Some((metadata.len(), mark)),
            metadata.modified().ok(),
        )
    };
    let reader = Rows::open(import, input)?;
    let vary =
        |mark: String, text: &String| blake3::hash(format!("{mark}{text}").as_bytes()).to_string();
    let file =
        file.map(|(bytes, mark)| (bytes, import.variations(&reader).iter().fold(mark, vary)));
    Ok(Source {
        reader,
        file,
        // A loader classifies only some rows, so a repeated load needs the keys of the first.
        keys_made: match import.offline {
            Some(_) => import::keys_made(changed),
            None => new_key().made(),
        },
    })
}

fn cannot_read(path: &Path, error: &io::Error) -> Failure {
    let exit = if error.kind() == io::ErrorKind::NotFound {
        Exit::NotFound
    } else {
        Exit::Fault
    };
    Failure::new(exit, format!("cannot read {}: {error}", path.display()))
}

fn from_pipe(path: &Path) -> bool {
    path.as_os_str() == "-"
}

async fn send(global: &Global, import: &Import, source: Source) -> Result<Exit, Failure> {
    if source.reader.table().is_none() && !from_pipe(&import.file) && import.file.is_file() {
        // Nothing after an XML error can be read, so find it before the first row is sent.
        open(import)?.reader.skip_rows(u64::MAX)?;
    }
    let mut destination = Destination::open(global, import, source.mark()).await?;
    let mut ledger = Ledger::open(global, import, &source, &destination.registry)?;
    let mut reader = source.reader;
    let printed = reader.notes();
    reader.skip_rows(ledger.start.rows)?;
    if ledger.start.rows > 0 && !global.json {
        note(&format!("resuming after row {}", ledger.start.rows));
    }
    // Before the first row leaves: killed now, the next run must send the same keys, also for a file so old that they are not of its time.
    ledger
        .save(true)
        .map_err(|error| Failure::new(Exit::Fault, format!("cannot save the progress: {error}")))?;
    let made = ledger.start.keys_made();
    let rows = reader.by_ref().map(|row| {
        let mut row = importable(row?, made);
        apply_pin_flags(import, &mut row);
        // The loader compares only rows without a number of their own.
        if import.offline.is_some()
            && let Ok(Some(Kind::RegisterPerson(form))) =
                row.content.as_mut().map(|it| &mut it.kind)
        {
            form.assumed = (form.row.iter())
                .flat_map(|it| it.assumed.iter().chain(&it.inferred))
                .cloned()
                .collect();
            form.row.take_if(|it| !it.numbered_by_position);
        }
        Ok(row)
    });
    let ended = import::run(
        &[destination.taker.clone().for_import(ledger.id)],
        rows,
        &destination.options,
        &mut |progress, rejects| ledger.observe(progress, rejects),
        &mut |_, _| (),
    )
    .await;
    ledger.bar.clear();
    let saved = ledger.save(true);
    let summary = match ended {
        Ok(summary) => summary,
        Err(error) => return Err(stopped(import, destination.explain(error).await, &ledger)),
    };
    // Before the progress is forgotten: a load that is not finished goes on with it.
    destination.finish().await?;
    saved.and_then(|()| ledger.close()).map_err(|error| {
        Failure::new(
            Exit::Fault,
            format!("all rows were processed, but the progress file cannot be removed: {error}"),
        )
    })?;
    print_notes(global, &reader.notes(), &printed);
    Ok(report(global, import, &ledger, &summary, &reader))
}

fn apply_pin_flags(import: &Import, row: &mut Row) {
    if import.pin_later {
        leave_number(row);
    }
    if import.confirm_pins {
        misissued::confirm(row);
    }
}

/// The number is left to a campaign, unless the form has one.
fn leave_number(row: &mut Row) {
    if let Ok(command) = &mut row.content
        && let Some(Kind::RegisterPerson(register)) = &mut command.kind
    {
        register.pin_later = register.pin.is_empty();
        if register.pin_later {
            // Another request than that for a number at once, which may have been sent before.
            let mut bits = [0; 10];
            bits.copy_from_slice(&row.key.as_bytes()[6..]);
            bits[9] ^= 1;
            row.key = IdempotencyKey::new(row.key.made(), bits);
        }
    }
}

/// The import stopped: what is settled stays settled, and the same command goes on from there.
fn stopped(import: &Import, error: ImportError, ledger: &Ledger) -> Failure {
    let settled = ledger.state.rows;
    let failure = match error {
        ImportError::Submit { from, to, source } => {
            let mut failure = Failure::from(*source);
            failure.message = format!("lines {from} to {to}: {}", failure.message);
            failure
        }
        other => Failure::because(Exit::Fault, &other),
    };
    let if_damaged = match import.offline {
        Some(_) => " If the data directory is damaged, remove it and import all files again.",
        None => "",
    };
    let failure = failure.with_advice(format!(
        "{settled} rows were processed as import {}. Run the same command to resume; rows that were in flight are not imported twice.{if_damaged}", ledger.id
    ));
    if from_pipe(&import.file) {
        failure
    } else {
        failure.with_next(same_command())
    }
}

fn report(
    global: &Global,
    import: &Import,
    ledger: &Ledger,
    summary: &import::Summary,
    reader: &Rows,
) -> Exit {
    let mut notes = reader.notes();
    // Only a regular file can be read a second time.
    let rejects = ledger
        .rejects
        .path()
        .filter(|_| reader.table().is_some() && !from_pipe(&import.file) && import.file.is_file());
    let corrections = rejects.map(|rejects| workbooks::write_corrections(import, rejects));
    let corrections = corrections.transpose().unwrap_or_else(|error| {
        let text = format!("no workbook of refused rows was written: {error:#}");
        note(&text);
        notes.push(text);
        None
    });
    let derived = ledger.rejects.path().filter(|_| import.rejected.is_none());
    for (written, ending) in [
        (derived, "rejected.csv"),
        (corrections.as_deref(), "corrections.xlsx"),
    ] {
        let usual = ledger::beside(&import.file, ending);
        if let Some(written) = written.filter(|it| *it != usual.as_path()) {
            let text = format!(
                "{} is kept; this run wrote {}",
                usual.display(),
                written.display()
            );
            print_notes(global, std::slice::from_ref(&text), &[]);
            notes.push(text);
        }
    }
    let state = &ledger.state;
    let shape = Shape {
        dry_run: false,
        import_id: Some(ledger.id.to_string()),
        file: import.file.display().to_string(),
        rows: state.rows,
        imported: state.imported,
        replayed: state.replayed,
        rejected: state.rejected,
        classes: Some(state.classes),
        resumed_from_row: ledger.start.rows,
        seconds: summary.elapsed.as_secs_f64(),
        per_second: summary.imported_per_second(),
        rejected_file: ledger.rejects.path().map(|path| path.display().to_string()),
        rejects: Vec::new(),
        blank: reader.blank_rows(),
        notes,
        corrections_file: corrections.map(|path| path.display().to_string()),
        columns: Vec::new(),
        as_of: None,
    };
    global.output().answer(&shape, || {
        let mut text = format!(
            "{} rows: {} in the registry ({} already present), {} refused; {} blank; \
             {:.1} s, {:.0} persons/s",
            shape.rows,
            shape.imported,
            shape.replayed,
            shape.rejected,
            shape.blank,
            shape.seconds,
            shape.per_second
        );
        if state.classes.new != shape.imported
            || state.classes.changed + state.classes.ambiguous + state.classes.referred > 0
        {
            text.push_str(&format!("\n{}", state.classes));
        }
        if let Some(path) = &shape.rejected_file {
            text.push_str(&format!(
                "\nrefused rows, with line, field and reason: {path}"
            ));
        }
        if let Some(path) = &shape.corrections_file {
            text.push_str(&format!("\nrefused rows to correct and import: {path}"));
        }
        if state.classes.referred > 0 {
            text.push_str("\nto see what the centre decides: banyan import --referrals");
        }
        if state.classes.new > 0 {
            text.push_str(&format!(
                "\nimport id, for `person scan --import` and `import --undo`: {}",
                ledger.id
            ));
            text.push_str("\nto see findings and possible duplicates: banyan quality report");
        }
        text
    });
    if state.rejected == 0 {
        Exit::Done
    } else {
        Exit::Partial
    }
}
