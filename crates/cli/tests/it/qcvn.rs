//! QCVN 109: XML import and export, and the SOAP service with zeep.

use banyan_drill::cluster::LocalCluster;
use serde_json::Value;

use crate::desk::{Desk, cluster};

const TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../qcvn/tests");
const CENTRE: &str = "banyan --json --as centre@central";
const PAPER: &str = "--office C06 --document QD-7";

/// A Python that has zeep.
#[expect(
    clippy::disallowed_methods,
    reason = "the Makefile says where the tools are"
)]
pub(crate) fn python() -> String {
    std::env::var("BANYAN_TOOLS").expect("run this test with make test-interop")
        + "/zeep/bin/python"
}

pub(crate) fn provincial_api(cluster: &LocalCluster) -> String {
    let node = cluster.topology().node("nghe-an-1").unwrap();
    format!("https://{}:{}/api/v1", node.host(), node.ports().http)
}

pub(crate) fn centre(desk: &Desk, line: &str) -> Value {
    desk.types(&format!("{CENTRE} {line} {PAPER}"))
        .ends_with(0)
        .out
        .parse()
        .unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn xml_is_imported_and_exported() {
    let (cluster, desk) = cluster().await;
    import(&desk);
    export(&desk);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the Python packages zeep and lxml"]
async fn interop_imported_xml_is_served_over_soap_and_exported_unchanged() {
    let (cluster, desk) = cluster().await;
    import(&desk);
    for line in [
        "purpose add tax --example tax --miss-limit 1",
        "purpose add justice --example justice",
        "purpose add 1.001193 --title All --legal-basis Law --released name,birth_date,sex,cmnd,\
         ethnicity,religion,marital_status,blood_group,birth_registration_place,native_place,\
         permanent_residence,current_residence,nationalities,father,mother,spouse,\
         legal_representative",
        "org add portal --title Portal --purposes tax,justice,1.001193",
        "org officer add agency@central --org portal --role agency",
    ] {
        centre(&desk, line);
    }
    // Waits until the province knows the account.
    desk.types("banyan --as registrar@nghe-an person get 040187000001 --node nghe-an-1 --consistency linearizable").ends_with(0);
    desk.types(&format!(
        "{} {TESTS}/client.py {}/qcvn109 cluster/pki",
        python(),
        provincial_api(&cluster)
    ))
    .ends_with(0);
    export(&desk);
    let compare = "import sys; from lxml import etree; a, b = ([(e.tag, e.text) for e in \
        etree.parse(f).getroot()[0].iter() if not len(e) and \"TenGoi\" not in e.tag] \
        for f in sys.argv[1:]); assert a == b, (a, b)";
    desk.types(&format!("{} -c '{compare}' in.xml out.xml", python()))
        .ends_with(0);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn import(desk: &Desk) {
    let import = format!("{CENTRE} import in.xml {PAPER} --batch 1 --in-flight 1");
    let edited = |edit: &str| {
        desk.types(&format!(
            "sed '{edit}' {TESTS}/citizens.xml > in.xml && {import}"
        ))
    };
    for (edit, cause) in [
        ("$d", "cut off"),
        (r#"s/SoCongDan="2"/SoCongDan="3"/"#, "the file has 2"),
    ] {
        assert!(edited(edit).ends_with(2).out.contains(cause));
    }
    assert_eq!(desk.persons(), 0);
    assert_eq!(
        edited("s/<GioiTinh>2/<GioiTinh>9/")
            .ends_with(8)
            .answer("import")["imported"],
        1
    );
    desk.types("grep '^4,QD-7/1,CongDan/GioiTinh,' in.xml.rejected.csv")
        .ends_with(0);
    assert_eq!(
        desk.types(&import).ends_with(8).answer("import")["replayed"],
        1
    );
    edited("");
    assert_eq!(desk.persons(), 2);
}

fn export(desk: &Desk) {
    centre(
        desk,
        "death register 001048000002 --date 2025-01-02 --place 00004",
    );
    let export = "person export out.xml --consistency linearizable";
    let refused = desk.types(&format!("banyan --json --as agency@central {export}"));
    assert_eq!(refused.failure()["code"], "BNY-0204");
    let written = desk
        .types(&format!("{CENTRE} {export}"))
        .ends_with(0)
        .answer("person export");
    assert_eq!([&written["exported"], &written["omitted"]], [1, 1]);
    desk.types(&format!("{CENTRE} {export}")).ends_with(2);
    assert_eq!(centre(desk, "import out.xml --dry-run")["rows"], 1);
}
