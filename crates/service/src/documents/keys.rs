//! Reads the key files. Each use reads them again, so a rotation or revocation needs no reload.
//! A key in the replicated set counts as revoked, whatever the files say.

#![expect(
    clippy::disallowed_methods,
    reason = "requests read through `read_key_files`"
)]

use std::sync::Arc;

use banyan_document::{KEY_FILE, KEY_SET_FILE, KeyError, KeySet, SigningKey};
use banyan_io::blocking::Resource;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, RevokedDocumentKey};

use super::Settings;
use crate::{CallContext, Service};

const THREADS: usize = 4;

/// The key that signs documents, and whether they are specimens.
pub(crate) struct Signer {
    pub(super) key: SigningKey,
    pub(super) is_specimen: bool,
}

pub(super) fn unusable(file: &str, cause: impl std::fmt::Display) -> ErrorDetail {
    ErrorDetail::new(Code::DocumentKeyMissing, format!("{file}: {cause}"))
}

impl Settings {
    fn read<T>(
        &self,
        file: &str,
        parse: fn(&str) -> Result<T, KeyError>,
    ) -> Result<T, ErrorDetail> {
        let text = std::fs::read_to_string(self.key_dir.join(file));
        parse(&text.map_err(|it| unusable(file, it))?).map_err(|it| unusable(file, it))
    }

    fn key_set(&self, revoked: &[RevokedDocumentKey]) -> Result<KeySet, ErrorDetail> {
        let mut set = self.read(KEY_SET_FILE, KeySet::parse)?;
        for key in revoked {
            set.revoke(&key.id, key.revoked_ms / 1_000);
        }
        Ok(set)
    }

    fn has_keys(&self) -> bool {
        self.key_dir.join(KEY_SET_FILE).exists()
    }

    /// The key that signs documents. Blocks.
    ///
    /// # Errors
    /// It is missing or damaged, or verifiers would not trust it.
    pub fn signing_key(&self) -> Result<SigningKey, ErrorDetail> {
        self.signer(&[]).map(|it| it.key)
    }

    fn signer(&self, revoked: &[RevokedDocumentKey]) -> Result<Signer, ErrorDetail> {
        let (key, set) = (
            self.read(KEY_FILE, SigningKey::parse)?,
            self.key_set(revoked)?,
        );
        if !set.trusts(&key) {
            return Err(unusable(
                KEY_FILE,
                format!("revoked, or not in {KEY_SET_FILE}"),
            ));
        }
        let is_specimen = set.signs_specimens(&key);
        Ok(Signer { key, is_specimen })
    }
}

impl Service {
    async fn read_key_files<T: Send + 'static>(
        &self,
        read: fn(&Settings, &[RevokedDocumentKey]) -> Result<T, ErrorDetail>,
    ) -> Result<T, ErrorDetail> {
        let documents = Arc::clone(&self.documents);
        let name = format!("document keys in {}", documents.settings.key_dir.display());
        let files = Resource::new(name, THREADS);
        let revoked = self.revocations.document_keys();
        let result = files.run(move || read(&documents.settings, &revoked)).await;
        result.map_err(|it| unusable(KEY_SET_FILE, it))?
    }

    pub(crate) async fn document_key_set(&self) -> Result<KeySet, ErrorDetail> {
        self.read_key_files(Settings::key_set).await
    }

    /// `None` if the node has not been given document keys. One upgraded from 0.2.0 starts without.
    pub(super) async fn installed_signer(&self) -> Result<Option<Signer>, ErrorDetail> {
        self.read_key_files(|it, revoked| it.has_keys().then(|| it.signer(revoked)).transpose())
            .await
    }

    pub(crate) async fn document_signer(&self) -> Result<Signer, ErrorDetail> {
        if self.test_copy {
            return Err(unusable(KEY_FILE, "a test restore does not sign documents"));
        }
        self.read_key_files(Settings::signer).await
    }

    /// Whether this cluster's documents are specimens. That includes codes of release 0.2.0, whose
    /// peer key comes from the same PKI as the document keys.
    pub(crate) async fn has_specimen_keys(&self) -> Result<bool, ErrorDetail> {
        self.read_key_files(|it, revoked| Ok(it.has_keys() && it.key_set(revoked)?.is_specimen()))
            .await
    }

    /// The id of the signing key, then those of the keys that verify. `None` if the node has no keys.
    /// Blocks.
    pub(crate) fn document_key_ids(&self) -> Option<Result<Vec<String>, String>> {
        let settings = &self.documents.settings;
        let ids = || {
            let revoked = self.revocations.document_keys();
            let (key, set) = (settings.signer(&revoked)?.key, settings.key_set(&revoked)?);
            let [trusted, _revoked] = set.ids();
            let others = trusted.into_iter().map(str::to_owned);
            Ok([key.id()].into_iter().chain(others).collect())
        };
        let is_given = settings.has_keys() || settings.key_dir.join(KEY_FILE).exists();
        is_given.then(|| ids().map_err(|it: ErrorDetail| it.message))
    }

    /// The published keys, as a JSON Web Key Set.
    ///
    /// # Errors
    /// The node has none.
    pub async fn document_keys(&self) -> Result<String, ErrorDetail> {
        Ok(self.document_key_set().await?.to_json())
    }
}

pub(crate) async fn get_document_keys(
    service: &Service,
    _: &CallContext,
    _: &v1::GetDocumentKeysRequest,
) -> Result<v1::GetDocumentKeysResponse, ErrorDetail> {
    Ok(v1::GetDocumentKeysResponse {
        key_set: service.document_keys().await?,
    })
}
