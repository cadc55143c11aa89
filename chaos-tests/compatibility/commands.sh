# The commands that generate.sh records. All persons are invented. No recorded answer may depend on
# the day on which the test runs.

paper="--office CA.40 --document QD-7"
registrar() { record "banyan --as registrar@central $* $paper --json"; }
centre() { record "banyan --as centre@central $* $paper --json"; }
reviewer() { record "banyan --as reviewer@central $* $paper --json"; }
query() {
  record "banyan --as ${role:-centre}@central $* --consistency linearizable --json"
}
lookup() { query "$* --purpose fixture"; }
agency() { record "banyan --as agency@central $* --json"; }
# PRINCIPAL METHOD PATH BODY, and further options of curl.
http() { record "sh api $1@central $2 '$3' --data '$4'" "${@:5}"; }
osia() { http "$1" "$2" "/osia/$3?transactionId=t$n" "${@:4}"; }

# Every command. Each round (1 to 3) has its own persons, units, cards and purposes.
writes() {
  registry "$1"
  cards "$1"
  agencies "$1"
  drafts "$1"
  families "$1"
  additions "$1"
  mistakes "$1"
}

# Civil status, residence and units.
registry() {
  local n=$1
  local minh=0402129${n}0001 tam=0400759${n}0002 phuc=0400709${n}0003 hoa=0401809${n}0004
  local khanh=0400889${n}0005 lan=0401609${n}0006 lan2=0401609${n}0007 son=0400719${n}0008
  local duc=0400859${n}0009
  local columns=form_number,pin,cmnd,family_name,middle_name,given_name,birth_date,sex
  columns+=,nationalities,office,birth_registration_province
  record "echo $columns >forms$n.csv"
  # Form 9 is spelt with the Icelandic eth (U+00D0) instead of the Vietnamese Đ (U+0110).
  record "printf '$n-%s,VN,CA.40,40\n' >>forms$n.csv" \
    "1,$minh,,Lô,Văn,Minh,2012-06-0$n,male" \
    "2,$tam,18000000$n,Lô,Văn,Tâm,1975-03-0$n,male" \
    "3,$phuc,,Vi,Văn,Phúc,1970-08-0$n,male" \
    "4,$hoa,,Vi,Thị,Hoa,1980-11-0$n,female" \
    "5,$khanh,,Hà,Văn,Khánh,1988-04-0$n,male" \
    "6,$lan,,Lương,Thị,Lan,1960-01-0$n,female" \
    "7,$lan2,,Lương,Thị,Lan,1960-01-0$n,female" \
    "8,$son,,Ngân,Văn,Sơn,1971-03-0$n,male" \
    "9,$duc,,Ðinh,Văn,Ðức,1985-06-0$n,male" \
    "10,,,Quang,Thị,Xuân,1950-02-0$n,female" \
    "11,,,Quang,Văn,Đông,195$n,male"
  record "banyan --as centre@central import forms$n.csv --pin-later --json"
  lookup "person find --name 'Quang Thị Xuân' --birth-date 1950-02-0$n"
  registrar "pin allot R$(jq '.persons[0].person_id' <<<"$answer")"
  centre "pin campaign"

  registrar "marriage register $khanh $hoa --date 2010-02-03 --issued 2010-02-03 --place 16681"
  registrar "marriage end $khanh $hoa --date 2012-05-06"
  registrar "parentage register $minh $tam --date 2018-03-05"
  status=3 registrar "parentage register $minh $phuc --date 2018-03-05"
  registrar "parentage end $minh $tam --date 2019-04-02"
  registrar "guardianship register $minh $phuc --date 2019-05-06"
  registrar "guardianship end $minh $phuc --date 2022-07-01 --extract"
  registrar "adoption register $minh $hoa --date 2022-07-04 --parents-consent --child-consents"
  registrar "adoption end $minh $hoa --date 2023-02-03"
  registrar "marriage register $tam $hoa --date 2023-03-04 --issued 2023-03-04"
  record "banyan --as registrar@central birth register --name 'Lô Thị An' --sex female" \
    "--birth-date 2024-11-0$n --birth-registration-place 16681 --native-place 16681" \
    "--ethnicity 01 --father 'Lô Văn Tâm' --father-pin $tam --mother 'Vi Thị Hoa'" \
    "--mother-pin $hoa --office HT.40 --certificate KS-$n --issued 2024-11-09 --json"

  registrar "household register $tam --member $hoa:spouse --place '16681:Số $n' --date 2024-01-02"
  registrar "household head $hoa --member $tam:spouse"
  registrar "household join $phuc $hoa --relation sibling --consented"
  registrar "residence end $tam --how settled-abroad"
  local months="--place 16663 --from 2026-01-05 --until 2026-06-30"
  registrar "stay register $khanh $months"
  registrar "stay end $khanh"
  registrar "absence declare $khanh --case duty $months"
  registrar "absence end $khanh"
  registrar "stay register $hoa $months"
  registrar "absence declare $hoa --case duty $months"
  local visit="--place 16663 --arrived '2026-07-01 21:30' --until 2026-07-03 --reason visit"
  registrar "stay notify $khanh $visit"
  registrar "stay amend $khanh $(jq .stay <<<"$answer") --until 2026-07-05 --reason extended"
  registrar "stay notify $minh $visit"
  registrar "stay withdraw $minh $(jq .stay <<<"$answer") --reason mistake"

  registrar "person correct $phuc --expected-version 4 --name 'Vi Văn Lộc' --since 2024-01-02" \
    "--reason request"
  registrar "death register $phuc --kind missing --date 2025-03-04"
  centre "death annul $phuc --expected-version 6 --reason returned --by-court"
  registrar "death register $phuc --date 2026-03-04 --place 16681"
  centre "person correct $son --expected-version 1 --birth-date 1979-03-0$n --reason misread"
  status=7 centre "pin reestablish $son --expected-version 2 --reason corrected"
  reviewer "pin reestablish $son --expected-version 2 --reason corrected"
  centre "person correct $khanh --expected-version 7 --birth-date 1987-04-0$n --reason misread" \
    "--religion 01 --blood-group AB --other-name Tí --birth-place FR:Paris" \
    "--current-residence 16663 --mobile 090000000$n --email khanh$n@example.org"

  registrar "duplicate report $lan $lan2 --reason similar"
  centre "duplicate merge $lan $lan2 --expected-version 2 --other-version 2 --reason same"
  reviewer "duplicate part $lan $lan2 --reason cousins"
  registrar "duplicate report $lan $lan2 --reason similar"
  centre "duplicate dismiss $lan $lan2 --reason cousins"
  registrar "duplicate report $lan $lan2 --reason similar"
  # Round 1 leaves a closed record; the others leave an open report.
  if [ "$n" = 1 ]; then
    centre "duplicate merge $lan $lan2 --expected-version 7 --other-version 7 --reason same"
  fi
  centre "officer name $duc --principal clerk$n@central --expected-version 1 --reason appointed"
  centre "officer end $duc --expected-version 2 --reason transferred"
  centre "officer name $duc --principal chief$n@central --expected-version 3 --reason appointed"

  local since="--since 2025-0$n-11" countries=(- FR DE JP)
  centre "unit rename 16681 'Phường Số $n' $since"
  centre "unit split 32044 --new 3299$n --name 'Xã Mới $n' $since"
  centre "unit move 3299$n --to 964 --since 2025-0$n-12"
  centre "unit merge 3299$n 32002 --into 32002 --since 2025-0$n-13"
  record "printf '%s\n' reform,unit,name,above,heir_of,part_of" \
    "'96,3298$n,Xã Thêm $n,964,,32002' >reform.csv"
  centre "unit reform reform.csv --since 2025-0$n-14"
  centre "unit country ${countries[n]}=15$n"
}

