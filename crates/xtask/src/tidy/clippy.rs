//! The servers' clippy configuration repeats every setting and ban of the workspace's.

use super::{Fault, Tree};

const WORKSPACE: &str = "clippy.toml";
const SERVERS: &str = "crates/node/clippy.toml";

pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let [workspace, servers] = [WORKSPACE, SERVERS].map(|it| tree.text(it).unwrap_or_default());
    workspace
        .lines()
        .filter(|line| !line.starts_with('#') && !servers.lines().any(|it| it == *line))
        .map(|line| Fault::of_file(SERVERS, format!("add this line of {WORKSPACE}: {line}")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_that_the_servers_lack_is_reported() {
        let faults = |servers| check(&Tree::of(&[(WORKSPACE, "a = 1\n"), (SERVERS, servers)]));
        assert_eq!(faults("a = 2\n").len(), 1);
        assert!(faults("a = 1\nb = 2\n").is_empty());
    }
}
