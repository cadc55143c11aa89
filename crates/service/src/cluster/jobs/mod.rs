//! Background jobs: one driver for all periodic work outside consensus. See `docs/operate/jobs.md`.

pub(crate) mod board;
mod driver;
mod job;
mod placement;

use std::time::Duration;

pub use job::{Job, Outcome, Run, Step};
pub use placement::Placement;

use crate::Service;

impl Service {
    /// The jobs that need no configuration beyond the service's own.
    #[must_use]
    pub fn standard_jobs(&self, archive_access_after: Duration) -> Vec<Job> {
        let mut jobs = vec![
            crate::cluster::time::job(),
            crate::cluster::history::job(),
            crate::cluster::upgrade::migration_job(),
            crate::cluster::replicas::log_check(self),
            crate::person::scan::expiry_job(),
            crate::cluster::sites::job(),
            crate::cluster::revocations::following::job(self),
            crate::cluster::revocations::files::job(),
            crate::cluster::health::links::job(),
            crate::sharing::feed::listings::expiry_job(),
            crate::applications::timers::job(),
        ];
        jobs.extend(crate::cluster::health::stores::jobs(self));
        jobs.extend(crate::cluster::health::files::matcher_job(self));
        jobs.extend(crate::access::jobs(self, archive_access_after));
        // A test copy may have production's configuration.
        if !self.test_copy {
            jobs.push(crate::outbox::drain::job());
            jobs.push(crate::outbox::hand_over::job());
            jobs.push(crate::outbox::members::job());
            jobs.extend(crate::sharing::feed::dispatcher::jobs());
            jobs.extend(crate::cards::biometrics::jobs());
            jobs.extend(self.images.is_some().then(crate::cards::collect::job));
        }
        jobs
    }
}
