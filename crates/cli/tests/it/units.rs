//! Administrative units change while the registry runs.

use std::path::Path;

use uuid::Uuid;

use crate::desk::Desk;

/// The merger of July 2025, from the file that an operator has: entered again with the same key it does nothing more.
pub(crate) fn provinces_become_one(desk: &Desk, resident: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../cluster/reforms/2025-07.csv");
    let key = Uuid::from_bytes(*banyan_client::new_key().as_bytes());
    let key = format!("--key {key}");
    let units = "banyan --as centre@central unit";
    let paper = "--since 2025-07-01 --office G01.001 --document 202/2025/QH15";
    let reform = format!("{units} reform {} {paper}", file.display());
    let dry = desk.types(&format!("{reform} --dry-run")).ends_with(0);
    assert!(dry.out.contains("would be accepted"), "{dry:?}");
    assert!(dry.out.contains("Residents of these units"), "{dry:?}");
    desk.types(&format!("{reform} {key}")).ends_with(0);
    // The embedded copy gives the same commands, so they are recognised as retries.
    let again = desk
        .types(&format!("{units} reform builtin:2025-07 {paper} {key}"))
        .ends_with(0);
    assert!(again.out.contains("by an earlier attempt"), "{again:?}");

    let token = "--consistency linearizable --json";
    let list = desk.types(&format!("{units} list {token}")).ends_with(0);
    let provinces = list.answer("unit list")["units"].as_array().unwrap().len();
    assert_eq!(provinces, 34);
    let gone = desk.types(&format!("{units} get 412 {token}")).ends_with(0);
    assert_eq!(gone.answer("unit list")["units"][0]["today"], "40");
    let reforms = desk.types(&format!("{units} reforms {token}")).ends_with(0);
    let reforms = reforms.answer("unit reforms")["reforms"].clone();
    assert_eq!(reforms.as_array().unwrap().len(), 34);
    let first = &reforms[0];
    assert_eq!(first["units"], first["changes"].as_array().unwrap().len());
    assert_eq!(first["document"], first["provenance"]["document"]["number"]);
    let card = "banyan --as registrar@nghe-an residence get - --consistency linearizable";
    let card = desk
        .types(&format!("echo {resident} | {card}"))
        .ends_with(0);
    assert!(card.out.contains("(formerly: "), "{card:?}");
}

/// What the centre decides after that. Nobody of whom another test tells lives in Cà Mau.
pub(crate) fn units_change_one_by_one(desk: &Desk) {
    let units = "banyan --as centre@central unit";
    let paper = "--office G01.001 --document 1655/NQ-UBTVQH15";
    let rename = format!("{units} rename 32092 'Phường Hồ Thị Kỷ' {paper} --since");
    let early = desk.types(&format!("{rename} 2025-06-30")).ends_with(3);
    let next = early.next_after("BNY-0331 REFORM_OUT_OF_ORDER");
    assert!(next.ends_with("unit reforms"), "{next}");
    desk.types(&format!("{rename} 2025-08-01")).ends_with(0);
    for change in [
        "merge 32065 32069 --into 32065",
        "split 32044 --new 32999 --name 'Xã Khánh Hòa'",
        "move 32047 --to 91",
    ] {
        let change = format!("{units} {change} {paper} --since 2025-08-01");
        desk.types(&change).ends_with(0);
    }
    let country = desk.types(&format!("{units} country FR=150 {paper} --json"));
    let country = country.ends_with(0).answer("death register");
    assert_eq!(country["reform"], 34 + 5, "{country}");

    let get = format!("{units} get 32092 32069 32999 32047 --consistency linearizable --json");
    let told = desk.types(&get).ends_with(0).answer("unit list");
    let [renamed, merged, new, moved] = [0, 1, 2, 3].map(|at| &told["units"][at]);
    assert_eq!(renamed["name"], "Phường Hồ Thị Kỷ", "{told}");
    assert_eq!(merged["today"], "32065", "{told}");
    assert_eq!(new["above"], "96", "{told}");
    assert_eq!(moved["above"], "91", "{told}");
}
