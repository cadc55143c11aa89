//! A drill's report, as JSON and as an HTML page.
//!
//! ```text
//! <cluster>/drills/<when>-<scenario>/report.json
//!                                    report.html   all in one file: it can be filed and sent
//!                                    …             signatures: see crate::reports::evidence
//! ```

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use banyan_topology::Topology;
use banyan_wire::v1::DrillResult;
use maud::{DOCTYPE, Html, html};
use serde::{Deserialize, Serialize};
use time::format_description::well_known::Rfc3339;
use time::macros::format_description;

use crate::cluster::{Layout, LocalCluster};
use crate::rehearsal::Outcome;
use crate::rehearsal::plan::Plan;
use crate::reports::demo_report::Drill;
use crate::reports::evidence::{self, EvidenceError};
use crate::reports::objectives::Verdicts;
use crate::reports::outbox::QueuedBirths;
use crate::reports::picture;
use crate::reports::timeline::Timeline;

const JSON: &str = "report.json";
const PAGE: &str = "report.html";

/// `report.json`. Keys are stable: later versions add, none is renamed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DrillReport {
    /// Absent in reports from before release 0.5.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objectives: Option<Verdicts>,
    pub cluster: String,
    /// When the load began: RFC 3339, UTC.
    pub began: String,
    pub passed: bool,
    /// Whether the survival goal held; absent: it does not speak of such a loss.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub goal_held: Option<bool>,
    pub plan: Plan,
    pub drill: Drill,
    pub state_digest_equal: bool,
    /// Promises that did not hold, and then the objectives that were not met, one line each.
    pub broken: Vec<String>,
    pub timeline: Timeline,
    /// BLAKE3 of the page that was signed with this report, in hexadecimal: two signed files could be of two drills.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page_blake3: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outbox: Option<QueuedBirths>,
    /// The learners that were offline, and took no part. [`Self::file`] fills it in.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<String>,
}

