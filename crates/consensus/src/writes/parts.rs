//! Divides one caller's commands into parts that each fit a log entry by weight.

use banyan_domain::Envelope;

/// The estimated work of applying the commands.
pub(crate) fn weight(envelopes: &[Envelope]) -> usize {
    envelopes.iter().map(|it| it.command.weight()).sum()
}

/// Returns the commands in order, in parts of at most `weight_max`. A heavier command is alone.
pub(crate) fn split(envelopes: &[Envelope], weight_max: usize) -> Vec<&[Envelope]> {
    let (mut parts, mut start, mut filled) = (Vec::new(), 0, 0);
    for (at, envelope) in envelopes.iter().enumerate() {
        let weight = envelope.command.weight();
        if at > start && filled + weight > weight_max {
            parts.push(&envelopes[start..at]);
            (start, filled) = (at, 0);
        }
        filled += weight;
    }
    parts.push(&envelopes[start..]);
    parts
}
