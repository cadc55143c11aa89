# The last part of generate.sh: an encrypted cluster whose province has a waiting outbox item, with
# each kind of document and a backup. The tests set their clock to the time of recording.
# shellcheck shell=bash

mkdir "${out:?}/cut-off"
out=$out/cut-off
rm -r cluster repo
cat - >"$out/topology.toml" <<'END'
cluster = { name = "banyan-fixture", survival_goal = "none" }
timing = { heartbeat_ms = 100, election_min_ms = 700, election_max_ms = 1400 }
ports = { peer = 9400, client = 9500, http = 9600, health = 9700, add_node_id = true }
sites = [
  { name = "central", title = "Centre", role = "central", province = "40", address = "127.0.11.1" },
  { name = "ha-noi", title = "Hà Nội", role = "province", province = "01", address = "127.0.11.2" },
]
nodes = [
  { id = 1, name = "central-1", site = "central", role = "voter" },
  { id = 2, name = "ha-noi-1", site = "ha-noi", role = "learner" },
]
END
up --topology "$out/topology.toml"
export transcript=/dev/null
registry 1
families 1
registrar "card apply 040082910023 --ground lost"
mkdir documents
for document in pin-notice:040055910021 birth-extract:040082910023 death-extract:040070910003 \
  marriage-extract:040180910004 marital-status:040156910022 residence:040055910021 \
  card-receipt:040082910023; do
  record "banyan --as registrar@central document issue ${document/:/ }" \
    "--out documents/${document%:*}.pdf --json"
done
banyan --as registrar@central document keys >documents/keys.json
record "banyan key rotate --json"
record "banyan backup create --to $PWD/repo --json"

transcript=$out/reads.jsonl
for document in documents/*.pdf; do
  record "banyan --as registrar@central document verify $document --json"
  record "banyan document verify $document --keys documents/keys.json --json"
done
lookup "person scan --unit 40"
lookup "residence get 040055910021"
family_reads 1

transcript=/dev/null
record "banyan digest --json"
kill -9 "$(node_process)"
status=10 record "banyan --as registrar@ha-noi birth register --name 'Mạc Thị Ý' --sex female" \
  "--birth-date 2026-11-03 --birth-registration-place 00004 --office HT.01 --certificate KS-9" \
  "--queue --slip documents/intake-slip.pdf --json"
transcript=$out/outbox.jsonl
record "banyan --as registrar@ha-noi outbox list --json"
down
jq -n '{time: now | ceil}' >"$out/stored.json"
pack files --exclude=contexts.toml documents repo cluster/{pki,backup.key}
for name in central-1 ha-noi-1; do
  pack "$name" "cluster/nodes/$name"/{data,master.key}
done
