//! Key files, tokens, rotation and outside CSCAs.

use std::fs;

use banyan_card::*;
use cryptoki::context::{CInitializeArgs, CInitializeFlags};
use cryptoki::{object::Attribute, session::UserType, types::AuthPin};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use time::macros::datetime;

use crate::chains::{chain, issue_and_cross_check};
use crate::fixture::{Fixture, person, variable};

#[test]
fn keys_are_never_overwritten_or_mismatched() {
    let f = Fixture::new();
    assert!(authority::init(f.path("")).is_err());
    for name in ["one", "csca", "", "a/b"] {
        assert!(authority::issue_signer(f.path(""), name, None).is_err());
    }
    let open = |cert| Signer::from_key_file(f.path(cert), f.path("csca.key"));
    assert!(matches!(open("one.pem"), Err(SignerError::KeyMismatch)));
    assert!(matches!(open("csca.pem"), Err(SignerError::Content { .. })));
}

type Csca = rcgen::CertifiedIssuer<'static, rcgen::KeyPair>;

/// Writes a new CSCA's certificate to `csca_file`, and a signer to `ds.pem` and `ds.key`.
fn write_chain(f: &Fixture, csca_file: &str, params: rcgen::CertificateParams) -> Csca {
    let key = || rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P384_SHA384).unwrap();
    let mut root = params.clone();
    root.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Constrained(0));
    let (csca, key) = (
        rcgen::CertifiedIssuer::self_signed(root, key()).unwrap(),
        key(),
    );
    f.write(csca_file, csca.pem());
    f.write("ds.pem", params.signed_by(&key, &csca).unwrap().pem());
    f.write("ds.key", key.serialize_pem());
    csca
}

fn open(f: &Fixture) -> Result<Signer, SignerError> {
    Signer::from_key_file(f.path("ds.pem"), f.path("ds.key"))
}

#[test]
fn usage_period_and_document_types_are_enforced() {
    let f = Fixture::new();
    let (period, types): (&[u64], &[u64]) = (&[2, 5, 29, 16], &[2, 23, 136, 1, 1, 6, 2]);
    let cases: [(_, &[u8], _); 8] = [
        (period, b"\x30\x11\x81\x0f29990101000000Z", "Signer("),
        (period, b"\x30\x11\x81\x0f20200101000000Z", "UsagePeriod"),
        (period, b"\x30\x11\x80\x0f29990101000000Z", "UsagePeriod"),
        (period, b"\x30\x06\x81\x04soon", "Extension"),
        (
            types,
            b"\x30\x0b\x02\x01\0\x31\x06\x13\x01A\x13\x01I",
            "Signer(",
        ),
        (
            types,
            b"\x30\x08\x02\x01\0\x31\x03\x13\x01P",
            "DocumentType",
        ),
        (
            types,
            b"\x30\x09\x02\x01\0\x31\x04\x13\x02IR",
            "DocumentType",
        ),
        (types, b"\x30\0", "Extension"),
    ];
    for (oid, value, expected) in cases {
        for critical in [false, true] {
            let mut extension = rcgen::CustomExtension::from_oid_content(oid, value.into());
            extension.set_criticality(critical);
            let mut params = rcgen::CertificateParams::default();
            params.custom_extensions.push(extension);
            write_chain(&f, "csca.pem", params);
            let result = format!("{:?}", open(&f));
            assert!(result.contains(expected), "{result}");
        }
    }
}

#[test]
fn limits_are_reported_in_utc() {
    let (from, until) = (
        datetime!(2020-01-01 0:00 UTC),
        datetime!(2021-03-01 6:05:09 +7),
    );
    let period = "from 2020-01-01 00:00:00 UTC to 2021-02-28 23:05:09 UTC";
    for (error, end) in [
        (SignerError::Validity { from, until }, period),
        (SignerError::UsagePeriod { from, until }, period),
        (
            TrustError::StaleCrl(from).into(),
            "since 2020-01-01 00:00:00 UTC",
        ),
    ] {
        assert!(error.to_string().ends_with(end), "{error}");
    }
}

