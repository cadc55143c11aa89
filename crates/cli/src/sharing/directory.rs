//! What `banyan org` and `banyan purpose` share: listing, creating and changing entries.

mod client_keys;
mod consent_notes;
pub(crate) mod organisation;
pub(crate) mod purpose;

use banyan_client::SubmitOptions;
use banyan_wire::json::directory::DirectoryPage;
use banyan_wire::v1::{self, DirectoryEntry, DirectoryKind, command::Kind, consistency::Level};
use clap::{Args, Subcommand};

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::output::{card_table, note, text_of};
use crate::shell::paper::RESOLUTION;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{Filing, submit};
use crate::shell::{as_of, moment};

/// The verbs that every kind of entry has.
#[derive(Debug, Subcommand)]
pub(crate) enum Common {
    /// List all entries, or every version of one
    List {
        /// Show the history of this entry, newest first
        id: Option<String>,
        #[command(flatten)]
        freshness: Freshness,
    },
    /// Refuse all calls that rely on an entry
    Suspend(Target),
    /// End a suspension
    Resume(Target),
}

#[derive(Debug, Args)]
pub(crate) struct Target {
    /// Name of the entry; for an officer, the principal
    id: String,
    /// Reason for the change, kept in the entry's history
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    #[command(flatten)]
    filing: Filing,
}

impl Common {
    async fn run(self, global: &Global, kind: DirectoryKind) -> Result<Exit, Failure> {
        match self {
            Self::Suspend(target) => target.change(global, kind, &|it| it.suspended = true).await,
            Self::Resume(target) => {
                target
                    .change(global, kind, &|it| it.suspended = false)
                    .await
            }
            Self::List { id, freshness } => {
                let session = Session::open(global, Usual::Nobody)?;
                let all = fetch(&session, kind, id, freshness.consistency(false)?).await?;
                global
                    .output()
                    .answer(&DirectoryPage::of(all.clone()), || listing(&all));
                Ok(Exit::Done)
            }
        }
    }
}

type Edit<'a> = &'a (dyn Fn(&mut DirectoryEntry) + Sync);

impl Target {
    async fn create(&self, global: &Global, edit: Edit<'_>) -> Result<Exit, Failure> {
        self.send(global, &v1::DirectoryVersion::default(), edit)
            .await
    }

    /// Submits the edited entry, and says what that means for consents.
    async fn send(
        &self,
        global: &Global,
        base: &v1::DirectoryVersion,
        edit: Edit<'_>,
    ) -> Result<Exit, Failure> {
        let exit = submit(global, &self.filing.write, self.command(base, edit)?).await?;
        let before = base.entry.clone().unwrap_or_default();
        let mut after = before.clone();
        edit(&mut after);
        for text in consent_notes::of(&before, &after) {
            note(&text);
        }
        Ok(exit)
    }

    /// Edits the current version. The registry rejects the result if that has changed meanwhile.
    async fn change(
        &self,
        global: &Global,
        kind: DirectoryKind,
        edit: Edit<'_>,
    ) -> Result<Exit, Failure> {
        let session = Session::open(global, Usual::Nobody)?;
        let history = fetch(&session, kind, Some(self.id.clone()), latest())
            .await?
            .entries;
        let command = self.command(&history[0], edit)?;
        if let Some(key) = self.filing.write.key {
            // An earlier attempt that succeeded was based on an earlier version.
            let options = SubmitOptions {
                dry_run: true,
                ..SubmitOptions::default()
            };
            for base in &history[1..] {
                let earlier = self.command(base, edit)?;
                let tried = session.client.submit_with(key, earlier, &options).await?;
                if tried.outcome.replayed {
                    return self.send(global, base, edit).await;
                }
            }
        }
        // The registry takes an unchanged account as an approval.
        if history.iter().any(|it| !it.sponsor.is_empty())
            && history[0].pending.is_none()
            && command.kind == self.command(&history[0], &|_| ())?.kind
        {
            return Err(Failure::new(
                Exit::Rejected,
                "this would not change the account, so nothing was sent",
            ));
        }
        self.send(global, &history[0], edit).await
    }

