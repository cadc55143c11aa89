//! The `[images]` section: the key and the sites that store portraits and fingerprints.

use std::collections::BTreeMap;
use std::path::PathBuf;

use banyan_objects::{Keys, Location, Objects, OpenError, SiteConfig};
use banyan_topology::{SiteRole, Topology};
use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::Reader;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawImages {
    key_file: Option<Value>,
    sites: BTreeMap<String, RawSite>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct RawSite {
    dir: Option<Value>,
    endpoint: Option<Value>,
    bucket: Option<Value>,
    region: Option<Value>,
    credentials_file: Option<Value>,
    ca_file: Option<Value>,
}

/// A validated `[images]` section.
#[derive(Debug, Clone)]
pub(crate) struct ImageSettings {
    pub(crate) key_file: PathBuf,
    ca_files: BTreeMap<String, PathBuf>,
    /// In the order of the topology, which is the order of preference.
    sites: Vec<SiteConfig>,
}

impl ImageSettings {
    pub(super) fn read(
        raw: &RawImages,
        topology: &Topology,
        reader: &mut Reader<'_>,
    ) -> Option<Self> {
        let key_file = reader.path("images.key_file", raw.key_file.as_ref());
        if raw.sites.len() < 2 {
            reader.fault("images.sites", None, "needs at least two sites");
        }
        let (mut sites, mut ca_files) = (Vec::new(), BTreeMap::new());
        for (site, raw) in &raw.sites {
            let key = format!("images.sites.{site}");
            // A single node, such as a test copy, has no second site to name a store after.
            let is_alone = topology.nodes().len() == 1;
            if topology
                .site(site)
                .map_or(!is_alone, |site| site.role() == SiteRole::Province)
            {
                reader.fault(
                    &key,
                    None,
                    "must be a central, recovery or quorum site of the topology",
                );
            }
            if let Some(value) = &raw.ca_file {
                let file = reader.path(&format!("{key}.ca_file"), Some(value));
                ca_files.extend(file.map(|file| (site.clone(), file)));
            }
            sites.extend(raw.location(&key, reader).map(|location| SiteConfig {
                site: site.clone(),
                location,
            }));
        }
        sites.sort_by_key(|one| {
            topology
                .sites()
                .iter()
                .position(|site| site.name() == one.site)
        });
        Some(Self {
            key_file: key_file?,
            ca_files,
            sites,
        })
    }

    pub(crate) fn open(&self) -> Result<Objects, OpenError> {
        Objects::open_trusting(&self.sites, Keys::load(&self.key_file)?, &self.ca_files)
    }

    pub(super) fn to_json(&self) -> serde_json::Value {
        let sites = self.sites.iter().map(|one| match &one.location {
            Location::Directory(dir) => (&one.site, dir.display().to_string()),
            Location::S3 {
                endpoint, bucket, ..
            } => (&one.site, format!("{endpoint}/{bucket}")),
        });
        json!({ "key_file": self.key_file.display().to_string(), "sites": BTreeMap::from_iter(sites) })
    }
}

impl RawSite {
    fn location(&self, section: &str, reader: &mut Reader<'_>) -> Option<Location> {
        let key = |name: &str| format!("{section}.{name}");
        let s3 = [
            &self.endpoint,
            &self.bucket,
            &self.region,
            &self.credentials_file,
            &self.ca_file,
        ];
        if s3.iter().all(|value| value.is_none()) {
            return reader
                .path(&key("dir"), self.dir.as_ref())
                .map(Location::Directory);
        }
        if self.dir.is_some() {
            reader.fault(
                &key("dir"),
                self.dir.as_ref(),
                "cannot be combined with S3 settings",
            );
        }
        let endpoint = reader.text(&key("endpoint"), self.endpoint.as_ref());
        if let Some(Err(cause)) = endpoint.as_deref().map(banyan_objects::parse_endpoint) {
            // The value is not quoted because it may contain credentials.
            reader.fault(&key("endpoint"), None, cause);
        }
        let bucket = reader.text(&key("bucket"), self.bucket.as_ref());
        let region = reader.text(&key("region"), self.region.as_ref());
        let credentials_file =
            reader.path(&key("credentials_file"), self.credentials_file.as_ref())?;
        Some(Location::S3 {
            endpoint: endpoint?,
            bucket: bucket?,
            region: region?,
            credentials_file,
        })
    }
}