#[test]
fn certificate_must_cover_the_card_unless_it_is_a_specimen() {
    let f = Fixture::new();
    for (days, organisation, longer, unlimited) in [
        (20, "Invented", false, false),
        (4_000, "Invented", false, true),
        (3 * 365, "Banyan development", true, true),
    ] {
        let mut params = rcgen::CertificateParams::default();
        params.not_after = time::OffsetDateTime::now_utc() + time::Duration::days(days);
        params
            .distinguished_name
            .push(rcgen::DnType::OrganizationName, organisation);
        let last = params.not_after.date();
        write_chain(&f, "csca.pem", params);
        let signer = open(&f).unwrap();
        let covered =
            [Some(last), last.next_day(), None].map(|day| signer.check_card_expiry(day).is_ok());
        assert_eq!(covered, [true, longer, unlimited]);
    }
}

/// A list that revokes one serial, and is due in `year`.
fn list(csca: &Csca, serial: u64, year: i32) -> rcgen::CertificateRevocationList {
    let params = rcgen::CertificateRevocationListParams {
        this_update: rcgen::date_time_ymd(2020, 1, 1),
        next_update: rcgen::date_time_ymd(year, 1, 1),
        crl_number: 1.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![rcgen::RevokedCertParams {
            serial_number: serial.into(),
            revocation_time: rcgen::date_time_ymd(2998, 1, 1),
            reason_code: None,
            invalidity_date: None,
        }],
        key_identifier_method: rcgen::KeyIdMethod::Sha256,
    };
    params.signed_by(csca).unwrap()
}

#[test]
fn a_list_covers_the_former_names_of_its_csca_and_no_others() {
    let mut f = Fixture::new();
    let mut cscas = Vec::<u8>::new();
    let mut chain = |country: &str, organisation: &str, year| {
        let mut params = rcgen::CertificateParams::default();
        let name = &mut params.distinguished_name;
        name.push(rcgen::DnType::CountryName, country);
        name.push(rcgen::DnType::OrganizationName, organisation);
        params.not_before = rcgen::date_time_ymd(year, 1, 1);
        params.serial_number = Some(200.into());
        let csca = write_chain(&f, "csca.pem", params);
        cscas.extend(f.read("csca.pem"));
        csca
    };
    let renamed = chain("VN", "New", 2020);
    let strangers = [
        chain("VN", "Oldest", 2000),
        // It follows the signer's first CSCA key, but precedes the second.
        chain("VN", "Concurrent", 2012),
        chain("LA", "New", 2020),
        chain("VN", "Banyan development", 2020),
    ];
    chain("VN", "Old", 2015);
    let own = chain("VN", "Old", 2010);
    f.write("csca.pem", &cscas);
    f.signer = open(&f).unwrap();
    f.issue("card", &person());
    let mut check = |lists: &[rcgen::CertificateRevocationList], expected: &str| {
        let crls = [f.path("crl")];
        f.write(
            "crl",
            String::from_iter(lists.iter().map(|it| it.pem().unwrap())),
        );
        let csca = f.path("csca.pem");
        let verified = verify(f.path("card"), &Trust::new(&cscas, &crls).unwrap());
        let results = format!("{:?}", (verified, f.signer.require_trust(&csca, &crls)));
        assert_eq!(results.matches(expected).count(), 2, "{results}");
        let found = identify_signer(&f.path("ds.pem"), Some(&csca), &crls);
        assert_eq!(found.is_ok_and(|it| it.is_listed), expected == "Revoked");
    };
    check(&[list(&renamed, 7, 2999)], "Ok(");
    check(&[list(&own, 7, 2021), list(&renamed, 7, 2999)], "Ok(");
    check(&[list(&own, 7, 2999), list(&renamed, 200, 2999)], "Revoked");
    for stranger in &strangers {
        check(&[list(stranger, 200, 2999)], "NoCrl");
    }
}

