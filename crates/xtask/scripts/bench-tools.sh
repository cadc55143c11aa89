#!/usr/bin/env bash
# Installs etcd and PostgreSQL for the benchmarks. A non-empty WITHOUT_ETCD skips etcd.
set -euo pipefail
source "$(dirname "$0")/apt.sh"

missing=()
[ -n "${WITHOUT_ETCD:-}" ] || command -v etcd >/dev/null || missing+=(etcd-server)
[ -x /usr/lib/postgresql/15/bin/postgres ] || missing+=(postgresql-15)
[ -x /usr/bin/time ] || missing+=(time)
# Only the binaries are needed. RUNLEVEL=1 tells the packages not to start their services.
RUNLEVEL=1 DISTRIBUTION="Debian 12" apt_install "${missing[@]}"
