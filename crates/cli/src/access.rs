//! `banyan access` and `banyan audit`: who read and who wrote.

use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::json::access::{AccessPage, AccessVerification, AuditPage};
use banyan_wire::v1;
use clap::{Args, Subcommand};
use comfy_table::Table;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};
use crate::shell::{input, moment};

const PAGE_MAX: u32 = 1_000;

#[derive(Debug, Subcommand)]
pub(crate) enum Access {
    /// List reads and refusals, newest first
    List {
        #[command(flatten)]
        filter: Filter,
        /// Only calls by this organisation's officers and systems
        #[arg(long, visible_alias = "org", value_name = "ID")]
        organisation: Option<String>,
    },
    /// Detect changed or missing records in the leader's copy, or in that of --node
    Verify,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Audit {
    /// List accepted, replayed and rejected commands, newest first
    List(Filter),
}

#[derive(Debug, Args)]
pub(crate) struct Filter {
    /// Only records about this person; - reads the PIN from standard input
    #[arg(long, value_name = "PIN")]
    pin: Option<String>,
    /// Only calls by this principal
    #[arg(long, value_name = "NAME")]
    officer: Option<String>,
    /// Only refused calls or rejected commands
    #[arg(long)]
    refused: bool,
    /// Only this operation or command, as the list names it
    #[arg(long, value_name = "NAME")]
    operation: Option<String>,
    /// Earliest time: yyyy-mm-dd (start of that day in Viet Nam) or an RFC 3339 timestamp
    #[arg(long, value_name = "TIME", value_parser = parse_start)]
    since: Option<i64>,
    /// Latest time: yyyy-mm-dd (end of that day in Viet Nam) or an RFC 3339 timestamp
    #[arg(long, value_name = "TIME", value_parser = moment::parse)]
    until: Option<i64>,
    /// Maximum number of records
    #[arg(long, value_name = "COUNT", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    limit: u32,
    /// Continue an earlier list
    #[arg(long, value_name = "CURSOR")]
    cursor: Option<String>,
    /// Purpose of this query, stored in its own access record
    #[arg(long, value_name = "TEXT")]
    purpose: Option<String>,
}

fn parse_start(text: &str) -> Result<i64, String> {
    moment::parse_minute(&format!("{text} 00:00")).or_else(|_| moment::parse(text))
}

impl Filter {
    fn request(self) -> Result<v1::ListAuditRequest, Failure> {
        Ok(v1::ListAuditRequest {
            pin: self
                .pin
                .as_deref()
                .map(input::whose)
                .transpose()?
                .unwrap_or_default(),
            principal: self.officer.unwrap_or_default(),
            since_ms: self.since.unwrap_or_default(),
            until_ms: self.until.unwrap_or_default(),
            limit: self.limit,
            cursor: self.cursor.unwrap_or_default(),
            purpose: self.purpose.unwrap_or_default(),
            outcome: if self.refused { "refused" } else { "" }.to_owned(),
            command: self.operation.unwrap_or_default(),
        })
    }
}

pub(crate) async fn access(global: &Global, command: Access) -> Result<Exit, Failure> {
    let Access::List {
        filter,
        organisation,
    } = command
    else {
        return verify(global).await;
    };
    let v1::ListAuditRequest {
        pin,
        principal,
        since_ms,
        until_ms,
        limit,
        cursor,
        purpose,
        outcome,
        command: operation,
    } = filter.request()?;
    let organisation = organisation.unwrap_or_default();
    let mut request = v1::ListAccessRequest {
        pin,
        principal,
        organisation,
        since_ms,
        until_ms,
        limit,
        cursor,
        purpose,
        outcome,
        operation,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut all = v1::ListAccessResponse::default();
    loop {
        request.limit = PAGE_MAX.min(limit - all.records.len() as u32);
        let page = session
            .client
            .list_access(session.node.as_deref(), request.clone())
            .await?
            .answer;
        all.records.extend(page.records);
        all.unreported.extend(page.unreported);
        request.cursor = page.cursor;
        if request.cursor.is_empty() || all.records.len() >= limit as usize {
            break;
        }
    }
    all.cursor = request.cursor;
    all.unreported.sort_by_key(|it| it.site.clone());
    all.unreported.dedup_by_key(|it| it.site.clone());
    global
        .output()
        .answer(&AccessPage::from(all.clone()), || render_access(all));
    Ok(Exit::Done)
}

fn render_access(list: v1::ListAccessResponse) -> String {
    let mut rows = table([
        "time",
        "caller",
        "organisation",
        "site",
        "operation",
        "person",
        "purpose",
        "outcome",
    ]);
    for mut it in list.records {
        let mut person = it.pins.first().cloned().unwrap_or_default();
        if it.persons > 1 {
            person += &format!(" +{}", it.persons - 1);
        }
        if !it.case_number.is_empty() {
            it.purpose += &format!(", case {}", it.case_number);
        }
        if !it.other_officer.is_empty() {
            it.principal += &format!(" with {}", it.other_officer);
        }
        for (label, fields) in [("released", &it.released), ("checked", &it.checked)] {
            if !fields.is_empty() {
                it.operation += &format!("\n{label} {}", fields.join(", "));
            }
        }
        if it.mismatch {
            it.outcome += ", no match";
        }
        if it.suppressed > 1 {
            it.outcome += &format!(" and {} more refusals", it.suppressed - 1);
        }
        if it.hidden_until_ms > 0 {
            it.outcome += &format!(", hidden until {}", moment::local(it.hidden_until_ms));
        }
        // A relative's entry has no caller, and stands for a whole day.
        let time = if it.principal.is_empty() {
            CalendarDate::in_viet_nam(Timestamp(it.time_ms)).to_string()
        } else {
            moment::local(it.time_ms)
        };
        rows.add_row([
            time,
            it.principal,
            it.organisation,
            it.site,
            it.operation,
            person,
            it.purpose,
            it.outcome,
        ]);
    }
    let mut text = render(&rows, &list.cursor);
    for site in list.unreported {
        text += &match site.reported_until_ms {
            0 => format!(
                "\n{} has not reported yet; its reads may be missing.",
                site.title
            ),
            time => format!(
                "\n{} has not reported its reads since {}.",
                site.title,
                moment::local(time)
            ),
        };
    }
    text
}

fn render(rows: &Table, cursor: &str) -> String {
    match cursor {
        _ if rows.is_empty() => "No records match.".to_owned(),
        "" => text_of(rows),
        _ => format!(
            "{}\n\nFor older records, add --cursor {cursor}",
            text_of(rows)
        ),
    }
}

async fn verify(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let mut all = v1::VerifyAccessResponse::default();
    loop {
        let request = v1::VerifyAccessRequest {
            cursor: all.cursor.clone(),
            local: session.node.is_some(),
        };
        let page = session
            .client
            .verify_access(session.node.as_deref(), request)
            .await?
            .answer;
        if !all.node.is_empty() && all.node != page.node {
            return Err(
                Failure::new(Exit::Unavailable, "the leader changed during the check")
                    .with_next("banyan access verify"),
            );
        }
        (all.node, all.cursor) = (page.node, page.cursor);
        all.records += page.records;
        all.unanchored += page.unanchored;
        all.violations.extend(page.violations);
        if all.cursor.is_empty() {
            break;
        }
    }
    global
        .output()
        .answer(&AccessVerification::from(all.clone()), || {
            let mut text = format!(
                "{}: checked {} access records, {} of them not anchored yet.",
                all.node, all.records, all.unanchored
            );
            for it in &all.violations {
                let place = match it.chain.as_str() {
                    "" => "the whole log".to_owned(),
                    chain => format!("chain {chain}, records {} to {}", it.first, it.last),
                };
                text += &format!("\n{place}: {}", it.problem);
            }
            if all.violations.is_empty() {
                text += "\nNo record is changed or missing.";
            } else {
                text += "\nCheck the other voters with --node. Ask an operator to repair this copy \
                         from one of theirs, or from a backup.";
            }
            text
        });
    Ok(if all.violations.is_empty() {
        Exit::Done
    } else {
        Exit::Fault
    })
}

pub(crate) async fn audit(global: &Global, Audit::List(filter): Audit) -> Result<Exit, Failure> {
    let mut request = filter.request()?;
    let session = Session::open(global, Usual::Nobody)?;
    let (limit, mut records) = (request.limit, Vec::new());
    loop {
        request.limit = PAGE_MAX.min(limit - records.len() as u32);
        let page = session
            .client
            .list_audit(session.node.as_deref(), request.clone())
            .await?
            .answer;
        records.extend(page.records);
        request.cursor = page.cursor;
        if request.cursor.is_empty() || records.len() >= limit as usize {
            break;
        }
    }
    let all = v1::ListAuditResponse {
        records,
        cursor: request.cursor,
    };
    global.output().answer(&AuditPage::from(all.clone()), || {
        let mut rows = table(["time", "caller", "office", "command", "person", "decision"]);
        rows.add_rows(all.records.into_iter().map(|it| {
            let note = match &it.entry {
                Some(entry) => format!(" ({} {} {})", entry.kind, entry.id, entry.change),
                None if it.indirect => " (indirect)".to_owned(),
                None => String::new(),
            };
            [
                moment::local(it.time_ms),
                it.principal,
                it.office,
                it.command + note.as_str(),
                it.pin,
                it.decision,
            ]
        }));
        render(&rows, &all.cursor)
    });
    Ok(Exit::Done)
}