#[test]
fn revocation_needs_a_current_list_from_the_signers_csca() {
    let mut f = Fixture::new();
    let development = f.read("csca.pem");
    f.issue("specimen", &person());
    let mut params = rcgen::CertificateParams::default();
    params.serial_number = Some(200.into());
    let impostor = write_chain(&f, "csca.pem", params.clone());
    let csca = write_chain(&f, "csca.pem", params);
    let (clean, crls) = (list(&csca, 7, 2999).pem().unwrap(), [f.path("crl")]);
    let both = clean.clone() + &list(&csca, 200, 2999).pem().unwrap();
    f.write("crl", clean);
    f.signer = open(&f).unwrap();
    f.signer.require_trust(&f.path("csca.pem"), &crls).unwrap();
    f.issue("card", &person());
    let cscas = [development, f.read("csca.pem")].concat();
    let verify = |name| verify(f.path(name), &Trust::new(&cscas, &crls)?);
    verify("card").unwrap();
    assert!(matches!(
        verify("specimen"),
        Err(VerifyError::Trust(TrustError::NoCrl))
    ));
    for (file, expected) in [
        (both.as_bytes(), "Revoked"),
        (&both.as_bytes()[..both.len() - 50], "not a CRL"),
        (b"", "not a CRL"),
        (list(&csca, 200, 2021).der(), "Revoked"),
        (list(&csca, 7, 2021).der(), "StaleCrl"),
        (list(&impostor, 7, 2999).der(), "not signed"),
    ] {
        f.write("crl", file);
        let results = format!("{:?}", (verify("card"), f.signer.check()));
        assert_eq!(results.matches(expected).count(), 2, "{results}");
    }
}

#[test]
fn damaged_certificates_and_keys_never_panic() {
    let (f, mut rng) = (Fixture::new(), StdRng::seed_from_u64(1));
    let mut refused = 0;
    for name in ["one.pem", "one.key", "csca.pem"].repeat(200) {
        let original = f.read(name);
        let block = pem::parse(&original).unwrap();
        let mut der = block.contents().to_vec();
        der[rng.random_range(..block.contents().len())] = rng.random();
        f.write(name, pem::encode(&pem::Pem::new(block.tag(), der)));
        let signer = Signer::from_key_file(f.path("one.pem"), f.path("one.key"));
        let trusted = signer.is_ok_and(|mut it| it.require_trust(&f.path("csca.pem"), &[]).is_ok());
        refused += u32::from(!trusted);
        f.write(name, original);
    }
    assert!(refused > 300, "{refused}");
}

#[test]
fn package_of_release_0_2_verifies() {
    let f = Fixture::new();
    let archive = "../../chaos-tests/compatibility/format-12/files.tar.gz";
    let mut tar = std::process::Command::new("tar");
    tar.args(["xzf", archive, "-C"]).arg(f.path(""));
    assert!(tar.status().unwrap().success());
    verify(
        f.path("package"),
        &Trust::new(&f.read("signers1/csca.pem"), &[]).unwrap(),
    )
    .unwrap();
}

#[test]
fn card_outlives_its_signer_only_if_allowed() {
    let mut f = Fixture::new();
    let mut params = rcgen::CertificateParams::default();
    params.not_after = datetime!(2021-01-01 0:00 UTC);
    write_chain(&f, "csca.pem", params);
    let (cert, key, then) = (
        f.path("ds.pem"),
        f.path("ds.key"),
        datetime!(2020-06-01 0:00 +7),
    );
    assert!(matches!(
        Signer::from_key_file(&cert, &key),
        Err(SignerError::Validity { .. })
    ));
    f.signer = Signer::from_key_file_at(cert, key, then).unwrap();
    let options = ProduceOptions {
        signed_at: Some(then),
        ..ProduceOptions::default()
    };
    assert!(matches!(
        f.produce_with(&person(), &options),
        Err(ProduceError::Signer(SignerError::Outlived(_)))
    ));
    f.signer.allow_outliving_cards();
    f.produce_with(&person(), &options)
        .unwrap()
        .write(f.path("card"))
        .unwrap();
    f.verify("card").unwrap();
    assert!(f.produce(&person()).unwrap_err().is_signer());
}

