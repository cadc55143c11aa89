//! Finds the revocations and document keys that a directory would take from a host.

use std::collections::BTreeSet;

use banyan_topology::Node;
use rustls_pki_types::CertificateRevocationListDer;
use rustls_pki_types::pem::PemObject as _;
use serde::Deserialize;
use webpki::BorrowedCertRevocationList;

use super::super::directory::Files;
use super::super::hosts::Host;

/// Lists what a file has that every later version must have too. What is unreadable is left out,
/// so a damaged file can be replaced but replaces nothing.
type Entries = fn(&str) -> BTreeSet<String>;

const ONLY_GROW: [(&str, Entries); 2] = [
    ("crl.pem", revoked_serials),
    ("document-keys.json", document_keys),
];

/// The first file of a host that has something which the directory's lacks, and that entry.
pub(super) fn lacking(node: &Node, host: &Host, files: &Files) -> Option<(String, String)> {
    ONLY_GROW.into_iter().find_map(|(file, entries)| {
        let path = format!("pki/nodes/{}/{file}", node.name());
        let wanted = files[node.name()].get(&path);
        let wanted = String::from_utf8_lossy(wanted.map_or(&[][..], |it| it.bytes.as_slice()));
        let read = |text: &str| entries(text.trim_start_matches('\u{feff}'));
        let (old, new) = (read(host.texts.get(&path)?), read(&wanted));
        let entry = old.difference(&new).next()?.clone();
        Some((path, entry))
    })
}

/// Whether the host has peer CAs, and the directory has none of them.
pub(super) fn trusts_another_ca(node: &Node, host: &Host, files: &Files) -> bool {
    let path = format!("pki/nodes/{}/peer-ca.pem", node.name());
    let both = host.texts.get(&path).zip(files[node.name()].get(&path));
    both.is_some_and(|(old, new)| {
        let new = String::from_utf8_lossy(&new.bytes);
        !old.split_inclusive("-----END CERTIFICATE-----")
            .any(|it| it.contains("BEGIN") && new.contains(it.trim()))
    })
}

/// The issuer is ignored, because a new CA takes over its predecessor's list.
fn revoked_serials(text: &str) -> BTreeSet<String> {
    let mut serials = BTreeSet::new();
    let lists = CertificateRevocationListDer::pem_slice_iter(text.as_bytes());
    for der in lists.map_while(Result::ok) {
        let list = BorrowedCertRevocationList::from_der(&der);
        let revoked = list.iter().flatten().map_while(Result::ok);
        let revoked = revoked.map(|it| hex::encode(it.serial_number));
        serials.extend(revoked.map(|it| format!("the revocation of certificate {it}")));
    }
    serials
}

fn document_keys(text: &str) -> BTreeSet<String> {
    #[derive(Default, Deserialize)]
    struct Set {
        keys: Vec<Key>,
        #[serde(default)]
        revoked: Vec<Key>,
    }
    #[derive(Deserialize)]
    struct Key {
        kid: String,
        revoked_at: Option<i64>,
    }
    let Set { keys, revoked } = serde_json::from_str(text).unwrap_or_default();
    let known = keys.iter().chain(&revoked);
    let marked = keys.iter().filter(|it| it.revoked_at.is_some());
    let revocations = marked
        .chain(&revoked)
        .map(|it| format!("the revocation of document key {}", it.kid));
    known
        .map(|it| format!("document key {}", it.kid))
        .chain(revocations)
        .collect()
}
