//! PostgreSQL: a primary and two quorum-synchronous standbys, TLS with client certificates everywhere.
//!
//! `initdb` and the server refuse to run as root, so root runs them as `nobody`.
//! Registrations are one call of a function (`postgres.sql`): one round trip, one transaction.

mod backups;
mod calls;
mod copying;

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use banyan_drill::cluster::wait_for;
use nix::sys::signal::Signal;
use nix::unistd::geteuid;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::task::JoinSet;
use tokio_postgres::{Client, Config, Statement};
use tokio_postgres_rustls::MakeRustlsConnect;

use super::{Pins, Source};
use crate::authority::{Authority, Pair};
use crate::process::{Launch, Running, free_ports};

pub(crate) use calls::{Reads, Registrations};

/// The user and group id of `nobody`.
const NOBODY: u32 = 65_534;
const USER: &str = "postgres";
/// A commit waits for one of these.
const SYNCHRONOUS: [&str; 2] = ["s1", "s2"];
const READY_WITHIN: Duration = Duration::from_secs(40);
const SCHEMA: &str = include_str!("postgres.sql");
const PRINCIPAL: &str = "centre@central";
const REGISTER: &str = "select register_person($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)";
const READ: &str = "select v.record, v.version, v.recorded_at from person p \
                    join person_version v on v.person = p.id and v.version = p.version where p.pin = $1";
const LOGGED_READ: &str = "with found as (select v.record, v.version, v.recorded_at, p.id from person p \
    join person_version v on v.person = p.id and v.version = p.version where p.pin = $1), \
    logged as (insert into access_log select now(), 'centre@central', 'measurement', id from found) \
    select record, version, recorded_at from found";

/// What differs from the defaults, besides ports, TLS and replication; told in the settings of a run.
pub(crate) const TUNING: &[(&str, &str)] = &[
    ("max_connections", "500"),
    ("shared_buffers", "512MB"),
    ("max_wal_size", "4GB"),
    ("checkpoint_timeout", "15min"),
];

/// A cluster that runs.
pub(crate) struct Postgres {
    // The primary first: it ends first.
    servers: Vec<Server>,
    tls: MakeRustlsConnect,
    /// What drives the connections; it ends with this.
    connections: Mutex<JoinSet<()>>,
}

struct Server {
    running: Running,
    port: u16,
}

impl Drop for Server {
    fn drop(&mut self) {
        // An immediate shutdown: the server ends its own children.
        self.running.end_with(Signal::SIGQUIT);
    }
}

/// Where files lie and who runs.
struct Place<'a> {
    folder: &'a Path,
    binaries: PathBuf,
    /// `None`: this user, who is not root.
    user: Option<String>,
    authority: PathBuf,
    pair: Pair,
}

impl<'a> Place<'a> {
    fn new(folder: &'a Path, authority: &Authority) -> anyhow::Result<Self> {
        fs::create_dir_all(folder)?;
        let place = Place {
            folder,
            binaries: find_binaries()?,
            user: geteuid().is_root().then(|| NOBODY.to_string()),
            authority: authority.certificate(),
            pair: authority.issue(USER)?,
        };
        give_to_user(&place)?;
        Ok(place)
    }

    fn launch(&self, program: &str, name: &str, arguments: &[String]) -> Launch {
        Launch {
            name: format!("{program} {name}"),
            program: self.binaries.join(program),
            arguments: arguments.to_vec(),
            log: self.folder.join(format!("{name}.log")),
            user: self.user.clone(),
        }
    }

