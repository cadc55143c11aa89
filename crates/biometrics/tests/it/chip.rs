//! The effect of a chip's compression on matching.

use std::{fs, path::Path};

use banyan_biometrics::{Decision, Fingers, Template, VERIFY_THRESHOLD, compare};
use banyan_card::image;

fn finger(file: &[u8]) -> Option<Fingers> {
    let (mut fingers, print) = (Fingers::default(), image::fingerprint(file).unwrap().ok()?);
    fingers.insert(2, Template::extract(&print).ok()?).ok()?;
    Some(fingers)
}

#[test]
#[expect(
    clippy::disallowed_methods,
    reason = "the environment locates the test data"
)]
#[ignore = "needs BANYAN_TEST_DATA"]
fn dataset_prints_on_a_chip_match_another_impression_as_often() {
    let data = std::env::var_os("BANYAN_TEST_DATA").expect("BANYAN_TEST_DATA is set");
    let folder = Path::new(&data).join("fingerprints/images");
    let (mut pairs, mut matched) = (0, [0; 3]);
    for entry in folder.read_dir().unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        let mate = name
            .strip_prefix('a')
            .map(|it| folder.join(format!("b{it}")));
        let Some(live) = mate.and_then(|path| finger(&fs::read(path).ok()?)) else {
            continue;
        };
        let scan = fs::read(entry.path()).unwrap();
        let [usual, small] =
            [10_000, 7_800].map(|bytes| image::finger_for_chip(&scan, bytes).unwrap().1);
        for (count, file) in matched.iter_mut().zip([scan, usual, small]) {
            let decision = finger(&file).map(|it| compare(&live, &it).decision(VERIFY_THRESHOLD));
            *count += usize::from(decision == Some(Decision::Match));
        }
        pairs += 1;
    }
    println!("of {pairs} pairs, {matched:?} match as scanned, at 10,000 and at 7,800 bytes");
    assert!(matched[0] > pairs / 2 && matched.iter().all(|it| it + pairs / 25 >= matched[0]));
}