# Every step of a card, with the matcher's checks. The holders are so old that their cards never
# expire, except the one that is lost. Most fingers are missing, to keep the images small.
cards() {
  local n=$1
  local holder=0401509${n}0011 loser=0400889${n}0012 third=0400529${n}0013
  record "head -1 forms$n.csv >holders$n.csv"
  record "printf '$n-%s,VN,CA.40,40\n' >>holders$n.csv" \
    "21,$holder,,Lữ,Thị,Nguyệt,1950-05-0$n,female" \
    "22,$loser,,Lữ,Văn,Quý,1988-07-0$n,male" \
    "23,$third,,Cao,Văn,Ổn,1952-09-0$n,male"
  record "banyan --as centre@central import holders$n.csv --json"
  registrar "household register $holder --member $loser:child --place '16681:Số 1$n'" \
    "--date 2024-01-02"
  registrar "household register $third --place '16681:Số 9$n' --date 2024-01-02"
  centre "card holidays 202$n 202$n-09-02,202$n-04-30"
  centre "card target 40=${n}0"

  record "mkdir -p thumbs$n face$n probes/$n"
  record "banyan card sample-images scans$n --subject $n --json"
  record "mv scans$n/*thumb* thumbs$n && cp scans$n/portrait.jpg thumbs$n"
  record "mv scans$n/portrait.jpg face$n"
  record "banyan card sample-images again$n --subject $n --impression 2 --json"
  record "mv again$n/*-thumb.png probes/$n"
  record "banyan card new-signer signer --dir signers$n --json"
  local fingers=({left,right}-{index,middle,ring,little}=absent)
  local thumbs="--images thumbs$n --features 'Sẹo chấm' ${fingers[*]/#/--missing }"
  local face="--images face$n --missing all=unreadable"

  registrar "card apply $holder"
  registrar "card capture $holder $face"
  # Screening adds a version to the file, so it must not race with the next step.
  await_review "$holder"
  registrar "card return $holder --reason smudged"
  registrar "card capture $holder $thumbs"
  review clear "$holder"
  approve_and_produce "$holder"
  centre "card spoil $holder --serial $serial --reason misprint"
  produce "$holder"
  registrar "card deliver $holder --serial $serial --fingers probes/$n"
  registrar "card hold $holder --reason custody"
  registrar "card release $holder"

  registrar "card apply $loser"
  registrar "card capture $loser $face"
  review clear "$loser"
  approve_and_produce "$loser"
  status=3 registrar "card deliver $loser --serial $serial --no-fingers --reason worn"
  review clear "$loser"
  registrar "card deliver $loser --serial $serial"
  registrar "card report-lost $loser"
  registrar "card apply $loser --ground lost"
  registrar "card withdraw $loser"
  registrar "card apply $loser --ground lost"
  centre "card reject $loser --reason incomplete"
  registrar "card apply $loser --ground lost"
  registrar "card capture $loser $face"
  review confirm "$loser"

  centre "biometric suspend"
  registrar "card apply $third"
  registrar "card capture $third $face"
  approve_and_produce "$third"
  registrar "card deliver $third --serial $serial"
  centre "card revoke $third --reason error"
  centre "biometric require"
  # This file stays in review.
  registrar "card apply $third --ground after-revocation"
  registrar "card capture $third $face"
  await_review "$third"
}