    fn data(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// The configuration of a server: an initialised directory gets it appended.
    fn configure(&self, name: &str, port: u16, primary: Option<u16>) -> anyhow::Result<()> {
        let (certificate, key) = (self.pair.certificate.display(), self.pair.key.display());
        let authority = self.authority.display();
        let mut text = format!(
            "listen_addresses = '127.0.0.1'\nport = {port}\nunix_socket_directories = ''\n\
             ssl = on\nssl_cert_file = '{certificate}'\nssl_key_file = '{key}'\nssl_ca_file = '{authority}'\n\
             fsync = on\nsynchronous_commit = on\n"
        );
        for (key, value) in TUNING {
            let _ = writeln!(text, "{key} = '{value}'");
        }
        match primary {
            None => text.push_str("synchronous_standby_names = 'ANY 1 (s1, s2)'\n"),
            Some(primary) => {
                let _ = writeln!(
                    text,
                    "primary_conninfo = 'host=127.0.0.1 port={primary} user={USER} application_name={name} \
                     sslmode=verify-full sslrootcert={authority} sslcert={certificate} sslkey={key}'"
                );
                fs::write(self.data(name).join("standby.signal"), "")?;
            }
        }
        let data = self.data(name);
        append(&data.join("postgresql.conf"), &text)?;
        fs::write(
            data.join("pg_hba.conf"),
            "hostssl all all 127.0.0.1/32 cert\nhostssl replication all 127.0.0.1/32 cert\n",
        )?;
        Ok(())
    }

    fn start(&self, name: &str, port: u16) -> anyhow::Result<Server> {
        let data = self.data(name).display().to_string();
        let launch = self.launch("postgres", name, &["-D".to_owned(), data]);
        Ok(Server {
            running: launch.start()?,
            port,
        })
    }
}

impl Postgres {
    /// Makes three servers from one initialised directory, starts them, and makes the tables.
    ///
    /// # Errors
    /// That a server does not start, or that its user cannot enter the folder.
    pub(crate) async fn start(folder: &Path, authority: &Authority) -> anyhow::Result<Postgres> {
        let place = Place::new(folder, authority)?;
        let initialise = [
            "-D".to_owned(),
            place.data("primary").display().to_string(),
            format!("--username={USER}"),
            "--auth=reject".to_owned(),
            "--no-sync".to_owned(),
            "--encoding=UTF8".to_owned(),
        ];
        place
            .launch("initdb", "initdb", &initialise)
            .run(Duration::from_secs(60))
            .context("cannot initialise PostgreSQL; under root, the user nobody needs access to --out and BANYAN_TOOLS")?;
        let ports: [u16; 3] = free_ports()?;
        for name in SYNCHRONOUS {
            // A directory that no server has run on is a backup of itself.
            let mut copy = place.launch("cp", "copy", &[]);
            copy.program = PathBuf::from("/bin/cp");
            copy.arguments = vec![
                "-a".to_owned(),
                place.data("primary").display().to_string(),
                place.data(name).display().to_string(),
            ];
            copy.run(Duration::from_secs(60))?;
        }
        let [primary, standbys @ ..] = ports;
        place.configure("primary", primary, None)?;
        let mut servers = vec![place.start("primary", primary)?];
        for (name, port) in SYNCHRONOUS.into_iter().zip(standbys) {
            place.configure(name, port, Some(primary))?;
            servers.push(place.start(name, port)?);
        }
        let tls = MakeRustlsConnect::new(tls_config(&place)?);
        let mut postgres = Postgres {
            servers,
            tls,
            connections: Mutex::new(JoinSet::new()),
        };
        let ready = postgres.make_tables().await;
        for server in &mut postgres.servers {
            server.running.check()?;
        }
        ready?;
        Ok(postgres)
    }

    async fn make_tables(&self) -> anyhow::Result<()> {
        let primary = wait_for::condition("an answer of PostgreSQL", READY_WITHIN, async || {
            self.connect(0).await.map_err(|error| format!("{error:#}"))
        })
        .await?;
        let all = self.standbys();
        wait_for::condition("all standbys, two synchronous", READY_WITHIN, async || {
            let states = "select count(*) filter (where sync_state = 'quorum'), count(*) from pg_stat_replication";
            let row = primary.query_one(states, &[]).await;
            match row.map(|row| (row.get::<_, i64>(0), row.get::<_, i64>(1))) {
                Ok((2, standbys)) if standbys == all => Ok(()),
                Ok((two, standbys)) => Err(format!("{two} of {standbys} are")),
                Err(error) => Err(error.to_string()),
            }
        })
        .await?;
        let encrypted =
            "select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where ssl";
        let row = primary.query_one(encrypted, &[]).await?;
        ensure!(
            row.get::<_, i64>(0) == all,
            "a standby replicates without TLS"
        );
        primary.batch_execute(SCHEMA).await?;
        Ok(())
    }

    /// How many standbys there are; the count of PostgreSQL has this type.
    fn standbys(&self) -> i64 {
        self.servers.len() as i64 - 1
    }

    /// A connection to a server: 0 is the primary.
    async fn connect(&self, server: usize) -> anyhow::Result<Client> {
        let mut config = Config::new();
        config
            .host("127.0.0.1")
            .port(self.servers[server].port)
            .user(USER)
            .dbname(USER)
            .ssl_mode(tokio_postgres::config::SslMode::Require)
            .connect_timeout(Duration::from_secs(5));
        let (client, connection) = config.connect(self.tls.clone()).await?;
        let mut connections = self
            .connections
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        connections.spawn(async move {
            // Those who use it are told the reason.
            let _ = connection.await;
        });
        Ok(client)
    }

