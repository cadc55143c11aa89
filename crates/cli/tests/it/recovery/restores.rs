//! What a restore to an earlier point keeps of the history that it discards.

use banyan_drill::load::cards::CardOffice;

use super::{WITHIN, finish, healthy, json};
use crate::backup::{archived, look_up, now, shell, start};
use crate::cards::{CENTRE, register, resident};
use crate::desk::{self, Nodes};
use crate::http::{client, send};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_keeps_the_loss_the_hold_and_the_removal_of_imported_cards() {
    let (mut cluster, desk) = Nodes::TwoVoters.start().await;
    let [removed, lost, revoked, replaced, both, renewed] =
        [1, 2, 3, 4, 5, 6].map(|it| resident(&desk, it));
    let import = |pin: &str| {
        format!("printf 'pin,issued,born\\n{pin},2025-04-15,2024-02-29\\n' | {CENTRE} import -")
    };
    assert!(
        CardOffice::of(&cluster)
            .unwrap()
            .enrol(&renewed)
            .await
            .unwrap()
    );
    for pin in [&removed, &replaced, &both, &renewed] {
        shell(&desk, &import(pin));
    }
    json(&desk, "backup create --to repo", 0);
    let point = now(&desk);
    shell(&desk, &format!("{CENTRE} new-signer ds --dir keys"));
    shell(
        &desk,
        &format!("{CENTRE} produce --signer keys/ds.pem --out out"),
    );
    CardOffice::of(&cluster).unwrap().deliver().await.unwrap();
    shell(&desk, &import(&lost));
    shell(&desk, &import(&revoked));
    for (step, pins) in [
        ("report-lost", &[&lost, &both][..]),
        ("hold --document QD-1", &[&revoked, &replaced]),
        ("revoke --document QD-2", &[&revoked]),
        ("remove-import --issued 2025-04-15", &[&removed, &both]),
    ] {
        for pin in pins {
            shell(&desk, &format!("{CENTRE} {step} {pin} --reason test"));
        }
    }
    shell(&desk, &import(&replaced).replace("04-15", "05-15"));
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    json(
        &desk,
        &format!("backup restore --from repo --confirm banyan-typed --until {point}"),
        0,
    );
    let cluster = start(&desk, &[]).await;
    desk.types(&import(&lost)).ends_with(8);
    shell(&desk, &import(&both));
    shell(
        &desk,
        &format!("{CENTRE} release {revoked} --document QD-3"),
    );
    for (pin, validity) in [
        (removed, "unknown"),
        (lost, "lost"),
        (revoked, "revoked"),
        (replaced, "held"),
        (both, "lost"),
        (renewed, "held"),
    ] {
        let status = desk.types(&format!("{CENTRE} status {pin} --consistency linearizable"));
        assert_eq!(status.answer("card status")["validity"], validity);
    }
    shell(&desk, "banyan verify");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_reuses_no_number_keeps_restrictions_and_resumes_archiving() {
    let (mut cluster, desk) = desk::cluster().await;
    let decide = |line: &str| {
        json(
            &desk,
            &format!("--as centre@central {line} --office C06 --document 1"),
            0,
        )
    };
    let record = |pin: &str| {
        let read = json(
            &desk,
            &format!("--as centre@central person get {pin} --consistency linearizable"),
            0,
        );
        read["person"]["person_id"].as_u64().unwrap()
    };
    decide("purpose add tax --example tax");
    decide("org add finance --title Finance --purposes tax");
    decide("org officer add agency@central --org finance --role agency");
    let (office, holders) = (
        CardOffice::of(&cluster).unwrap(),
        [1, 2, 3, 4].map(|it| resident(&desk, it)),
    );
    for pin in &holders {
        assert!(office.enrol(pin).await.unwrap());
    }
    shell(
        &desk,
        &format!(
            "{CENTRE} new-signer ds --dir keys && {CENTRE} produce --signer keys/ds.pem --out out"
        ),
    );
    assert_eq!(office.deliver().await.unwrap().len(), 4);
    json(&desk, "backup create --to repo", 0);

    let point = now(&desk);
    let discarded = resident(&desk, 5);
    let discarded_record = record(&discarded);
    assert!(office.enrol(&discarded).await.unwrap());
    decide("org officer suspend agency@central");
    decide("purpose suspend tax");
    decide("org add police --title Police");
    decide("org officer add registrar@nghe-an --org police --role registrar --area 40");
    decide("org suspend police");
    for (step, pin) in ["report-lost", "hold --document 1", "revoke --document 1"]
        .iter()
        .zip(&holders)
    {
        shell(&desk, &format!("{CENTRE} {step} --reason test {pin}"));
    }
    shell(&desk, &format!("{CENTRE} new-signer spare --dir keys"));
    decide("card revoke-signer keys/spare.pem");
    let spare = banyan_card::identify_signer(&desk.folder.join("keys/spare.pem"), None, &[]);
    let mut revoked = spare.map(|it| [it.id, it.key_id]).unwrap();
    revoked.sort();
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    let restore = "backup restore --from repo --confirm banyan-typed";
    let state = json(&desk, &format!("{restore} --until {point}"), 0)["state"].clone();
    let carried = [
        "purpose tax: suspended",
        "officer agency@central: suspended",
        "organisation police: suspended",
        "officer registrar@nghe-an: suspended",
        "card file 2: held",
        "card file 1: lost",
        "card file 3: revoked",
        &format!("card signer {}: revoked", revoked[0]),
        &format!("card signer {}: revoked", revoked[1]),
    ];
    assert_eq!(state["carried_forward"], serde_json::json!(carried));
    assert_eq!(state["discarded"]["RegisterBirth"], 1);
    assert_eq!(
        state["reserved_numbers"]["card_files"],
        serde_json::json!([5, 100_005])
    );
    assert_eq!(
        state["reserved_numbers"]["moves"],
        serde_json::json!([1, 100_000])
    );
    let report = shell(
        &desk,
        "cat cluster/nodes/central-1/data/restore-report.json",
    );
    assert!(report.contains(carried[0]) && !report.contains(&discarded));

    let check = |discarded: &str| {
        look_up(&desk, discarded, 4);
        for (serial, validity) in [
            (101, "lost"),
            (201, "held"),
            (301, "revoked"),
            (401, "valid"),
        ] {
            let status = desk.types(&format!(
                "{CENTRE} status --serial {serial} --consistency linearizable"
            ));
            assert_eq!(status.answer("card status")["validity"], validity);
        }
        json(
            &desk,
            &format!("--as registrar@nghe-an person get {}", holders[0]),
            7,
        );
    };
    let mut cluster = start(&desk, &[]).await;
    check(&discarded);
    let newcomer = resident(&desk, 6);
    assert!(record(&newcomer) > discarded_record);
    assert!(
        CardOffice::of(&cluster)
            .unwrap()
            .enrol(&newcomer)
            .await
            .unwrap()
    );
    assert_eq!(desk.persons(), 5);
    shell(
        &desk,
        "banyan verify --node nghe-an-1 && banyan --as centre@central person scan && banyan --as centre@central stats",
    );

    // Nobody takes a backup by hand.
    healthy(&desk).await;
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    // The same restore again would discard only the newcomer.
    let again = json(&desk, &format!("{restore} --until {point} --dry-run"), 0);
    assert_eq!(again["state"]["discarded"]["RegisterBirth"], 1);
    assert_eq!(again["state"]["discarded_earlier"], state["discarded"]);
    json(&desk, restore, 0);
    let cluster = start(&desk, &[]).await;
    check(&discarded);
    look_up(&desk, &newcomer, 0);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_person_who_was_deleted_after_the_restore_point_stays_deleted() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    let node = cluster.topology().node("central-1").unwrap();
    let origin = format!("https://{}:{}", node.host(), node.ports().http);
    let osia = |method, record: u64| {
        let url = format!("{origin}/osia/pr/v1/persons/R{record}?transactionId=t");
        send(client(&desk, "centre@central").request(method, url)).0
    };
    for number in [1, 2, 3] {
        register(&desk, number);
    }
    assert_eq!(osia(reqwest::Method::DELETE, 1), 204);
    json(&desk, "backup create --to repo", 0);
    let point = now(&desk);
    register(&desk, 4);
    assert_eq!([2, 4].map(|it| osia(reqwest::Method::DELETE, it)), [204; 2]);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    let restore = format!("backup restore --from repo --confirm banyan-typed --until {point}");
    assert_eq!(
        json(&desk, &restore, 0)["state"]["carried_forward"],
        serde_json::json!([
            "record R2: valid, with an open request to void; a second officer must run `person void` with --approve or --withdraw"
        ])
    );
    let cluster = start(&desk, &[]).await;
    assert_eq!(
        [1, 2, 3].map(|it| osia(reqwest::Method::GET, it)),
        [404, 404, 200]
    );
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_brings_back_scans_and_keeps_a_withdrawal() {
    let (mut cluster, desk) = Nodes::TwoVoters.start().await;
    let pin = register(&desk, 1);
    let scans = |line: String| json(&desk, &format!("--as centre@central attachment {line}"), 0);
    let add = |seed: u64| {
        let image = banyan_card::image::synthetic::portrait(seed);
        std::fs::write(desk.folder.join(format!("{seed}.jpg")), image).unwrap();
        scans(format!("add {pin} {seed}.jpg --office C06 --document 1"))["attachment"].clone()
    };
    let backed_up = add(1);
    json(&desk, "backup create --to repo", 0);
    let in_archive = add(2);
    let point = now(&desk);
    scans(format!(
        "withdraw {pin} {backed_up} --reason test --office C06 --document 1"
    ));
    add(3);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    shell(
        &desk,
        "rm -r $(find . -path '*/images/*' -name attachments)",
    );
    json(
        &desk,
        &format!("backup restore --from repo --confirm banyan-typed --until {point}"),
        0,
    );
    let cluster = start(&desk, &[]).await;
    let list = scans(format!("list {pin} --consistency linearizable"));
    let all = list["attachments"].as_array().unwrap().iter();
    assert!(all.map(|it| it["withdrawn"].is_object()).eq([true, false]));
    for (seed, id) in [(1, backed_up), (2, in_archive)] {
        scans(format!("get {pin} {id} --out {seed}.back"));
        shell(&desk, &format!("cmp {seed}.jpg {seed}.back"));
    }
    shell(&desk, "banyan verify");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_to_before_an_upgrade_undoes_it() {
    let (prepared, _, desk) = Nodes::VoterAndProvince.prepare();
    drop(prepared);
    let edit = |script: &str| {
        shell(
            &desk,
            &format!("sed -i '{script}' cluster/nodes/*/node.toml"),
        )
    };
    let limit = r"s/^\[node\]$/&\nfeature_level_max = 3/";
    edit(limit);
    let mut cluster = start(&desk, &[]).await;
    let pin = register(&desk, 1);
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    edit("/feature_level_max/d");
    let mut cluster = start(&desk, &[]).await;
    let point = now(&desk);
    shell(&desk, "banyan upgrade finalize && banyan backup create");
    register(&desk, 2);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    edit(limit);
    let restore = format!("backup restore --from repo --confirm banyan-typed --until {point}");
    let state = &json(&desk, &restore, 0)["state"];
    assert_eq!(
        state["discarded"],
        serde_json::json!({ "RegisterBirth": 1 })
    );
    assert_eq!(state["reserved_pins"], 1);
    let cluster = start(&desk, &[]).await;
    look_up(&desk, &pin, 0);
    finish(cluster, desk);
}
