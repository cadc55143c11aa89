//! Takes back events, a voiding, an import and a reform, by the transcript in `mistakes.txt`.

use std::time::Duration;

use crate::desk::{Desk, Nodes};

const FAMILIES: &str = include_str!("../../../import/tests/office/family.csv");
const WAIT: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mistakes_are_taken_back() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    std::fs::write(desk.folder.join("family.csv"), FAMILIES).unwrap();
    let (definitions, steps) = include_str!("mistakes.txt")
        .split_once("\n--- start\n")
        .unwrap();
    let (before, after) = steps.split_once("\n--- restart\n").unwrap();
    run(&desk, definitions, before);
    cluster.stop(WAIT).await.unwrap();
    cluster.restore(WAIT).await.unwrap();
    run(&desk, definitions, after);
    cluster.stop(WAIT).await.unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn run(desk: &Desk, definitions: &str, steps: &str) {
    let mut output = String::new();
    for (mark, text) in steps.lines().filter_map(|it| it.trim().split_once(' ')) {
        match mark {
            "#" => {}
            "+" | "-" => assert_eq!(output.contains(text), mark == "+", "{text}\n{output}"),
            exit => {
                let said = desk
                    .types(&format!("{definitions}\n{text}"))
                    .ends_with(exit.parse().unwrap());
                output = said.out + &said.err;
            }
        }
    }
}
