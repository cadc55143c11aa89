//! Finds a host name that keeps a node from being reached, as Debian's `127.0.1.1 HOSTNAME` does.

use std::net::{IpAddr, ToSocketAddrs as _};

use super::NodeConfig;

/// Warns if the node listens on a name that resolves only to loopback, while the topology puts
/// other nodes on other machines. Blocks.
pub(crate) fn loopback_warning(config: &NodeConfig) -> Option<String> {
    let (node, endpoints) = (config.node(), config.endpoints());
    let by_name =
        endpoints.peer() == node.peer_endpoint() || endpoints.client() == node.client_endpoint();
    let others = config.topology().nodes().iter().map(|it| it.host());
    let resolve = |host: &str| {
        let addresses = (host.trim_matches(['[', ']']), 0).to_socket_addrs();
        addresses.into_iter().flatten().map(|it| it.ip()).collect()
    };
    by_name.then(|| warning(node.host(), others, resolve))?
}

fn warning<'a>(
    own: &str,
    mut others: impl Iterator<Item = &'a str>,
    resolve: impl Fn(&str) -> Vec<IpAddr>,
) -> Option<String> {
    let loopback = |host| {
        let addresses = resolve(host);
        addresses
            .first()
            .copied()
            .filter(|_| addresses.iter().all(IpAddr::is_loopback))
    };
    let address = loopback(own)?;
    let other = others.find(|it| *it != own && loopback(it).is_none())?;
    Some(format!(
        "{own} resolves to the loopback address {address} here, so nodes at {other} cannot reach this one; correct /etc/hosts or set [listen]"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_loopback_name_among_other_machines_is_reported() {
        let resolve = |host: &str| match host {
            "debian" => vec![[127, 0, 1, 1].into()],
            "both" => vec![[127, 0, 1, 1].into(), [192, 0, 2, 1].into()],
            "unknown" => Vec::new(),
            address => vec![address.parse().unwrap()],
        };
        for (own, other, is_reported) in [
            ("debian", "192.0.2.2", true),
            ("debian", "unknown", true),
            ("127.0.0.1", "192.0.2.2", true),
            ("debian", "127.0.0.2", false),
            ("debian", "debian", false),
            ("both", "192.0.2.2", false),
            ("unknown", "192.0.2.2", false),
        ] {
            let found = warning(own, [own, other].into_iter(), resolve);
            assert_eq!(found.is_some(), is_reported, "{own} {other}");
        }
    }
}
