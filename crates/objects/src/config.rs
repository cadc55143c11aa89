//! Configuration of the sites that hold copies.

use std::path::PathBuf;

/// One site and its storage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteConfig {
    /// The site's name, used in errors and listings.
    pub site: String,
    /// Where the site stores objects.
    pub location: Location,
}

/// Where a site stores objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    /// A directory, which is never created: the site is unreachable while it is missing. Use a
    /// directory below the mount point, because the mount point exists even when unmounted.
    Directory(PathBuf),
    /// An existing S3 bucket, addressed in path style.
    S3 {
        /// An `https` URL, verified against the system trust store by default, or a loopback `http` URL.
        endpoint: String,
        /// The bucket's name.
        bucket: String,
        /// The region used to sign requests.
        region: String,
        /// A file with the lines `aws_access_key_id = ...` and `aws_secret_access_key = ...`.
        credentials_file: PathBuf,
    },
}
