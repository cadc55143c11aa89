//! Key files, tokens, rotation and outside CSCAs.

use banyan_card::*;
use cryptoki::context::{CInitializeArgs, CInitializeFlags};
use cryptoki::{object::Attribute, session::UserType, types::AuthPin};
use time::macros::datetime;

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

/// Writes a new CSCA's certificate to `csca_file`, and a signer to `ds.pem` and `ds.key`.
fn write_chain(f: &Fixture, csca_file: &str, params: rcgen::CertificateParams) {
    let key = || rcgen::KeyPair::generate().unwrap();
    let mut root = params.clone();
    root.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Constrained(0));
    let (csca, key) = (
        rcgen::CertifiedIssuer::self_signed(root, key()).unwrap(),
        key(),
    );
    f.write(csca_file, csca.pem());
    f.write("ds.pem", params.signed_by(&key, &csca).unwrap().pem());
    f.write("ds.key", key.serialize_pem());
}

#[test]
fn card_outlives_its_signer() {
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
    produce_at(&person(), &f.images, &f.signer, then)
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
    assert!(matches!(
        verify(f.path("card"), b""),
        Err(VerifyError::Csca)
    ));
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

#[test]
#[ignore = "needs OpenSSL and Poppler"]
fn interop_openssl_csca_with_explicit_curve_parameters_gives_no_specimen() {
    let mut f = Fixture::new();
    f.run(
        "new='openssl req -x509 -config /dev/null -nodes -newkey ec -pkeyopt group:P-256'
        $new -pkeyopt ec_param_enc:explicit -subj /CN=Root -keyout root.key -out root.pem \
            -addext basicConstraints=critical,CA:TRUE
        $new -subj /CN=Signer -keyout ds.key -out ds.pem -CA root.pem -CAkey root.key \
            -addext keyUsage=critical,digitalSignature",
    )
    .unwrap();
    issue_under_outside_csca(&mut f);
    assert!(
        !f.run("pdftotext card/card.pdf -")
            .unwrap()
            .contains("SPECIMEN")
    );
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
    f.signer = open(token).unwrap();
    assert_eq!(
        session
            .find_objects(&[Attribute::NeverExtractable(true)])
            .unwrap()
            .len(),
        1
    );
    session.logout().unwrap();
    assert!(f.produce(&person()).unwrap_err().is_signer());
    std::thread::scope(|scope| scope.spawn(|| f.issue("after", &person())).join().unwrap());
    assert_ne!(
        f.verify("before").unwrap().signer,
        f.verify("after").unwrap().signer
    );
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
