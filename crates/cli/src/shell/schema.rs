//! `banyan schema`: the JSON Schema of a command's output, derived from the types that it prints.
//!
//! The doc comments of those types and their fields become the descriptions.

use banyan_wire::{json, v1};
use clap::Args;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::Value;

use super::explain;
use crate::cluster::{
    self, backup, deploy, digest, drill, job, key, leader, member, pki, recover, upgrade, verify,
};
use crate::dev::{demo, synth};
use crate::mistakes::duplicate;
use crate::person::{self, export, find, import, pin};
use crate::registers::attachment;
use crate::residence::{self, moves};
use crate::sharing::customer;
use crate::shell::exit::Exit;
use crate::shell::failure::{Envelope, Failure};
use crate::shell::global::Global;
use crate::statistics::quality;
use crate::{applications, cards, console, documents, outbox, units};

/// Commands, and the shapes that they may print.
struct Row {
    /// Separated by commas. The last word of each may have alternatives.
    commands: &'static str,
    shapes: fn(&mut SchemaGenerator) -> Vec<Value>,
}

macro_rules! rows {
    ($($commands:literal => $($shape:ty),+;)+) => {
        &[$(Row {
            commands: $commands,
            shapes: |it| vec![$(<$shape as JsonSchema>::json_schema(it).to_value()),+],
        }),+]
    };
}

/// A command also stands for those of its subcommands that have no row. The first command of a row
/// names it in `pins/json.txt`.
const ROWS: &[Row] = rows! {
    "person get" => person::One, person::Asked;
    "person find" => find::Many;
    "person history" => person::Versions, person::Compared;
    "person scan" => person::Page;
    "person export" => export::Shape<'_>;
    "person query" => json::directory::Released;
    "person correct|void|revert|correct-document, \
     death unidentified|annul, marriage, parentage, adoption, \
     guardianship, residence end, household, stay end|amend|withdraw, absence end, \
     card apply|capture|check|return|withdraw|approve|reject|spoil|deliver|report-lost, \
     card hold|release|revoke|remove-import|holidays|configure|target|revoke-signer, \
     biometric clear|confirm|resolve|require|suspend, pin allot|reestablish, officer, \
     duplicate report|merge|dismiss|part, org add|update|suspend|resume, \
     org officer add|update|approve|suspend|resume, purpose add|update|suspend|resume, \
     correction request|uphold|decline, \
     attachment withdraw, document bar|lift-bar, \
     unit merge|split|rename|move|country|reform|withdraw" => json::Accepted;
    "birth register, death register, stay notify, absence declare"
        => json::Accepted, outbox::queue::Shape;
    "stay register" => json::Accepted, outbox::queue::Shape, moves::Saved;
    "stay list" => residence::guest_list::Page;
    "residence get" => residence::One;
    "residence due" => residence::Page;
    "move request|confirm|refuse|withdraw" => moves::Saved, json::Accepted;
    "move list|show" => json::moves::MovePage;
    "card get" => cards::lookup::Files;
    "card list" => cards::queues::Page;
    "card status" => json::cards::Status;
    "card verify" => cards::lookup::Verified<'_>;
    "card stats" => json::cards::Stats;
    "card produce" => banyan_issuance::Report;
    "card import" => import::cards::Shape;
    "card images|sample-images" => cards::images::Saved<'_>;
    "card collect" => cards::images::Collected;
    "card new-signer" => cards::signers::Issued<'_>;
    "card request-signer" => cards::signers::Requested<'_>;
    "biometric status" => json::biometrics::MatchingStatus;
    "biometric review" => json::biometrics::ReviewPage;
    "biometric verify" => json::identification::BiometricMatch;
    "biometric approve" => json::identification::SearchApproved;
    "biometric identify" => json::identification::Identification;
    "pin explain" => pin::Shape;
    "pin campaign" => pin::campaign::Shape;
    "duplicate scan" => duplicate::results::Results<'_>;
    "org list, org officer list, purpose list" => json::directory::DirectoryPage;
    "application approve" => applications::decide::Approved, json::Accepted;
    "application list" => json::applications::ApplicationPage;
    "application show" => json::applications::OneApplication;
    "application ask|refuse|invite|consent" => json::applications::ChangedApplication;
    "application download" => applications::Downloaded;
    "application report" => json::applications::ApplicationReport;
    "correction list" => json::directory::CorrectionPage;
    "attachment add" => attachment::Attached<'_>, json::Accepted;
    "attachment list" => json::attachments::Attachments;
    "attachment get" => json::attachments::Attachment;
    "outbox list" => json::outbox::OutboxPage;
    "outbox show" => outbox::Shown;
    "outbox slip" => outbox::Printed<'_>;
    "outbox retry" => outbox::Retried<'_>;
    "outbox withdraw" => outbox::Withdrawn;
    "outbox status" => outbox::nodes::Outboxes;
    "outbox export" => outbox::files::Exported;
    "outbox import" => outbox::files::Imported;
    "events watch" => json::feed::FeedEvent;
    "subscription list" => v1::ListSubscriptionsResponse;
    "subscription add|update|pause|resume|rotate|retry|skip|remove"
        => v1::ChangeSubscriptionResponse;
    "customer add|remove" => v1::ChangeCustomersResponse;
    "customer list" => customer::Customers;
    "customer followers" => json::feed::Followers;
    "customer consent" => json::consent::ConsentGiven;
    "customer end|allow" => v1::ChangeFollowerResponse;
    "document issue" => documents::Issued<'_>;
    "document verify" => documents::verify::Shape<'_>;
    "document keys" => banyan_document::KeySet;
    "document bars" => documents::bars::Shape;
    "whoami" => json::directory::Caller;
    "unit get|list" => units::Units;
    "unit count" => units::Shape;
    "unit reforms" => units::Decided;
    "access list" => json::access::AccessPage;
    "access verify" => json::access::AccessVerification;
    "audit list" => json::access::AuditPage;
    "quality report" => quality::Report;
    "stats" => json::statistics::Statistics, json::statistics::MonthlyReport;
    "import" => import::Shape, import::update::Shape, import::list::Shape, import::undo::Shape,
        import::referrals::Shape, import::workbooks::Template<'_>;
    "synth" => synth::Shape;
    "synth live" => banyan_drill::live::Report, synth::live::Plan;
    "deploy plan|apply" => deploy::Shape;
    "deploy recover" => banyan_operator::deploy::Recovered;
    "deploy schedule" => deploy::schedule::Shape;
    "deploy targets" => Vec<deploy::Target<'_>>;
    "cluster prepare" => cluster::Prepared;
    "cluster up" => cluster::Started;
    "cluster cut|heal" => cluster::links::Shape;
    "cluster down" => cluster::Stopped;
    "cluster init" => cluster::init::Shape;
    "cluster revoke" => cluster::revoke::Shape;
    "cluster set-time" => cluster::set_time::Shape;
    "cluster status" => cluster::status::Shape;
    "cluster check" => cluster::check::Shape;
    "cluster report" => cluster::report::Shape;
    "leader transfer" => leader::Shape;
    "member" => member::Shape;
    "upgrade status" => upgrade::Status;
    "upgrade finalize" => upgrade::Finalized;
    "backup create" => backup::create::Shape<'_>, backup::create::Planned<'_>;
    "backup list|verify" => banyan_wire::backup::Catalogue;
    "backup restore" => banyan_wire::backup::Restored;
    "backup prune" => banyan_wire::backup::Pruned;
    "backup rekey" => banyan_wire::backup::Rekeyed;
    "job list|run" => job::Shape;
    "key status|rotate" => key::Shape;
    "recover" => recover::Shape;
    "digest" => digest::Shape;
    "verify" => verify::Shape;
    "drill list" => Vec<drill::Listed>;
    "drill plan" => drill::run::Planned;
    "drill plan restore" => drill::restore::Planned;
    "drill run" => drill::filed::Shape<'_>, drill::run::Planned;
    "drill run restore" => drill::restore::Shape<'_>, drill::restore::Planned;
    "drill report" => drill::filed::Shape<'_>, drill::restore::Shape<'_>;
    "drill all" => drill::all::Shape, Vec<drill::Listed>;
    "drill due" => drill::due::Shape;
    "drill status" => drill::status::Shape;
    "drill recover" => drill::recover::Shape;
    "drill verify" => drill::filed::Verified;
    "pki init" => pki::Shape;
    "pki add" => pki::AddShape;
    "pki issue|renew|revoke|abis" => pki::lifecycle::Shape;
    "pki document-key" => pki::document_key::Shape<'_>;
    "demo" => banyan_drill::reports::demo_report::Report, demo::Plan;
    "console, example-bank" => console::Link;
    "explain" => explain::Page, explain::Codes<explain::Summary>, explain::Codes<explain::Entry>;
    "error" => Envelope<'_>;
};

