//! `banyan biometric status`.

use banyan_wire::cards::given;
use banyan_wire::json::biometrics::MatchingStatus;
use banyan_wire::v1;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{card_table, text_of};
use crate::shell::session::{Session, Usual};

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let request = v1::GetMatchingStatusRequest {};
    let status = session
        .client
        .get_matching_status(session.node.as_deref(), request)
        .await?
        .answer;
    let shape = MatchingStatus::of(&status);
    global.output().answer(&shape, || {
        if status.mode() == v1::MatchingMode::Unspecified {
            return "Biometric checks are off. To turn them on, give the voters an [abis] section."
                .to_owned();
        }
        let faces = status
            .faces
            .map_or("unknown", |on| if on { "on" } else { "off" });
        let enrolled = format!(
            "{} of {} captures, {} skipped",
            status.enrolled - status.skipped,
            status.captures,
            status.skipped
        );
        let mut fields = card_table();
        fields.add_rows([
            ["checks", &shape.mode],
            [
                "matcher",
                if status.reachable {
                    "reachable"
                } else {
                    "NOT reachable"
                },
            ],
            ["face matching", faces],
            ["enrolled", &enrolled],
            ["files waiting", &status.waiting.to_string()],
            ["files in review", &status.in_review.to_string()],
        ]);
        fields.add_rows(given(&*status.problem).map(|problem| ["problem", problem]));
        text_of(&fields)
    });
    Ok(if status.problem.is_empty() {
        Exit::Done
    } else {
        Exit::Unavailable
    })
}
