//! `banyan card new-signer` and `request-signer`, and access to an HSM.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use banyan_card::authority::{self, AuthorityError, KEY_ALGORITHMS};
use banyan_card::{Pkcs11, SignerError};
use banyan_document::KeySet;
use banyan_wire::errors::Code;
use banyan_wire::v1;
use clap::{Args, builder::PossibleValuesParser};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;
use crate::shell::session::Session;

#[derive(Debug, Args)]
pub(crate) struct Token {
    /// PKCS#11 module of the HSM that holds the key [default: use a key file]
    #[arg(long, value_name = "FILE", requires_all = ["token_label", "token_pin_file"])]
    pkcs11: Option<PathBuf>,
    /// Label of the token
    #[arg(long, value_name = "LABEL", requires = "pkcs11")]
    token_label: Option<String>,
    /// File with the token's user PIN
    #[arg(long, value_name = "FILE", requires = "pkcs11")]
    token_pin_file: Option<PathBuf>,
    /// Label of the key in the token [default: the signer's name]
    #[arg(long, value_name = "LABEL", requires = "pkcs11")]
    key_label: Option<String>,
}

impl Token {
    pub(super) fn read(&self, signer: &str) -> Result<Option<Pkcs11>, Failure> {
        let (Some(module), Some(token), Some(file)) =
            (&self.pkcs11, &self.token_label, &self.token_pin_file)
        else {
            return Ok(None);
        };
        let pin = std::fs::read_to_string(file)
            .map_err(|error| Failure::usage(format!("cannot read --token-pin-file: {error}")))?;
        // Each wrong PIN uses up one of the token's login attempts.
        let pin = pin.trim_start_matches('\u{feff}').trim();
        if pin.is_empty() || pin.contains(char::is_control) {
            return Err(Failure::usage(
                "--token-pin-file must contain the PIN on one line",
            ));
        }
        Ok(Some(Pkcs11 {
            module: module.clone(),
            token: token.clone(),
            key_label: self.key_label.as_deref().unwrap_or(signer).to_owned(),
            pin: pin.to_owned(),
        }))
    }
}

/// Remembers a rejected PIN across restarts, because not every token announces its last attempt.
pub(super) struct PinGuard {
    directory: PathBuf,
    /// The PIN file's inode and modification time. A hash of a short PIN would reveal it.
    version: Option<String>,
}

impl PinGuard {
    const FILE: &str = ".pin-rejected";

    /// Fails if the PIN file is unchanged since a rejection was recorded in `directory`.
    pub(super) fn open(token: &Token, directory: &Path) -> Result<Self, Failure> {
        let file = token
            .token_pin_file
            .as_ref()
            .and_then(|path| path.metadata().ok());
        let version = file.map(|it| format!("{} {}.{:09}", it.ino(), it.mtime(), it.mtime_nsec()));
        if version.is_some() && version == std::fs::read_to_string(directory.join(Self::FILE)).ok()
        {
            let message = "the token rejected this PIN earlier, so it was not tried again";
            return Err(
                Failure::usage(message).with_advice("Write the correct PIN to --token-pin-file.")
            );
        }
        Ok(Self {
            directory: directory.into(),
            version,
        })
    }

    /// Records `error` if it is a rejected PIN.
    pub(super) fn record(&self, error: &SignerError) {
        if let (SignerError::WrongPin, Some(version)) = (error, &self.version)
            && let Err(error) = std::fs::create_dir_all(&self.directory)
                .and_then(|()| std::fs::write(self.directory.join(Self::FILE), version))
        {
            note(&format!("cannot record the rejected PIN in --out: {error}"));
        }
    }
}

/// Uses `exit` unless the PIN is at fault, which must never invite a retry.
pub(super) fn signer_failure(error: &SignerError, exit: Exit) -> Failure {
    let (exit, advice) = match error {
        SignerError::Trust(banyan_card::TrustError::Revoked) => (
            exit,
            "Use another signer. If only a CRL lists this one, also run `banyan card revoke-signer`.",
        ),
        SignerError::WrongPin => (
            Exit::Usage,
            "Correct --token-pin-file first: tokens lock after a few wrong PINs.",
        ),
        SignerError::PinBlocked => (
            Exit::Usage,
            "Log in or reset the PIN with the HSM vendor's tool.",
        ),
        SignerError::Read { .. } | SignerError::KeyMismatch => (
            exit,
            "The key must be beside the certificate, or in the --pkcs11 token.",
        ),
        _ => (
            exit,
            "See docs/reference/card-signing.md for what a signer needs.",
        ),
    };
    Failure::because(exit, error).with_advice(advice)
}

