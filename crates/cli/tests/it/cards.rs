//! Cards from the command line, against real nodes and real worker processes.

use std::fs;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use banyan_drill::cluster::LocalCluster;
use banyan_drill::load::cards::CardOffice;
use banyan_issuance::{images, requests};
use banyan_wire::v1;
use serde_json::Value;

use crate::desk::{self, Desk, Nodes, Said, eventually};

const WITHIN: Duration = Duration::from_secs(60);
const OFFICE: &str = "env BANYAN_OFFICE=CA.40 banyan --json --as registrar@nghe-an card";
pub(crate) const CENTRE: &str = "env BANYAN_OFFICE=C06 banyan --json --as centre@central card";
const FRESH: &str = "--consistency linearizable";
const PRODUCE: &str = "produce --signer keys/ds.pem";

fn run(desk: &Desk, who: &str, line: &str, exit: i32) -> Said {
    desk.types(&format!("{who} {line}")).ends_with(exit)
}

fn read(desk: &Desk, who: &str, line: &str, exit: i32) -> Value {
    let verb = line.split(' ').next().unwrap();
    run(desk, who, &format!("{line} {FRESH}"), exit).answer(&format!("card {verb}"))
}

pub(crate) fn register(desk: &Desk, number: u32) -> String {
    let birth = desk.types(&format!(
        "banyan --json --as centre@central birth register --name 'Lô Thị Ánh' --sex female \
         --birth-date 2024-02-29 --birth-registration-place 16681 --native-place 16681 \
         --ethnicity 01 --office HT.40 --certificate KS-{number}"
    ));
    birth.ends_with(0).answer("death register")["pin"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// Registers a child with a home, which a card needs.
pub(crate) fn resident(desk: &Desk, number: u32) -> String {
    let pin = register(desk, number);
    desk.types(&format!(
        "banyan --as centre@central household register {pin} --place '16681:Số {number}' \
         --consented --office CA.40 --document CT-{number}"
    ))
    .ends_with(0);
    pin
}

async fn finish(mut cluster: LocalCluster, desk: Desk) {
    desk.types("banyan digest && banyan verify --node nghe-an-1")
        .ends_with(0);
    cluster.stop(WITHIN).await.unwrap();
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_card_is_issued_verified_held_and_lost() {
    let (cluster, desk) = desk::cluster().await;
    let pin = resident(&desk, 1);
    let step = |who, line: &str, exit| run(&desk, who, &format!("{line} {pin}"), exit);
    run(&desk, CENTRE, "new-signer ds --dir keys", 0).answer("card new-signer");
    run(&desk, CENTRE, "target 40=4 --document KH-1", 0);
    step(OFFICE, "apply --document CC01-1", 0).answer("card apply");
    assert_eq!(step(CENTRE, "approve", 3).failure()["name"], "CARD_REFUSED");
    capture_despite_bad_input(&desk, &pin);
    step(OFFICE, "check", 0);
    step(OFFICE, "approve", 7);
    let queue = read(&desk, OFFICE, "list --office CA.40 --state checked", 0);
    assert_eq!(queue["cards"][0]["pin"], pin);
    assert_eq!(
        read(&desk, OFFICE, "list --overdue", 0)["cards"][0],
        Value::Null
    );
    step(CENTRE, "approve --expected-version 3", 0);

    // A misprint, and a second print under a rotated signer.
    run(&desk, CENTRE, &format!("{PRODUCE} --out out"), 0).answer("card produce");
    step(CENTRE, "spoil --serial 101 --reason misprint", 0);
    run(&desk, CENTRE, "new-signer next --dir keys", 0);
    desk.types("cp -r out/101 misprint").ends_with(0);
    let again = "produce --signer keys/next.pem --out out --printer keys/printer.pem";
    let report = run(&desk, CENTRE, again, 0).answer("card produce");
    assert_eq!([&report["produced"], &report["discarded"]], [1, 1]);
    desk.types("test ! -e out/101 -a -s out/102/chip-keys.p7m")
        .ends_with(0);
    let verify = |line: &str, exit| {
        read(
            &desk,
            OFFICE,
            &format!("verify --csca keys/csca.pem {line}"),
            exit,
        )
    };
    assert_eq!(
        verify("misprint --undelivered", 3)["status"]["validity"],
        "spoiled"
    );
    verify("out/102", 3);
    verify("out/102 --undelivered", 0);
    step(OFFICE, "deliver --serial 101", 3);
    step(OFFICE, "deliver --serial 102", 0);
    assert_eq!(verify("out/102", 0)["specimen"], true);
    look_up(&desk, &pin);
    desk.types("grep -a Kinh out/102/EF.DG13 >/dev/null")
        .ends_with(0);
    refuse_unprintable_text(&desk);
    revoke_listed_signers(&desk);

    let stranger = "banyan --json --as registrar@da-nang card";
    step(OFFICE, "hold --document QD-1 --reason custody", 0);
    assert_eq!(
        read(&desk, OFFICE, "status --serial 102", 3)["validity"],
        "held"
    );
    assert_eq!(
        read(&desk, stranger, "status --serial 102", 3)["validity"],
        "not_valid"
    );
    step(stranger, &format!("get {FRESH}"), 7);
    step(OFFICE, "release --document QD-2", 0);
    revoke_signer_of_one_card(&desk);
    assert_eq!(verify("out/102", 3)["status"]["validity"], "not_valid");
    step(OFFICE, "report-lost", 0);
    assert_eq!(verify("out/102", 3)["status"]["validity"], "lost");
    step(OFFICE, "apply --ground lost --document CC01-2", 0);
    let files = read(&desk, OFFICE, &format!("get {pin} --history"), 0);
    assert_eq!(files["cards"][1]["history"][6]["spoiled_serial"], 101);
    // The features come from the lost card, and then from the last capture.
    for (flag, kept) in [("", "scar"), ("--features mole", "mole"), ("", "mole")] {
        let capture = format!("capture --images scans --missing left-ring=absent {flag}");
        step(OFFICE, &capture, 0);
        let files = read(&desk, OFFICE, &format!("get {pin}"), 0);
        assert_eq!(files["cards"][0]["features"], kept);
    }
    desk.types(&format!("grep -l {pin} cluster/nodes/*/banyand.log"))
        .ends_with(1);
    finish(cluster, desk).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_real_cluster_accepts_only_trusted_real_cards_with_chip_keys() {
    let (cluster, desk) = Nodes::TwoVotersAndProvince.start().await;
    let office = CardOffice::of(&cluster).unwrap();
    let [holder, waiting] = [1, 2].map(|it| resident(&desk, it));
    for pin in [&holder, &waiting] {
        assert!(office.enrol(pin).await.unwrap());
    }
    // Even a cluster of specimens needs the signer.
    let unnamed = v1::CardCommand {
        lease_seconds: 60,
        ..requests::step(&waiting, v1::CardStep::Lease)
    };
    let refusal = format!("{:#}", office.review(unnamed).await.unwrap_err());
    assert!(refusal.contains("names no signer"), "{refusal}");
    run(&desk, CENTRE, "new-signer ds --dir keys", 0);
    run(&desk, CENTRE, &format!("{PRODUCE} --out out"), 0);
    run(&desk, CENTRE, &format!("deliver {holder} --serial 101"), 0);
    assert_eq!(
        read(&desk, CENTRE, "status --serial 101", 0)["specimen"],
        true
    );

    // The same data under real document keys, as after a trial's backup is restored.
    desk.types("sed -i '/specimen/s/true/false/' cluster/pki/nodes/*/document-keys.json")
        .ends_with(0);
    assert_eq!(
        read(&desk, CENTRE, "status --serial 101", 3)["validity"],
        "not_valid"
    );
    let files = read(&desk, CENTRE, &format!("get {holder}"), 0);
    assert_eq!(files["cards"][0]["signer_revoked"], true);
    let refusal = run(&desk, CENTRE, &format!("deliver {waiting} --serial 201"), 3).out;
    assert!(refusal.contains("no specimen card"), "{refusal}");
    run(
        &desk,
        CENTRE,
        &format!("spoil {waiting} --serial 201 --reason specimen"),
        0,
    );
    for (specimen, cause) in [
        (Some(true), "no specimen card"),
        (None, "upgrade the worker"),
    ] {
        let lease = v1::CardCommand {
            lease_seconds: 60,
            signer: "1".repeat(16),
            specimen,
            signer_key: "2".repeat(specimen.map_or(0, |_| 16)),
            ..requests::step(&waiting, v1::CardStep::Lease)
        };
        let refusal = format!("{:#}", office.review(lease).await.unwrap_err());
        assert!(refusal.contains(cause), "{refusal}");
    }

    write_real_signer(&desk);
    let real = "--signer real.pem --printer keys/printer.pem";
    for (flags, cause) in [
        ("--signer keys/ds.pem", "real cluster"),
        ("--signer keys/ds.pem --dry-run", "real cluster"),
        ("--signer real.pem", "needs --csca and --printer"),
        ("--signer real.pem --csca csca.pem", "needs --printer"),
        (real, "needs --csca"),
        (
            format!("{real} --csca keys/csca.pem").as_str(),
            "trusted CSCA",
        ),
    ] {
        let refusal = run(&desk, CENTRE, &format!("produce --out real {flags}"), 2).out;
        assert!(refusal.contains(cause), "{refusal}");
    }
    run(
        &desk,
        CENTRE,
        &format!("produce --out real {real} --csca csca.pem"),
        0,
    );
    run(&desk, CENTRE, &format!("deliver {waiting} --serial 202"), 0);
    assert_eq!(
        read(&desk, CENTRE, "status --serial 202", 0)["specimen"],
        Value::Null
    );
    assert!(office.enrol(&resident(&desk, 3)).await.unwrap());
    refuse_a_revoked_key(&desk);
    finish(cluster, desk).await;
}

fn revoke_signer_of_one_card(desk: &Desk) {
    let revoke = |signers: &str, exit| {
        let line = format!("revoke-signer {signers} --document QD-3");
        run(desk, CENTRE, &line, exit)
    };
    let signed = || read(desk, OFFICE, "list --signer keys/next.pem", 0)["cards"][0].clone();
    let dry_run = "produce --signer keys/next.pem --out out --dry-run";
    let id = signed()["signer"].as_str().unwrap().to_owned();
    let refusal = revoke(&format!("{id} 00000000000000ab"), 2).out;
    assert!(refusal.contains("signer 00000000000000ab"), "{refusal}");
    let notes = run(desk, CENTRE, dry_run, 0).err;
    assert!(!notes.contains("ruled out"), "{notes}");

    let total = || read(desk, CENTRE, "stats", 0)["total"].clone();
    assert_eq!(total()["holders"], 1);
    let notes = revoke(&id, 0).err;
    let after = total();
    assert_eq!([&after["holders"], &after["signer_revoked"]], [0, 1]);
    assert!(notes.contains("invalidates 1 card."), "{notes}");
    assert_eq!(signed()["signer_revoked"], true);
    let refusal = run(desk, CENTRE, dry_run, 2).out;
    assert!(refusal.contains("has been revoked"), "{refusal}");
    let notes = revoke("keys/next.pem", 0).err;
    assert!(notes.contains("already invalid"), "{notes}");
}

/// Needs an approved file. `renewed.pem` has signed no card.
fn refuse_a_revoked_key(desk: &Desk) {
    let produce = |signer: &str, flag: &str, exit| {
        let flags = "--out real --csca csca.pem --printer keys/printer.pem";
        let line = format!("produce --signer {signer}.pem {flags} {flag}");
        run(desk, CENTRE, &line, exit)
    };
    let notes = produce("renewed", "--dry-run", 0).err;
    assert!(!notes.contains("ruled out"), "{notes}");
    let notes = run(desk, CENTRE, "revoke-signer renewed.pem --document QD-1", 0).err;
    assert!(notes.contains("invalidates 1 card."), "{notes}");
    let listed = read(desk, CENTRE, "list --signer renewed.pem", 0);
    assert_eq!(listed["cards"][0]["serial"], 202);
    let status = read(desk, CENTRE, "status --serial 202", 3);
    assert_eq!(status["validity"], "not_valid");
    for signer in ["renewed", "real"] {
        for (flag, exit) in [("--dry-run", 2), ("", 5)] {
            let refusal = produce(signer, flag, exit).out;
            assert!(refusal.contains("has been revoked"), "{refusal}");
        }
    }
    let waiting = read(desk, CENTRE, "list --state approved", 0);
    assert_eq!(waiting["cards"][0]["card"], 3);
}

/// Writes `csca.pem`, and the signers `real.pem` and `renewed.pem` with the same key.
fn write_real_signer(desk: &Desk) {
    let write = |name: &str, pem: String| fs::write(desk.folder.join(name), pem).unwrap();
    let mut root = rcgen::CertificateParams::default();
    root.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Constrained(0));
    root.key_usages = vec![rcgen::KeyUsagePurpose::KeyCertSign];
    let [root_key, key] =
        [(); 2].map(|()| rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap());
    let csca = rcgen::CertifiedIssuer::self_signed(root, root_key).unwrap();
    let mut params = rcgen::CertificateParams::default();
    params
        .distinguished_name
        .push(rcgen::DnType::CommonName, "signer");
    params.key_usages = vec![rcgen::KeyUsagePurpose::DigitalSignature];
    write("csca.pem", csca.pem());
    for (name, serial) in [("real", 1_u64), ("renewed", 2)] {
        params.serial_number = Some(serial.into());
        let certificate = params.signed_by(&key, &csca).unwrap();
        write(&format!("{name}.pem"), certificate.pem());
        write(&format!("{name}.key"), key.serialize_pem());
    }
}

fn revoke_listed_signers(desk: &Desk) {
    let write = |name: &str, pem: String| fs::write(desk.folder.join(name), pem).unwrap();
    let key = || rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let mut root = rcgen::CertificateParams::default();
    root.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Constrained(0));
    let csca = rcgen::CertifiedIssuer::self_signed(root, key()).unwrap();
    write("csca.pem", csca.pem());
    let [kept, listed] = [("kept.pem", 1_u64), ("listed.pem", 2)].map(|(name, serial)| {
        let mut params = rcgen::CertificateParams::default();
        params.serial_number = Some(serial.into());
        let certificate = params.signed_by(&key(), &csca).unwrap();
        write(name, certificate.pem());
        let digest = ring::digest::digest(&ring::digest::SHA256, certificate.der());
        hex::encode(&digest.as_ref()[..8])
    });
    let list = rcgen::CertificateRevocationListParams {
        this_update: rcgen::date_time_ymd(2020, 1, 1),
        next_update: rcgen::date_time_ymd(2999, 1, 1),
        crl_number: 1.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![rcgen::RevokedCertParams {
            serial_number: 2.into(),
            revocation_time: rcgen::date_time_ymd(2020, 1, 1),
            reason_code: None,
            invalidity_date: None,
        }],
        key_identifier_method: rcgen::KeyIdMethod::Sha256,
    };
    write("crl", list.signed_by(&csca).unwrap().pem().unwrap());
    let revoke = |line: &str, exit| {
        let line = format!("revoke-signer {line} --crl crl --document QD-9");
        run(desk, CENTRE, &line, exit)
    };
    assert!(
        revoke("kept.pem --csca csca.pem", 2)
            .out
            .contains("names none")
    );
    revoke("listed.pem --csca keys/csca.pem", 2);
    let notes = revoke("kept.pem listed.pem --csca csca.pem", 0).err;
    assert!(notes.contains(&listed) && !notes.contains(&kept), "{notes}");
    assert!(notes.contains("Skipped \"kept.pem\""), "{notes}");
    assert!(notes.contains("no signer are not covered"), "{notes}");
}

fn refuse_unprintable_text(desk: &Desk) {
    let birth = desk.types(
        "banyan --json --as centre@central birth register --name 'Vi Văn Mẫu' --sex male \
         --birth-date 2023-01-02 --birth-registration-place '16681:Số １２' --native-place 16681 \
         --ethnicity 01 --office HT.40 --certificate KS-99",
    );
    let pin = birth.ends_with(0).answer("death register")["pin"].clone();
    let apply = format!("apply {pin} --document CC01-9");
    for option in ["", "--dry-run"] {
        let failure = run(desk, CENTRE, &format!("{apply} {option}"), 3).failure();
        assert!(
            failure.to_string().contains("character 4 of the"),
            "{failure}"
        );
    }
    let stranger = "env BANYAN_OFFICE=CA.48 banyan --json --as registrar@da-nang card";
    run(desk, stranger, &apply, 7);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn existing_cards_are_imported_checked_corrected_and_lost() {
    let (cluster, desk) = Nodes::VoterAndProvince.start().await;
    let pin = register(&desk, 1);
    let rows = [
        "15/04/2025;Lô Thị Ánh",
        "20/08/2024;Lô Thị Ánh",
        "2025;",
        "16/04/2025;Vi Văn Khác",
    ];
    let rows = rows.map(|row| format!("{pin};{row}\n")).concat();
    fs::write(
        desk.folder.join("old.csv"),
        format!("Số CCCD;Ngày cấp;Họ tên\n{rows}"),
    )
    .unwrap();
    let import = |line: &str| {
        let counts = run(&desk, CENTRE, &format!("import {line}"), 8).answer("card import");
        ["imported", "removed", "unchanged", "rejected"].map(|it| counts[it].as_u64().unwrap())
    };
    let status = |issued: &str, exit| {
        let line = format!("status '{pin}||Lô Thị Ánh|29022024|Nữ|Xã Ví Dụ|{issued}'");
        read(&desk, OFFICE, &line, exit)["validity"].clone()
    };
    run(&desk, OFFICE, "import old.csv", 7);
    assert_eq!(import("old.csv --dry-run"), [2, 0, 0, 2]);
    assert_eq!(import("old.csv"), [2, 0, 0, 2]);
    assert_eq!(import("old.csv.corrections.xlsx"), [0, 0, 0, 2]);
    assert_eq!(import("old.csv --remove --reason mistake"), [0, 2, 1, 1]);
    assert_eq!(import("old.csv"), [2, 0, 0, 2]);
    let edited =
        ["rejected.csv", "corrections.xlsx"].map(|it| desk.folder.join(format!("old.csv.{it}")));
    for file in &edited {
        fs::write(file, "edited").unwrap();
    }
    assert_eq!(import("old.csv"), [0, 0, 2, 2]);
    run(
        &desk,
        CENTRE,
        "import old.csv --rejected old.csv.rejected.csv",
        2,
    );
    for file in &edited {
        assert_eq!(fs::read(file).unwrap(), b"edited");
    }
    assert_eq!(status("15042025", 0), "valid");
    assert_eq!(status("15042025||Lô Văn Cha|Vi Thị Mẹ|", 0), "valid");
    assert_eq!(status("20082024", 3), "replaced");
    for (holder, matches) in [
        ("LO THI ANH|29022024|Nữ", Some(true)),
        ("Lô Thị Ánh|2024|Nữ", Some(true)),
        ("Vi Thị Khác|29022024|Nữ", Some(false)),
        ("Lô Thị Ánh|28022004|Nữ", Some(false)),
        ("Lô Thị Ánh|2004|Nữ", Some(false)),
        ("Lô Thị Ánh|28/02/2004|Nữ", Some(false)),
        ("Lô Thị Ánh|29022024|Nam", Some(false)),
        ("Lô Thị Ánh|31022004|Nữ", None),
    ] {
        let line = format!("status '{pin}||{holder}|Xã Ví Dụ|15042025'");
        let exit = if matches == Some(false) { 3 } else { 0 };
        assert_eq!(
            read(&desk, OFFICE, &line, exit)["holder_matches"].as_bool(),
            matches
        );
    }
    // A garbled name gets the same answer whether or not it resembles the holder's.
    for name in ["L? Th? ?nh", "V? Th? Kh?c", "L Th nh", "Vi Th Khc"] {
        let line = format!("status '{pin}||{name}|29022024|Nữ|Xã Ví Dụ|15042025'");
        run(&desk, OFFICE, &line, 2);
    }
    run(&desk, OFFICE, r#"status "$(printf '\377')""#, 2);
    assert_eq!(
        read(&desk, OFFICE, "list --expiring 9000", 0)["cards"][0]["expires"],
        "2038-02-28"
    );
    run(
        &desk,
        CENTRE,
        "configure --chip-size 80KiB --document QD-1",
        0,
    );
    let stats = read(&desk, CENTRE, "stats", 0);
    assert_eq!(stats["total"]["holders"], 1);
    assert_eq!(stats["chip_bytes"], 81_920);

    run(
        &desk,
        CENTRE,
        &format!("remove-import {pin} --issued 2025-04-15 --reason typo"),
        0,
    );
    assert_eq!(status("15042025", 4), "unknown");
    assert_eq!(status("20082024", 0), "valid");
    run(&desk, OFFICE, &format!("report-lost {pin}"), 0);
    assert_eq!(status("20082024", 3), "lost");
    run(
        &desk,
        OFFICE,
        &format!("apply {pin} --ground lost --document CC01-1"),
        0,
    );
    finish(cluster, desk).await;
}

fn capture_despite_bad_input(desk: &Desk, pin: &str) {
    let shell = |line| desk.types(line).ends_with(0);
    let capture = |options: &str, exit| {
        run(
            desk,
            OFFICE,
            &format!("capture {pin} --node nghe-an-1 {options}"),
            exit,
        )
    };
    shell("banyan card sample-images scans && rm scans/left-ring.png && cp -r scans bad");
    shell("truncate -s 999 bad/portrait.jpg && truncate -s 1G bad/thumbs.png");
    assert_eq!(
        capture("--images bad", 2).failure()["faults"]
            .as_array()
            .unwrap()
            .len(),
        2
    );
    assert_eq!(
        capture("--images scans", 2).failure()["faults"][0]["field"],
        "capture.left-ring"
    );
    let good = "--images scans --missing left-ring=absent --features scar";
    shell("mv cluster/images/central cluster/images/recovery .");
    assert_eq!(
        capture(&format!("{good} --timeout 5"), 5).failure()["exit"],
        5
    );
    shell("mv recovery cluster/images");
    let key = capture(good, 0).answer("card apply")["key"].clone();
    assert_eq!(
        capture(&format!("{good} --key {key}"), 0).answer("card apply")["replayed"],
        true
    );
    assert_eq!(
        run(desk, CENTRE, "collect", 8).answer("card collect")["unreachable_sites"][0],
        "central"
    );
    shell("mv central cluster/images");
    run(desk, CENTRE, &format!("images {pin} --out copy"), 0).answer("card images");
    shell("diff -r scans copy");
    // No node and no store has an image in the clear.
    let search = |place| {
        desk.types(&format!(
            r"LC_ALL=C grep -rlaP 'JFIF\x00\x01|\x00\x0dIHDR' {place}"
        ))
        .out
    };
    assert_eq!(search("scans").lines().count(), 13);
    assert_eq!(search("cluster"), "");
}

fn look_up(desk: &Desk, pin: &str) {
    for scan in [pin, "- < out/102/qr.txt", "- < out/102/mrz.txt"] {
        let status = read(desk, OFFICE, &format!("status {scan} --node nghe-an-1"), 0);
        assert_eq!(status["expires"], "2038-02-28");
        assert!(status["as_of"]["staleness_ms"].is_u64());
    }
    let qr = fs::read_to_string(desk.folder.join("out/102/qr.txt")).unwrap();
    for (from, to, exit) in [("|SN:00000000102", "", 4), ("|29022024|", "|28022004|", 3)] {
        fs::write(desk.folder.join("altered.txt"), qr.replace(from, to)).unwrap();
        read(desk, OFFICE, "status - < altered.txt", exit);
    }
    let mrz = fs::read_to_string(desk.folder.join("out/102/mrz.txt")).unwrap();
    let address = qr.split('|').nth(5).unwrap();
    for (scan, exit, confirmed) in [
        (qr.clone(), 0, "residence_matches"),
        (qr.replace(address, ""), 0, "residence_unconfirmed"),
        (qr.replace("Số 1,", "Số 2,"), 3, ""),
        (mrz.clone(), 0, "holder_matches"),
        (mrz.replace("<ANH", "<ANN"), 3, ""),
    ] {
        fs::write(desk.folder.join("scan.txt"), scan).unwrap();
        let status = read(desk, OFFICE, "status - < scan.txt", exit);
        assert_eq!(status[confirmed] == true, exit == 0, "{status}");
    }
    read(desk, OFFICE, "status 040190000001 --serial 102", 4);
    assert_eq!(
        read(desk, OFFICE, "list --expiring 9000", 0)["cards"][0]["serial"],
        102
    );
    assert_eq!(
        read(desk, OFFICE, "list --expiring 90", 0)["cards"][0],
        Value::Null
    );
    let stats = read(desk, OFFICE, "stats", 0);
    let mut provinces = stats["provinces"].as_array().unwrap().iter();
    let stats = provinces.find(|it| it["province"] == "40").unwrap();
    assert_eq!([&stats["holders"], &stats["target"]], [1, 4]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_crop_that_an_officer_previews_is_the_one_stored() {
    let (cluster, desk) = Nodes::TwoVotersAndProvince.start().await;
    let pin = resident(&desk, 1);
    run(&desk, OFFICE, &format!("apply {pin} --document CC01-1"), 0);
    desk.types("banyan card sample-images scans").ends_with(0);
    // The right half of the photo is blank.
    let row = (0..480).flat_map(|x| [if x < 224 && x % 64 < 32 { 60_u8 } else { 200 }; 3]);
    let (pixels, mut photo) = (Vec::from_iter(row).repeat(320), Vec::new());
    jpeg_encoder::Encoder::new(&mut photo, 90)
        .encode(&pixels, 480, 320, jpeg_encoder::ColorType::Rgb)
        .unwrap();
    fs::write(desk.folder.join("scans/portrait.jpg"), photo).unwrap();
    let capture = |options: &str, exit| {
        let line = format!("capture {pin} --images scans {options}");
        run(&desk, OFFICE, &line, exit)
    };
    capture("--crop 100", 2);
    let notes = capture("--crop 0 --portrait-out seen.jpg --dry-run", 0).err;
    assert!(notes.contains("cuts off 50%"), "{notes}");
    let other = capture("--crop 5 --portrait-out seen.jpg", 2).out;
    assert!(other.contains("cannot write --portrait-out"), "{other}");
    capture("--crop 0 --portrait-out seen.jpg", 0);
    run(&desk, CENTRE, &format!("images {pin} --out copy"), 0);
    desk.types("cmp seen.jpg copy/portrait.jpg").ends_with(0);
    finish(cluster, desk).await;
}

/// Clients of 0.2.0 upload a photo as it is, and name it by that file's hash.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_capture_of_an_unconverted_portrait_is_produced() {
    let (cluster, desk) = Nodes::TwoVotersAndProvince.start().await;
    let pin = resident(&desk, 1);
    let step = |who, line: &str| run(&desk, who, &format!("{line} {pin}"), 0);
    step(OFFICE, "apply --document CC01-1");
    desk.types("banyan card sample-images scans --subject 1 && echo video >>scans/portrait.jpg")
        .ends_with(0);
    let mut files = images::generated(1);
    files[13].content = fs::read(desk.folder.join("scans/portrait.jpg"))
        .unwrap()
        .into();
    let client = cluster.client("registrar@nghe-an").unwrap();
    Box::pin(images::upload(&client, None, 1, 1, &files))
        .await
        .unwrap();
    let capture = v1::CardCommand {
        card: 1,
        capture: Some(images::capture(1, &files)),
        ..requests::step(&pin, v1::CardStep::Capture)
    };
    let key = banyan_client::new_key();
    let command = requests::command("CA.40", requests::CARD_FILE, capture);
    Box::pin(client.submit(key, command)).await.unwrap();

    step(OFFICE, "check");
    step(CENTRE, "approve");
    run(&desk, CENTRE, "collect --verify", 0);
    run(&desk, CENTRE, "new-signer ds --dir keys", 0);
    let report = run(&desk, CENTRE, &format!("{PRODUCE} --out out"), 0);
    assert_eq!(report.answer("card produce")["produced"], 1);
    finish(cluster, desk).await;
}

/// A worker that is killed when the test ends.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a worker and pauses it as soon as it writes a package.
fn paused_worker(desk: &Desk, out: &str) -> Running {
    let mut shell = desk.at(Command::new("sh"));
    let line = format!("exec {CENTRE} {PRODUCE} --out {out} --batch 8 --lease 1");
    let worker = Running(
        shell
            .args(["-c", &line])
            .stdout(Stdio::null())
            .spawn()
            .unwrap(),
    );
    let id = worker.0.id();
    let written = format!("set -- {out}/.pending/* {out}/*; [ -e $1 ] || [ -e $2 ]");
    desk.types(&format!("until {written}; do :; done; kill -STOP {id}"))
        .ends_with(0);
    worker
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_and_paused_workers_leave_exactly_one_package_per_card() {
    const CARDS: usize = 16;
    let (cluster, desk) = Nodes::TwoVotersAndProvince.start().await;
    let office = CardOffice::of(&cluster).unwrap();
    for number in 0..CARDS as u32 {
        assert!(office.enrol(&resident(&desk, number)).await.unwrap());
    }
    run(&desk, CENTRE, "new-signer ds --dir keys", 0);
    let produce = |out, exit| {
        run(
            &desk,
            CENTRE,
            &format!("{PRODUCE} --out {out} --batch 5"),
            exit,
        )
    };

    let mut paused = paused_worker(&desk, "a");
    produce("a", 1);
    drop(paused_worker(&desk, "b"));
    eventually("the leases to expire", || {
        let report = produce("b", 0).answer("card produce");
        (report["leased"] == 0)
            .then_some(())
            .ok_or(report.to_string())
    })
    .await;
    desk.types(&format!("kill -CONT {}", paused.0.id()))
        .ends_with(0);
    assert!(paused.0.wait().unwrap().success());

    assert_eq!(office.deliver().await.unwrap().len(), CARDS);
    assert_eq!(
        desk.types("find a b -name EF.SOD").out.lines().count(),
        CARDS
    );
    let verify = format!("ls -d a/* b/* | xargs -n 1 {CENTRE} verify --csca keys/csca.pem {FRESH}");
    desk.types(&verify).ends_with(0);

    // A closed file never returns to the queue, but loses its package too.
    let pin = resident(&desk, CARDS as u32);
    assert!(office.enrol(&pin).await.unwrap());
    produce("b", 0);
    run(&desk, CENTRE, &format!("withdraw {pin}"), 0);
    assert_eq!(produce("b", 0).answer("card produce")["discarded"], 1);

    // So does a file whose package bears a PIN that was since replaced.
    let pin = resident(&desk, CARDS as u32 + 1);
    assert!(office.enrol(&pin).await.unwrap());
    produce("b", 0);
    let flags = "--reason misread --office CA.40 --document QD-1 --expected-version";
    run(
        &desk,
        "banyan --as centre@central",
        &format!("person correct {pin} --sex male {flags} 2"),
        0,
    );
    run(
        &desk,
        "banyan --as reviewer@central",
        &format!("pin reestablish {pin} {flags} 3"),
        0,
    );
    assert_eq!(produce("b", 0).answer("card produce")["discarded"], 1);
    finish(cluster, desk).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SoftHSM"]
#[expect(
    clippy::disallowed_methods,
    reason = "the Makefile says where the tools are"
)]
async fn interop_softhsm_worker_waits_for_its_token_and_never_repeats_a_wrong_pin() {
    let (cluster, desk) = desk::cluster().await;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../card/tests/tools.sh");
    let tools = std::env::var("BANYAN_TOOLS").expect("make test-interop sets BANYAN_TOOLS");
    let tools = format!("env SOFTHSM2_CONF=hsm.conf '{script}' '{tools}'");
    let shell = |line: &str| desk.types(line).ends_with(0).out;
    let wait_until = |test: &str| shell(&format!("until {test}; do sleep 0.1; done"));
    let module = shell(&format!("{tools} sh -c 'printf %s $BANYAN_SOFTHSM'"));
    let hsm = format!("--pkcs11 {module} --token-label cards --token-pin-file pin");
    shell(&format!(
        "mkdir tokens && echo directories.tokendir = $PWD/tokens >hsm.conf && echo 123456 >pin && \
         {tools} softhsm2-util --module {module} --init-token --free --label cards \
         --pin 123456 --so-pin 654321 && {tools} {CENTRE} new-signer ds --dir keys {hsm}"
    ));
    let watch = format!("exec {tools} {CENTRE} {PRODUCE} --out out --watch {hsm}");

    shell("echo 000000 >pin");
    run(
        &desk,
        &tools,
        &format!("{CENTRE} new-signer other --dir keys {hsm}"),
        2,
    );
    for expected in ["rejected the PIN", "not tried again"] {
        let failure = desk.types(&watch).ends_with(2).failure().to_string();
        assert!(failure.contains(expected), "{failure}");
    }

    shell("echo 123456 >pin");
    let (mut sh, line) = (desk.at(Command::new("sh")), format!("{watch} >log 2>&1"));
    let worker = Running(sh.args(["-c", &line]).spawn().unwrap());
    wait_until("grep -q Waiting log");
    shell("mv tokens away");
    let office = CardOffice::of(&cluster).unwrap();
    assert!(office.enrol(&resident(&desk, 1)).await.unwrap());
    wait_until("grep -q 'will retry.*PKCS' log");
    shell("mv away tokens");
    // The first serial: the outage spoiled none.
    wait_until("test -e out/101");
    drop(worker);
    finish(cluster, desk).await;
}
