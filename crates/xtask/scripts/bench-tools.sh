#!/usr/bin/env bash
# Installs etcd and PostgreSQL for the benchmarks. PostgreSQL 18 comes from conda-forge, into
# DIR/postgresql; if that fails, the distribution's version is used. The benchmarks read DIR from
# BANYAN_TOOLS. A non-empty WITHOUT_ETCD skips etcd, and INSTALL=0 forbids installing.
set -euo pipefail
source "$(dirname "$0")/apt.sh"

prefix=$(realpath -m "${1:?usage: bench-tools.sh DIR}/postgresql")

install_postgresql_18() {
  local installer
  [ "${INSTALL:-1}" != 0 ] || return 1
  installer=$(type -P micromamba || type -P mamba || type -P conda) || return 1
  echo "Installing PostgreSQL 18 from conda-forge into $prefix (INSTALL=0 forbids this)."
  rm -rf "$prefix" # An interrupted installation may have left files behind.
  "$installer" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
    'postgresql=18' || { rm -rf "$prefix"; return 1; }
}

missing=()
[ -n "${WITHOUT_ETCD:-}" ] || command -v etcd >/dev/null || missing+=(etcd-server)
if [ ! -x "$prefix/bin/postgres" ] && ! install_postgresql_18; then
  echo "PostgreSQL 18 could not be installed from conda-forge; using the distribution's version."
  compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || missing+=(postgresql)
fi
[ -x /usr/bin/time ] || missing+=(time)
# Only the binaries are needed. RUNLEVEL=1 tells the packages not to start their services.
RUNLEVEL=1 apt_install "${missing[@]}"