    /// Submits the pending change as this officer, or the entry as it is.
    async fn approve(&self, global: &Global, version: u32) -> Result<Exit, Failure> {
        let session = Session::open(global, Usual::Nobody)?;
        let history = fetch(
            &session,
            DirectoryKind::Officer,
            Some(self.id.clone()),
            latest(),
        )
        .await?;
        let base = history.entries.iter().find(|it| it.version == version);
        // An account needs approval again when its creator has widened a purpose.
        let creator = history.entries.last().map_or("", |it| it.sponsor.as_str());
        let base = base.filter(|it| it.pending.is_some() || !creator.is_empty());
        let base = base.ok_or_else(|| {
            Failure::new(
                Exit::NotFound,
                "nothing waits for approval in this version of the entry",
            )
        })?;
        if base.pending.is_none() && base.entry.as_ref().is_some_and(|it| it.suspended) {
            return Err(Failure::new(
                Exit::Rejected,
                "a suspended account cannot be approved; resume it first",
            ));
        }
        let author = match &base.provenance {
            Some(it) if base.pending.is_some() => it.principal.as_str(),
            _ => creator,
        };
        let caller = session
            .client
            .who_am_i(session.node.as_deref(), v1::WhoAmIRequest {})
            .await?;
        if author == caller.answer.principal {
            return Err(Failure::new(
                Exit::Rejected,
                "another centre officer must approve your own change",
            ));
        }
        let command = self.command(base, &|it| {
            it.officer = base.pending.clone().or(it.officer.take())
        })?;
        submit(global, &self.filing.write, command).await
    }

    fn command(&self, base: &v1::DirectoryVersion, edit: Edit<'_>) -> Result<v1::Command, Failure> {
        let mut entry = base.entry.clone().unwrap_or_default();
        entry.id.clone_from(&self.id);
        edit(&mut entry);
        let kind = Kind::ChangeDirectory(Box::new(v1::ChangeDirectory {
            entry: Some(entry),
            expected_version: base.version,
            reason: self.reason.clone().unwrap_or_default(),
        }));
        let mut faults = Faults::default();
        let command = self.filing.paper.carries(RESOLUTION, kind, &mut faults);
        faults.check().map(|()| command)
    }
}

pub(crate) fn latest() -> v1::Consistency {
    v1::Consistency {
        level: Some(Level::Linearizable(v1::Linearizable {})),
        forward: true,
    }
}

/// Replaces a field if its option was given.
fn set<T: Clone>(field: &mut T, option: Option<&T>) {
    if let Some(value) = option {
        field.clone_from(value);
    }
}

/// All pages. With an `id`, there is at least one entry.
pub(crate) async fn fetch(
    session: &Session,
    kind: DirectoryKind,
    id: Option<String>,
    consistency: v1::Consistency,
) -> Result<v1::ListDirectoryResponse, Failure> {
    if let Some(Err(fault)) = id.as_deref().map(banyan_wire::directory::entry_id) {
        return Err(Failure::usage(format!("ID {fault}")));
    }
    let mut request = v1::ListDirectoryRequest {
        kind: kind.into(),
        id: id.unwrap_or_default(),
        consistency: Some(consistency),
        ..Default::default()
    };
    let mut all = v1::ListDirectoryResponse::default();
    loop {
        let page = session
            .client
            .list_directory(session.node.as_deref(), request.clone())
            .await?
            .answer;
        all.entries.extend(page.entries);
        (all.as_of, request.cursor) = (all.as_of.or(page.as_of), page.cursor);
        if request.cursor.is_empty() {
            break;
        }
    }
    if all.entries.is_empty() && !request.id.is_empty() {
        return Err(Failure::new(
            Exit::NotFound,
            "there is no entry with this name",
        ));
    }
    Ok(all)
}

