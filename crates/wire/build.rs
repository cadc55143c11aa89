//! Compiles the proto files with protox, so that no `protoc` is needed, and keeps their descriptors for reflection.

use std::error::Error;
use std::path::PathBuf;

/// Every file that this crate compiles, relative to the proto folder.
const FILES: &[&str] = &[
    "banyan/v1/person.proto",
    "banyan/v1/card.proto",
    "banyan/v1/directory.proto",
    "banyan/v1/draft.proto",
    "banyan/v1/identification.proto",
    "banyan/v1/statistics.proto",
    "banyan/v1/confirmation.proto",
    "banyan/v1/overview.proto",
    "banyan/v1/registry.proto",
    "banyan/v1/cluster.proto",
    "banyan/v1/upgrade.proto",
    "banyan/v1/backup.proto",
    "banyan/v1/jobs.proto",
    "banyan/v1/access.proto",
    "banyan/v1/feed.proto",
    "banyan/internal/v1/feed.proto",
    "banyan/internal/v1/access.proto",
    "banyan/internal/v1/archive.proto",
    "banyan/internal/v1/command.proto",
    "banyan/internal/v1/record.proto",
    "banyan/internal/v1/peer.proto",
    "banyan/internal/v1/replicas.proto",
    "banyan/internal/v1/values.proto",
];

const SERDE: &str = "#[derive(serde::Serialize, serde::Deserialize)] #[serde(default)]";

