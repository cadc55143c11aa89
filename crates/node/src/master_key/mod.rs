//! The master key that wraps a node's key ring: in a file, a systemd credential or a token.

#![expect(
    clippy::disallowed_methods,
    reason = "runs at the start, or on a `Resource`"
)]

mod token;

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use banyan_io::durable;
use banyan_objects::Keys;
use banyan_storage::MasterKey;

pub(crate) use self::token::Token;
use crate::config::NodeConfig;
use crate::logging::chain;

/// Authenticated with the ring, so that nothing else under the same key passes for one.
const CONTEXT: &str = "banyan key ring";

#[derive(Clone, Debug)]
pub(crate) enum Source {
    File(PathBuf),
    Credential(String),
    Token(Box<Token>),
}

/// A source with its keys, which are read once.
#[derive(Debug)]
pub(crate) struct Key {
    pub(crate) source: Source,
    keys: OnceLock<Keys>,
}

impl From<Source> for Key {
    fn from(source: Source) -> Self {
        Self {
            source,
            keys: OnceLock::new(),
        }
    }
}

impl Key {
    #[expect(
        clippy::disallowed_methods,
        reason = "systemd passes the directory this way"
    )]
    fn file(&self) -> Result<PathBuf, String> {
        match &self.source {
            Source::File(path) => Ok(path.clone()),
            Source::Credential(name) => std::env::var_os("CREDENTIALS_DIRECTORY")
                .map(|directory| Path::new(&directory).join(name))
                .ok_or_else(|| {
                    format!("systemd has not passed the credential {name} to this process")
                }),
            Source::Token(token) => Ok(token.pin_file.clone()),
        }
    }

    /// Why the key cannot be reached now, if it may come later. systemd passes a credential only
    /// at the start.
    pub(crate) fn absence(&self) -> Option<String> {
        match &self.source {
            Source::File(path) => absence_of(path),
            Source::Credential(_) => None,
            Source::Token(token) => absence_of(&token.pin_file).or_else(|| token.absence()),
        }
    }

    fn keys(&self) -> Result<&Keys, String> {
        if let Some(keys) = self.keys.get() {
            return Ok(keys);
        }
        let keys = Keys::load(self.file()?).map_err(|it| chain(&it))?;
        Ok(self.keys.get_or_init(|| keys))
    }

    fn unwrap(&self, wrapped: &[u8]) -> Result<Vec<u8>, String> {
        match &self.source {
            Source::Token(token) => token.unwrap(wrapped),
            _ => self
                .keys()?
                .unseal(CONTEXT, wrapped)
                .map_err(|_| "it is another key".into()),
        }
    }
}

/// Why a file cannot be read now, if a late mount could be the cause.
pub(crate) fn absence_of(file: &Path) -> Option<String> {
    if file
        .metadata()
        .is_ok_and(|it| it.is_file() && it.len() == 0)
    {
        return Some(format!("{} is still empty", file.display()));
    }
    let error = std::fs::File::open(file).err()?;
    (error.kind() != std::io::ErrorKind::PermissionDenied)
        .then(|| format!("cannot read {}: {error}", file.display()))
}

/// The keys of an `[encryption]` section.
#[derive(Debug)]
pub(crate) struct Configured {
    pub(crate) current: Key,
    pub(crate) previous: Option<Key>,
    pub(crate) config_file: PathBuf,
    pub(crate) data_dir: PathBuf,
}

impl MasterKey for Configured {
    fn id(&self) -> Result<String, String> {
        match &self.current.source {
            Source::Token(it) => it
                .pin()
                .map(|_| format!("pkcs11:{}/{}", it.token, it.key_label)),
            _ => Ok(self.current.keys()?.current_id()),
        }
    }

    fn wrap(&self, secret: &[u8]) -> Result<Vec<u8>, String> {
        if let Source::Token(token) = &self.current.source {
            return token.wrap(secret);
        }
        let sealed = self.current.keys()?.seal(CONTEXT, secret);
        sealed.map(Vec::from).map_err(|it| it.to_string())
    }

    fn unwrap(&self, wrapped: &[u8]) -> Result<Vec<u8>, String> {
        self.current
            .unwrap(wrapped)
            .or_else(|cause| match &self.previous {
                Some(key) => key
                    .unwrap(wrapped)
                    .map_err(|it| format!("{cause}; encryption.previous: {it}")),
                None => Err(cause),
            })
    }

    fn needs_earlier_key(&self, wrapped: &[u8]) -> bool {
        self.previous.is_some() && self.current.unwrap(wrapped).is_err()
    }

    fn reload(&self) -> Result<Arc<dyn MasterKey>, String> {
        let config = NodeConfig::load(&self.config_file)
            .map_err(|it| chain(&it))?
            .config;
        config
            .master_key()
            .ok_or_else(|| "the configuration names no master key".into())
    }

    fn warning(&self) -> Option<String> {
        let Source::File(file) = &self.current.source else {
            return None;
        };
        let data_dir = std::path::absolute(&self.data_dir).ok()?;
        let data = data_dir.ancestors().find_map(|it| it.metadata().ok())?;
        (file.metadata().ok()?.dev() == data.dev()).then(|| {
            "the master key is on the data directory's file system, so a stolen disk can be decrypted".into()
        })
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "keys and nonces must not be reproducible"
)]
fn random<const N: usize>() -> [u8; N] {
    rand::random()
}

/// Creates the master key that a configuration names, and returns its id.
///
/// # Errors
/// It exists, or cannot be created.
pub fn create(config: &NodeConfig) -> Result<String, String> {
    let settings = config.encryption.as_ref();
    let master = &settings
        .ok_or("the configuration names no master key")?
        .master;
    match &master.current.source {
        Source::Token(token) => token.generate()?,
        Source::Credential(_) => return Err("create a credential with systemd-creds".into()),
        Source::File(path) => {
            let create = || {
                let mut directory = std::path::absolute(path)?;
                directory.pop();
                durable::create_directory(&directory, 0o700)?;
                let file = tempfile::NamedTempFile::new_in(directory)?;
                std::fs::write(&file, hex::encode(random::<32>()) + "\n")?;
                durable::publish_new(file, path)
            };
            create().map_err(|it| format!("cannot create {}: {it}", path.display()))?;
        }
    }
    master.id()
}
