//! The paths that the node serves: the service's operations and the transports' own endpoints.
//!
//! A request whose path has no row is refused.

use banyan_service::pipeline::admission::HEALTH_CHECK;
use banyan_service::pipeline::operation::ROWS;
use banyan_service::pipeline::operation::access::{CALLS, DESCRIBE, row};
pub use banyan_service::pipeline::operation::{Access, Effect, Row};

/// Every gRPC method of the client port.
pub const GRPC: &[Row] = &{
    let mut all = [ROWS[0]; ROWS.len() + TRANSPORT.len()];
    let (operations, transport) = all.split_at_mut(ROWS.len());
    operations.copy_from_slice(ROWS);
    transport.copy_from_slice(TRANSPORT);
    all
};

const TRANSPORT: &[Row] = &[
    row("/banyan.v1.Registry/Calls", "Calls", CALLS, Effect::Reads),
    row(
        "/grpc.health.v1.Health/Check",
        HEALTH_CHECK,
        Access::Identified,
        Effect::Reads,
    ),
    row(
        "/grpc.health.v1.Health/Watch",
        "HealthWatch",
        Access::Identified,
        Effect::Reads,
    ),
    row(
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        "Reflection",
        DESCRIBE,
        Effect::Reads,
    ),
    row(
        "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
        "ReflectionAlpha",
        DESCRIBE,
        Effect::Reads,
    ),
];

/// Every route of the HTTP edge. Only those for anyone exist on the plain loopback listener.
pub const HTTP: &[Row] = &[
    row("/livez", "livez", Access::Anyone, Effect::Reads),
    row("/readyz", "readyz", Access::Anyone, Effect::Reads),
    row(
        "/readyz/linearizable-reads",
        "readyz_linearizable_reads",
        Access::Anyone,
        Effect::Reads,
    ),
    row(
        "/readyz/writes",
        "readyz_writes",
        Access::Anyone,
        Effect::Reads,
    ),
    row("/metrics", "metrics", DESCRIBE, Effect::Reads),
];

/// The row of a path, if there is one.
#[must_use]
pub fn find(table: &'static [Row], path: &str) -> Option<&'static Row> {
    table.iter().find(|row| row.path == path)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use prost::Message as _;
    use prost_types::FileDescriptorSet;

    use super::*;

    /// `/package.Service/Method` for each method of an encoded set of descriptors.
    fn methods(descriptors: &[u8]) -> BTreeSet<String> {
        let set = FileDescriptorSet::decode(descriptors).unwrap();
        let mut paths = BTreeSet::new();
        for file in &set.file {
            for service in &file.service {
                for method in &service.method {
                    let (package, service, method) =
                        (file.package(), service.name(), method.name());
                    paths.insert(format!("/{package}.{service}/{method}"));
                }
            }
        }
        paths
    }

    #[test]
    fn every_grpc_method_has_a_row_and_every_row_a_method() {
        let mut served: BTreeSet<String> = methods(banyan_wire::FILE_DESCRIPTOR_SET)
            .into_iter()
            .filter(|path| path.starts_with("/banyan.v1."))
            .collect();
        served.extend(methods(tonic_health::pb::FILE_DESCRIPTOR_SET));
        served.extend(methods(tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET));
        served.extend(methods(tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET));
        let rows: BTreeSet<String> = GRPC.iter().map(|row| row.path.to_owned()).collect();
        assert_eq!(rows.len(), GRPC.len(), "a path stands twice in the table");
        assert_eq!(rows, served);
    }

    #[test]
    fn a_path_without_a_row_is_not_found() {
        assert_eq!(find(GRPC, "/banyan.v1.Registry/Erase"), None);
        assert_eq!(find(GRPC, "/banyan.internal.v1.Peer/Append"), None);
        assert_eq!(find(HTTP, "/metrics/"), None);
    }

    #[test]
    fn nothing_but_liveness_and_readiness_is_for_anyone() {
        let open: Vec<&str> = GRPC
            .iter()
            .chain(HTTP)
            .filter(|row| row.access == Access::Anyone)
            .map(|row| row.path)
            .collect();
        let health = [
            "/livez",
            "/readyz",
            "/readyz/linearizable-reads",
            "/readyz/writes",
        ];
        assert_eq!(open, health);
    }
}
