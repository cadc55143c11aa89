//! `banyan example-bank`, without a browser.

use std::process::Command;

use reqwest::Url;

use crate::desk::Nodes;
use crate::http::client;
use crate::sign_in::{Jar, Server};

/// The rest of the attribute value that begins at the end of `start`.
fn after(page: &str, start: &str) -> String {
    let (_, rest) = page
        .split_once(start)
        .unwrap_or_else(|| panic!("no {start} in {page}"));
    rest.split('"').next().unwrap().replace("&amp;", "&")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_bank_reads_a_citizen_from_their_sign_in_until_they_withdraw() {
    let (cluster, desk) = Nodes::VoterAndRecovery.start().await;
    desk.types("banyan pki init --dir real/pki").ends_with(0);
    let refused = desk.types("banyan example-bank --dir real").ends_with(4);
    assert!(refused.err.contains("no local cluster"), "{refused:?}");
    // This run registers the bank with another port, and ends because the registry is empty.
    let arguments = "example-bank --dir cluster --port 0";
    let refused = desk.types(&format!("banyan {arguments}"));
    assert!(refused.err.contains("--citizen"), "{refused:?}");
    desk.types("banyan synth --citizens 10 --seed 7 | banyan --as centre@central import -")
        .ends_with(0);

    let bank = Server::start(desk.at(Command::new("banyan")).args(arguments.split(' ')));
    let (web, mut browser) = (client(&desk, ""), Jar::default());
    assert_eq!(browser.visit(web.get(&bank.url)), 200);
    let (home, portal) = (browser.url.clone(), Url::parse(&bank.url).unwrap());
    let sign_in = || web.get(format!("{home}sign-in"));
    assert_eq!(Jar::default().visit(sign_in()), 401, "it needs the link");

    assert_eq!(browser.visit(sign_in()), 200);
    let asked = after(&browser.page, "action=\"/console/authorize/answer?");
    let [key, version] =
        ["key", "version"].map(|name| after(&browser.page, &format!("name=\"{name}\" value=\"")));
    let state = after(&asked.replace('&', "\""), "state=");
    for (query, fault) in [
        ("state=other".to_owned(), "another sign-in"),
        (format!("state={state}&iss=other"), "another issuer"),
    ] {
        assert_eq!(
            browser.visit(web.get(format!("{home}callback?code=1&{query}"))),
            401
        );
        assert!(browser.page.contains(fault), "{}", browser.page);
    }
    let agree = web
        .post(
            portal
                .join(&format!("/console/authorize/answer?{asked}"))
                .unwrap(),
        )
        .header("Origin", portal.origin().ascii_serialization())
        .header("Content-Type", "application/x-www-form-urlencoded")
        .body(format!("answer=agree&key={key}&version={version}"));
    assert_eq!(browser.visit(agree), 200, "{}", browser.page);
    assert!(browser.page.contains("verified_claims"), "{}", browser.page);

    let query = || web.post(format!("{home}query"));
    assert_eq!(browser.visit(query()), 200, "{}", browser.page);
    assert!(browser.page.contains("birth_date"), "{}", browser.page);
    let mut stranger = Jar::default();
    stranger.visit(query());
    assert!(!stranger.page.contains("birth"), "{}", stranger.page);
    desk.types("banyan --as citizen-1 customer end example-bank --purpose example-bank-account")
        .ends_with(0);
    assert_eq!(browser.visit(query()), 403, "{}", browser.page);
    drop((bank, cluster));
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
