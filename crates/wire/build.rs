//! Compiles the proto files with protox, so that no `protoc` is needed, and keeps their descriptors for reflection.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::PathBuf;

use heck::{ToSnakeCase as _, ToUpperCamelCase as _};
use prost_build::{Service, ServiceGenerator};
use prost_types::{DescriptorProto, FileDescriptorSet};

/// Every file that this crate compiles, relative to the proto folder.
const FILES: &[&str] = &[
    "banyan/v1/person.proto",
    "banyan/v1/application.proto",
    "banyan/v1/attachment.proto",
    "banyan/v1/card.proto",
    "banyan/v1/directory.proto",
    "banyan/v1/draft.proto",
    "banyan/v1/identification.proto",
    "banyan/v1/statistics.proto",
    "banyan/v1/confirmation.proto",
    "banyan/v1/document.proto",
    "banyan/v1/move.proto",
    "banyan/v1/overview.proto",
    "banyan/v1/work.proto",
    "banyan/v1/registry.proto",
    "banyan/v1/cluster.proto",
    "banyan/v1/health.proto",
    "banyan/v1/upgrade.proto",
    "banyan/v1/backup.proto",
    "banyan/v1/jobs.proto",
    "banyan/v1/keys.proto",
    "banyan/v1/revocation.proto",
    "banyan/v1/drill.proto",
    "banyan/v1/outbox_file.proto",
    "banyan/v1/access.proto",
    "banyan/v1/feed.proto",
    "banyan/internal/v1/feed.proto",
    "banyan/internal/v1/access.proto",
    "banyan/internal/v1/archive.proto",
    "banyan/internal/v1/command.proto",
    "banyan/internal/v1/record.proto",
    "banyan/internal/v1/outbox.proto",
    "banyan/internal/v1/peer.proto",
    "banyan/internal/v1/facts.proto",
    "banyan/internal/v1/links.proto",
    "banyan/internal/v1/replicas.proto",
];

const SERDE: &str = "#[derive(serde::Serialize, serde::Deserialize)] #[serde(default)]";

/// The messages whose `Debug` shows their fields. All others show only their type, so that no log
/// line can print personal data by accident. List a message only if none of its own strings, bytes
/// or numbers can describe a person; the messages inside it decide for themselves.
const WITH_DEBUG: &[&str] = &[
    // Outcomes and errors
    "v1.BatchAnswer",
    "v1.CallAnswer",
    "v1.Cause",
    "v1.ErrorDetail",
    "v1.FieldFault",
    "v1.Outcome",
    "v1.Rejected",
    "v1.SubmitResponse",
    // The state of a cluster
    "v1.AsOf",
    "v1.ChangeMembersRequest",
    "v1.ChangeVoters",
    "v1.DrillLock",
    "v1.DrillPause",
    "v1.DrillSchedule",
    "v1.Evidence",
    "v1.Forecast",
    "v1.HealthCondition",
    "v1.Job",
    "v1.KeyStatus",
    "v1.KeyUsage",
    "v1.LinkProbe",
    "v1.Loss",
    "v1.MemberStatus",
    "v1.NewMember",
    "v1.OutboxStatus",
    "v1.Probe",
    "v1.RepairCount",
    "v1.Revocations",
    "v1.RevokedCertificate",
    "v1.RevokedDocumentKey",
    "v1.SharedKey",
    "v1.StatusResponse",
    "v1.Stop",
    "v1.StoreProbe",
    "v1.UpgradeProgress",
    "internal.v1.Ballot",
    "internal.v1.ClusterFacts",
    "internal.v1.DrillLedger",
    "internal.v1.DrillStep",
    "internal.v1.LogPosition",
    "internal.v1.MemberSite",
];

/// Messages that are mostly bytes, and are encoded straight into the transport's buffer.
const BULK: &[&str] = &[
    "internal.v1.AppendRequest",
    "internal.v1.ShipRequest",
    "internal.v1.SnapshotFrame",
];

