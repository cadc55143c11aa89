//! The house rules that no compiler knows. Each check reads the tree and answers with faults; all run, always.

mod arrows;
mod clippy;
mod documents;
mod fault;
mod gates;
mod layers;
mod length;
mod manifests;
mod names;
mod source;
mod text;
mod tree;
mod unrun;

pub(crate) use fault::Fault;
pub(crate) use length::warnings;
pub(crate) use tree::Tree;

/// A rule: from the whole tree to the places where it does not hold.
type Check = fn(&Tree) -> Vec<Fault>;

const CHECKS: &[Check] = &[
    arrows::check,
    clippy::check,
    manifests::check,
    names::check,
    gates::check,
    layers::check,
    text::check,
    documents::check,
    unrun::check,
];

/// Every fault of the tree, ordered by place.
pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let mut faults: Vec<Fault> = CHECKS.iter().flat_map(|check| check(tree)).collect();
    faults.sort();
    faults
}
