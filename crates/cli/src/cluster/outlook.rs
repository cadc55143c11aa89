//! The forecast as text, with one line for all the losses that have the same effect.

use banyan_wire::forecast::{effect, is_promised};
use banyan_wire::v1::{Certainty, ClusterService, Forecast, StatusResponse, Stop, Verdict};

/// A broken site can cut off dozens of provinces, so the list is bounded.
const EFFECTS_LISTED_MAX: usize = 8;

#[derive(Default)]
pub(super) struct Outlook {
    /// `held`, or the first reason why the survival goal is not.
    pub(super) verdict: String,
    /// What else a loss within the goal would stop, because something is broken.
    pub(super) risks: Vec<String>,
    /// What holds for this cluster even when nothing is broken.
    pub(super) notes: Vec<String>,
}

/// In the order of the lines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Breach,
    Risk,
    Note,
}

impl Outlook {
    pub(super) fn of(status: &StatusResponse) -> Self {
        let mut outlook = Self {
            verdict: status.survival_now.clone(),
            ..Self::default()
        };
        let Some(forecast) = &status.forecast else {
            return outlook;
        };
        let mut stopped = forecast.now.iter();
        let writes_work = stopped.all(|it| it.service() != ClusterService::Writes);
        for (at, (rank, line)) in effects(forecast).into_iter().enumerate() {
            match rank {
                Rank::Breach if at == 0 && writes_work => {
                    outlook.verdict = format!("not held now: {line}");
                }
                Rank::Breach | Rank::Risk => outlook.risks.push(line),
                Rank::Note => outlook.notes.push(line),
            }
        }
        for lines in [&mut outlook.risks, &mut outlook.notes] {
            if lines.len() > EFFECTS_LISTED_MAX {
                let more = lines.split_off(EFFECTS_LISTED_MAX).len();
                lines.push(format!("{more} more effects; see --json"));
            }
        }
        let harmless = forecast.losses.iter().filter(|it| it.stops.is_empty());
        let harmless = Vec::from_iter(harmless.map(|it| it.lost.as_str()));
        if !harmless.is_empty() && forecast.verdict() == Verdict::Held {
            outlook.notes.push(format!(
                "the rest of the cluster keeps working if any one of these is lost: {}",
                harmless.join(", ")
            ));
        }
        outlook
    }
}

fn effects(forecast: &Forecast) -> Vec<(Rank, String)> {
    let mut groups = Vec::<((Rank, &Stop), Vec<&str>)>::new();
    for loss in &forecast.losses {
        for stop in &loss.stops {
            let is_known = stop.certainty() != Certainty::Unknown;
            let rank = match (is_promised(loss, stop), is_known) {
                (true, true) => Rank::Breach,
                (true, false) if forecast.verdict() != Verdict::NotHeld => Rank::Risk,
                (false, true) if loss.covered && !stop.by_design => Rank::Risk,
                (false, true) => Rank::Note,
                // An unchecked effect matters only if it decides the verdict.
                (_, false) => continue,
            };
            match groups.iter_mut().find(|it| it.0 == (rank, stop)) {
                Some((_, lost)) => lost.push(&loss.lost),
                None => groups.push(((rank, stop), vec![&loss.lost])),
            }
        }
    }
    groups.sort_by_key(|it| it.0.0);
    let lines = groups.into_iter().map(|((rank, stop), lost)| {
        let line = format!("losing {} {}", lost.join(" or "), effect(stop));
        (rank, line)
    });
    lines.collect()
}

#[cfg(test)]
mod tests {
    use banyan_wire::v1::Loss;

    use super::*;

    fn outlook(service: ClusterService, certainty: Certainty, by_design: bool) -> Outlook {
        let stop = Stop {
            service: service.into(),
            certainty: certainty.into(),
            cause: "why".into(),
            by_design,
            ..Default::default()
        };
        let loss = |lost: &str| Loss {
            lost: lost.to_owned(),
            covered: true,
            stops: vec![stop.clone()],
        };
        let forecast = Forecast {
            losses: vec![loss("a"), loss("b")],
            ..Default::default()
        };
        Outlook::of(&StatusResponse {
            forecast: Some(forecast),
            ..Default::default()
        })
    }

    #[test]
    fn an_effect_is_named_once_and_one_by_design_is_no_risk() {
        let broken = outlook(ClusterService::Writes, Certainty::Certain, false);
        let verdict = "not held now: losing a or b stops writes: why";
        assert_eq!((&*broken.verdict, broken.risks.len()), (verdict, 0));
        let healthy = outlook(ClusterService::Uploads, Certainty::Certain, true);
        assert_eq!((healthy.risks.len(), healthy.notes.len()), (0, 1));
    }

    #[test]
    fn an_unchecked_effect_is_listed_only_if_it_decides_the_verdict() {
        let outside = outlook(ClusterService::Replication, Certainty::Unknown, false);
        assert!(outside.risks.is_empty() && outside.notes.is_empty());
        let promised = outlook(ClusterService::Writes, Certainty::Unknown, false);
        assert!(promised.risks[0].contains("could not be checked"));
    }
}
