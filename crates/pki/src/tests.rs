//! Who signs whom, and that no key is ever lost.

use std::os::unix::fs::PermissionsExt as _;

use banyan_wire::identity::Identity;
use x509_parser::extensions::GeneralName;
use x509_parser::pem::Pem;

use super::*;

fn made() -> (tempfile::TempDir, Topology) {
    let topology = Topology::parse(include_str!("../../../cluster/local.toml"))
        .unwrap()
        .topology;
    let folder = tempfile::tempdir().unwrap();
    create(&Options {
        directory: folder.path(),
        topology: &topology,
        valid_days: 30,
    })
    .unwrap();
    (folder, topology)
}

fn pem(path: PathBuf) -> Pem {
    Pem::iter_from_buffer(&fs::read(path).unwrap())
        .next()
        .unwrap()
        .unwrap()
}

#[test]
fn each_leaf_is_signed_by_its_own_authority_and_by_no_other() {
    let (folder, _topology) = made();
    let at = |name: &str| folder.path().join(name);
    for (leaf, signer) in [
        ("nodes/nghe-an-1/peer.pem", "peer"),
        ("nodes/nghe-an-1/server.pem", "server"),
        ("clients/registrar@nghe-an.pem", "client"),
        ("clients/centre@central.pem", "client"),
        ("clients/operator@central.pem", "operator"),
    ] {
        let leaf_pem = pem(at(leaf));
        let certificate = leaf_pem.parse_x509().unwrap();
        for authority in ["peer", "client", "operator", "server"] {
            let authority_pem = pem(at(&format!("{authority}-ca.pem")));
            let issuer = authority_pem.parse_x509().unwrap();
            let signed = certificate
                .verify_signature(Some(issuer.public_key()))
                .is_ok();
            assert_eq!(signed, authority == signer, "{leaf} and {authority}");
        }
    }
}

#[test]
fn node_certificate_carries_one_identity_and_its_address() {
    let (folder, topology) = made();
    let node = topology.node("nghe-an-1").unwrap();
    let parsed = pem(node_directory(folder.path(), node.name()).join("peer.pem"));
    let certificate = parsed.parse_x509().unwrap();
    let names = certificate.subject_alternative_name().unwrap().unwrap();
    let uris = names
        .value
        .general_names
        .iter()
        .filter_map(|name| match name {
            GeneralName::URI(uri) => Some(*uri),
            _ => None,
        });
    let identity = Identity::of_uris(uris).unwrap();
    assert_eq!(identity.to_string(), identities::of_node(&topology, node));
    let address: std::net::Ipv4Addr = node.host().parse().unwrap();
    assert!(
        names.value.general_names.iter().any(
            |name| matches!(name, GeneralName::IPAddress(bytes) if *bytes == address.octets())
        )
    );
}

#[test]
fn keys_are_for_their_owner_only_and_are_never_overwritten() {
    let (folder, topology) = made();
    for key in [
        "peer-ca.key",
        "nodes/central-1/server.key",
        "clients/centre@central.key",
    ] {
        let mode = fs::metadata(folder.path().join(key))
            .unwrap()
            .permissions()
            .mode();
        assert_eq!(mode & 0o777, 0o600, "{key}");
    }
    let again = create(&Options {
        directory: folder.path(),
        topology: &topology,
        valid_days: 30,
    });
    assert!(matches!(again, Err(PkiError::NotEmpty { .. })));
}

#[test]
fn a_node_that_comes_later_is_signed_by_the_same_authorities_and_has_no_keys_yet() {
    let (folder, topology) = made();
    let old = topology.node("central-2").unwrap().id();
    let renewed = topology
        .with_id(old, banyan_topology::NodeId::new(8).unwrap())
        .unwrap();
    let options = Options {
        directory: folder.path(),
        topology: &renewed,
        valid_days: 30,
    };
    let refused = add_node(&options, "central-2");
    assert!(matches!(refused, Err(PkiError::NodeExists { .. })));
    let refused = add_node(&options, "central-9");
    assert!(matches!(refused, Err(PkiError::NoNode { .. })));
    fs::remove_dir_all(node_directory(folder.path(), "central-2")).unwrap();
    let would = check_add_node(&options, "central-2").unwrap();
    assert!(!would.exists());
    let made = add_node(&options, "central-2").unwrap();
    assert_eq!(made, would);
    for (leaf, authority) in [("peer", "peer"), ("server", "server")] {
        let leaf = pem(made.join(format!("{leaf}.pem")));
        let leaf = leaf.parse_x509().unwrap();
        let authority = pem(folder.path().join(format!("{authority}-ca.pem")));
        let authority = authority.parse_x509().unwrap();
        assert_eq!(leaf.issuer(), authority.subject());
        leaf.verify_signature(Some(authority.public_key())).unwrap();
    }
    let text = String::from_utf8_lossy(&pem(made.join("peer.pem")).contents).into_owned();
    assert!(text.contains("/peer/8/voter"), "the new id is in it");
    // Half an infrastructure signs nothing, and leaves nothing behind.
    fs::remove_dir_all(&made).unwrap();
    fs::remove_file(folder.path().join("server-ca.key")).unwrap();
    let refused = add_node(&options, "central-2");
    assert!(matches!(refused, Err(PkiError::Read { .. })), "{refused:?}");
    assert!(!made.exists());
}

