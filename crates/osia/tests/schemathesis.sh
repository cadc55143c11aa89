#!/usr/bin/env bash
# Runs Schemathesis on the unmodified OSIA files in OSIA_DIR against a temporary cluster, and writes
# REPORT. VERIFIED_DIR holds the responses that the `osia` tests of the node and the ABIS checked.
set -euo pipefail

here=$(dirname "$(realpath "$0")")
verified=$(realpath "${3:?usage: schemathesis.sh BANYAN TOOLS_DIR VERIFIED_DIR REPORT}")
report=$(realpath -m "${4:?}")
files=$(realpath "${OSIA_DIR:?}")
rm -f "$report"
ports=27 abis=1
source "$here/../../http/tests/setup.sh"

centre() {
  "$banyan" --contexts cluster/contexts.toml --as centre@central "$@" --office C06 --document 1
}
centre purpose add tax --example tax --identity-required false
centre org add finance --title Finance --purposes tax
centre org officer add agency@central --org finance --role agency

NO_PROXY='*' "$venv/bin/python" -B "$here/conformance.py" \
  "$files" "$verified" "$here/../../../docs/integrate/osia.md" "$report"
