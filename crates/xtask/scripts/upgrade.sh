#!/usr/bin/env bash
# Runs the rolling upgrade test against the programs of the previous release.
set -euo pipefail
target=${1:?usage: upgrade.sh TARGET}

test=upgrade::released::a_cluster_of_the_previous_release_upgrades_under_load

fail() { echo "test-upgrade: $*" >&2; exit 1; }
old=$("$(dirname "$0")/release.sh" "$target")

log=$(mktemp)
trap 'rm -f "$log"' EXIT
BANYAN_OLD_BIN=$old cargo test --locked --workspace --tests --quiet -- --ignored --exact "$test" |
  tee "$log" | sed '/^$/d; /^running 0 tests/d; / 0 passed; 0 failed/d'
# Cargo also succeeds if no test has that name.
grep -q '^test result: ok. 1 passed' "$log" || fail "the test $test did not run."