/// Why a report could not be filed or read.
#[derive(Debug, thiserror::Error)]
pub enum ReportError {
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{path} is not the report of a drill")]
    Json {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    #[error("{path} is signed but belongs to another report")]
    OtherPage { path: PathBuf },
    #[error("no drill report found in {path}")]
    None { path: PathBuf },
    #[error("the timeline cannot be drawn: {reason}")]
    Picture { reason: String },
    #[error(transparent)]
    Evidence(#[from] EvidenceError),
}

fn hash(page: &str) -> String {
    blake3::hash(page.as_bytes()).to_hex().to_string()
}

impl DrillReport {
    /// What a drill found, judged by the topology's objectives.
    pub fn of(topology: &Topology, outcome: &Outcome) -> DrillReport {
        let verdicts = Verdicts::of(outcome, topology.objectives(&outcome.plan.scenario));
        let mut broken = outcome.broken();
        broken.extend(verdicts.misses());
        DrillReport {
            objectives: Some(verdicts),
            cluster: topology.cluster().to_owned(),
            // Only a year past 9999 cannot be written so.
            began: outcome
                .began
                .truncate_to_second()
                .format(&Rfc3339)
                .unwrap_or_default(),
            passed: broken.is_empty(),
            goal_held: outcome.goal_held(),
            plan: outcome.plan.clone(),
            drill: Drill::of(outcome),
            state_digest_equal: outcome.digest.equal(),
            broken,
            timeline: outcome.timeline.clone(),
            page_blake3: None,
            outbox: outcome.outbox.clone(),
            absent: Vec::new(),
        }
    }

    /// One sentence for each objective.
    pub fn verdicts(&self) -> Vec<String> {
        let sentences = self.objectives.map(|it| it.sentences(self.passed));
        sentences.unwrap_or_default()
    }

    /// What was broken besides the objectives.
    pub fn violations(&self) -> &[String] {
        let misses = self.objectives.map_or(0, |it| it.misses().count());
        &self.broken[..self.broken.len().saturating_sub(misses)]
    }

    /// The part of the report that the cluster records.
    pub fn result(&self) -> DrillResult {
        DrillResult {
            scenario: self.plan.scenario.clone(),
            began: self.began.clone(),
            passed: self.passed,
            stops_writes: self.plan.stops_writes(),
            writes: self.objectives.and_then(|it| it.writes.signed()),
            reads: self.objectives.and_then(|it| it.reads.signed()),
            broken: self.violations().to_vec(),
            ..DrillResult::default()
        }
    }

    /// The JSON file of a directory that holds a report.
    pub fn json_in(folder: &Path) -> PathBuf {
        folder.join(JSON)
    }

    /// Writes both files into a new directory among the cluster's, signs them with the operator's key, and returns the directory.
    ///
    /// # Errors
    /// [`ReportError`].
    pub fn file(&self, cluster: &LocalCluster) -> Result<PathBuf, ReportError> {
        let layout = cluster.layout();
        let moment = time::OffsetDateTime::parse(&self.began, &Rfc3339).ok();
        let format = format_description!("[year][month][day]T[hour][minute][second]Z");
        let moment = moment.and_then(|moment| moment.format(&format).ok());
        let name = format!("{}-{}", moment.unwrap_or_default(), self.plan.scenario);
        let folder = layout.drills().join(name);
        let used = |source| ReportError::File {
            path: folder.clone(),
            source,
        };
        let mut filed = self.clone();
        filed.absent = cluster.absent().to_vec();
        let page = filed.page()?;
        filed.page_blake3 = Some(hash(&page));
        let json = serde_json::to_string_pretty(&filed).map_err(|error| used(error.into()))?;
        fs::create_dir_all(&folder)
            .and_then(|()| fs::write(folder.join(JSON), json + "\n"))
            .and_then(|()| fs::write(folder.join(PAGE), page))
            .map_err(used)?;
        let (certificate, key) = layout.client_files(&cluster.operator_name());
        evidence::sign(&folder, &[JSON, PAGE], &certificate, &key)?;
        Ok(folder)
    }

    /// Who signed the files of a directory, and that they are as they were signed. `authority`: the certificate of those who issue operators
    /// theirs.
    ///
    /// # Errors
    /// [`ReportError`]: what speaks against it.
    pub fn verify(folder: &Path, authority: &Path) -> Result<(DrillReport, String), ReportError> {
        let report = DrillReport::read(folder)?;
        // A moment that cannot be read is one for which no certificate is valid.
        let began = time::OffsetDateTime::parse(&report.began, &Rfc3339);
        let began = began.unwrap_or(time::OffsetDateTime::UNIX_EPOCH);
        let signer = evidence::verify(folder, &[JSON, PAGE], authority, began)?;
        let path = folder.join(PAGE);
        let page = match fs::read_to_string(&path) {
            Ok(page) => page,
            Err(source) => return Err(ReportError::File { path, source }),
        };
        if report.page_blake3 != Some(hash(&page)) {
            return Err(ReportError::OtherPage { path });
        }
        Ok((report, signer))
    }

    /// The page of a directory that holds a report.
    pub fn page_in(folder: &Path) -> PathBuf {
        folder.join(PAGE)
    }

    /// Reads the report in a directory.
    ///
    /// # Errors
    /// [`ReportError`].
    pub fn read(folder: &Path) -> Result<DrillReport, ReportError> {
        let path = folder.join(JSON);
        let text = match fs::read_to_string(&path) {
            Ok(text) => text,
            Err(source) => return Err(ReportError::File { path, source }),
        };
        serde_json::from_str(&text).map_err(|source| ReportError::Json { path, source })
    }

    /// The directory of the last drill that was filed for a cluster.
    ///
    /// # Errors
    /// [`ReportError::None`].
    pub fn newest(layout: &Layout) -> Result<PathBuf, ReportError> {
        let path = layout.drills();
        let filed = fs::read_dir(&path).into_iter().flatten().flatten();
        filed
            .map(|entry| entry.path())
            .filter(|path| path.join(JSON).is_file())
            // Their names begin with the time.
            .max()
            .ok_or(ReportError::None { path })
    }

    /// The page for people, self-contained.
    ///
    /// # Errors
    /// [`ReportError::Picture`].
    pub fn page(&self) -> Result<String, ReportError> {
        let picture = picture::draw(&self.timeline).map_err(|error| ReportError::Picture {
            reason: error.to_string(),
        })?;
        let (verdict, class) = match self.violations() {
            _ if self.passed => ("Passed", "good"),
            [] => ("MISSED OBJECTIVES", "bad"),
            _ => ("BROKEN PROMISES", "bad"),
        };
        let title = format!("Drill {} on {}", self.plan.scenario, self.cluster);
        Ok(html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width";
                    title { (title) }
                    style { (Html::from_already_escaped_const(STYLE)) }
                }
                body {
                    header {
                        p.verdict.(class) { (verdict) }
                        h1 { (title) }
                        p { (self.began) " · " (self.in_words()) }
                    }
                    ul.objectives { @for verdict in self.verdicts() { li { (verdict) } } }
                    (self.broken_promises())
                    (self.tiles())
                    figure { (Html::from_already_escaped(picture)) }
                    (self.table())
                }
            }
        }
        .into_string())
    }

    /// What was lost, and what the survival goal says to that.
    fn in_words(&self) -> String {
        let plan = &self.plan;
        let goal = match (plan.survival_goal.as_str(), self.goal_held) {
            ("none", _) | (_, None) => "the survival goal does not cover this".to_owned(),
            (goal, Some(true)) => format!("the survival goal “{goal}” held"),
            (goal, Some(false)) => format!("the survival goal “{goal}” DID NOT HOLD"),
        };
        format!(
            "{} of {} voters stayed, {} are needed; {goal}",
            plan.voters_left, plan.voters, plan.majority
        )
    }

    fn broken_promises(&self) -> Html {
        html! {
            @if !self.violations().is_empty() {
                ul.broken { @for promise in self.violations() { li { (promise) } } }
            }
        }
    }

    fn tiles(&self) -> Html {
        let drill = &self.drill;
        let rto = drill
            .rto_ms
            .map_or_else(|| "never".to_owned(), |ms| format!("{ms} ms"));
        let tiles = [
            (rto, drill.resumed()),
            (
                format!("{} ms", drill.rto_read_linearizable_ms),
                "pause of linearizable reads",
            ),
            (
                format!("{} ms", drill.rto_read_local_ms),
                "pause of local reads",
            ),
            (
                drill.lost_acknowledged_writes.to_string(),
                "acknowledged writes lost",
            ),
            (drill.duplicated_effects.to_string(), "writes applied twice"),
            (
                format!("{} ms", drill.caught_up_ms),
                "from return to full redundancy",
            ),
        ];
        html! {
            dl.tiles {
                @for (value, label) in &tiles { div { dd { (value) } dt { (label) } } }
            }
        }
    }

    /// Labels and values for a table of the results.
    pub fn rows(&self) -> Vec<(String, String)> {
        let mut rows = self.drill.lines();
        rows.extend(self.outbox.as_ref().map(QueuedBirths::row));
        if !self.absent.is_empty() {
            rows.push(("absent, and not checked".to_owned(), self.absent.join(", ")));
        }
        rows
    }

    fn table(&self) -> Html {
        let rows = self.rows();
        html! {
            table {
                @for (label, value) in rows { tr { th { (label) } td { (value) } } }
                tr { th { "elections" } td { (self.drill.elections) } }
                tr {
                    th { "states equal on all nodes" }
                    td { @if self.state_digest_equal { "yes" } @else { "NOT confirmed" } }
                }
                tr {
                    th { "records compared, all versions" }
                    td { (self.drill.histories_compared) }
                }
            }
            p.note {
                "All figures come from the client history of this run. Reads count as paused when a running node took more than 250 ms to respond; partitioned nodes are not expected to serve linearizable reads."
            }
        }
    }
}

