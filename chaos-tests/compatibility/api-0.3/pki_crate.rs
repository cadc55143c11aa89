//! `banyan_pki` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    pki::Directory::active_names(&pki::Directory, &topology::Topology) -> Result<Vec<String>,
    pki::PkiError>; pki::Directory::crl_file(&pki::Directory) -> std::path::PathBuf;
    pki::Directory::document_key(&pki::Directory, bool, &[String]) -> Result<pki::DocumentKeys,
    pki::PkiError>; pki::Directory::issue(&pki::Directory, &pki::identities::Principal,
    &topology::Topology, u32) -> Result<pki::Certificate, pki::PkiError>;
    pki::Directory::issue_abis(&pki::Directory, &str, &topology::Topology, u32) ->
    Result<pki::Certificate, pki::PkiError>; pki::Directory::open(&std::path::Path, bool) ->
    Result<pki::Directory, pki::PkiError>; pki::Directory::renew(&pki::Directory, &[String],
    &topology::Topology, u32) -> Result<Vec<pki::Certificate>, pki::PkiError>;
    pki::Directory::revoke(&pki::Directory, &[String], bool) -> Result<Vec<pki::Certificate>,
    pki::PkiError>; pki::add_node(&pki::Options<'_>, &str) -> Result<std::path::PathBuf,
    pki::PkiError>; pki::check_add_node(&pki::Options<'_>, &str) -> Result<std::path::PathBuf,
    pki::PkiError>; pki::contexts_file(&std::path::Path) -> std::path::PathBuf;
    pki::create(&pki::Options<'_>) -> Result<pki::Made, pki::PkiError>;
    pki::identities::Principal::citizen(&topology::Topology, u64) -> pki::identities::Principal;
    pki::identities::Principal::is_operator(&pki::identities::Principal) -> bool;
    pki::identities::Principal::uri(&pki::identities::Principal, &topology::Topology) -> String;
    pki::identities::centre_site(&topology::Topology) -> &str;
    pki::identities::endpoints(&topology::Topology, &pki::identities::Principal) ->
    Vec<&topology::Node>; pki::identities::find(&topology::Topology, &str) ->
    Option<pki::identities::Principal>; pki::identities::home(&[&topology::Node], &str) ->
    Option<&str>; pki::identities::of_node(&topology::Topology, &topology::Node) -> String;
    pki::identities::principals(&topology::Topology) -> Vec<pki::identities::Principal>;
    pki::identities::render_context(&topology::Topology, &pki::identities::Principal, &str) ->
    String; pki::identities::render_contexts(&topology::Topology, &[pki::identities::Principal],
    &str) -> String; pki::node_directory(&std::path::Path, &str) -> std::path::PathBuf;
}

closed_enums! {
    pki::PkiError { NotEmpty { path: std::path::PathBuf }, NodeExists { path: std::path::PathBuf },
    NoNode { name: String, known: String }, NameTaken { name: String }, NoCertificate { name:
    String, path: std::path::PathBuf }, OtherIssuer { path: std::path::PathBuf }, Identity { 0:
    wire::identity::IdentityFault }, AbisHost, Damaged { path: std::path::PathBuf, cause: String },
    Read { path: std::path::PathBuf, source: std::io::Error }, Validity { days: u32 }, Write { path:
    std::path::PathBuf, source: std::io::Error }, Certificate { subject: String, source: _ } }
    pki::identities::PrincipalRole { Registrar { province: String }, Centre, Operator, Auditor,
    Planner, Agency, Citizen }
}

closed_structs! {
    pki::Made { directory: std::path::PathBuf, contexts: std::path::PathBuf, nodes: usize,
    principals: Vec<String> } pki::Options<'static> { directory: &std::path::Path, topology:
    &topology::Topology, valid_days: u32 } pki::identities::Principal { name: String, home: String,
    role: pki::identities::PrincipalRole }
}

implements! {
    [Clone + Debug + Eq + PartialEq + Send + Sync] pki::identities::Principal,
    pki::identities::PrincipalRole; [Clone + Debug + Send + Sync] pki::Certificate, pki::Made;
    [Debug + Display + Error + Send + Sync] pki::PkiError; [Debug + Send + Sync] pki::Directory,
    pki::DocumentKeys, pki::Options<'static>;
}

items! {
    pki::ABIS: &str; pki::VALID_DAYS: u32; pki::identities::CENTRE: &str; pki::identities::OPERATOR:
    &str; pki::identities::REGISTRAR: &str; pki::identities::REVIEWER: &str;
}

paths! {
    pki { ABIS, Certificate, Directory, DocumentKeys, Made, Options, PkiError, VALID_DAYS, add_node,
    check_add_node, contexts_file, create, node_directory } pki::identities { CENTRE, OPERATOR,
    Principal, PrincipalRole, REGISTRAR, REVIEWER, centre_site, endpoints, find, home, of_node,
    principals, render_context, render_contexts }
}

readable_structs! {
    pki::Certificate { path: std::path::PathBuf, identity: Option<wire::identity::Identity>, serial:
    _, not_after: _ } pki::DocumentKeys { current: String, is_new: bool, set: document::KeySet,
    unknown: Vec<String> }
}
