#!/usr/bin/env bash
# Writes the fixture of a release with that release's binaries. Needs jq, curl and GNU tar.
# Usage: generate.sh BINARY_DIRECTORY NEW_FIXTURE_DIRECTORY
set -euo pipefail
PATH=$(realpath "${1:?binary directory}"):$PATH
mkdir "${2:?new fixture directory}"
out=$(realpath "$2")
source "$(dirname "$0")/commands.sh"
work=$(mktemp -d)
cd "$work"
trap 'banyan cluster down --dir cluster >/dev/null; rm -rf "$work"' EXIT
export BANYAN_CONTEXTS=$work/cluster/contexts.toml
unset BANYAN_AS
node=cluster/nodes/central-1

# Runs a shell line that must exit with $status (default 0) and appends it to $transcript.
# Leaves its output in $answer.
record() {
  local code=0
  answer=$(sh -c "$*" </dev/null) || code=$?
  [ "$code" = "${status:-0}" ] || { echo "exit $code: $*: $answer" >&2; exit 1; }
  jq -cs --arg command "$*" --argjson exit "$code" '{$command, $exit, output: .}' \
    <<<"${answer//"$work"/.}" >>"$transcript"
}
node_status() { banyan cluster status --json | jq ".nodes[0].$1 // 0"; }

cat >"$out/topology.toml" <<'END'
cluster = { name = "banyan-fixture", survival_goal = "none" }
timing = { heartbeat_ms = 100, election_min_ms = 700, election_max_ms = 1400 }
ports = { peer = 9400, client = 9500, http = 9600, health = 9700, add_node_id = true }
nodes = [{ id = 1, name = "central-1", site = "central", role = "voter" }]

[[sites]]
name = "central"
title = "Nghệ An"
role = "central"
province = "40"
address = "127.0.11.1"
END
banyan cluster prepare --topology "$out/topology.toml" --dir cluster >/dev/null
printf '[snapshots]\nafter_entries = 100\nkeep_entries = 100\n' >>$node/node.toml
banyan cluster up --dir cluster --json >/dev/null

transcript=/dev/null
writes 1
record "banyan synth --citizens 6 --seed 1 | banyan --as centre@central import - --json"
# Pad the log with digest marks until the node has taken a checkpoint and purged. This also yields
# the digest at the checkpoint's position.
while [ "$(node_status purged_index)" = 0 ]; do banyan digest --json >>digests; done
checkpoint=$(node_status snapshot_index)
writes 2
record "banyan synth --citizens 4 --seed 2 | banyan --as centre@central import - --pin-later --json"
banyan digest --json >>digests

transcript=$out/reads.jsonl
reads
operator=cluster/pki/clients/operator@central
accesses=$(curl -fsS --noproxy '*' --cacert cluster/pki/server-ca.pem --cert $operator.pem \
  --key $operator.key https://127.0.11.1:9601/metrics | sed -n 's/^banyan_access_records_total //p')
jq -s --argjson at "$checkpoint" --argjson access_records "$accesses" '
  map({position} + (.nodes[0] | {digest, entries}))
  | {checkpoint: map(select(.position == $at))[0], tail: last, $access_records}
' digests >"$out/stored.json"

# The state store has no write-ahead log, so SIGKILL leaves round 2 in the Raft log only.
kill -9 "$(jq '.nodes["central-1"].pid' cluster/cluster.json)"
sleep 1
tar -C $node --sort=name --owner=0 --group=0 --numeric-owner --mtime=2020-01-01 \
  --exclude='LOG*' --exclude=lock -c data | gzip -9n >"$out/data.tar.gz"

banyan cluster up --dir cluster --json >/dev/null
transcript=$out/shapes.jsonl
writes 3
other_commands