const STYLE: &str = "
body { font: 16px/1.45 system-ui, sans-serif; color: #1c2430; background: #fff; max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
h1 { font-size: 1.5rem; margin: .6rem 0 .2rem }
header p { margin: 0; color: #52606f }
header .verdict { display: inline-block; color: #fff; font-weight: 700; padding: .15rem .8rem; border-radius: .3rem }
.good { background: #2e7d50 }
.bad { background: #be5032 }
.objectives { list-style: none; padding: 0; font-size: 1.1rem; font-weight: 600 }
.broken { border-left: .3rem solid #be5032; padding: .5rem 2rem; background: #fbeeea }
.tiles { display: grid; grid-template-columns: repeat(auto-fit, minmax(9rem, 1fr)); gap: .8rem; margin: 1.4rem 0 }
.tiles div { background: #f2f5f8; border-radius: .4rem; padding: .7rem .9rem }
.tiles dd { margin: 0; font-size: 1.5rem; font-weight: 650 }
.tiles dt { color: #52606f; font-size: .85rem }
figure { margin: 0 }
svg { width: 100%; height: auto }
table { border-collapse: collapse; width: 100%; margin-top: 1.2rem }
th, td { text-align: left; font-weight: 400; padding: .3rem .6rem; border-top: 1px solid #dde3ea; vertical-align: top }
th { color: #52606f; width: 17rem }
.note { color: #52606f; font-size: .85rem }
";
