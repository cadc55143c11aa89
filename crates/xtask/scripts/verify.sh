#!/usr/bin/env bash
# Runs and times make targets in order. Fails if one fails or if the work tree changes meanwhile.
# With RESUME=1, skips the targets that have passed with the same files, compiler and settings.
set -euo pipefail
: "${2:?usage: verify.sh NAME STATE_DIR TARGET...}"
gate=$1 state=$2
shift 2

# Prints the id of the work tree's content, whether or not it is committed.
tree() (
  scratch=$(mktemp -d)
  trap 'rm -r "$scratch"' EXIT
  export GIT_INDEX_FILE=$scratch/index
  git read-tree HEAD && git add --all && git write-tree
)

# Prints the settings that change what a target checks.
settings() {
  local name names=(BANYAN_TEST_DATA RUSTFLAGS EUID)
  case $1 in
    chaos) names+=(MINUTES SEED) ;;
    test-api) names+=(EXAMPLES SEED) ;;
    test-browser) names+=(JOURNEYS) ;;
    test-interop) names+=(PYMRTD_DIR) ;;
    test-osia) names+=(OSIA_DIR EXAMPLES SEED) ;;
    test-upgrade) names+=(OLD_BIN OLDER_BIN) ;;
  esac
  for name in "${names[@]}"; do echo "$name=${!name:-}"; done
}

mkdir -p "$state"
before=$(tree)
for step in "$@"; do
  inputs="$before $(rustc --version) $(settings "$step")"
  if [ "${RESUME:-}" = 1 ] && [ "$inputs" = "$(cat "$state/$step" 2>/dev/null)" ]; then
    echo "== $step has already passed on this tree"
    continue
  fi
  rm -f "$state/$step"
  start=$SECONDS
  "${MAKE:-make}" "$step"
  after=$(tree)
  if [ "$after" != "$before" ]; then
    echo "$gate: the work tree changed during $step:" >&2
    git diff --name-status "$before" "$after" >&2
    exit 1
  fi
  echo "$inputs" >"$state/$step"
  echo "== $step passed in $(( SECONDS - start )) s"
done
echo "$gate: passed in $SECONDS s"
