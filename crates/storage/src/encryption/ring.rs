//! The key ring: a directory's data keys, wrapped by the master key in `keyring.json`.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fmt, fs, io};

use banyan_encrypted_fs::DataKey;
use banyan_io::durable;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

pub(crate) const FILE: &str = "keyring.json";
/// An equal copy. Every encrypted file depends on the ring, and the outbox has no other source.
pub(crate) const SPARE: &str = "keyring.spare.json";
const FORMAT: u32 = 1;
/// A key and the time of its creation.
const ENTRY_BYTES: usize = 32 + 8;

/// The key that protects a key ring. Methods block, and errors are shown to operators.
pub trait MasterKey: fmt::Debug + Send + Sync {
    /// Names the key without revealing it. Fails if the key is not available.
    fn id(&self) -> Result<String, String>;
    /// Encrypts and authenticates a secret.
    fn wrap(&self, secret: &[u8]) -> Result<Vec<u8>, String>;
    /// Reverses [`wrap`](Self::wrap), also that of an earlier key that is still configured.
    fn unwrap(&self, wrapped: &[u8]) -> Result<Vec<u8>, String>;
    /// Whether unwrapping this needs an earlier key. Two tokens can give their keys the same id.
    fn needs_earlier_key(&self, _wrapped: &[u8]) -> bool {
        false
    }
    /// The key that is configured now.
    fn reload(&self) -> Result<Arc<dyn MasterKey>, String>;
    /// Why the key protects less than an operator would expect.
    fn warning(&self) -> Option<String> {
        None
    }
}

/// Keeps key rings in memory, so that a scratch directory is unreadable after the process ends.
#[derive(Default)]
pub struct EphemeralKey(Mutex<Vec<Zeroizing<Vec<u8>>>>);

impl fmt::Debug for EphemeralKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("EphemeralKey")
    }
}

impl MasterKey for EphemeralKey {
    fn id(&self) -> Result<String, String> {
        Ok("ephemeral".into())
    }

    fn wrap(&self, secret: &[u8]) -> Result<Vec<u8>, String> {
        let mut secrets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        secrets.push(secret.to_vec().into());
        Ok(blake3::hash(secret).as_bytes().to_vec())
    }

    fn unwrap(&self, wrapped: &[u8]) -> Result<Vec<u8>, String> {
        let secrets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let found = secrets.iter().find(|it| blake3::hash(it) == *wrapped);
        found
            .map(|it| it.to_vec())
            .ok_or_else(|| "it belongs to another process".into())
    }

    fn reload(&self) -> Result<Arc<dyn MasterKey>, String> {
        Err("an ephemeral key cannot be replaced".into())
    }
}

/// A data directory's keys cannot be used. This says nothing about its data.
#[derive(Debug, thiserror::Error)]
#[error("BNY-0505 ENCRYPTION_KEY: data directory {}: {cause} (see `banyan explain BNY-0505`)", path.display())]
pub struct KeyError {
    /// The data directory.
    pub path: PathBuf,
    /// What is wrong.
    pub cause: String,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    format: u32,
    master_key: String,
    #[serde(with = "hex")]
    wrapped: Vec<u8>,
    /// Tells damage from a wrong key.
    crc32c: u32,
}

#[derive(Clone)]
pub(super) struct Ring {
    /// With the time of creation in milliseconds. The first is active.
    pub(super) keys: Vec<(DataKey, i64)>,
    /// True until the directory has been converted.
    pub(super) allows_plain: bool,
    pub(super) master: Arc<dyn MasterKey>,
    /// The key that wraps the stored ring; empty if the ring must be wrapped again.
    pub(super) master_id: String,
    /// What both files must contain.
    pub(super) json: Vec<u8>,
}

impl Ring {
    pub(super) fn exists(directory: &Path) -> bool {
        [FILE, SPARE].iter().any(|it| directory.join(it).exists())
    }

    pub(super) fn read(
        directory: &Path,
        master: &Arc<dyn MasterKey>,
    ) -> Result<Option<Self>, String> {
        let unusable = || {
            format!("{FILE} has been altered, or is from a later release, and {SPARE} is no better")
        };
        let copy = |file: &str| {
            let json = match fs::read(directory.join(file)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
                json => json.map_err(|error| format!("cannot read {file}: {error}"))?,
            };
            let stored = serde_json::from_slice::<Stored>(&json).ok();
            let is_intact =
                |it: &Stored| it.format == FORMAT && it.crc32c == crc32c::crc32c(&it.wrapped);
            let stored = stored.filter(is_intact).ok_or_else(unusable)?;
            Ok::<_, String>(Some((stored, json)))
        };
        let (stored, json) = match (copy(FILE), copy(SPARE)) {
            (Ok(Some(found)), _) | (_, Ok(Some(found))) => found,
            (first, spare) => return first.and(spare).map(|_| None),
        };
        let (found, configured) = (stored.master_key.escape_debug(), master.id()?);
        let body = Zeroizing::new(master.unwrap(&stored.wrapped).map_err(|cause| {
            format!("master key {configured} does not open {FILE}, which was wrapped by {found}: {cause}")
        })?);
        let (allows_plain, entries) = body.split_first().ok_or_else(unusable)?;
        let key = |entry: &[u8]| {
            let (secret, time) = entry.split_first_chunk()?;
            Some((
                DataKey::new(secret),
                i64::from_be_bytes(time.try_into().ok()?),
            ))
        };
        let keys: Option<Vec<_>> = entries.chunks(ENTRY_BYTES).map(key).collect();
        Ok(Some(Self {
            keys: keys.filter(|it| !it.is_empty()).ok_or_else(unusable)?,
            allows_plain: *allows_plain != 0,
            master: Arc::clone(master),
            master_id: if master.needs_earlier_key(&stored.wrapped) {
                String::new()
            } else {
                stored.master_key
            },
            json,
        }))
    }

    #[expect(
        clippy::disallowed_methods,
        reason = "the time is only shown to operators"
    )]
    pub(super) fn add_key(&mut self) -> io::Result<()> {
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        self.keys
            .insert(0, (DataKey::generate()?, now.as_millis() as i64));
        Ok(())
    }

    /// Stores the ring durably, once the master key has shown that it can unwrap it.
    pub(super) fn write(&mut self, directory: &Path) -> Result<(), String> {
        let mut body = Zeroizing::new(Vec::with_capacity(1 + self.keys.len() * ENTRY_BYTES));
        body.push(u8::from(self.allows_plain));
        for (key, time) in &self.keys {
            body.extend(key.secret());
            body.extend(time.to_be_bytes());
        }
        let wrapped = self.master.wrap(&body)?;
        if Zeroizing::new(self.master.unwrap(&wrapped)?) != body {
            return Err("the master key does not unwrap what it has wrapped".into());
        }
        self.master_id = self.master.id()?;
        let stored = Stored {
            format: FORMAT,
            master_key: self.master_id.clone(),
            crc32c: crc32c::crc32c(&wrapped),
            wrapped,
        };
        self.json = serde_json::to_vec_pretty(&stored).map_err(|it| it.to_string())?;
        self.write_copies(directory).map(drop)
    }

    /// Rewrites each copy that differs from this ring, and returns their names.
    pub(super) fn write_copies(&self, directory: &Path) -> Result<Vec<&'static str>, String> {
        let mut wrong = vec![FILE, SPARE];
        wrong.retain(|it| !fs::read(directory.join(it)).is_ok_and(|json| json == self.json));
        for file in &wrong {
            durable::replace(&directory.join(file), &self.json)
                .map_err(|it| format!("cannot write {file}: {it}"))?;
        }
        Ok(wrong)
    }
}