await_review() {
  local get="banyan --as centre@central card get $1 --consistency linearizable --json"
  record "until $get | grep -q '\"review\"'; do sleep 0.2; done"
  lookup "biometric review $1"
}

review() {
  await_review "$2"
  local latest='[.reviews[].card] | max_by(.card) | "--file \(.card) --expected-version \(.version)"'
  centre "biometric $1 $2 --reason examined $(jq -r "$latest" <<<"$answer")"
}

approve_and_produce() {
  registrar "card check $1"
  centre "card approve $1"
  produce "$1"
}

# Leaves the new card's serial in $serial.
produce() {
  record "banyan --as centre@central card produce --signer ${signers:-signers}$n/signer.pem" \
    "--out packages$n --office C06 --json"
  lookup "card get $1"
  serial=$(jq '.cards[0].serial' <<<"$answer")
}

# The directory, agency queries, correction requests and feeds.
agencies() {
  local n=$1
  local holder=0401509${n}0011 loser=0400889${n}0012
  centre "purpose add tax$n --example tax"
  centre "purpose update tax$n --events DeathRecorded,BirthRegistered --event-area 40" \
    "--biometric-verify true"
  centre "purpose add police$n --example police"
  centre "purpose add spare$n --example justice"
  centre "purpose suspend spare$n"
  centre "org add other$n --title 'Sở Tư pháp $n' --purposes spare$n"
  centre "org suspend other$n"
  centre "org officer add planner$n --org other$n --role planner --subject subject-$n"
  if [ "$n" = 1 ]; then
    centre "org add finance --title 'Bộ Tài chính' --purposes tax1,police1"
    centre "org officer add agency@central --org finance --role agency"
    centre "org officer add chief --org finance --role agency"
  else
    centre "org update finance --purposes $(seq -s, -f 'tax%g' "$n"),$(seq -s, -f 'police%g' "$n")"
  fi
  agency "person query $holder --purpose tax$n --name 'Lữ Thị Nguyệt' --birth-date 1950-05-0$n" \
    "--verify-residence 40"
  status=7 agency "person query $holder --purpose tax$n --name 'Lữ Thị Sai' --birth-date 1950"

  # One approval is used and one is left.
  local search="--purpose police$n --fingers probes/$n --case" case
  record "[ -e cluster/pki/clients/chief.pem ] ||" \
    "banyan pki issue chief --role agency --dir cluster/pki >&2"
  for case in "$n/1" "$n/2"; do
    record "banyan --contexts cluster/pki/contexts.toml --as chief biometric approve" \
      "--officer agency@central $search $case --json"
  done
  agency "biometric identify $search $n/1"

  registrar "correction request $holder --text 'Sai quê quán'"
  centre "correction decline $holder --number 1 --text 'Thiếu giấy tờ'"
  registrar "correction request $loser --text 'Sai dân tộc'"

  # The subscription is paused before it has an event, so no request is ever sent to its URL.
  subscribe "$n"
  agency "subscription pause deaths$n"
  agency "subscription rotate deaths$n"
  http agency POST "/osia/notification/v1/topics?name=news$n" ''
  osia agency POST "notification/v1/topics/news$n/publish" "Tin $n" "-H 'message-id: m$n'"
}

