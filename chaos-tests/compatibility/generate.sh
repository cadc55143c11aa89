#!/usr/bin/env bash
# Writes the fixture of a release with that release's binaries. Takes about four minutes, and needs
# jq, curl, GNU tar, perl and a C compiler.
# Usage: generate.sh BINARY_DIRECTORY NEW_FIXTURE_DIRECTORY
set -euo pipefail
PATH=$(realpath "${1:?binary directory}"):$PATH
mkdir "${2:?new fixture directory}"
out=$(realpath "$2")
here=$(realpath "$(dirname "$0")")
source "$here/commands.sh"
work=$(mktemp -d)
cd "$work"
trap 'banyan cluster down --dir cluster >/dev/null; rm -rf "$work"' EXIT
export BANYAN_CONTEXTS=cluster/contexts.toml
unset BANYAN_AS
node=cluster/nodes/central-1

# Runs a shell line that must exit with $status (default 0) and appends it to $transcript.
# Leaves its output in $answer.
record() {
  local code=0
  answer=$(timeout 60 sh -c "$*" </dev/null) || code=$?
  [ "$code" = "${status:-0}" ] || { echo "exit $code: $*: $answer" >&2; exit 1; }
  jq -cs --arg command "$*" --argjson exit "$code" '{$command, $exit, output: .}' \
    <<<"${answer//"$work"/.}" >>"$transcript"
}
await() {
  local deadline=$((SECONDS + 300))
  until "$@"; do
    [ $SECONDS -lt $deadline ] || { echo "timed out: $*" >&2; exit 1; }
    sleep 1
  done
}
up() { banyan cluster up --dir cluster "$@" >/dev/null; }
down() { banyan cluster down --dir cluster >/dev/null; }
now() { date -u +%FT%T.%3NZ; }
node_status() { banyan cluster status --json | jq ".nodes[0].$1 // 0"; }
node_process() { jq '.nodes["central-1"].pid' cluster/cluster.json; }
metric() { sh api operator@central GET /metrics | awk -v name="$1" '$1 == name { print $2 }'; }
journal_records() { metric banyan_journal_records; }
access_check() { banyan --as auditor@central access verify --json | jq ".$1"; }
is_anchored() { [ "$(access_check records)" = "$(accesses)" ] && [ "$(access_check unanchored)" = 0 ]; }
is_pruned() { [ "$(journal_records)" = 0 ]; }
is_archived() { [[ $(banyan backup list --from repo --json | jq -r .archived_until) > $1 ]]; }
# The metric counts from the node's start.
accesses() { echo $((${pruned:-0} + $(metric banyan_access_records_total))); }
pack() {
  tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=2020-01-01 \
    --exclude='LOG*' --exclude=lock --exclude=reserve -c "${@:2}" | gzip -9n >"$out/$1.tar.gz"
}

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
# Images need a second site, and a site needs a node. Only central-1 sees this part of the topology.
# The other node never runs, and is removed from the membership at once.
cat >"$out/second-site.toml" <<'END'
[[sites]]
name = "recovery"
title = "Hà Nội"
role = "recovery"
province = "01"
address = "127.0.11.2"

[[nodes]]
id = 2
name = "recovery-1"
site = "recovery"
role = "learner"
client_port = 9502
http_port = 9602
health_port = 9702
peer_port = 9402
END
echo https://127.0.11.1:9601 >url
cat >api <<'END'
# Usage: sh api PRINCIPAL METHOD PATH [CURL_OPTION...]. The file `url` names the node.
read -r url <url
identity=cluster/pki/clients/$1 method=$2 path=$3
shift 3
exec curl -sS --fail-with-body --noproxy '*' --cacert cluster/pki/server-ca.pem \
  --cert "$identity.pem" --key "$identity.key" -H 'Content-Type: application/json' \
  -X "$method" "$url$path" "$@"