/// Whether the cluster's documents are specimens, so that its cards may be too.
pub(super) async fn is_specimen_cluster(session: &Session) -> Result<bool, Failure> {
    let (client, node) = (&session.client, session.node.as_deref());
    match client
        .get_document_keys(node, v1::GetDocumentKeysRequest {})
        .await
    {
        Ok(keys) => Ok(KeySet::parse(&keys.answer.key_set).is_ok_and(|it| it.is_specimen())),
        Err(error) if error.code() == Some(Code::DocumentKeyMissing) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

fn authority_failure(error: AuthorityError) -> Failure {
    match error {
        AuthorityError::Key(error) => signer_failure(&error, Exit::Usage),
        error => Failure::because(Exit::Usage, &error),
    }
}

#[derive(Debug, Args)]
pub(crate) struct NewSigner {
    /// Name of the signer and of its files
    #[arg(value_name = "NAME")]
    name: String,
    /// Directory of the development CSCA
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    #[command(flatten)]
    token: Token,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Issued<'a> {
    csca: &'a str,
    signer: &'a str,
}

pub(super) fn new_signer(global: &Global, arguments: &NewSigner) -> Result<Exit, Failure> {
    let NewSigner { name, dir, token } = arguments;
    let token = token.read(name)?;
    let csca = dir.join("csca.pem");
    if !csca.exists() {
        authority::init(dir).map_err(authority_failure)?;
    }
    authority::issue_signer(dir, name, token.as_ref()).map_err(authority_failure)?;
    match authority::issue_printer(dir) {
        Ok(()) | Err(AuthorityError::Exists(_)) => {}
        Err(error) => return Err(authority_failure(error)),
    }
    let [csca, signer] =
        [csca, dir.join(format!("{name}.pem"))].map(|path| path.display().to_string());
    let shape = Issued {
        csca: &csca,
        signer: &signer,
    };
    global.output().answer(&shape, || {
        format!(
            "Issued {signer:?} under {csca:?}. Its cards are marked SPECIMEN, and only a \
             local cluster accepts them."
        )
    });
    Ok(Exit::Done)
}

#[derive(Debug, Args)]
pub(crate) struct RequestSigner {
    /// Name of the signer and of its files
    #[arg(value_name = "NAME", requires = "pkcs11")]
    name: String,
    /// Directory that receives NAME.csr
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// The issuing authority, as named in the certificate
    #[arg(long, value_name = "NAME")]
    organisation: String,
    /// Kind of key to generate [default: p256]
    #[arg(long, value_name = "KIND", value_parser = PossibleValuesParser::new(KEY_ALGORITHMS))]
    algorithm: Option<String>,
    #[command(flatten)]
    token: Token,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Requested<'a> {
    request: &'a str,
}

pub(super) fn request_signer(global: &Global, arguments: &RequestSigner) -> Result<Exit, Failure> {
    let RequestSigner {
        name,
        dir,
        organisation,
        algorithm,
        token,
    } = arguments;
    let token = token
        .read(name)?
        .ok_or_else(|| Failure::usage("--pkcs11 is required"))?;
    authority::request_signer(dir, name, organisation, &token, algorithm.as_deref())
        .map_err(authority_failure)?;
    let request = dir.join(format!("{name}.csr")).display().to_string();
    let shape = Requested { request: &request };
    global.output().answer(&shape, || {
        format!("Wrote {request:?}. Send it to the CSCA, and save the certificate as {name}.pem.")
    });
    Ok(Exit::Done)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_well_formed_pin_reaches_the_token() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let token = Token {
            pkcs11: Some("module".into()),
            token_label: Some("cards".into()),
            token_pin_file: Some(file.path().into()),
            key_label: None,
        };
        for (text, expected) in [
            ("\u{feff}12 34 \r\n \n", Some("12 34")),
            (" \n", None),
            ("12\n34", None),
        ] {
            std::fs::write(&file, text).unwrap();
            let pin = token.read("ds").ok().flatten().map(|token| token.pin);
            assert_eq!(pin.as_deref(), expected);
        }
    }

    #[test]
    fn a_rejected_pin_is_not_tried_again_until_its_file_changes() {
        let (file, out) = (
            tempfile::NamedTempFile::new().unwrap(),
            tempfile::tempdir().unwrap(),
        );
        let token = Token {
            pkcs11: None,
            token_label: None,
            token_pin_file: Some(file.path().into()),
            key_label: None,
        };
        let open = || PinGuard::open(&token, out.path()).ok();
        open().unwrap().record(&SignerError::KeyMismatch);
        open().unwrap().record(&SignerError::WrongPin);
        assert!(open().is_none());
        file.as_file().set_modified(std::time::UNIX_EPOCH).unwrap();
        assert!(open().is_some());
    }
}