fn listing(all: &v1::ListDirectoryResponse) -> String {
    let mut rows = card_table();
    rows.set_header(["id", "version", "details", "changed"]);
    for version in all.entries.iter().cloned() {
        let mut approval = String::new();
        if let Some(it) = &version.pending {
            approval = format!(
                "\nPENDING: {} {} with subject {}",
                it.role, it.area, it.subject
            )
            .replace("  ", " ");
        }
        if !version.sponsor.is_empty() {
            approval += &format!(
                "\nnot approved: counts as {0} in two-officer steps, and cannot use what {0} has granted",
                version.sponsor
            );
        }
        approval += &waiting_lines(&version.waiting);
        if version.organisation_suspended {
            approval += "\nSUSPENDED with its organisation";
        }
        if version.name_unseen {
            approval += "\nno command under this name yet: it must match the certificate exactly";
        }
        let (entry, source) = (
            version.entry.unwrap_or_default(),
            version.provenance.unwrap_or_default(),
        );
        let mut changed = format!("{}\n{}", moment::local(source.time_ms), source.principal);
        if !source.reason.is_empty() {
            changed += &format!("\nreason: {}", source.reason);
        }
        rows.add_row([
            &entry.id,
            &version.version.to_string(),
            &(describe(&entry) + &approval),
            &changed,
        ]);
    }
    format!(
        "{}\n{}",
        text_of(&rows),
        as_of::sentence(all.as_of.as_ref())
    )
}

/// For each grant that waits, a line break and what its account can use until then.
pub(crate) fn waiting_lines(waiting: &[v1::WaitingGrant]) -> String {
    let mut text = String::new();
    for it in waiting {
        let effect = match it.settings.join(", ").as_str() {
            "" => format!("cannot use {}", it.purpose),
            settings => format!("uses {} with the earlier {settings}", it.purpose),
        };
        text += &format!(
            "\nWAITING: {0} {effect} until a centre officer other than {1} runs \
             `banyan org officer approve {0} --expected-version {2}`",
            it.account, it.grantor, it.account_version
        );
    }
    text
}

pub(crate) fn describe(entry: &DirectoryEntry) -> String {
    let mut lines = Vec::from_iter(entry.suspended.then(|| "SUSPENDED".to_owned()));
    let mut line = |label: &str, value: &str| {
        lines.extend((!value.is_empty()).then(|| format!("{label}{value}")));
    };
    if let Some(it) = &entry.organisation {
        line("", &it.title);
        line("purposes: ", &it.purposes.join(", "));
    }
    if let Some(it) = &entry.officer {
        line("", &format!("{} of {}", it.role, it.organisation));
        line("area: ", &it.area);
        line("subject: ", &it.subject);
    }
    if let Some(it) = &entry.terms {
        line("office: ", &it.office);
        for address in &it.redirect_uris {
            line("redirects to: ", address);
        }
        for key in &it.client_keys {
            line("client key: ", &client_keys::describe(key));
        }
    }
    if let Some(it) = &entry.purpose {
        let basis = match banyan_wire::consent::needs_consent(entry) {
            true => "needs consent",
            false => &it.legal_basis,
        };
        line("", &format!("{} ({basis})", it.title));
        line("releases: ", &it.released.join(", "));
        line("verifies: ", &it.verified.join(", "));
        if it.biometric_verify {
            line("allows: ", "fingerprint verification");
        }
        if it.biometric_identify {
            line("allows: ", "fingerprint identification");
        }
        let terms = entry.terms.clone().unwrap_or_default();
        line("consent after sign-in with: ", &terms.assurance.join(", "));
        for (is_set, label, text) in [
            (terms.paper_consent, "allows: ", "consent on paper"),
            (terms.card_status, "allows: ", "card status"),
            (
                terms.max_staleness_seconds > 0,
                "data at most: ",
                &format!("{} s old", terms.max_staleness_seconds),
            ),
            (
                terms.files_applications,
                "allows: ",
                "applications for citizens",
            ),
            (terms.by_cmnd, "allows: ", "look-up by CMND"),
            (terms.fold_names, "allows: ", "names without diacritics"),
            (terms.customers_only, "events of: ", "listed customers only"),
            (
                terms.listing_days > 0,
                "listings expire after: ",
                &format!("{} days", terms.listing_days),
            ),
        ] {
            line(label, if is_set { text } else { "" });
        }
        if it.identity_required {
            line("requires: ", "PIN, name and birth date");
        }
        line(
            "per day: ",
            &format!("{} queries, {} failed", it.daily_limit, it.miss_limit),
        );
        if let Some(feed) = &it.feed {
            line(
                "events: ",
                &format!(
                    "{} (area {}, {} a day)",
                    feed.kinds.join(", "),
                    feed.area,
                    feed.daily_limit
                ),
            );
        }
        if it.disclosure_delay_days > 0 {
            line(
                "days hidden from the citizen: ",
                &it.disclosure_delay_days.to_string(),
            );
        }
    }
    lines.join("\n")
}