/// Issues `card` with the signer in `ds.pem` and `ds.key`, whose CSCA is in `root.pem`.
fn issue_under_outside_csca(f: &mut Fixture) {
    f.signer = Signer::from_key_file(f.path("ds.pem"), f.path("ds.key")).unwrap();
    f.issue("card", &person());
    assert!(matches!(f.verify("card"), Err(VerifyError::Untrusted)));
    assert!(matches!(Trust::new(b"", &[]), Err(TrustError::Csca)));
    let saved_on_windows = ["\u{feff}".as_bytes(), &f.read("csca.pem")].concat();
    Trust::new(&saved_on_windows, &[]).unwrap();
    f.write(
        "csca.pem",
        [f.read("csca.pem"), f.read("root.pem")].concat(),
    );
    assert!(!f.verify("card").unwrap().specimen);
}

#[test]
fn outside_csca_must_be_trusted_and_gives_no_specimen() {
    let mut f = Fixture::new();
    write_chain(&f, "root.pem", rcgen::CertificateParams::default());
    issue_under_outside_csca(&mut f);
}

/// SoftHSM is configured through the environment, so the test runs itself again as a child.
#[test]
#[ignore = "needs SoftHSM"]
fn interop_softhsm_signs_rotates_and_reconnects() {
    let mut f = Fixture::new();
    if variable("BANYAN_TOKEN_TEST").is_none() {
        f.write(
            "hsm.conf",
            format!("directories.tokendir = {}\n", f.path("tokens").display()),
        );
        std::os::unix::fs::symlink(std::env::current_exe().unwrap(), f.path("it")).unwrap();
        std::os::unix::fs::symlink(std::path::absolute("tests").unwrap(), f.path("tests")).unwrap();
        let script =
            "mkdir tokens; BANYAN_TOKEN_TEST=1 SOFTHSM2_CONF=hsm.conf ./it --ignored softhsm";
        assert!(f.run(script).unwrap().contains("1 passed"));
        return;
    }
    let token = Pkcs11 {
        module: variable("BANYAN_SOFTHSM").unwrap().into(),
        token: "cards".into(),
        key_label: "two".into(),
        pin: "123456".into(),
    };
    let session = create_token(&token);
    // The name is taken. The failed attempt must not leave its key in the token.
    assert!(authority::issue_signer(f.path(""), "one", Some(&token)).is_err());
    authority::issue_signer(f.path(""), "two", Some(&token)).unwrap();
    assert!(authority::issue_signer(f.path(""), "three", Some(&token)).is_err());
    assert!(!f.path("two.key").exists());
    session.logout().unwrap();

    let open = |token| Signer::from_pkcs11(f.path("two.pem"), &token);
    assert!(matches!(
        open(Pkcs11 {
            pin: "000000".into(),
            ..token.clone()
        }),
        Err(SignerError::WrongPin)
    ));
    assert!(matches!(
        open(Pkcs11 {
            module: f.path("absent.so"),
            ..token.clone()
        }),
        Err(SignerError::Module { .. })
    ));
    assert!(matches!(
        open(Pkcs11 {
            token: "absent".into(),
            ..token.clone()
        }),
        Err(SignerError::Label { .. })
    ));
    assert!(matches!(
        Signer::from_pkcs11(f.path("one.pem"), &token),
        Err(SignerError::KeyMismatch)
    ));

    f.issue("before", &person());
    f.signer = open(token.clone()).unwrap();
    assert_eq!(
        session
            .find_objects(&[Attribute::NeverExtractable(true)])
            .unwrap()
            .len(),
        1
    );
    session.logout().unwrap();
    std::thread::scope(|scope| scope.spawn(|| f.issue("after", &person())).join().unwrap());
    assert_ne!(
        f.verify("before").unwrap().signer,
        f.verify("after").unwrap().signer
    );
    request_and_use_each_kind_of_key(&mut f, &token);

    // After one rejection the signer does not log in again, even though that would now succeed.
    let [right, other] = [token.pin.as_str(), "654321"].map(AuthPin::from);
    for (old, new) in [(&right, &other), (&other, &right)] {
        session.set_pin(old, new).unwrap();
        session.logout().unwrap();
        assert!(matches!(f.signer.check(), Err(SignerError::WrongPin)));
        session.login(UserType::User, Some(new)).unwrap();
    }
    drop(session);
    leave_the_last_pin_attempt(&f, &token);
    outlast_an_absent_token(&f, &token);
}