/// Messages with fields about people, or with bytes that may hold such fields. Their `Debug`
/// shows nothing, so that no log line can carry them by accident.
const WITHOUT_DEBUG: &[&str] = &[
    ".banyan.v1.PersonName",
    ".banyan.v1.Date",
    ".banyan.v1.Place",
    ".banyan.v1.RelatedPerson",
    ".banyan.v1.Household",
    ".banyan.v1.TemporaryStay",
    ".banyan.v1.Death",
    ".banyan.v1.PersonData",
    ".banyan.v1.PersonVersion",
    ".banyan.v1.SourceDocument",
    ".banyan.v1.RegisterPerson",
    ".banyan.v1.RegisterBirth",
    ".banyan.v1.CorrectPerson",
    ".banyan.v1.RecordDeath",
    ".banyan.v1.AnnulDeath",
    ".banyan.v1.ReestablishPin",
    ".banyan.v1.LinkPersons",
    ".banyan.v1.EndLink",
    ".banyan.v1.Duplicate",
    ".banyan.v1.NameOfficer",
    ".banyan.v1.Link",
    ".banyan.v1.LinkEnd",
    ".banyan.v1.Accepted",
    ".banyan.v1.GetPersonRequest",
    ".banyan.v1.FindPersonsRequest",
    ".banyan.v1.GetHistoryRequest",
    ".banyan.v1.GetPersonsRequest",
    ".banyan.v1.ScanPersonsRequest",
    ".banyan.v1.Residence",
    ".banyan.v1.RegisterHousehold",
    ".banyan.v1.NamedMember",
    ".banyan.v1.JoinHousehold",
    ".banyan.v1.EndResidence",
    ".banyan.v1.RegisterStay",
    ".banyan.v1.EndStay",
    ".banyan.v1.NotifyStay",
    ".banyan.v1.AmendStay",
    ".banyan.v1.ShortStay",
    ".banyan.v1.Contact",
    ".banyan.v1.Task",
    ".banyan.v1.GetResidenceRequest",
    ".banyan.v1.PersonResidence",
    ".banyan.v1.Stay",
    ".banyan.v1.HouseholdNow",
    ".banyan.v1.HouseholdMember",
    ".banyan.v1.Card",
    ".banyan.v1.CardCommand",
    ".banyan.v1.CardCapture",
    ".banyan.v1.CardEvent",
    ".banyan.v1.CardImage",
    ".banyan.v1.PrintedCard",
    ".banyan.v1.BiometricFinding",
    ".banyan.v1.ListBiometricReviewsRequest",
    ".banyan.v1.VerifyCardHolderRequest",
    ".banyan.v1.ResidenceStatement",
    ".banyan.v1.StatedMember",
    ".banyan.v1.IssueConfirmationRequest",
    ".banyan.v1.IssueConfirmationResponse",
    ".banyan.v1.VerifyConfirmationRequest",
    ".banyan.v1.GetCardsRequest",
    ".banyan.v1.GetCardStatusRequest",
    ".banyan.v1.ListCardsRequest",
    ".banyan.v1.ListCardsResponse",
    ".banyan.v1.GetCardImagesRequest",
    ".banyan.v1.ListAccessRequest",
    ".banyan.v1.AccessEntry",
    ".banyan.v1.ListAuditRequest",
    ".banyan.v1.AuditEntry",
    ".banyan.internal.v1.AccessSegment",
    ".banyan.v1.Officer",
    ".banyan.v1.RequestCorrection",
    ".banyan.v1.ResolveCorrection",
    ".banyan.v1.Correction",
    ".banyan.v1.WhoAmIResponse",
    ".banyan.v1.QueryPersonRequest",
    ".banyan.v1.QueryPersonResponse",
    ".banyan.v1.FeedEvent",
    ".banyan.v1.Webhook",
    ".banyan.v1.ChangeSubscriptionRequest",
    ".banyan.v1.ChangeSubscriptionResponse",
    ".banyan.v1.ChangeTopicRequest",
    ".banyan.internal.v1.TopicMessage",
    ".banyan.v1.ListCorrectionsRequest",
    ".banyan.v1.Draft",
    ".banyan.v1.ReservePin",
    ".banyan.v1.VerifyBiometricsRequest",
    ".banyan.v1.IdentifyRequest",
    ".banyan.v1.IdentifiedPerson",
    ".banyan.v1.ListDraftsRequest",
    ".banyan.v1.ListDraftsResponse",
    ".banyan.internal.v1.ArchivedRecord",
    ".banyan.internal.v1.FileChunk",
    ".banyan.internal.v1.LoggedRegistration",
    ".banyan.internal.v1.StoredPerson",
    ".banyan.internal.v1.StoredHousehold",
    ".banyan.internal.v1.StoredShortStay",
    ".banyan.internal.v1.StoredMember",
];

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

    let redacted = WITHOUT_DEBUG.iter().map(|name| {
        let path = name
            .replace(".banyan.", "")
            .replace("internal.", "internal_");
        format!("redacted!({});\n", path.replace('.', "::"))
    });
    std::fs::write(out.join("redacted.rs"), redacted.collect::<String>())?;

    // The codec of the services asks for the name of a message, to find its descriptor.
    let mut config = tonic_prost_build::Config::new();
    config.enable_type_names();
    for name in [
        "DirectoryEntry",
        "Organisation",
        "Officer",
        "Purpose",
        "FeedGrant",
        "Webhook",
        "Subscription",
        "ListSubscriptionsResponse",
        "ChangeSubscriptionResponse",
        "ChangeTopicResponse",
    ] {
        let derive = "#[derive(serde::Serialize, schemars::JsonSchema)]";
        config.type_attribute(format!(".banyan.v1.{name}"), derive);
    }
    tonic_prost_build::configure()
        .codec_path("crate::bounded::BoundedCodec")
        .bytes(".")
        // A form is some 2.5 KiB as a struct. Without the box every element of a batch would be, an empty one too.
        .boxed(".banyan.v1.Command.kind")
        .boxed(".banyan.v1.QueryPersonRequest.claimed")
        .boxed(".banyan.internal.v1.FeedUpdate.change.put_subscription")
        .type_attribute(".banyan.v1.BackupTarget", SERDE)
        .type_attribute(".banyan.v1.BackupSummary", SERDE)
        .skip_debug(WITHOUT_DEBUG)
        .skip_debug([
            ".banyan.v1.GetPersonRequest.number",
            ".banyan.internal.v1.LogEntry",
        ])
        .emit_rerun_if_changed(false)
        .compile_fds_with_config(compiler.file_descriptor_set(), config)?;
    Ok(())
}
