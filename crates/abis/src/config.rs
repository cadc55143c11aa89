//! The configuration file.

#![expect(clippy::disallowed_methods, reason = "runs before serving")]

use std::fs;
use std::io::{self, Write as _};
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use banyan_wire::identity::ClusterName;
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde::Deserialize;

use crate::StartError;

/// The settings of one service, as `docs/operate/abis.md` describes them.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    pub cluster: String,
    pub listen: SocketAddr,
    pub monitor_listen: Option<SocketAddr>,
    pub data_dir: PathBuf,
    pub key_file: PathBuf,
    pub tls_dir: PathBuf,
    pub face_models: Option<PathBuf>,
    pub face_manifest: Option<PathBuf>,
    pub verify_threshold: Option<f32>,
    pub identify_threshold: Option<f32>,
    pub workers: Option<usize>,
    pub encounters_max: Option<usize>,
}

impl Config {
    /// Reads and validates a file. Its paths are relative to its directory.
    pub fn load(path: &Path) -> Result<Self, StartError> {
        let invalid = |cause: String| StartError::Config {
            path: path.into(),
            cause,
        };
        let text = fs::read_to_string(path).map_err(|it| invalid(it.to_string()))?;
        let mut config: Self = toml::from_str(&text).map_err(|it| invalid(it.to_string()))?;
        config.validate().map_err(invalid)?;
        for (key, value) in [
            ("data_dir", Some(&mut config.data_dir)),
            ("key_file", Some(&mut config.key_file)),
            ("tls_dir", Some(&mut config.tls_dir)),
            ("face_models", config.face_models.as_mut()),
            ("face_manifest", config.face_manifest.as_mut()),
        ] {
            let Some(value) = value else { continue };
            if value.as_os_str().is_empty() || value.starts_with("~") {
                return Err(invalid(format!("{key} must be a path, and cannot use ~")));
            }
            *value = path.with_file_name("").join(&*value);
        }
        Ok(config)
    }

    /// Settings for tests: a free port on 127.0.0.1, and a generated key beside the data.
    pub fn local(data_dir: &Path, tls_dir: &Path, cluster: &str) -> io::Result<Self> {
        let key_file = data_dir.join("abis.key");
        if !key_file.exists() {
            fs::create_dir_all(data_dir)?;
            let mut file = fs::File::options()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(&key_file)?;
            writeln!(
                file,
                "{}",
                hex::encode(rand::make_rng::<StdRng>().random::<[u8; 32]>())
            )?;
        }
        Ok(Self {
            cluster: cluster.into(),
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            monitor_listen: None,
            data_dir: data_dir.into(),
            key_file,
            tls_dir: tls_dir.into(),
            face_models: None,
            face_manifest: None,
            verify_threshold: None,
            identify_threshold: None,
            workers: None,
            encounters_max: None,
        })
    }

    pub(crate) fn workers(&self) -> usize {
        self.workers
            .unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from))
    }

    fn validate(&self) -> Result<(), String> {
        ClusterName::new(&self.cluster).map_err(|it| format!("cluster: {it}"))?;
        let positive = |value: Option<f32>| value.is_none_or(|it| it > 0.0 && it.is_finite());
        let rules = [
            (
                positive(self.verify_threshold),
                "verify_threshold must be positive",
            ),
            (
                positive(self.identify_threshold),
                "identify_threshold must be positive",
            ),
            (
                self.workers.is_none_or(|it| (1..=256).contains(&it)),
                "workers must be 1 to 256",
            ),
            (
                self.encounters_max != Some(0),
                "encounters_max must be positive",
            ),
            (
                self.face_manifest.is_none() || self.face_models.is_some(),
                "face_manifest needs face_models",
            ),
        ];
        rules
            .iter()
            .find(|rule| !rule.0)
            .map_or(Ok(()), |rule| Err(rule.1.into()))
    }
}
