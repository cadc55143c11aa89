#!/usr/bin/env bash
# Provides oidc-provider, openid-client and Authlib, and Node.js if the system's is missing or too old.
#
#   tools.sh DIR                  fetch what is missing; with INSTALL=0, name it and fail
#   tools.sh DIR CONSOLE_ORIGIN   run provider.mjs
set -euo pipefail

here=$(dirname "$(realpath "$0")")
home=$(realpath -m "${1:?usage: tools.sh DIR [CONSOLE_ORIGIN]}")/oidc
export PATH="$home/node/bin:$PATH"

if (($# > 1)); then
  # Node.js looks for packages next to the script.
  ln -sf "$here/provider.mjs" "$home"
  exec node --preserve-symlinks-main "$home/provider.mjs" "$2"
fi

fail() {
  echo "The sign-in tests need Node.js 26 or later and packages from npm and PyPI, but $1." >&2
  exit 1
}
has_node() {
  command -v npm >/dev/null && node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'
}

versions=$(cat "$here"/{package-lock.json,requirements.txt} | cksum)
if has_node && [ "$versions" = "$(cat "$home/installed" 2>/dev/null)" ]; then exit 0; fi
[ "${INSTALL:-1}" != 0 ] || fail "INSTALL=0 forbids installing"
echo "Installing oidc-provider, openid-client and Authlib into $home (INSTALL=0 forbids this)."
mkdir -p "$home"
if ! has_node; then
  installer=$(type -P micromamba || type -P mamba || type -P conda) ||
    fail "none of micromamba, mamba and conda is available to install Node.js"
  rm -rf "$home/node"
  "$installer" create --yes --quiet --prefix "$home/node" --override-channels \
    --channel conda-forge 'nodejs=26' || fail "installing Node.js failed"
fi
cp "$here"/package{,-lock}.json "$home"
(cd "$home" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error) || fail "npm failed"
source "$here/../../xtask/scripts/apt.sh"
python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
python3 -m venv "$home/venv"
"$home/venv/bin/pip" install --quiet --disable-pip-version-check -r "$here/requirements.txt" ||
  fail "pip failed"
echo "$versions" >"$home/installed"
