//! `banyan card produce`.

use std::path::PathBuf;
use std::time::Duration;

use banyan_card::{
    Pkcs11, PrinterKey, ProduceError, ProduceOptions, Signer, SignerError, TrustError,
};
use banyan_domain::Office;
use banyan_domain::cards::LEASE_SECONDS_MAX;
use banyan_issuance::{Options, Report, Standing, Worker, WorkerError, signer_standing};
use clap::{Args, value_parser};

use super::signers::{PinGuard, Token, is_specimen_cluster, signer_failure};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{note, put};
use crate::shell::session::{Session, Usual};

/// The pause between passes of `--watch`.
const POLL: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub(crate) struct Produce {
    /// Directory that receives one package per card, named by its serial
    #[arg(long, value_name = "DIRECTORY")]
    out: PathBuf,
    /// The document signer's certificate, NAME.pem. Its key is NAME.key, or in an HSM
    #[arg(long, value_name = "FILE")]
    signer: PathBuf,
    /// CSCA certificates in PEM format, to check the signer against; required for a real signer
    #[arg(long, value_name = "FILE")]
    csca: Option<PathBuf>,
    /// The CSCA's revocation list, read again before each batch; may be repeated
    #[arg(long, value_name = "FILE", requires = "csca")]
    crl: Vec<PathBuf>,
    /// Also sign cards that expire after the signer's certificate
    #[arg(long)]
    allow_outliving_cards: bool,
    /// The printer's certificate or public key. Chip keys are encrypted to it; required for a
    /// real signer
    #[arg(long, value_name = "FILE")]
    printer: Option<PathBuf>,
    /// Code of the production office
    #[arg(long, value_name = "CODE", env = "BANYAN_OFFICE")]
    #[arg(value_parser = |text: &str| Office::new(text).map_err(|fault| fault.to_string()))]
    office: Office,
    /// Only this province's files, to divide the work between workers
    #[arg(long, value_name = "CODE")]
    province: Option<String>,
    /// Files leased at a time
    #[arg(long, value_name = "COUNT", default_value_t = 32)]
    #[arg(value_parser = value_parser!(u32).range(1..=200))]
    batch: u32,
    /// Time after which another worker may take over a leased file
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    #[arg(value_parser = value_parser!(u32).range(1..=i64::from(LEASE_SECONDS_MAX)))]
    lease: u32,
    /// Keep running and wait for new approvals
    #[arg(long)]
    watch: bool,
    /// Only check that the signer can sign
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    token: Token,
}

fn open_signer(arguments: &Produce, token: Option<Pkcs11>) -> Result<Signer, SignerError> {
    let certificate = &arguments.signer;
    let mut signer = match token {
        Some(token) => Signer::from_pkcs11(certificate, &token),
        None => Signer::from_key_file(certificate, certificate.with_extension("key")),
    }?;
    if arguments.allow_outliving_cards {
        signer.allow_outliving_cards();
    }
    Ok(signer)
}

/// Requires a trusted chain and, for a real signer, chip keys.
fn check_signer(arguments: &Produce, signer: &mut Signer) -> Result<(), Failure> {
    let flags = [
        ("--csca", &arguments.csca),
        ("--printer", &arguments.printer),
    ];
    let missing = flags.iter().filter(|it| it.1.is_none()).map(|it| it.0);
    let missing = Vec::from_iter(missing).join(" and ");
    if !signer.is_specimen() && !missing.is_empty() {
        let advice = "--csca names the CSCA that issued the signer, and --printer the recipient of \
                      the chip keys. No file was leased.";
        return Err(Failure::usage(format!("a real signer needs {missing}")).with_advice(advice));
    }
    // `card new-signer` writes its CSCA beside the signer.
    let beside = arguments.signer.with_file_name("csca.pem");
    let csca = arguments.csca.as_ref().unwrap_or(&beside);
    match signer.require_trust(csca, &arguments.crl) {
        Ok(()) => Ok(()),
        Err(error @ (TrustError::Csca | TrustError::Untrusted | TrustError::Read { .. })) => {
            Err(Failure::because(Exit::Usage, &error)
                .with_advice("Give --csca the CSCA that issued the signer. No file was leased."))
        }
        Err(error) => Err(signer_failure(&error.into(), Exit::Usage)),
    }
}

