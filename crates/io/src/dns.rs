//! Name resolution that cannot exhaust a runtime's threads when the name server is down.

use std::io;
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::time::Duration;

use crate::blocking::Resource;

/// For each name, so that one that hangs does not delay those in `/etc/hosts`.
const THREADS: usize = 4;
/// Long enough for the system's resolver to try several servers.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the addresses of a host, with port 0.
///
/// # Errors
/// The name is unknown, or the resolver does not respond.
pub async fn resolve(host: String) -> io::Result<std::vec::IntoIter<SocketAddr>> {
    let resolver = Resource::new(format!("DNS for {host}"), THREADS);
    let look_up = move || (host, 0).to_socket_addrs();
    resolver.run_within(TIMEOUT, look_up).await?
}
