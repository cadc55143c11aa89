#!/usr/bin/env bash
# Installs etcd 3.5 or later and PostgreSQL for the benchmarks, which read DIR from BANYAN_TOOLS.
# PostgreSQL 18 comes from conda-forge, into DIR/postgresql; if that fails, the distribution's
# version is used. etcd ends up as DIR/etcd/bin/etcd. A non-empty WITHOUT_ETCD skips etcd, and
# INSTALL=0 forbids installing.
set -euo pipefail
source "$(dirname "$0")/apt.sh"

tools=$(realpath -m "${1:?usage: bench-tools.sh DIR}")
etcd=$tools/etcd/bin/etcd

# Usage: from_conda_forge NAME VERSIONS
from_conda_forge() {
  local installer prefix=$tools/$1
  [ "${INSTALL:-1}" != 0 ] || return 1
  installer=$(type -P micromamba || type -P mamba || type -P conda) || return 1
  echo "Installing $1$2 from conda-forge into $prefix (INSTALL=0 forbids this)."
  rm -rf "$prefix" # An interrupted installation may have left files behind.
  "$installer" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
    "$1$2" || { rm -rf "$prefix"; return 1; }
}

is_recent_etcd() {
  local version
  version=$("$1" --version 2>/dev/null | sed -n 's/^etcd Version: //p') || return 1
  printf '%s\n' 3.5 "$version" | sort --version-sort --check=quiet
}

etcd_from_path() {
  local found
  found=$(type -P etcd) && is_recent_etcd "$found" || return 1
  mkdir -p "${etcd%/*}" && ln -sf "$found" "$etcd"
}

# The program also runs on Debian 12, whose own is 3.4. The system's package lists are not changed.
etcd_from_debian_13() (
  keyring=/usr/share/keyrings/debian-archive-keyring.gpg
  [ "${INSTALL:-1}" != 0 ] && [ -f "$keyring" ] || exit 1
  echo "Unpacking Debian 13's etcd-server into $tools/etcd (INSTALL=0 forbids this)."
  work=$(mktemp -d) && cd "$work" || exit 1
  trap 'rm -rf "$work"' EXIT
  chmod 755 . && mkdir -p lists/partial
  echo "deb [signed-by=$keyring] http://deb.debian.org/debian trixie main" >sources.list
  apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=-
    -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work")
  "${apt[@]}" update && "${apt[@]}" download etcd-server && dpkg-deb --extract etcd-server_*.deb . &&
    install -D usr/bin/etcd "$etcd"
)

if [ -z "${WITHOUT_ETCD:-}" ] && ! is_recent_etcd "$etcd"; then
  from_conda_forge etcd '>=3.5' || etcd_from_path || etcd_from_debian_13 || true
  if ! is_recent_etcd "$etcd"; then
    echo "make: the benchmarks need etcd 3.5 or later, and none could be installed." >&2
    echo "    Put one on PATH or at $etcd; see https://github.com/etcd-io/etcd/releases" >&2
    exit 1
  fi
fi

missing=()
if [ ! -x "$tools/postgresql/bin/postgres" ] && ! from_conda_forge postgresql =18; then
  echo "PostgreSQL 18 could not be installed from conda-forge; using the distribution's version."
  compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || missing+=(postgresql)
fi
[ -x /usr/bin/time ] || missing+=(time)
# Only the binaries are needed. RUNLEVEL=1 tells the packages not to start their services.
RUNLEVEL=1 apt_install "${missing[@]}"
