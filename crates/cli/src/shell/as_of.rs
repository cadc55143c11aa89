//! How fresh an answer is, in words.

use banyan_wire::v1;

use crate::shell::moment;

/// One sentence for the foot of every read.
pub(crate) fn sentence(as_of: Option<&v1::AsOf>) -> String {
    let Some(as_of) = as_of else {
        return "The node did not report its staleness.".to_owned();
    };
    if as_of.position == 0 {
        return format!(
            "Read from {} ({}): nothing has been committed yet.",
            as_of.node, as_of.site
        );
    }
    // The entries that form a cluster have no time.
    let committed = match as_of.commit_time_ms {
        0 => String::new(),
        time => format!(", committed {} Viet Nam time", moment::local(time)),
    };
    let known = format!(
        "Read from {} ({}) at position {}{committed}",
        as_of.node, as_of.site, as_of.position,
    );
    match as_of.staleness_ms {
        Some(bound) => format!("{known}; at most {} stale.", span(bound)),
        None => {
            format!("{known}. Staleness is unknown.")
        }
    }
}

fn span(milliseconds: u64) -> String {
    match milliseconds {
        0..1_000 => format!("{milliseconds} ms"),
        1_000..120_000 => format!("{:.1} s", milliseconds as f64 / 1e3),
        _ => format!("{} minutes", milliseconds / 60_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sentence_names_node_site_position_and_time() {
        let as_of = v1::AsOf {
            position: 42,
            term: 1,
            commit_time_ms: 1_700_000_000_000,
            node_id: 6,
            node: "nghe-an-1".into(),
            site: "nghe-an".into(),
            staleness_ms: None,
            token: b"t".to_vec().into(),
        };
        let start = "Read from nghe-an-1 (nghe-an) at position 42, committed 2023-11-15 05:13:20 Viet Nam time";
        let text = sentence(Some(&as_of));
        assert!(
            text.starts_with(start) && text.ends_with("Staleness is unknown."),
            "{text}"
        );
        for (staleness, span) in [(7, "7 ms"), (1_500, "1.5 s"), (600_000, "10 minutes")] {
            let as_of = v1::AsOf {
                staleness_ms: Some(staleness),
                ..as_of.clone()
            };
            let text = sentence(Some(&as_of));
            assert_eq!(text, format!("{start}; at most {span} stale."));
        }
    }
}
