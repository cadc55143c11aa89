//! `config check` for the certificates and keys that a configuration refers to.

use std::sync::Arc;

use banyan_oidc::Providers;
use banyan_service::pipeline::clock::{SharedClock, SystemClock};
use banyan_storage::MasterKey;

use super::NodeConfig;
use super::encryption::EncryptionSettings;
use super::node_config::NO_ENCRYPTION;
use crate::certificates::{Credentials, PemFiles};
use crate::logging::chain;
use crate::master_key::Source;

/// The result of [`check_keys`].
#[derive(Debug, Default)]
pub struct KeyReport {
    /// Problems that fail the check.
    pub faults: Vec<String>,
    /// Problems that do not.
    pub warnings: Vec<String>,
}

/// Opens the certificates, the master, image and backup keys, and the identity providers' files.
#[must_use]
pub fn check_keys(config: &NodeConfig) -> KeyReport {
    let mut report = KeyReport::default();
    if let Some(Err(error)) = config.images.as_ref().map(|images| images.open()) {
        report.faults.push(format!("images: {}", chain(&error)));
    }
    if let Some(backup) = &config.backup
        && let Err(error) = banyan_objects::Keys::load(&backup.key_file)
    {
        report
            .faults
            .push(format!("backup.key_file: {}", chain(&error)));
    }
    if let Some(backup) = &config.backup
        && !backup.target.ca_file.is_empty()
        && let Err(cause) = banyan_io::pem::roots(backup.target.ca_file.as_ref())
    {
        report.faults.push(format!("backup.ca_file: {cause}"));
    }
    let clock: SharedClock = Arc::new(SystemClock);
    if let Err(error) = Providers::open(&config.oidc, config.data_dir(), &clock) {
        report.faults.push(format!("oidc: {error}"));
    }
    report.warnings.extend(super::loopback_warning(config));
    check_omissions(config, &mut report);
    let directory = config.tls().dir();
    // Configuration files are also checked on machines that must not have the node's keys.
    if matches!(directory.try_exists(), Ok(false)) {
        let directory = directory.display();
        report.warnings.push(format!(
            "certificates not checked: {directory} does not exist"
        ));
        return report;
    }
    check_master_key(config, &mut report);
    if let Err(error) = config.documents.signing_key() {
        report.warnings.push(format!(
            "this node cannot sign documents ({}); see `banyan pki document-key`",
            error.message
        ));
    }
    let now = clock.now_ms() / 1000;
    let errors = match Credentials::parse(PemFiles::read(config.tls()), config) {
        Ok(credentials) => {
            report.warnings.extend(credentials.warnings(now));
            credentials.errors(now)
        }
        Err(error) => vec![error],
    };
    let faults = errors
        .iter()
        .map(|error| format!("tls.dir: {}", chain(error)));
    report.faults.extend(faults);
    report
}

fn check_omissions(config: &NodeConfig, report: &mut KeyReport) {
    if let Err(error) = config.check_new_directory() {
        report.faults.push(format!("encryption: {error}"));
    } else if config.omits_encryption() {
        let warning = format!("this node reports a critical condition: {NO_ENCRYPTION}");
        report.warnings.push(warning);
    }
    let has_url = (config.backup.as_ref()).is_some_and(|it| !it.target.url.is_empty());
    if config.node().is_voter() && !has_url && !config.waivers.backups {
        report.warnings.push(
            "a cluster with persons and no backup repository is critical; set backup.url, or \
             backup.declined = true"
                .into(),
        );
    }
}

fn check_master_key(config: &NodeConfig, report: &mut KeyReport) {
    let master = config.master_key();
    let is_credential =
        |it: &EncryptionSettings| matches!(it.master.current.source, Source::Credential(_));
    let usable = |it: &Arc<dyn MasterKey>| it.wrap(&[0; 32]).map(drop);
    match master.as_ref().map(usable) {
        Some(Err(cause)) if config.encryption.as_ref().is_some_and(is_credential) => {
            return report
                .warnings
                .push(format!("master key not checked: {cause}"));
        }
        Some(Err(cause)) => return report.faults.push(format!("encryption: {cause}")),
        Some(Ok(())) => report
            .warnings
            .extend(master.as_ref().and_then(|it| it.warning())),
        None => {}
    }
    // Another user may not be able to look into it.
    if std::fs::read_dir(config.data_dir()).is_ok()
        && let Err(error) = banyan_storage::check_master_key(config.data_dir(), master.as_ref())
    {
        report.faults.push(format!("encryption: {error}"));
    }
}