#[derive(Debug, Args)]
pub(crate) struct Schema {
    /// A command, such as `person get`, or `error` for the output of any command that fails
    #[arg(value_name = "COMMAND", required = true)]
    words: Vec<String>,
}

pub(crate) fn run(global: &Global, arguments: &Schema) -> Result<Exit, Failure> {
    let row = Row::find(&arguments.words.join(" ")).ok_or_else(|| {
        Failure::new(
            Exit::NotFound,
            "no such schema; name a command with its verb",
        )
        .with_next("banyan schema person get")
    })?;
    global.output().json(&row.schema());
    Ok(Exit::Done)
}

impl Row {
    fn find(command: &str) -> Option<&'static Self> {
        ROWS.iter()
            .find(|row| row.names().iter().any(|name| name == command))
            .or_else(|| Self::find(command.rsplit_once(' ')?.0))
    }

    fn names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for pattern in self.commands.split(", ") {
            let (noun, verbs) = pattern.split_at(pattern.rfind(' ').map_or(0, |at| at + 1));
            names.extend(verbs.split('|').map(|verb| format!("{noun}{verb}")));
        }
        names
    }

    fn schema(&self) -> Value {
        let settings = SchemaSettings::draft2020_12().for_serialize();
        let mut generator = settings.into_generator();
        let shapes = (self.shapes)(&mut generator);
        serde_json::json!({
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "title": self.names().join(", "),
            "anyOf": shapes,
            "$defs": generator.take_definitions(true),
        })
    }
}