subscribe() {
  agency "subscription add deaths$1 --purpose tax$1 --kinds DeathRecorded" \
    "--url http://127.0.11.1:9800/deaths"
}

# What only OSIA stores: a reserved PIN, an alias with its identity, and an enrollment.
drafts() {
  local n=$1
  local data='{"fullName": "Lê Văn An", "dateOfBirth": "2025-08-0'$n'", "gender": "M",
    "nationality": "VN", "birthRegistrationPlace.province": "40"}'
  osia centre POST uin/v1/uin "$data"
  osia centre POST "pr/v1/persons/p$n" '{"status": "ACTIVE", "physicalStatus": "ALIVE"}'
  osia centre POST "pr/v1/persons/p$n/identities/1" \
    "{\"identityType\": \"birth\", \"status\": \"VALID\", \"biographicData\": $data}"
  osia centre PUT "pr/v1/persons/p$n/identities/1/reference" '' \
    "-H 'Banyan-Document: birth_certificate $n/2025'"
  osia centre POST "enrollment/v1/enrollments/e$n" "{\"biographicData\": $data}"
}

# An imported family with cards, and each step of moves and voiding. One request of each stays open.
families() {
  local n=$1
  local father=0400559${n}0021 mother=0401569${n}0022 son=0400829${n}0023
  local mover=0010909${n}0024 wrong=0400919${n}0025 undone=0400929${n}0026
  local columns=form_number,pin,full_name,birth_date,sex,permanent_province,permanent_ward
  columns+=,household_number,household_relation,head_full_name,head_pin,marital_status
  columns+=,spouse_full_name,spouse_pin,mother_full_name,mother_pin
  columns+=,permanent_detail,office,issued,birth_registration_province
  local home=40,16663,HK$n him="Sầm Văn Bảo,$father" her="Kha Thị Cúc,$mother"
  local rows="printf '$n-%s,Số 2$n,CA.40,2021-03-04,40\n'"
  record "echo $columns | tee undone$n.csv >family$n.csv"
  record "$rows >>family$n.csv" \
    "'31,$father,Sầm Văn Bảo,1955-02-0$n,male,$home,head,$him,married,$her,,'" \
    "'32,$mother,Kha Thị Cúc,1956-03-0$n,female,$home,spouse,$him,married,$him,,'" \
    "'33,$son,Sầm Văn Dần,1982-04-0$n,male,$home,child,$him,single,,,$her'" \
    "'34,$mover,Mạc Văn Én,1990-05-0$n,male,01,00004,,,,,,,,,'" \
    "'35,$wrong,Ốc Văn Giáp,1991-06-0$n,male,40,16663,,,,,,,,,'"
  record "$rows >>undone$n.csv '36,$undone,Xồng Bá Hợi,1992-07-0$n,male,40,16663,,,,,,,,,'"
  record "banyan --as centre@central import family$n.csv --json"
  record "banyan --as centre@central import undone$n.csv --json >import$n.json"
  local undo="import --undo \$(grep -m1 -oE '\b[0-9a-f]{16}\b' import$n.json) --reason misfiled"
  centre "$undo"
  reviewer "$undo --approve"

  record "printf '%s\n' pin,issued,expires,state,birth_date >cards$n.csv" \
    "$father,2021-04-15,never,active,1955-02-0$n $mother,2021-04-16,never,held,1956-03-0$n" \
    "$son,2021-04-17,,lost,1982-04-0$n"
  centre "card import cards$n.csv"
  registrar "marriage register $son 'Kim Min Su' --nationality KR --date 2022-01-04" \
    "--issued 2022-01-04"
  record "banyan --as registrar@central death unidentified --sex male --birth-year 196$n" \
    "--date 2024-02-0$n --place 16663 --description scar --office CA.40 --document KT-$n --json"

  registrar "person void $wrong --reason invented"
  registrar "person void $wrong --reason checked --withdraw"
  registrar "person void $wrong --reason invented"

  local request="move request $mover --consented --date 2026-01-05 --place" last=$((4 * n))
  registrar "$request '16663:Số 3$n'"
  centre "move refuse $mover --number $((last - 3)) --reason unknown"
  registrar "$request '16663:Số 3$n'"
  registrar "move withdraw $mover --number $((last - 2)) --reason mistake"
  registrar "$request '16663:Số 3$n'"
  centre "move confirm $mover --number $((last - 1))"
  centre "household register $mover --place '00004:Số 4$n' --date 2026-01-05"
  registrar "$request '16663:Số 3$n'"
}