/// The public services that tests call through a generated client.
const WITH_CLIENT: &[&str] = &[
    "AccessLog",
    "Cards",
    "ClusterAdmin",
    "ClusterBackup",
    "ClusterDrills",
    "ClusterJobs",
    "ClusterOverview",
    "Confirmations",
    "Directory",
    "Documents",
    "Drafts",
    "Feed",
    "Registry",
];

/// The public services that tests mock with a generated server.
const WITH_SERVER: &[&str] = &["ClusterAdmin", "Registry"];

/// Generates the stubs that are used. Only peers and tests use any: the node's edge and the client
/// follow the operation table.
struct Stubs;

impl ServiceGenerator for Stubs {
    fn generate(&mut self, service: Service, out: &mut String) {
        let is_internal = service.package != "banyan.v1";
        let name = service.proto_name.as_str();
        let mut generator = tonic_prost_build::configure()
            .codec_path("crate::codec::MessageCodec")
            .build_client(is_internal || WITH_CLIENT.contains(&name))
            .build_server(is_internal || WITH_SERVER.contains(&name))
            .service_generator();
        generator.generate(service, out);
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "cargo speaks to build scripts through the environment"
)]
fn main() -> Result<(), Box<dyn Error>> {
    let manifest = PathBuf::from(std::env::var("CARGO_MANIFEST_DIR")?);
    let proto = manifest.join("../../proto");
    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    println!("cargo:rerun-if-changed=build.rs");
    for file in FILES {
        println!("cargo:rerun-if-changed={}", proto.join(file).display());
    }

    let mut compiler = protox::Compiler::new([&proto])?;
    compiler.include_source_info(true).include_imports(true);
    compiler.open_files(FILES)?;
    std::fs::write(
        out.join("banyan.descriptors.bin"),
        compiler.encode_file_descriptor_set(),
    )?;

    let (mut hidden, mut redacted) = (Vec::new(), String::new());
    for file in compiler.file_descriptor_set().file {
        let Some(package) = file.package().strip_prefix("banyan.") else {
            continue;
        };
        for message in &file.message_type {
            let name = format!("{package}.{}", message.name());
            if !WITH_DEBUG.contains(&name.as_str()) {
                redact(message, &package.replace('.', "_"), &mut redacted);
                hidden.push(format!(".banyan.{name}"));
            }
        }
    }
    std::fs::write(out.join("redacted.rs"), redacted)?;
    std::fs::write(
        out.join("compiled.rs"),
        compiled(&compiler.file_descriptor_set()),
    )?;

    // The codec of the services asks for the name of a message, to find its descriptor.
    let mut config = tonic_prost_build::Config::new();
    config.enable_type_names();
    config.service_generator(Box::new(Stubs));
    for name in [
        "Cause",
        "DirectoryEntry",
        "ChangedEntry",
        "Organisation",
        "Officer",
        "Purpose",
        "FeedGrant",
        "Terms",
        "WaitingGrant",
        "UnitEffect",
        "NamedUnit",
        "ChangeCustomersResponse",
        "CustomerResult",
        "ChangeFollowerResponse",
        "Webhook",
        "Subscription",
        "ListSubscriptionsResponse",
        "ChangeSubscriptionResponse",
        "ChangeTopicResponse",
        "IssuedDocument",
        "DocumentFact",
    ] {
        let derive = "#[derive(serde::Serialize, schemars::JsonSchema)]";
        config.type_attribute(format!(".banyan.v1.{name}"), derive);
    }
    tonic_prost_build::configure()
        // Otherwise tonic replaces `Stubs`.
        .build_client(false)
        .build_server(false)
        .bytes(".")
        // A form is some 2.5 KiB as a struct. Without the box every element of a batch would be, an empty one too.
        .boxed(".banyan.v1.PersonVersion.entered").boxed(".banyan.internal.v1.StoredEntered.words").boxed(".banyan.v1.Command.kind")
        .boxed(".banyan.internal.v1.CommandEnvelope.queued")
        .boxed(".banyan.internal.v1.StoredEntered.unlinked")
        .boxed(".banyan.v1.SubmitResponse.queued")
        .boxed(".banyan.v1.RegisterPerson.row")
        .boxed(".banyan.v1.Outcome.row")
        .boxed(".banyan.v1.Effects.visitor")
        .boxed(".banyan.v1.PersonVersion.revision")
        .boxed(".banyan.v1.PersonVersion.current_address")
        .boxed(".banyan.internal.v1.StoredPerson.revision")
        .boxed(".banyan.v1.QueryPersonRequest.claimed")
        .boxed(".banyan.internal.v1.FeedUpdate.change.put_subscription")
        .type_attribute(".banyan.v1.BackupTarget", SERDE)
        .type_attribute(".banyan.v1.BackupSummary", format!("#[derive(schemars::JsonSchema)] {SERDE}"))
        .type_attribute(".banyan.internal.v1.ClusterFacts", SERDE)
        .type_attribute(".banyan.internal.v1.MemberSite", SERDE)
        // Levels 1 to 4 store the facts without this field.
        .field_attribute(".banyan.internal.v1.ClusterFacts.revoked", r#"#[serde(skip_serializing_if = "Option::is_none")]"#)
        .field_attribute(".banyan.internal.v1.ClusterFacts.drills", r#"#[serde(skip_serializing_if = "Option::is_none")]"#)
        .field_attribute(".banyan.internal.v1.ClusterFacts.drill_step", "#[serde(skip)]")
        .boxed(".banyan.internal.v1.ClusterFacts.drills")
        .boxed(".banyan.internal.v1.ClusterFacts.drill_step")
        .boxed(".banyan.v1.GetOverviewResponse.programme")
        .type_attribute(".banyan.internal.v1.DrillLedger", SERDE)
        .type_attribute(".banyan.v1.DrillLock", SERDE)
        .type_attribute(".banyan.v1.DrillPause", SERDE)
        .type_attribute(".banyan.v1.DrillRecord", SERDE)
        .type_attribute(".banyan.v1.DrillResult", SERDE)
        .type_attribute(".banyan.v1.Revocations", SERDE)
        .type_attribute(".banyan.v1.OutboxStatus", SERDE)
        .type_attribute(".banyan.v1.RevokedCertificate", SERDE)
        .type_attribute(".banyan.v1.RevokedDocumentKey", SERDE)
        .boxed(".banyan.internal.v1.FeedUpdate.succession")
        .boxed(".banyan.v1.StatusResponse.evidence")
        .skip_debug(hidden)
        .emit_rerun_if_changed(false)
        .compile_fds_with_config(compiler.file_descriptor_set(), config)?;
    Ok(())
}

/// Implements `Compiled` and `Outgoing` for the requests and responses of all services.
fn compiled(set: &FileDescriptorSet) -> String {
    let services = set.file.iter().flat_map(|file| &file.service);
    let names: BTreeSet<&str> = services
        .flat_map(|service| &service.method)
        .flat_map(|method| [method.input_type(), method.output_type()])
        .filter_map(|name| name.strip_prefix(".banyan."))
        .collect();
    let mut out = String::new();
    for name in names {
        let (package, message) = name.rsplit_once('.').unwrap_or_default();
        let (module, message) = (package.replace('.', "_"), message.to_upper_camel_case());
        let outgoing = if BULK.contains(&name) {
            "outgoing_in_place"
        } else {
            "outgoing"
        };
        out += &format!("compiled!({module}::{message});\n{outgoing}!({module}::{message});\n");
    }
    out
}

/// Writes a redacted `Debug` for a message in `module`, and for the types nested in it.
fn redact(message: &DescriptorProto, module: &str, out: &mut String) {
    let name = message.name();
    *out += &format!("redacted!({module}::{});\n", name.to_upper_camel_case());
    let module = format!("{module}::{}", name.to_snake_case());
    // An `optional` field has a oneof in the descriptor, but no type of its own.
    let oneofs = message.oneof_decl.iter().map(|oneof| oneof.name());
    for oneof in oneofs.filter(|name| !name.starts_with('_')) {
        *out += &format!("redacted!({module}::{});\n", oneof.to_upper_camel_case());
    }
    let is_map = |it: &DescriptorProto| it.options.as_ref().is_some_and(|it| it.map_entry());
    for nested in message.nested_type.iter().filter(|it| !is_map(it)) {
        redact(nested, &module, out);
    }
}