    /// Connections for so many clients, each with the statement prepared: to the primary, or over both standbys.
    ///
    /// # Errors
    /// That a server refuses.
    async fn sessions(
        &self,
        clients: usize,
        role: Role,
        text: &str,
    ) -> anyhow::Result<Vec<Session>> {
        let mut sessions = Vec::new();
        for client in 0..clients {
            let server = match role {
                Role::Primary => 0,
                Role::Standbys => 1 + client % 2,
            };
            let client = self.connect(server).await?;
            let statement = client.prepare(text).await?;
            sessions.push(Session { client, statement });
        }
        Ok(sessions)
    }

    /// The version that the primary says.
    ///
    /// # Errors
    /// That it does not answer.
    pub(crate) async fn version(&self) -> anyhow::Result<String> {
        let row = self
            .connect(0)
            .await?
            .query_one("show server_version", &[])
            .await?;
        Ok(row.get(0))
    }

    /// Registrations from so many clients.
    ///
    /// # Errors
    /// That the primary refuses a connection.
    pub(crate) async fn registrations(
        &self,
        clients: usize,
        source: Source,
    ) -> anyhow::Result<Arc<Registrations>> {
        Ok(Arc::new(Registrations {
            sessions: self.sessions(clients, Role::Primary, REGISTER).await?,
            source,
        }))
    }

    /// Reads on both standbys, or `logged` reads on the primary, since a standby cannot write.
    ///
    /// # Errors
    /// Fails if a server refuses a connection.
    pub(crate) async fn reads(
        &self,
        clients: usize,
        pins: Pins,
        logged: bool,
    ) -> anyhow::Result<Arc<Reads>> {
        let (role, query) = if logged {
            (Role::Primary, LOGGED_READ)
        } else {
            (Role::Standbys, READ)
        };
        let sessions = self.sessions(clients, role, query).await?;
        for session in &sessions {
            // Banyan, too, syncs an access record only on the node that answers.
            session
                .client
                .batch_execute("set synchronous_commit = local")
                .await?;
        }
        Ok(Arc::new(Reads { sessions, pins }))
    }

    /// Updates the planner's statistics and the visibility maps after a bulk load.
    pub(crate) async fn analyze(&self) -> anyhow::Result<()> {
        Ok(self
            .connect(0)
            .await?
            .batch_execute("vacuum analyze")
            .await?)
    }

    /// Waits until all standbys have replayed what the primary has written.
    ///
    /// # Errors
    /// That they do not.
    pub(crate) async fn caught_up(&self) -> anyhow::Result<()> {
        let primary = self.connect(0).await?;
        let position = primary
            .query_one("select pg_current_wal_flush_lsn()::text", &[])
            .await?;
        let position: String = position.get(0);
        let replayed =
            "select count(*) from pg_stat_replication where replay_lsn >= $1::text::pg_lsn";
        wait_for::condition("up-to-date standbys", READY_WITHIN, async || {
            let row = primary.query_one(replayed, &[&position]).await;
            match row.map_err(|error| error.to_string())?.get::<_, i64>(0) {
                count if count == self.standbys() => Ok(()),
                count => Err(format!("{count} have replayed {position}")),
            }
        })
        .await?;
        Ok(())
    }
}

#[derive(Clone, Copy)]
enum Role {
    Primary,
    Standbys,
}

struct Session {
    client: Client,
    statement: Statement,
}

/// Lets the server's user own its folder and its key.
fn give_to_user(place: &Place<'_>) -> anyhow::Result<()> {
    if place.user.is_some() {
        for path in [place.folder, place.pair.key.as_path()] {
            std::os::unix::fs::chown(path, Some(NOBODY), Some(NOBODY))
                .with_context(|| format!("cannot change the owner of {}", path.display()))?;
        }
    }
    Ok(())
}

/// Finds the programs that `make bench-tools` installed, or else the distribution's newest.
fn find_binaries() -> anyhow::Result<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql")
        .into_iter()
        .flatten()
        .flatten();
    let mut prefixes: Vec<_> = versions.map(|entry| entry.path()).collect();
    prefixes.sort();
    prefixes.push(super::tools()?.join("postgresql"));
    let found = prefixes
        .iter()
        .rfind(|prefix| prefix.join("bin/postgres").is_file());
    Ok(found
        .context("PostgreSQL is not installed; run make bench-tools")?
        .join("bin"))
}

fn tls_config(place: &Place<'_>) -> anyhow::Result<rustls::ClientConfig> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(&place.authority)?)?;
    let certificate = CertificateDer::from_pem_file(&place.pair.certificate)?;
    let key = PrivateKeyDer::from_pem_file(&place.pair.key)?;
    let provider = banyan_io::tls::provider();
    Ok(rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_auth_cert(vec![certificate], key)?)
}

fn append(path: &Path, text: &str) -> anyhow::Result<()> {
    let mut whole =
        fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    whole.push_str(text);
    fs::write(path, whole).with_context(|| format!("cannot write {}", path.display()))
}
