//! Bars and lines for long work, on standard error; lines only where that is no terminal.

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use banyan_drill::observer::Observer;
use banyan_import::pipeline::Progress;
use indicatif::{ProgressBar, ProgressStyle};

use crate::shell::output::note;

/// Lines take the place of a bar in a log, this often.
const LINE_EVERY: Duration = Duration::from_secs(5);

/// A longer wait for an answer separates two bursts.
const PAUSE: Duration = Duration::from_millis(250);
/// Answers that keep coming for this long are no burst.
const STEADY: Duration = Duration::from_secs(3);

/// Rows per second since the first answer, which leaves out skipped rows and the start-up.
///
/// An offline import is answered in bursts, so only the starts of bursts can be compared.
#[derive(Debug)]
struct Rate {
    first: (Instant, u64),
    burst: Instant,
    last: Instant,
    per_second: Option<f64>,
}

impl Rate {
    fn new(now: Instant, rows: u64) -> Self {
        Self {
            first: (now, rows),
            burst: now,
            last: now,
            per_second: None,
        }
    }

    fn update(&mut self, now: Instant, rows: u64) -> Option<f64> {
        if now - self.last > PAUSE {
            self.burst = now;
        }
        self.last = now;
        let (since, before) = self.first;
        if now > since && (now == self.burst || now - self.burst > STEADY) {
            let rows = rows.saturating_sub(before);
            self.per_second = Some(rows as f64 / (now - since).as_secs_f64());
        }
        self.per_second
    }
}

/// Shows how far an import is.
#[derive(Debug)]
pub(crate) struct ImportBar {
    bar: Option<ProgressBar>,
    quiet: bool,
    told: Instant,
    rate: Option<Rate>,
}

impl ImportBar {
    /// A bar over `length` bytes or rows; without a length it only counts. Nothing is shown where `quiet`.
    pub(crate) fn new(length: Option<u64>, quiet: bool) -> Self {
        let bar = (!quiet && std::io::stderr().is_terminal()).then(|| match length {
            Some(length) => ProgressBar::new(length)
                .with_style(style("{bar:40} {percent:>3} %  {msg}  {eta} left")),
            None => ProgressBar::new_spinner().with_style(style("{spinner}  {msg}")),
        });
        Self {
            bar,
            quiet,
            told: Instant::now(),
            rate: None,
        }
    }

    /// Moves to `place` in the file.
    pub(crate) fn update(&mut self, place: u64, progress: &Progress) {
        let (now, rows) = (Instant::now(), progress.settled);
        let mut text = format!("{rows} rows, {} refused", progress.rejected);
        let rate = self.rate.get_or_insert_with(|| Rate::new(now, rows));
        if let Some(rate) = rate.update(now, rows) {
            text.push_str(&format!(", {rate:.0}/s"));
        }
        if let Some(bar) = &self.bar {
            bar.set_position(place);
            bar.set_message(text);
        } else if !self.quiet && self.told.elapsed() >= LINE_EVERY {
            note(&text);
            self.told = Instant::now();
        }
    }

    /// Takes the bar off the screen.
    pub(crate) fn clear(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Shows how many of so many things are done.
#[derive(Debug)]
pub(crate) struct CountBar {
    bar: Option<ProgressBar>,
    what: &'static str,
    total: u64,
    quiet: bool,
    told: Instant,
}

impl CountBar {
    /// Nothing is shown where `quiet`.
    pub(crate) fn new(total: u64, what: &'static str, quiet: bool) -> Self {
        let shown = !quiet && std::io::stderr().is_terminal();
        let template = "{bar:40} {percent:>3} %  {pos} {msg}, {per_sec}  {eta} left";
        let bar = shown.then(|| ProgressBar::new(total).with_style(style(template)));
        Self {
            bar: bar.map(|bar| bar.with_message(what)),
            what,
            total,
            quiet,
            told: Instant::now(),
        }
    }

    /// So many are done.
    pub(crate) fn update(&mut self, done: u64) {
        if let Some(bar) = &self.bar {
            bar.set_position(done);
        } else if !self.quiet && self.told.elapsed() >= LINE_EVERY {
            note(&format!("{done} of {} {}", self.total, self.what));
            self.told = Instant::now();
        }
    }

    /// Takes the bar off the screen.
    pub(crate) fn clear(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

/// The template is fixed, so that a fault in it shows in the first test; a plain bar is good enough to go on with.
fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// Tells on standard error what a drill or the demonstration does.
#[derive(Debug)]
pub(crate) struct Narrator {
    quiet: bool,
    started: Instant,
    bar: Option<ImportBar>,
}

impl Narrator {
    pub(crate) fn new(quiet: bool) -> Self {
        Self {
            quiet,
            started: Instant::now(),
            bar: None,
        }
    }

    fn line(&mut self, text: &str) {
        if let Some(bar) = self.bar.take() {
            bar.clear();
        }
        if !self.quiet {
            note(&format!(
                "[{:>6.1} s] {text}",
                self.started.elapsed().as_secs_f64()
            ));
        }
    }
}

impl Observer for Narrator {
    fn phase(&mut self, what: &str) {
        self.line(what);
    }

    fn note(&mut self, what: &str) {
        self.line(&format!("  {what}"));
    }

    fn importing(&mut self, progress: &Progress, total: u64) {
        let quiet = self.quiet;
        self.bar
            .get_or_insert_with(|| ImportBar::new(Some(total), quiet))
            .update(progress.settled, progress);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rate_is_right_from_the_first_time_it_is_shown() {
        // 20,000 rows a second, steadily and in bursts of 48 batches.
        for burst in [1, 48] {
            let start = Instant::now();
            let mut rate = Rate::new(start, 1_000);
            for batch in 0..200 {
                let ms = batch / burst * burst * 50 + batch % burst * 15;
                match rate.update(start + Duration::from_millis(ms), 1_000 * (batch + 1)) {
                    Some(shown) => assert!((shown - 20_000.0).abs() < 1.0, "{shown}"),
                    None => assert!(ms <= 3_000),
                }
            }
        }
    }
}
