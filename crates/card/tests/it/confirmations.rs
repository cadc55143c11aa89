//! The residence confirmation's PDF, read back with Poppler and ZBar.

use banyan_card::confirmation::Confirmation;
use rand::distr::{Alphanumeric, SampleString as _};
use rand::{SeedableRng as _, rngs::StdRng};

use crate::fixture::Fixture;

#[test]
#[ignore = "needs Poppler and ZBar"]
fn interop_the_largest_household_fits_and_the_last_page_scans() {
    let name = |number| format!("{number} {}", "Nguyễn Thị ".repeat(9));
    let confirmation = Confirmation {
        name: name(0),
        permanent_residence: "Đường Lê Lợi, ".repeat(25),
        members: (1..=50)
            .map(|number| (name(number), "Con".into()))
            .collect(),
        // As long as a code with an intermediate certificate.
        code: Alphanumeric.sample_string(&mut StdRng::seed_from_u64(1), 1_500),
        ..Default::default()
    };
    let f = Fixture::new();
    let pdf = confirmation.to_pdf().unwrap();
    assert_eq!(
        banyan_card::sheet::embedded_code(&pdf).unwrap(),
        confirmation.code
    );
    f.write("c.pdf", pdf);
    let compact = |text: &str| text.split_whitespace().collect::<String>();
    let printed = compact(&f.run("pdftotext -raw c.pdf -").unwrap());
    for text in (0..=50).map(name).chain([confirmation.permanent_residence]) {
        assert!(printed.contains(&compact(&text)), "{text}");
    }
    let scan = "pdftoppm -gray -f 5 -r 200 c.pdf page; zbarimg -q --nodbus --raw -Sdisable -Sqr.enable $(ls page-* | tail -1)";
    assert_eq!(f.run(scan).unwrap().trim(), confirmation.code);
}