/// SoftHSM never locks a PIN, but it reports the flags that its token file holds.
fn leave_the_last_pin_attempt(f: &Fixture, token: &Pkcs11) {
    const FLAGS_RECORD: &[u8] = b"\x80\0SK\0\0\0\0\0\0\0\x02";
    let directory = fs::read_dir("tokens").unwrap().next().unwrap().unwrap();
    let path = directory.path().join("token.object");
    // Bits 16 to 18 of the flags: few attempts left, one left, locked.
    for (flags, pin, is_blocked) in [
        (2, "000000", true),
        (2, "123456", true),
        (4, "123456", true),
        (1, "123456", false),
    ] {
        let mut file = fs::read(&path).unwrap();
        let record = file.windows(12).position(|it| it == FLAGS_RECORD).unwrap();
        file[record + 17] = flags;
        // A new generation number makes SoftHSM read the file again.
        file[5] += 1;
        fs::write(&path, &file).unwrap();
        let token = Pkcs11 {
            pin: pin.into(),
            ..token.clone()
        };
        match Signer::from_pkcs11(f.path("two.pem"), &token) {
            Err(error @ SignerError::PinBlocked) => assert!(is_blocked && !error.is_transient()),
            result => assert!(!is_blocked && result.is_ok(), "{result:?}"),
        }
        // Any login attempt rewrites the file.
        assert_eq!(fs::read(&path).unwrap() == file, is_blocked);
    }
}

fn outlast_an_absent_token(f: &Fixture, token: &Pkcs11) {
    let signer = Signer::from_pkcs11(f.path("two.pem"), token).unwrap();
    for failures in [1, 3] {
        fs::rename("tokens", "away").unwrap();
        assert!((0..failures).all(|_| signer.check().unwrap_err().is_transient()));
        fs::rename("away", "tokens").unwrap();
        signer.check().unwrap();
    }
}

fn request_and_use_each_kind_of_key(f: &mut Fixture, token: &Pkcs11) {
    chain(f, "rsa:2048", "P-256", "");
    // The labels `two` and, the second time, `rsa` name existing keys.
    for (number, (label, algorithm, options)) in [
        ("two", None, ""),
        ("nist", Some("p521"), ""),
        ("brainpool", Some("brainpool384"), ""),
        ("rsa", Some("rsa2048"), ""),
        ("rsa", None, "-sigopt rsa_padding_mode:pss"),
    ]
    .into_iter()
    .enumerate()
    {
        let token = Pkcs11 {
            key_label: label.into(),
            ..token.clone()
        };
        let name = format!("hsm-{number}");
        let request =
            |name, kind| authority::request_signer(f.path(""), name, "Cục Mẫu", &token, kind);
        request(&name, algorithm).unwrap();
        assert!(request(&name, algorithm).is_err() && request("other", Some("p384")).is_err());
        f.run(&format!(
            "openssl x509 -req -in {name}.csr -CA csca.pem -CAkey csca.key -days 9000 {options} \
                -extfile ext.cnf -extensions ds -out ds.pem"
        ))
        .unwrap();
        f.signer = Signer::from_pkcs11(f.path("ds.pem"), &token).unwrap();
        issue_and_cross_check(f, &name);
    }
}

fn create_token(token: &Pkcs11) -> cryptoki::session::Session {
    let module = cryptoki::context::Pkcs11::new(&token.module).expect("SoftHSM2 is required");
    module
        .initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK))
        .unwrap();
    let (slot, pin) = (
        module.get_slots_with_token().unwrap()[0],
        AuthPin::from(token.pin.as_str()),
    );
    module.init_token(slot, &pin, &token.token).unwrap();
    let session = module.open_rw_session(slot).unwrap();
    session.login(UserType::So, Some(&pin)).unwrap();
    session.init_pin(&pin).unwrap();
    session.logout().unwrap();
    session
}
