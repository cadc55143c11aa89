#!/usr/bin/env bash
# Runs the upgrade tests against the programs of the previous release and of an older one.
set -euo pipefail
target=${1:?usage: upgrade.sh TARGET}

tests=upgrade::released::

fail() { echo "test-upgrade: $*" >&2; exit 1; }
old=$("$(dirname "$0")/release.sh" "$target")
older=$("$(dirname "$0")/release.sh" "$target" older)

log=$(mktemp)
trap 'rm -f "$log"' EXIT
BANYAN_OLD_BIN=$old BANYAN_OLDER_BIN=$older \
  cargo test --locked --workspace --tests --quiet -- --ignored --test-threads 1 "$tests" |
  tee "$log" | sed '/^$/d; /^running 0 tests/d; / 0 passed; 0 failed/d'
# Cargo also succeeds if no test has that name.
grep -q '^test result: ok. 2 passed' "$log" || fail "the two tests in $tests did not run."
