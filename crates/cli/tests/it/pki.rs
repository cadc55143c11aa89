//! `banyan pki issue`, `renew` and `revoke` against a running cluster.

use std::fs;
use std::time::Duration;

use banyan_drill::cluster::wait_for;

use crate::desk::Nodes;

#[tokio::test(flavor = "multi_thread")]
async fn ward_and_district_registrars_are_issued_renewed_and_revoked() {
    let (cluster, mut desk) = Nodes::TwoVotersAndProvince.start().await;
    desk.contexts = cluster.layout().pki().join("contexts.toml");
    let pki = |line: &str, exit| {
        desk.types(&format!("banyan pki {line} --dir cluster/pki --json"))
            .ends_with(exit)
    };
    let read = |name: &str| desk.types(&format!("banyan --as {name} unit get 40 --json"));

    pki("issue ward --area 16663 --dry-run", 0);
    for (name, area) in [("ward", "16663"), ("district", "412")] {
        let issued = pki(&format!("issue {name} --area {area}"), 0).answer("pki issue");
        let identity = format!("banyan://banyan-typed/client/{name}/registrar/{area}");
        assert_eq!(issued["certificates"][0]["identity"], identity);
        assert!(read(name).ends_with(0).out.contains("nghe-an-1"));
    }
    for invalid in [
        "ward --area 40",
        "x",
        "x --area 4",
        "../x --area 40",
        "x --role centre --area 40",
    ] {
        pki(&format!("issue {invalid}"), 2);
    }
    pki("revoke district nobody", 4);
    pki("revoke district --dry-run", 0);
    pki("revoke ward", 0);
    pki("renew --all", 0);
    let refused = wait_for::condition("the revocation", Duration::from_secs(60), async || {
        let out = read("ward").out;
        out.contains("CertificateRevoked").then_some(()).ok_or(out)
    });
    refused.await.unwrap();
    read("district").ends_with(0);
    pki("renew ward", 0);
    read("ward").ends_with(0);

    let check = "banyand config check cluster/nodes/central-1/*.toml";
    desk.types(check).ends_with(0);
    fs::write(
        cluster.layout().node("central-1").join("images.key"),
        "short",
    )
    .unwrap();
    assert!(desk.types(check).ends_with(3).out.contains("images.key"));
    drop(cluster);
    fs::remove_dir_all(&desk.folder).unwrap();
}
