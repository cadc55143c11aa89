# shellcheck shell=bash
# Sourced with the arguments BANYAN and TOOLS_DIR. Installs Schemathesis in $venv, and starts a
# temporary cluster of 50 persons in $work. $ports gives the first two digits of its ports, and
# a non-empty $abis adds banyan-abis.

banyan=$(realpath "${1:?usage: schemathesis.sh BANYAN TOOLS_DIR}")
version=4.32.5
venv=$(realpath -m "${2:?}")/schemathesis-$version
source "$here/../../xtask/scripts/apt.sh"

if [ ! -x "$venv/bin/schemathesis" ]; then
  if [ "${INSTALL:-}" = 0 ]; then
    echo "The API tests need schemathesis==$version from PyPI, but INSTALL=0 is set." >&2
    exit 1
  fi
  python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
  python3 -m venv "$venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check --no-compile "schemathesis==$version"
fi

work=$(mktemp -d)
trap '"$banyan" cluster down --dir "$work/cluster" >/dev/null; rm -rf "$work"' EXIT
cd "$work"
# Other ports than the demo's, so that both can run.
sed -E "s/ = 7([4-7]00)\$/ = $ports\\1/" "$here/../../cli/tests/it/live.toml" >topology.toml
"$banyan" cluster up --topology topology.toml --dir cluster ${abis:+--abis}
"$banyan" synth --citizens 50 --out persons.csv
"$banyan" --contexts cluster/contexts.toml --as centre@central import persons.csv
