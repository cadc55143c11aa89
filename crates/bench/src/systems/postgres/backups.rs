//! `pg_basebackup` and its restore.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use banyan_drill::cluster::wait_for;

use super::{Place, Postgres, USER};
use crate::authority::Authority;

const TIMEOUT: Duration = Duration::from_secs(900);

impl Postgres {
    /// Backs up into `folder/backup` and restores one server from it. Returns the seconds of each.
    /// The restore is `pg_verifybackup`, a copy, and recovery until the server accepts connections.
    pub(crate) async fn back_up_and_restore(
        mut self,
        folder: &Path,
        authority: &Authority,
        persons: u64,
    ) -> Result<[f64; 2]> {
        // Work left over from loading must not count against the backup.
        self.analyze().await?;
        self.servers.truncate(1);
        self.connect(0).await?.batch_execute("checkpoint").await?;
        nix::unistd::sync();

        let (place, port) = (Place::new(folder, authority)?, self.servers[0].port);
        let run = |program: &str, arguments: &[&str]| {
            let arguments = Vec::from_iter(arguments.iter().map(ToString::to_string));
            place.launch(program, "backup", &arguments).run(TIMEOUT)
        };
        let [backup, restored] =
            ["backup", "restored"].map(|name| place.data(name).display().to_string());
        let (certificate, key) = (place.pair.certificate.display(), place.pair.key.display());
        let server = format!(
            "host=127.0.0.1 port={port} user={USER} sslrootcert={} sslcert={certificate} sslkey={key}",
            place.authority.display()
        );
        let started = Instant::now();
        run(
            "pg_basebackup",
            &["-d", &server, "-D", &backup, "--checkpoint=fast"],
        )?;
        let backed_up = started.elapsed();

        self.servers.clear();
        let started = Instant::now();
        run("pg_verifybackup", &[&backup])?;
        run("/bin/cp", &["-a", &backup, &restored])?;
        self.servers.push(place.start("restored", port)?);
        let connect = async || self.connect(0).await.map_err(|error| format!("{error:#}"));
        let client = wait_for::condition("the restored server", TIMEOUT, connect).await?;
        let seconds = [backed_up, started.elapsed()].map(|time| time.as_secs_f64());
        let found: i64 = client
            .query_one("select count(*) from person", &[])
            .await?
            .get(0);
        ensure!(
            found as u64 == persons,
            "PostgreSQL restored {found} persons"
        );
        Ok(seconds)
    }
}