# Scans, customers, pending accounts and keys without a date.
additions() {
  local n=$1
  local father=0400559${n}0021
  registrar "attachment add $father face$n/portrait.jpg --event 1"
  local withdrawn="banyan --as centre@central attachment add $father probes/$n/left-thumb.png"
  withdrawn+=" --event 1 $paper --json | grep -oE '\b[0-9a-f]{32}\b'"
  centre "attachment withdraw $father \$($withdrawn) --reason misfiled"
  centre "purpose update police$n --events DeathRecorded --event-area all --customers-only true" \
    "--listing-days 36500"
  agency "customer add $father --purpose police$n --name 'Sầm Văn Bảo' --birth-date 1955-02-0$n"
  centre "org officer add auditor$n --org other$n --role auditor --subject auditor-$n"
  registrar "stay notify $father --place 16681 --arrived '2026-07-01 21:30' --until 2026-07-03" \
    "--reason visit --key 5f0c2a71-d04b-48e6-9d42-6e8b0f1a7c5$n"
}

# Reversals, a parting with events to hand over, an update from a list, a bar and a revoked signer.
# The wife's form names her husband only by name, so the record lacks his nationality.
mistakes() {
  local n=$1
  local wife=0401589${n}0031 husband=0400579${n}0032 twin=0401589${n}0033 child=0402209${n}0034
  local columns=form_number,pin,full_name,birth_date,sex,marital_status,spouse_full_name
  columns+=,mother_full_name,mother_pin,permanent_province,permanent_ward,office,issued
  record "echo $columns >list$n.csv"
  record "printf '$n-%s,40,16663,CA.40,2021-03-04\n' >>list$n.csv" \
    "'41,$wife,Moong Thị Kỷ,1958-02-0$n,female,married,Lầu Bá Canh,,'" \
    "'42,$husband,Lầu Bá Canh,1957-03-0$n,male,,,,'" \
    "'43,$twin,Moong Thị Kỷ,1958-02-0$n,female,,,,'" \
    "'44,$child,Lầu Bá Tân,2020-04-0$n,male,,,Vi Thị Hoa,0401809${n}0004'"
  record "banyan --as centre@central import list$n.csv --json"
  record "sed -i 's/1957-03/1957-05/' list$n.csv"
  record "banyan --as centre@central import list$n.csv --update --reason checked --json"

  registrar "duplicate report $wife $twin --reason similar"
  centre "duplicate merge $wife $twin --reason same $(versions "$wife" "$twin")"
  registrar "death register $twin --date 2025-06-07 --place 16663"
  reviewer "duplicate part $wife $twin --reason cousins"
  centre "person revert $twin $(version "$twin") --reason mistaken --by-court"
  registrar "marriage register $wife $husband --date 1980-02-03 --issued 1980-02-03"
  centre "person revert $wife $(version "$wife") --date 1981-02-03 --reason misread --by-court"
  registrar "person correct $husband --expected-version $(version "$husband") --ethnicity 08" \
    "--reason request"
  local event
  event=$(version "$husband")
  registrar "person revert $husband $event --reason mistaken --request"
  centre "person revert $husband $event --reason checked --withdraw"
  registrar "person revert $husband $event --reason mistaken --request"

  local bar="$child --parent 0401809${n}0004 --reason order"
  registrar "document bar $bar"
  registrar "document lift-bar $bar"
  registrar "document bar $bar"
  # Tests repeat round 3, by when this day may have passed.
  if [ "$n" != 3 ]; then
    centre "unit rename 16663 'Phường Sai $n' --since $(date -d '6 months' +%F)"
    centre "unit withdraw $(jq .reform <<<"$answer") --reason mistyped"
  fi

  centre "card configure --image-retention-days 365$n"
  record "banyan card new-signer signer --dir revoked$n --json"
  centre "biometric suspend"
  registrar "card apply $husband"
  registrar "card capture $husband --images face$n --missing all=unreadable"
  signers=revoked approve_and_produce "$husband"
  registrar "card deliver $husband --serial $serial"
  centre "biometric require"
  centre "card revoke-signer revoked$n/signer.pem"

  agency "customer add $wife --purpose police$n --name 'Moong Thị Kỷ' --birth-date 1958-02-0$n"
  agency "customer remove $wife --purpose police$n"
}