pub(super) async fn produce(global: &Global, arguments: &Produce) -> Result<Exit, Failure> {
    let mut card_options = ProduceOptions::default();
    let printer = arguments.printer.as_ref().map(PrinterKey::from_file);
    card_options.printer = printer.transpose().map_err(|error| {
        Failure::because(Exit::Usage, &error).with_advice("Correct --printer. No file was leased.")
    })?;
    let guard = PinGuard::open(&arguments.token, &arguments.out)?;
    let failure = |error| failure(error, &guard);
    let name = arguments.signer.file_stem().unwrap_or_default();
    let token = arguments.token.read(&name.to_string_lossy())?;
    let mut signer = open_signer(arguments, token).map_err(|error| {
        guard.record(&error);
        signer_failure(&error, Exit::Usage)
    })?;
    check_signer(arguments, &mut signer)?;
    // The registry refuses these leases too, but only from feature level 5.
    if signer.is_specimen() && !is_specimen_cluster(&Session::open(global, Usual::Nobody)?).await? {
        return Err(
            Failure::usage("this is a real cluster, and the signer is a specimen").with_advice(
                "Give --signer a certificate from your own CSCA: see `banyan card request-signer`.",
            ),
        );
    }
    let session = Session::open(global, Usual::Nobody)?;
    if arguments.dry_run {
        match signer_standing(&session.client, &signer).await? {
            Standing::Clear => {}
            Standing::Revoked => {
                return Err(signer_failure(&TrustError::Revoked.into(), Exit::Usage));
            }
            Standing::Unknown => note(
                "A node of release 0.4.0 answered, so a revocation in the registry could not be \
                 ruled out. Try again after the upgrade.",
            ),
        }
        global.output().answer(&Report::default(), || {
            format!("Signer {} can sign. No file was leased.", signer.id())
        });
        return Ok(Exit::Done);
    }
    let options = Options {
        out: arguments.out.clone(),
        office: arguments.office.as_str().to_owned(),
        province: arguments.province.clone().unwrap_or_default(),
        batch: arguments.batch,
        lease_seconds: arguments.lease,
    };
    let mut worker = Worker::open(session.client, signer, options)
        .map_err(failure)?
        .with_card_options(card_options);
    if !arguments.watch {
        let report = worker.pass().await.map_err(failure)?;
        global.output().answer(&report, || summary(&report));
        return Ok(if report.failed == 0 {
            Exit::Done
        } else {
            Exit::Partial
        });
    }
    note("Waiting for approved files. Press Ctrl-C to stop.");
    loop {
        match worker.pass().await {
            Ok(report) if report.produced + report.discarded + report.failed == 0 => {}
            Ok(report) if global.json => global.output().json_line(&report),
            Ok(report) => put(&summary(&report)),
            Err(WorkerError::Call(error)) if error.is_retryable() => {
                note(&format!("will retry: {error}"))
            }
            Err(WorkerError::Signer(ProduceError::Signer(error))) if error.is_transient() => {
                note(&format!("will retry: {error}"))
            }
            Err(error) => return Err(failure(error)),
        }
        tokio::time::sleep(POLL).await;
    }
}

fn failure(error: WorkerError, guard: &PinGuard) -> Failure {
    let failure = match error {
        WorkerError::Call(error) if !error.is_retryable() => return error.into(),
        WorkerError::Call(error) => error.into(),
        WorkerError::Signer(ProduceError::Signer(error)) => {
            guard.record(&error);
            return signer_failure(&error, Exit::Unavailable);
        }
        WorkerError::Signer(_) => Failure::because(Exit::Unavailable, &error),
        WorkerError::Output(_) => Failure::because(Exit::Fault, &error),
    };
    failure.with_advice("Fix the cause and run the same command again; no card is produced twice.")
}

fn summary(report: &Report) -> String {
    let Report {
        produced,
        discarded,
        leased,
        stopped,
        failed,
        problems,
    } = report;
    let mut text = format!(
        "Produced {produced}, failed {failed}, discarded {discarded}, still leased {leased}."
    );
    if *stopped > 0 {
        text +=
            &format!("\nStopped by biometric findings: {stopped}. `banyan card list` marks them.");
    }
    text.extend(
        problems
            .iter()
            .map(|problem| format!("\ncard file {}: {}", problem.card, problem.message)),
    );
    text
}