END
banyan cluster prepare --topology "$out/topology.toml" --dir cluster --no-encryption >/dev/null
cat cluster/topology.toml "$out/second-site.toml" >$node/topology.toml
for key in cluster/webhooks.key $node/images.key; do
  (umask 077; od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$key")
done
mkdir -p cluster/images/{central,recovery}
sed -i 's|../../topology.toml|topology.toml|; s|^\[backup\]$|&\nurl = "../../../repo"\nevery = "0s"|' $node/node.toml
cat >>$node/node.toml <<'END'
[images]
key_file = "images.key"
sites.central.dir = "../../images/central"
sites.recovery.dir = "../../images/recovery"
[webhooks]
allow = ["http://127.0.11.1:9800/"]
key_file = "../../webhooks.key"
[snapshots]
after_entries = 700
keep_entries = 100
[access_log]
archive_after = "1s"
END
up --abis
banyan member remove recovery-1 >/dev/null

# Round 1. Its access records leave the journal and are archived in the object store.
transcript=/dev/null
writes 1
record "banyan synth --citizens 6 --seed 1 | banyan --as centre@central import - --json"
record "banyan backup create --json"
backup=$(jq -r .id <<<"$answer")
await is_anchored
await is_pruned
pruned=$(accesses)
down
sed -i 's/^archive_after = .*/archive_after = "90 days"/' $node/node.toml
up

# Pad the log with digest marks until the node has taken a checkpoint and purged. This also yields
# the digest at the checkpoint's position.
while [ "$(node_status purged_index)" = 0 ]; do banyan digest --json >>digests; done
checkpoint=$(node_status snapshot_index)
kill -STOP "$(node_process)"
cp -a $node/data/state state-at-checkpoint
kill -CONT "$(node_process)"

# Round 2, with a point in time to restore to.
registry 2
cards 2
point=$(now)
transcript=$out/point.jsonl
point_reads
transcript=/dev/null
agencies 2
drafts 2
families 2
additions 2
mistakes 2
record "banyan synth --citizens 4 --seed 2 | banyan --as centre@central import - --pin-later --json"
record "banyan --as centre@central card get 040150910011 --json"
cp -r "packages1/$(jq '.cards[0].serial' <<<"$answer")" package
for images in face[12] thumbs[12]; do (cd "$images" && sha256sum ./* >"../$images.sha256"); done
until=$(now)

transcript=$out/reads.jsonl
reads
await is_anchored
log_reads "$until"
# Not formatted with jq, which would round the largest integers.
sh api centre@central GET /api/v1/openapi.json >"$out/openapi.json"

# Issues a confirmation on a copy of the registry whose clock shows the day $1, and keeps the CA
# that vouches for it.
confirmation() (
  perl -e 'print pack "q3", ($ARGV[0] - time) * 1e9' "$(date -d "$1" +%s)" >clock
  export LD_PRELOAD=$work/clock.so BANYAN_CHAOS_CLOCK=$work/clock
  mkdir "$1" && cd "$1"
  sed 's/127.0.11/127.0.12/; s/9700/9710/' "$out/topology.toml" >topology.toml
  sed s/127.0.11/127.0.12/ ../url >url
  banyan cluster prepare --topology topology.toml --dir cluster >/dev/null
  cp -a ../data-copy $node/data
  trap down EXIT
  up
  sh ../api centre@central POST /api/v1/confirmations/issue \
    --data '{"pin": "040150910011", "consistency": {"linearizable": {}}}' | jq -c '{code}' >"../$1.json"
  cat cluster/pki/peer-ca.pem >>../confirmations-ca.pem
)
cc -shared -fPIC -o clock.so "$here/../src/process/clock.c"
kill -STOP "$(node_process)"
cp -a $node/data data-copy
kill -CONT "$(node_process)"
confirmation 2026-01-01
confirmation 2099-01-01
cat confirmations-ca.pem >>cluster/pki/nodes/central-1/peer-ca.pem
verify() { record "sh api registrar@central POST /api/v1/confirmations/verify --data @$1.json"; }
is_trusted() { transcript=/dev/null verify 2099-01-01 && [ "$(jq -r .validity <<<"$answer")" = valid ]; }
await is_trusted
verify 2026-01-01
[ "$(jq -r .validity <<<"$answer")" = expired ]
verify 2099-01-01

# The matcher's own answers, because a registry would refill a matcher that had lost its data.
matcher() {
  local tls=cluster/pki/nodes/central-1
  curl -fsS --noproxy '*' --cacert $tls/server-ca.pem --cert $tls/peer.pem --key $tls/peer.key \
    "https://$(sed -n 's/^listen = "\(.*\)"/\1/p' cluster/abis/abis.toml)$1?transactionId=1" "${@:2}"
}
for probe in probes/[12]/right-thumb.png; do
  base64 -w0 "$probe" |
    jq -R '{filter: {}, biometricData: [{biometricType: "FINGER", biometricSubType: "RIGHT_THUMB", image: .}]}' |
    matcher /v1/identify/ALL --json @- | jq --arg probe "$probe" '{$probe, candidates: .}'
done | jq -s --argjson status "$(matcher /status)" --argjson gallery "$(matcher /v1/galleries/ALL)" \
  '{algorithm: $status.fingerprint_algorithm, $gallery, searches: .}' >"$out/matcher.json"

# The journal keeps records for only a minute, and must hold one of each kind of read.
transcript=/dev/null
pin=040150910011
for line in "person "{get,history}" $pin" "person get $pin 040150920011" "residence get $pin" \
  "person find --name Nguyệt" "person scan --unit 16681"; do
  lookup "$line"
done
await is_anchored
banyan digest --json >>digests
await is_archived "$(now)"
jq -s --argjson at "$checkpoint" --argjson access_records "$(accesses)" \
  --argjson in_journal "$(journal_records)" --arg restore_point "$point" '
  map({position} + (.nodes[0] | {digest, entries}))
  | {checkpoint: map(select(.position == $at))[0], tail: last, $access_records,
     access_records_pruned: ($access_records - $in_journal), $restore_point}
  | if .checkpoint then . else error("no digest at the checkpoint") end
' digests >"$out/stored.json"

# The state store has no write-ahead log. Going back to its files at the checkpoint leaves round 2
# in the Raft log only, as a crash before the next flush would.
kill -9 "$(node_process)"
down
rm -r $node/data/state
mv state-at-checkpoint $node/data/state
pack data -C $node data
pack backup repo
pack files api probes package signers1/csca.pem ./*.sha256 20??-01-01.json confirmations-ca.pem \
  cluster/{images,backup.key,webhooks.key,abis/data,abis/abis.key} $node/images.key

mv $node/data data
transcript=$out/backup.jsonl
record "banyan backup list --from repo --json"
record "banyan backup verify --from repo --json"
for end in "--backup $backup" "--until $point" ""; do
  record "banyan backup restore --from repo $end --dry-run --json"
done
rm -rf $node/data
mv data $node/data

up
transcript=$out/shapes.jsonl
writes 3
other_commands

source "$here/cut_off.sh"
