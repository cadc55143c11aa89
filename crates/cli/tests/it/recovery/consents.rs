//! A restore never revives a consent that has ended.

use serde_json::{Value, json};

use super::{WITHIN, json};
use crate::backup::{archived, shell, start};
use crate::desk::{Desk, Nodes};
use crate::qcvn::centre;

/// What happens to each citizen's consent after the backup, and its state after the restore.
const CASES: [(&str, &str); 8] = [
    ("", "live"),
    ("consent", "live"),
    ("end", "withdrawn"),
    ("end consent", "withdrawn"),
    ("consent end", "withdrawn"),
    ("end allow", "withdrawn"),
    ("remove consent", "removed"),
    // The last one is the first one's child.
    ("end consent", "withdrawn"),
];
const CHILD: usize = CASES.len() - 1;
const BANK: &str = "--as agency@central";

/// Registers the citizens, and returns their PINs.
fn populate(desk: &Desk) -> Vec<String> {
    let mut pins = Vec::<String>::new();
    for at in 0..CASES.len() {
        let (year, mother) = match at {
            CHILD => (
                2022,
                format!("--mother 'Lô Thị An' --mother-pin {}", pins[0]),
            ),
            _ => (1990 + at, String::new()),
        };
        let line = format!(
            "--as centre@central birth register --name 'Lô Thị An' --birth-date {year}-01-02 \
             --sex female --birth-registration-place 16681 --office HT --certificate {at} {mother}"
        );
        pins.push(json(desk, &line, 0)["pin"].as_str().unwrap().into());
    }
    for id in 2..=CHILD {
        shell(
            desk,
            &format!("banyan pki issue citizen-{id} --role citizen --dir cluster/pki"),
        );
    }
    pins
}

/// Acts for a citizen, or as the bank.
fn act(desk: &Desk, pins: &[String], at: usize, verb: &str) {
    let (id, child) = match at {
        CHILD => (1, format!("--child {}", pins[at])),
        _ => (at + 1, String::new()),
    };
    let citizen = format!("--contexts cluster/pki/contexts.toml --as citizen-{id}");
    let line = match verb {
        "remove" => format!("{BANK} customer remove {}", pins[at]),
        "consent" => format!("{citizen} customer consent bank --yes {child}"),
        _ => format!("{citizen} customer {verb} bank {child}"),
    };
    json(desk, &format!("{line} --purpose loan"), 0);
}

fn is_released(desk: &Desk, pin: &str, purpose: &str) -> bool {
    let line = format!(
        "banyan --json {BANK} person query {pin} --purpose {purpose} --consistency linearizable"
    );
    let said = desk.types(&line);
    let is_released = said.out.contains("Thị");
    assert!(is_released || said.failure().to_string().contains("BNY-0210"));
    is_released
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_repeats_the_end_of_every_consent_and_of_a_legal_basis() {
    let (prepared, _, desk) = Nodes::VoterAndProvince.prepare();
    drop(prepared);
    let edit = |script: &str| {
        shell(
            &desk,
            &format!("sed -i '{script}' cluster/nodes/*/node.toml"),
        )
    };
    edit(r"s/^\[node\]$/&\nfeature_level_max = 4/");
    let mut cluster = start(&desk, &[]).await;
    let pins = populate(&desk);
    let usual = "--title Bank --legal-basis Law --identity-required false --released name";
    for line in [
        &format!("purpose add loan {usual}"),
        &format!("purpose add tax {usual}"),
        "org add bank --title Bank --purposes loan,tax",
        "org officer add agency@central --org bank --role agency",
    ] {
        centre(&desk, line);
    }
    let before_upgrade = json(&desk, "backup create --to repo", 0)["id"].take();
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    edit("/feature_level_max/d");

    let mut cluster = start(&desk, &[]).await;
    shell(&desk, "banyan upgrade finalize");
    centre(
        &desk,
        "purpose update loan --needs-consent --assurance certificate --paper-consent true",
    );
    for at in 0..CASES.len() {
        act(&desk, &pins, at, "consent");
    }
    let with_consents = json(&desk, "backup create", 0)["id"].take();
    for (at, (verbs, _)) in CASES.iter().enumerate() {
        for verb in verbs.split_whitespace() {
            act(&desk, &pins, at, verb);
        }
    }
    let ended = |pin: &str| {
        let line =
            format!("--as centre@central customer followers {pin} --consistency linearizable");
        json(&desk, &line, 0)["consents"][0]["ended"].take()
    };
    let withdrawn_at = ended(&pins[2]);
    assert!(withdrawn_at.is_string());
    // The restore discards this person's record.
    let forms = "form_number,office,issued,pin,full_name,birth_date,sex,birth_registration_province\n\
        1,C06,2021-06-01,040177444001,Vi Thị Muộn,1977-01-02,female,40\n";
    std::fs::write(desk.folder.join("late.csv"), forms).unwrap();
    let import = "--as centre@central import late.csv";
    let on_paper = format!(
        "banyan {BANK} customer add 040177444001 --name 'Vi Thị Muộn' --birth-date 1977-01-02 \
         --consent-form F1 --purpose loan"
    );
    json(&desk, import, 0);
    shell(&desk, &on_paper);
    shell(
        &desk,
        "banyan pki issue citizen-9 --role citizen --dir cluster/pki",
    );
    json(
        &desk,
        "--contexts cluster/pki/contexts.toml --as citizen-9 customer end bank --purpose loan",
        0,
    );
    centre(&desk, "purpose update tax --needs-consent");
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    let restore = |backup: &Value, more: &str| {
        let line = format!("backup restore --from repo --backup {backup} {more}");
        json(&desk, &line, 0)["state"].take()
    };
    let doubts_withdrawals =
        |report: &Value| report["unknown"].to_string().contains("consents to loan");
    let report = restore(&with_consents, "--confirm banyan-typed --dry-run");
    assert!(!doubts_withdrawals(&report), "{report}");
    shell(&desk, "rm -r cluster/nodes/*/data");
    let report = restore(&with_consents, "--dir cluster");
    assert!(doubts_withdrawals(&report), "{report}");
    let mut cluster = start(&desk, &[]).await;
    for (pin, (verbs, state)) in pins.iter().zip(CASES) {
        assert_eq!(is_released(&desk, pin, "loan"), state == "live", "{verbs}");
        let line =
            format!("--as centre@central customer followers {pin} --consistency linearizable");
        let consents = json(&desk, &line, 0)["consents"].take();
        let states = consents
            .as_array()
            .unwrap()
            .iter()
            .map(|consent| consent["state"].clone());
        assert_eq!(Value::from_iter(states), json!([state]), "{verbs}");
    }
    assert!(!is_released(&desk, &pins[0], "tax"));
    assert_eq!(ended(&pins[2]), withdrawn_at);
    json(&desk, import, 0);
    desk.types(&on_paper).ends_with(4);
    shell(&desk, "banyan verify");
    // A restore is refused while the first backup of the new history is unfinished.
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    let carried =
        restore(&before_upgrade, "--confirm banyan-typed --dry-run")["carried_forward"].take();
    let carried = carried.as_array().unwrap();
    for line in ["purpose loan: suspended", "purpose tax: suspended"] {
        assert!(carried.contains(&json!(line)), "{carried:?}");
    }
    std::fs::remove_dir_all(desk.folder).unwrap();
}
