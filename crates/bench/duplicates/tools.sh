#!/usr/bin/env bash
# Installs Splink and the FEBRL data sets in a virtual environment. INSTALL=0 forbids installing.
set -euo pipefail
here=$(dirname "$0")
venv=${1:?usage: tools.sh DIR}
source "$here/../../xtask/scripts/apt.sh"

if cmp -s "$here/requirements.txt" "$venv/requirements.txt"; then exit 0; fi
if [ "${INSTALL:-}" = 0 ]; then
  echo "The benchmark needs the packages in $here/requirements.txt, but INSTALL=0 is set." >&2
  exit 1
fi
python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
python3 -m venv "$venv"
"$venv/bin/pip" install --quiet --disable-pip-version-check -r "$here/requirements.txt"
cp "$here/requirements.txt" "$venv"