#[test]
fn a_directory_that_others_could_enter_is_closed_to_them() {
    let (_, topology) = made();
    let folder = tempfile::tempdir().unwrap();
    let open = fs::Permissions::from_mode(0o755);
    fs::set_permissions(folder.path(), open).unwrap();
    create(&Options {
        directory: folder.path(),
        topology: &topology,
        valid_days: 30,
    })
    .unwrap();
    for directory in ["", "nodes", "nodes/central-1", "clients"] {
        let metadata = fs::metadata(folder.path().join(directory)).unwrap();
        assert_eq!(metadata.permissions().mode() & 0o777, 0o700, "{directory}");
    }
}

#[test]
fn validity_has_bounds() {
    let (_, topology) = made();
    let folder = tempfile::tempdir().unwrap();
    let made = create(&Options {
        directory: folder.path(),
        topology: &topology,
        valid_days: 0,
    });
    assert!(matches!(made, Err(PkiError::Validity { days: 0 })));
}

#[test]
fn revocation_covers_renewed_certificates_and_keeps_earlier_entries() {
    let (folder, topology) = made();
    let pki = Directory::open(folder.path(), false).unwrap();
    let names = ["centre@central".to_owned(), "nghe-an-1".to_owned()];
    let is_revoked = |one: &Certificate| revocation::is_revoked(folder.path(), one).unwrap();
    let renewed = pki.renew(&names, &topology, 30).unwrap();
    let old = pki.revoke(&names, true).unwrap();
    assert_eq!((old.len(), renewed.len()), (3, 3));
    assert_eq!(old[0].identity, renewed[0].identity);
    assert!(old.iter().all(is_revoked) && !renewed.iter().any(is_revoked));

    let newest = pki.renew(&names, &topology, 30).unwrap();
    pki.revoke(&names, false).unwrap();
    pki.revoke(&["reviewer@central".to_owned()], false).unwrap();
    assert!([old, renewed, newest].iter().flatten().all(is_revoked));
    let active = pki.active_names(&topology).unwrap();
    assert!(active.contains(&"central-1".to_owned()));
    assert!(!names.iter().any(|name| active.contains(name)));

    // Starting a damaged list afresh would silently undo its revocations.
    fs::write(folder.path().join("client-crl.pem"), "").unwrap();
    let refused = pki.revoke(&names, false);
    assert!(matches!(refused, Err(PkiError::Damaged { .. })));
}

#[test]
fn only_the_cluster_can_revoke_the_certificate_of_an_earlier_ca() {
    let ((folder, topology), (other, _)) = (made(), made());
    for file in ["client-ca.pem", "client-ca.key"] {
        fs::copy(other.path().join(file), folder.path().join(file)).unwrap();
    }
    let pki = Directory::open(folder.path(), false).unwrap();
    let names = ["centre@central".to_owned()];
    let new = pki.renew(&names, &topology, 30).unwrap().remove(0);
    let refused = pki.revoke(&names, false);
    assert!(matches!(refused, Err(PkiError::OtherIssuer { .. })));
    let both = pki.revoke_for_cluster(&names, false).unwrap();
    assert!(revocation::is_revoked(folder.path(), &new).unwrap());
    let sent = pki.revocations(&both).unwrap().permanent.certificates;
    assert!(sent.iter().any(|it| it.issuer != new.id.issuer));
}