version() {
  banyan --as centre@central person get "$1" --consistency linearizable --json |
    jq '[.. | .version? | numbers][0]'
}
versions() { echo "--expected-version $(version "$1") --other-version $(version "$2")"; }

mistake_reads() {
  record "banyan --as centre@central document bars 0402209${1}0034 --json"
  status=3 lookup "card status 0400579${1}0032"
  lookup "card get 0400579${1}0032 --history"
}

# What `families` stored in round $1.
family_reads() {
  local pin number
  for pin in "0400559${1}0021" "0401569${1}0022" "0400829${1}0023"; do
    lookup "card get $pin --history"
  done
  lookup "person history 0400929${1}0026"
  for number in 3 2 1 0; do lookup "move show $((4 * $1 - number))"; done
  role=registrar lookup "move list waiting"
  record "banyan --as centre@central import --list --json"
}

addition_reads() {
  local father=0400559${1}0021 scan
  lookup "attachment list $father"
  scan=$(jq -r '.attachments[] | select(.media_type == "image/jpeg").id' <<<"$answer")
  record "rm -rf copy && mkdir copy && banyan --as centre@central attachment get $father $scan" \
    "--out copy/portrait.jpg --json && cd copy && sha256sum --check --quiet ../face$1.sha256"
  agency "customer list --purpose police$1"
}

