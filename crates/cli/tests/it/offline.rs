//! A nation begins with a population: a file of forms fills one voter before anything runs, and the others get it from there.

use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, wait_for};

use crate::desk::Desk;

const CITIZENS: u64 = 2_000;
const WITHIN: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_begins_with_a_population() {
    let folder = tempfile::tempdir().unwrap().keep();
    let topology = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/live.toml");
    let options = Options {
        ports: PortPolicy::Free,
        ..Options::new(topology, folder.join("cluster"))
    };
    let cluster = LocalCluster::prepare(&options).unwrap();
    let contexts = cluster.layout().contexts();
    let desk = Desk { folder, contexts };
    let again = format!("banyan cluster prepare --topology {topology} --dir cluster --json");
    desk.types(&again).ends_with(2).failure();

    // The second person's form once more, at the end.
    let synth = format!("banyan synth --citizens {CITIZENS} --seed 9 --out forms.csv");
    desk.types(&synth).ends_with(0);
    desk.types("sed -n 3p forms.csv >> forms.csv").ends_with(0);

    let import = |node: &str, confirm: &str| {
        format!(
            "banyan import forms.csv --offline cluster/nodes/{node}/node.toml --confirm {confirm} --json"
        )
    };
    let refused = |node: &str, confirm: &str, why: &str| {
        let failure = desk.types(&import(node, confirm)).ends_with(2).failure();
        let message = failure["message"].as_str().unwrap();
        assert!(message.contains(why), "{message}");
    };
    refused("central-1", "banyan", "the full cluster name");
    refused("recovery-1", "banyan-typed", "bootstraps from central-1");

    let import_all = import("central-1", "banyan-typed");
    // Broken off, a pipe could bring anything the next time.
    let piped = import_all.replace("forms.csv", "-");
    let piped = desk.types(&format!("cat forms.csv | {piped}"));
    let failure = piped.ends_with(2).failure();
    let message = failure["message"].as_str().unwrap();
    assert!(message.contains("takes a file"), "{message}");

    // The loader is killed before it has opened the directory.
    std::fs::write(desk.folder.join("script"), "#!/bin/sh\nkill -9 $$\n").unwrap();
    desk.types("install script killed").ends_with(0);
    let killed = desk.types(&format!("BANYAND_BIN=killed {import_all}"));
    let failure = killed.ends_with(1).failure();
    assert!(
        failure["advice"].to_string().contains("resume"),
        "{failure}"
    );
    assert!(
        failure["next"].to_string().contains("--offline"),
        "{failure}"
    );

    // A first file without a valid row must leave the directory usable.
    desk.types("head -3 forms.csv | sed -E 's/,(fe)?male,/,x,/' > wrong.csv")
        .ends_with(0);
    let wrong = desk.types(&import_all.replace("forms.csv", "wrong.csv"));
    assert_eq!(wrong.ends_with(8).answer("import")["rejected"], 2);

    let row_by_row = format!("{import_all} --batch 5 --in-flight 1");
    let mut slow = desk.begins(&row_by_row).await;
    slow.kill().unwrap();
    slow.wait().unwrap();
    let up = "banyan cluster up --dir cluster";
    // What was loading ends by itself, when nobody speaks to it any more.
    wait_for::condition("the half to be refused", WITHIN, async || {
        let failure = desk.types(&format!("{up} --json")).ends_with(1).failure();
        let message = failure["message"].as_str().unwrap().to_owned();
        let told = message.contains("holds a partial import");
        told.then_some(()).ok_or(message)
    })
    .await
    .unwrap();

    let whole = desk.types(&import_all);
    let whole = whole.ends_with(8).answer("import");
    assert_ne!(whole["resumed_from_row"], 0, "{whole}");
    assert_eq!(whole["imported"], CITIZENS, "{whole}");
    assert_eq!(whole["rejected"], 1, "{whole}");

    desk.types(up).ends_with(0);
    assert_eq!(desk.persons(), CITIZENS);
    let new = crate::upgrade::status(&desk, 0);
    assert_eq!(new["level"], new["latest_level"]);
    desk.types("banyan digest").ends_with(0);
    desk.types("banyan cluster down --dir cluster").ends_with(0);
    refused("central-1", "banyan-typed", "has run before");
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
