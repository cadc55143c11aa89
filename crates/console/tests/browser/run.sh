#!/usr/bin/env bash
# Runs browser journeys, after installing Chromium and the npm packages if they are missing.
#
#   run.sh BANYAN TOOLS_DIR [JOURNEY...]   a journey is a file name without .test.mjs; default: all
set -euo pipefail

here=$(dirname "$(realpath "$0")")
source "$here/../../../xtask/scripts/apt.sh"
BANYAN=$(realpath "${1:?usage: run.sh BANYAN TOOLS_DIR [JOURNEY...]}")
tools=$(realpath -m "$2")
home=$tools/browser
shift 2

find_chromium() { type -P "${CHROMIUM:-chromium}" || type -P google-chrome; }
find_chromium >/dev/null || apt_install chromium || true
if ! CHROMIUM=$(find_chromium); then
  echo "The browser tests need Chromium: install it, or set CHROMIUM to its path." >&2
  exit 1
fi

# This also provides Node.js if the system's is missing or too old.
"$here/../../../oidc/tests/tools.sh" "$tools"
export BANYAN_TOOLS=$tools
export BANYAN CHROMIUM PATH="$tools/oidc/node/bin:$PATH" NODE_PATH="$home/node_modules"

if ! cmp -s "$here/package-lock.json" "$home/installed"; then
  if [ "${INSTALL:-1}" = 0 ]; then
    echo "The browser tests need playwright-core, axe-core and jose, but INSTALL=0 forbids installing." >&2
    exit 1
  fi
  echo "Installing playwright-core, axe-core and jose into $home (INSTALL=0 forbids this)."
  mkdir -p "$home"
  cp "$here"/package{,-lock}.json "$home"
  (cd "$home" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error)
  cp "$here/package-lock.json" "$home/installed"
fi

files=()
for journey; do files+=("$here/$journey.test.mjs"); done
(($#)) || files=("$here"/*.test.mjs)
exec node --test --test-concurrency=1 --test-reporter=spec "${files[@]}"