# Every record, and every index that leads to one.
reads() {
  local persons person n
  lookup "person scan --page-size 20"
  persons=$(jq -r '.persons[].pin' <<<"$answer")
  # A registrar sees only the identity of a person from another province.
  role=registrar lookup "person get $(grep -vm1 ^040 <<<"$persons")"
  lookup "person scan --due"
  # Records without a number, and the closed record, go by their record number.
  persons+=" R7 $(jq -r '.persons[] | select(.pin == null) | "R\(.person_id)"' <<<"$answer")"
  for person in $persons; do
    lookup "person history $person"
    lookup "residence get $person"
  done
  lookup "person scan --unit 16681"
  lookup "residence due --unit 40 --by 2026-12-01"
  for n in 1 2; do
    lookup "person find --name 'Ðinh Văn Ðức' --birth-date 1985-06-0$n"
    lookup "person find --name 'Lô Văn Tâm' --birth-date 1975-03-0$n"
    family_reads "$n"
    addition_reads "$n"
    mistake_reads "$n"
    lookup "person get --cmnd 18000000$n"
    lookup "person get 0400719${n}0008"
    lookup "person get 0401609${n}0007"
    lookup "person get 0400709${n}0003 --true-on 2024-01-01"
    lookup "person history 0400719${n}0008 --compare 1 3"
  done
  status=8 lookup "person get 040085910009 040085999999"
  query "unit reforms"
  query "unit get 16681 32991 32992 32981 32982"
  query "unit list 964"
  query "unit count"
  query "unit count 412"
  lookup "person find --name 'Nguyệt'"
  query "quality report"
  query "stats 40 --year 2024"
  query "stats 40 --month 2026-01"
  card_reads
  agency_reads
}

card_reads() {
  local n holder pin image
  for n in 1 2; do
    holder=0401509${n}0011
    for pin in "$holder" "0400889${n}0012" "0400529${n}0013"; do
      lookup "card get $pin --history"
    done
    lookup "biometric review 0400529${n}0013"
    lookup "card status $holder"
    status=3 lookup "card status 0400529${n}0013"
    for image in "face$n --round 1" "thumbs$n --round 2"; do
      record "rm -rf copy && banyan --as centre@central card images $holder ${image#* }" \
        "--out copy --json && cd copy && sha256sum --check --quiet ../${image%% *}.sha256"
    done
    agency "biometric verify $holder --purpose tax$n --fingers probes/$n" \
      "--name 'Lữ Thị Nguyệt' --birth-date 1950-05-0$n"
  done
  status=3 agency "biometric verify 040150910011 --purpose tax1 --fingers probes/2" \
    "--name 'Lữ Thị Nguyệt' --birth-date 1950-05-01"
  lookup "card verify package --csca signers1/csca.pem"
  lookup "card status - <package/qr.txt"
  lookup "card status - <package/mrz.txt"
  lookup "card list"
  lookup "card list --state active,lost,revoked --office CA.40"
  lookup "biometric review"
  query "card stats"
  record "banyan --as centre@central card collect --verify --dry-run --json"
}

agency_reads() {
  local n list
  for list in "org list" "org list finance" "org officer list" "purpose list" "purpose list tax1"; do
    query "$list"
  done
  lookup "correction list"
  lookup "correction list 040150910011"
  agency "whoami"
  agency "subscription list"
  agency "events watch --purpose tax1 --from start --once"
  for n in 1 2; do
    # Repeating it changes nothing and prints the signing secret.
    subscribe "$n"
    # So does repeating a message that is stored.
    http agency POST /api/v1/topics/change \
      "{\"action\": \"publish\", \"topic\": \"news$n\", \"message_id\": \"m$n\", \"text\": \"Tin $n\"}"
    osia centre GET "pr/v1/persons/p$n/identities" ''
    osia centre GET "enrollment/v1/enrollments/e$n" ''
  done
  http centre POST /api/v1/drafts/list '{"kind": "pin"}'
}

# The audit trail and the shipped access records, up to the time $1.
log_reads() {
  local auditor="banyan --as auditor@central"
  record "$auditor audit list --until $1 --limit 1000 --json"
  record "$auditor access list --until $1 --limit 1000 --json"
  record "$auditor access list --until $1 --pin 040150910011 --json"
  record "$auditor access list --until $1 --organisation finance --json"
}