#[test]
fn only_a_verified_list_revokes_for_good_and_a_hold_does_not() {
    use rcgen::RevocationReason::{CertificateHold, KeyCompromise};
    let (folder, _topology) = made();
    let now = OffsetDateTime::now_utc();
    let entry = |serial: &[u8], reason_code| rcgen::RevokedCertParams {
        serial_number: serial.to_vec().into(),
        revocation_time: now,
        reason_code,
        invalidity_date: None,
    };
    let list = rcgen::CertificateRevocationListParams {
        this_update: now,
        next_update: now + Duration::days(1),
        crl_number: 1.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![
            entry(&[1], Some(CertificateHold)),
            entry(&[0x0a, 0], Some(KeyCompromise)),
            entry(&[0xff], None),
        ],
        key_identifier_method: rcgen::KeyIdMethod::Sha256,
    };
    let authority = Authority::read(folder.path(), "client").unwrap();
    let pem = list.signed_by(&authority.issuer).unwrap().pem().unwrap();
    let pki = Directory::open(folder.path(), false).unwrap();
    fs::write(pki.crl_file(), pem).unwrap();
    let found = pki.revocations(&[]).unwrap();
    assert_eq!((found.on_hold, found.unknown_issuers.len()), (1, 0));
    let revoked = found.permanent.certificates;
    assert_eq!(
        Vec::from_iter(revoked.iter().map(|it| &it.serial)),
        ["a00", "ff"]
    );

    let forger = Issuer::from_ca_cert_pem(&authority.pem, KeyPair::generate().unwrap()).unwrap();
    fs::write(
        pki.crl_file(),
        list.signed_by(&forger).unwrap().pem().unwrap(),
    )
    .unwrap();
    assert!(matches!(
        pki.revocations(&[]),
        Err(PkiError::Damaged { .. })
    ));
    fs::remove_file(folder.path().join("client-ca.pem")).unwrap();
    let found = pki.revocations(&[]).unwrap();
    assert_eq!((found.permanent.len(), found.unknown_issuers.len()), (0, 1));
}

#[test]
fn document_keys_reach_every_node_and_are_never_dropped() {
    let (folder, _topology) = made();
    let directory = Directory::open(folder.path(), false).unwrap();
    let first = directory.document_key(false, &[]).unwrap();
    assert!(!first.is_new);
    let second = [directory.document_key(true, &[]).unwrap().current];
    let third = directory.document_key(false, &second).unwrap();
    assert_eq!(
        third.set.ids(),
        [vec![&*first.current, &*third.current], vec![&*second[0]]]
    );
    assert_eq!(
        directory
            .document_key(true, &["typo".into()])
            .unwrap()
            .unknown,
        ["typo"]
    );
    let copy = node_directory(folder.path(), "nghe-an-1").join("document-keys.json");
    assert_eq!(fs::read_to_string(copy).unwrap(), third.set.to_json());
    fs::remove_file(folder.path().join("document-keys.json")).unwrap();
    assert!(directory.document_key(true, &[]).is_err());
}

#[test]
fn a_renewal_keeps_further_server_names_unless_the_site_lists_others() {
    let (folder, plain) = made();
    let with = |names: &str| {
        let line = format!("role = \"central\"\nserver_names = [{names}]");
        let text = plain.to_toml().replace("role = \"central\"", &line);
        Topology::parse(&text).unwrap().topology
    };
    let directory = Directory::open(folder.path(), false).unwrap();
    let fits = |it: &Topology| directory.fits(it.node("central-1").unwrap(), it).unwrap();
    let renew = |topology: &Topology| {
        let renewed = directory
            .renew(&["central-1".into()], topology, 30)
            .unwrap();
        assert!(fits(topology) && renewed[0].hosts.len() == 2);
        renewed[1].hosts.join(" ")
    };
    let named = with("'registry.example', '2001:DB8::1'");
    assert!(!fits(&named));
    let further = "central-1 registry.example 2001:db8::1";
    assert_eq!(renew(&named), format!("127.0.1.1 {further}"));
    let id = plain.node("central-1").unwrap().id();
    let moved = plain
        .with_hosts(&[(id, "192.0.2.1".into())].into())
        .unwrap();
    assert!(!fits(&moved));
    assert_eq!(renew(&moved), format!("192.0.2.1 {further}"));
    assert_eq!(renew(&with("")), "127.0.1.1 central-1");
}

#[test]
fn contexts_follow_the_topology_unless_they_were_edited() {
    let (folder, topology) = made();
    let (directory, file) = (
        Directory::open(folder.path(), false).unwrap(),
        contexts_file(folder.path()),
    );
    let (name, home) = ("lan@vinh".to_owned(), "nghe-an".to_owned());
    let role = identities::PrincipalRole::Registrar {
        province: "40".into(),
    };
    directory
        .issue(&identities::Principal { name, home, role }, &topology, 30)
        .unwrap();
    let edited = "\n[contexts.\"own\"]\ntoken_file = \"t\"\n[contexts.\"own\".endpoints]\ncentral-1 = \"https://127.0.1.1:1\"\n";
    let before = fs::read_to_string(&file).unwrap();
    fs::write(&file, format!("{before}{edited}")).unwrap();
    assert!(!directory.refresh_contexts(&topology).unwrap());
    let at_centre = topology
        .nodes_at("central")
        .map(|it| (it.id(), "192.0.2.1".into()));
    let moved = topology.with_hosts(&at_centre.collect()).unwrap();
    assert!(directory.refresh_contexts(&moved).unwrap());
    let expected = before.replace("127.0.1.1", "192.0.2.1") + edited;
    assert_eq!(fs::read_to_string(&file).unwrap(), expected);
}
