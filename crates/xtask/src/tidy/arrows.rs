//! Which crate may use which, checked against each manifest.

use super::manifests::{self, Manifest};
use super::{Fault, Tree};

/// Each crate with the workspace crates that it may depend on, without the `banyan-` prefix.
const ARROWS: &[(&str, &str)] = &[
    ("seeded-bugs", ""),
    ("domain", "seeded-bugs"),
    ("topology", ""),
    ("io", ""),
    ("child", ""),
    ("encrypted-fs", ""),
    ("fingerprint", ""),
    ("card", "child fingerprint io"),
    ("biometrics", "card fingerprint"),
    ("abis-client", "fingerprint io"),
    ("abis", "abis-client biometrics card io objects wire"),
    ("matching", ""),
    ("objects", "io"),
    ("wire", "domain"),
    ("document", "domain wire"),
    ("outbox", "domain seeded-bugs wire"),
    ("pki", "document io topology wire"),
    ("operator", "client domain io pki topology wire"),
    ("client", "domain io wire"),
    ("import", "child client domain io qcvn wire"),
    ("fuzz", "card fingerprint import qcvn wire"),
    ("issuance", "card client wire"),
    ("storage", "domain encrypted-fs io seeded-bugs wire"),
    ("consensus", "domain io seeded-bugs storage wire"),
    ("backup", "consensus domain io objects storage wire"),
    (
        "service",
        "abis-client backup card consensus document domain io objects outbox storage topology wire",
    ),
    (
        "node",
        "abis-client backup consensus console domain http io objects oidc osia service storage topology wire",
    ),
    ("qcvn", "domain io wire"),
    ("reports", "domain matching qcvn wire"),
    ("http", "domain qcvn service wire"),
    ("oidc", "domain io service wire"),
    ("osia", "domain io oidc service wire"),
    (
        "console",
        "card document domain import io oidc reports service topology wire",
    ),
    ("synth", "domain import wire"),
    (
        "drill",
        "card client domain import issuance operator pki synth topology wire",
    ),
    (
        "cli",
        "card client document domain drill import io issuance operator pki reports synth topology wire",
    ),
    (
        "bench",
        "card client domain drill fingerprint http import io issuance matching objects pki synth topology wire",
    ),
    (
        "chaos-tests",
        "client consensus domain drill import io issuance node outbox pki seeded-bugs service storage synth topology wire",
    ),
    ("xtask", ""),
];

/// Libraries that exactly one crate may name, with those that may besides it. Their own helpers count with them.
const OWNED: &[(&str, &[&str])] = &[
    ("rocksdb", &["banyan-storage", "banyan-encrypted-fs"]),
    // No arrow leads to banyan-abis, so these keep every matcher out of banyand and banyan.
    ("banyan-biometrics", &["banyan-abis"]),
    ("fprint", &["banyan-biometrics"]),
    ("rten", &["banyan-biometrics"]),
    ("openraft", &["banyan-consensus", "banyan-chaos-tests"]),
];

/// Libraries that a crate must not depend on, to be pure or to stay below an edge.
const FORBIDDEN: &[(&str, &[&str])] = &[
    (
        "banyan-domain",
        &[
            "tokio",
            "tonic",
            "axum",
            "clap",
            "rand",
            "futures",
            "async-trait",
            "prost",
        ],
    ),
    (
        "banyan-topology",
        &["tokio", "tonic", "axum", "clap", "rand"],
    ),
    ("banyan-outbox", &["tokio", "tonic", "futures", "rand"]),
    ("banyan-service", &["tonic", "axum", "http", "clap"]),
    ("banyan-storage", &["tonic", "axum", "clap"]),
    ("banyan-consensus", &["axum", "clap"]),
    ("banyan-wire", &["axum", "clap", "rand"]),
];

pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let manifests = manifests::read_all(tree);
    manifests.iter().flat_map(check_manifest).collect()
}

fn check_manifest(manifest: &Manifest) -> Vec<Fault> {
    let Some((_, allowed)) = ARROWS
        .iter()
        .find(|(name, _)| Some(*name) == manifest.package.strip_prefix("banyan-"))
    else {
        let rule = format!(
            "package {} has no arrows: decide what it may use and write it into xtask's table and \
             docs/ARCHITECTURE.md",
            manifest.package
        );
        return vec![Fault::of_file(&manifest.path, rule)];
    };
    let refuse =
        |name: &str, why: String| Fault::at(&manifest.path, manifest.line_of_dependency(name), why);
    let mut faults = Vec::new();
    for name in &manifest.dependencies {
        if let Some(ours) = name.strip_prefix("banyan-")
            && !allowed.split(' ').any(|allowed| allowed == ours)
        {
            faults.push(refuse(
                name,
                format!("{} may not use {name}", manifest.package),
            ));
        }
        for (library, owners) in OWNED {
            let same = name == library || name.starts_with(&format!("{library}-"));
            if same && !owners.contains(&manifest.package.as_str()) {
                faults.push(refuse(
                    name,
                    format!("only {} may name {name}", owners.join(", ")),
                ));
            }
        }
        let forbidden = FORBIDDEN
            .iter()
            .find(|(package, _)| *package == manifest.package);
        if forbidden.is_some_and(|(_, names)| names.contains(&name.as_str())) {
            faults.push(refuse(
                name,
                format!("{} may not depend on {name}", manifest.package),
            ));
        }
    }
    faults
}

#[cfg(test)]
mod tests {
    use super::*;

    fn faults(package: &str, dependencies: &[&str]) -> Vec<String> {
        let mut text = format!("[package]\nname = \"{package}\"\n\n[dependencies]\n");
        for name in dependencies {
            text.push_str(&format!("{name}.workspace = true\n"));
        }
        let tree = Tree::of(&[("crates/x/Cargo.toml", &text)]);
        let mut found = check(&tree);
        found.sort();
        found.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn an_arrow_of_the_house_is_allowed() {
        assert_eq!(
            faults("banyan-node", &["banyan-consensus", "tokio"]),
            Vec::<String>::new()
        );
    }

    #[test]
    fn arrows_against_the_house_are_all_reported_with_their_lines() {
        assert_eq!(
            faults("banyan-domain", &["blake3", "banyan-wire", "tokio"]),
            [
                "crates/x/Cargo.toml:6: banyan-domain may not use banyan-wire",
                "crates/x/Cargo.toml:7: banyan-domain may not depend on tokio",
            ]
        );
    }

    #[test]
    fn only_the_owner_names_a_library_and_its_helpers() {
        assert_eq!(
            faults("banyan-node", &["rocksdb", "openraft-rt"]),
            [
                "crates/x/Cargo.toml:5: only banyan-storage, banyan-encrypted-fs may name rocksdb",
                "crates/x/Cargo.toml:6: only banyan-consensus, banyan-chaos-tests may name openraft-rt",
            ]
        );
    }

    #[test]
    fn no_other_crate_may_link_a_matcher() {
        for (name, _) in ARROWS
            .iter()
            .filter(|it| !["abis", "biometrics"].contains(&it.0))
        {
            for matcher in [
                "banyan-abis",
                "banyan-biometrics",
                "fprint-bozorth3",
                "rten",
            ] {
                assert!(
                    !faults(&format!("banyan-{name}"), &[matcher]).is_empty(),
                    "{name}: {matcher}"
                );
            }
        }
    }

    #[test]
    fn a_new_crate_needs_a_decision() {
        let found = faults("banyan-utils", &[]);
        assert!(
            found[0].contains("package banyan-utils has no arrows"),
            "{found:?}"
        );
    }
}