# What tells a restore to the middle of the log archive from one to either end.
point_reads() {
  lookup "person scan --unit 16681"
  lookup "card get 040150920011 --history"
  query "org list"
  query "card stats"
}

# Errors, dry runs and operator commands. Stops the node.
other_commands() {
  status=4 lookup "person get 040085999999"
  status=2 record "banyan birth register --birth-date 2026-02-30 --json"
  status=2 record "banyan synth --citizens x --json"
  registrar "death register 040085930009 --date 2026-03-04 --dry-run"
  record "head -2 forms3.csv | sed s/male/x/ >bad.csv"
  status=8 record "banyan import bad.csv --dry-run --json"
  status=8 record "banyan --as centre@central import bad.csv --json"
  record "banyan --as auditor@central access verify --json"
  record "banyan --as centre@central person export persons.xml --json"
  lookup "duplicate scan"
  record "banyan backup create --json"
  record "banyan backup prune --from repo --keep 1 --json"
  local line topology="--topology cluster/topology.toml"
  for line in "pin explain 040085910009" "synth --citizens 3 --out synth.csv" "cluster status" \
    digest verify "drill list" "upgrade status" "upgrade finalize --dry-run" "biometric status" \
    "explain BNY-0303" \
    "drill plan node-down central-1 --dir cluster --override banyan-fixture" \
    "leader transfer --to central-1 --dry-run" \
    "pki init --dir keys $topology" "pki renew central-1 --dir keys $topology" \
    "pki revoke centre@central --dir keys" "cluster down --dir cluster" \
    "cluster up --dir cluster --dry-run" "cluster prepare --dir second $topology"; do
    record "banyan $line --json"
  done
  status=5 lookup "person get 040085910009 --timeout 1"
  record "banyand verify --config $node/node.toml --json"

  # A configuration with every key. The check fails on a key that it does not know.
  record "cat >$node/all.toml <<END
node = { name = 'central-1', topology = 'topology.toml', data_dir = 'data', feature_level_max = 4 }
tls = { dir = '../../pki/nodes/central-1', min_version = '1.3' }
log = { format = 'human', level = 'info' }
runtime = { raft_threads = 1, edge_threads = 1 }
registrars = { numbers_per_day = 1000 }
drills = { cut_links = false, disturb_disk = false, reports_dir = '.' }
checks = { digest_every = '1d', scrub_every = '1d', scrub_rate = '8MiB' }
console = { idle_timeout = '15m' }
encryption = { key_file = 'images.key', rewrite_rate = '8MiB' }
access_log = { archive_after = '90 days' }
abis = { url = 'https://127.0.11.1:9801' }
webhooks = { allow = ['http://127.0.11.1:9800/'], key_file = '../../webhooks.key' }
[backup]
key_file = '../../backup.key'
url = '../../../repo'
interval = '5s'
every = '1d'
verify_every = '1d'
max_age = '2d'
keep = 7
[documents]
public_page = true
public_url = 'https://verify.example/verify'
public_checks_per_minute = 600
[images]
key_file = 'images.key'
sites.central.dir = '../../images/central'
sites.recovery.dir = '../../images/recovery'
[listen]
peer = '127.0.11.1:9401'
client = '127.0.11.1:9501'
http = '127.0.11.1:9601'
health = '127.0.11.1:9701'
[storage]
memory_budget = '1GiB'
block_cache = '64MiB'
memtable = '64MiB'
log_tail = '16MiB'
journal_max = '1GiB'
disk_reserve = '64MiB'
background_threads = 1
open_files_max = 256
compression = true
[snapshots]
after_log = '256MiB'
after_entries = 1000
keep_log = '1GiB'
keep_entries = 1000
send_rate = '10MiB'
[limits]
request_deadline_max = '30s'
requests_in_flight_max = 100
connections_max = 100
drain_deadline = '10s'
scan_idle_max = '30s'
scan_total_max = '10m'
END"
  record "banyand config check $node/all.toml cluster/topology.toml --json"
  record "banyand config show --config $node/all.toml --json"
  record "echo 'unknown = 1' >>$node/all.toml"
  status=3 record "banyand config check $node/all.toml --json"
}
