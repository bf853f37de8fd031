#!/usr/bin/env bash
# Has a released build write a data directory and a backup, and stores them with what that build reports of them.
#
# usage: tests/released/record.sh PROGRAM DIRECTORY
#
# DIRECTORY has scenario.yml, and gets data.tar.gz, backup.tar.gz and data.json. Needs curl and jq, and the ports 18089,
# 15557 and 18000 to 18002 of the loopback interface.
#
# From 0.3.0 on it also has script.js, which needs k6 on the search path, and secret.yml, which is saved and scheduled.
# From 0.4.0 on it has replay.yml with access.log. That adds a replay, a paired run and a pipeline's run, and needs openssl
# and Python.
set -euo pipefail
program="$(realpath "${1:?the released program}")"
out="$(realpath "${2:?the directory of the release}")"
if [[ -e "$out/data.tar.gz" || -e "$out/backup.tar.gz" || -e "$out/data.json" ]]; then
  echo "$out is recorded already, and released samples never change" >&2
  exit 1
fi

readonly MASTER=127.0.0.1:18089 TARGET=http://127.0.0.1:18000 OLD_SIDE=http://127.0.0.1:18001 ISSUER=http://127.0.0.1:18002
export AKRIDA_WEB_AUTH=ann:a-password AKRIDA_MASTERS=$MASTER
work="$(mktemp -d)"
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
api() { curl --silent --show-error --fail --noproxy '*' --user "$AKRIDA_WEB_AUTH" "$@"; }
# The runs of scenario.yml miss a threshold on purpose.
run() { "$program" run -H "$TARGET" --expect-workers 1 --only-summary "$@" || [[ $? == 1 ]]; }
to_base64url() { basenc --base64url --wrap=0 | tr -d =; }

# Serves the key that signs the token of a pipeline.
start_issuer() {
  mkdir issuer
  openssl genrsa -out issuer.key 2048
  jq --null-input --arg n "$(openssl rsa -in issuer.key -noout -modulus | cut -d= -f2 | basenc --base16 --decode | to_base64url)" \
    '{keys: [{kty: "RSA", kid: "1", e: "AQAB", n: $n}]}' >issuer/keys.json
  python3 -m http.server --bind 127.0.0.1 --directory issuer 18002 &
  until curl --silent --noproxy '*' "$ISSUER/keys.json" >/dev/null; do sleep 0.1; done
}

make_pipeline_token() {
  local claims signed
  claims="$(jq --null-input --arg iss "$ISSUER" '{$iss, aud: "akrida", sub: "job", repository: "company/shop", exp: (now + 600 | floor)}')"
  signed="$(printf '{"alg": "RS256", "kid": "1"}' | to_base64url).$(printf %s "$claims" | to_base64url)"
  echo "$signed.$(printf %s "$signed" | openssl dgst -sha256 -sign issuer.key | to_base64url)"
}

pipelines=
if [[ -e "$out/replay.yml" ]]; then
  start_issuer
  pipelines=", pipelines: [ { name: shop, role: tester, issuer: '$ISSUER', keys_url: '$ISSUER/keys.json', audience: akrida,
    claims: { repository: company/shop } } ]"
fi
cp "$out/scenario.yml" .
{ echo 'load: { arrival_rate: 20/s }'; cat scenario.yml; } >arrivals.yml
cat >master.yml <<END
master_cluster: { nodes: [ { name: master-1, host: 127.0.0.1, port: 15557, web_port: 18089 } ] }
master: { bind: { host: 127.0.0.1 }, web: { host: 127.0.0.1$pipelines }, cluster: { secret: a-secret-of-the-tests } }
END
echo 'worker: { cluster: { secret: a-secret-of-the-tests } }' >worker.yml
"$program" target --host 127.0.0.1 --port 18000 &
"$program" master -f scenario.yml --config master.yml --data-dir data &
master=$!
takes=()
if [[ -e "$out/script.js" ]]; then takes=(-f -); fi
"$program" worker "${takes[@]}" --config worker.yml --master-host 127.0.0.1:15557 --node-id worker-1 --data-dir worker &
worker=$!

# The snapshot has the first run and the token. It is taken after 1000 entries.
run -f scenario.yml -u 4 -r 10 -t 3s
token="$(api --json '{"name": "ci", "role": "operator"}' "$MASTER/api/v1/tokens" | jq -r .token)"
first="$(api "$MASTER/api/v1/runs" | jq -r '.[0].id')"
curl --silent --show-error --fail --noproxy '*' --parallel --parallel-max 8 --oauth2-bearer "$token" \
  --json '{"label": "before the snapshot"}' "$MASTER/api/v1/runs/$first/describe?entry=[1-1000]" >/dev/null
until compgen -G 'data/master-1/snapshot-*.akrida'; do sleep 0.1; done

# Only the log has the second run and these notes.
run -f arrivals.yml -t 3s --profile 'after the snapshot'
api --json '{"notes": "written after the snapshot"}' "$MASTER/api/v1/runs/$first/describe"
paths=(/api/v1/tokens /api/v1/scenario)
if [[ -e "$out/script.js" ]]; then
  cp "$out/script.js" "$out/secret.yml" .
  # It misses a threshold, which k6 reports as 99.
  "$program" run -f script.js --env "TARGET=$TARGET" --only-summary || [[ $? == 99 ]]
  API_TOKEN=a-token-that-is-encrypted "$program" scenarios save secret -f secret.yml -H "$TARGET"
  # Paused, so that no occurrence comes due in a test.
  "$program" schedules add nightly --scenario secret --cron '0 2 * * *' --timezone Europe/Berlin --strict
  "$program" schedules pause nightly
  paths+=(/api/v1/scenarios /api/v1/schedules)
fi
if [[ -e "$out/replay.yml" ]]; then
  cp "$out/replay.yml" "$out/access.log" .
  "$program" target --host 127.0.0.1 --port 18001 --latency 20ms &
  until curl --silent --noproxy '*' "$OLD_SIDE/" >/dev/null; do sleep 0.1; done
  run -f scenario.yml -u 4 -r 10 -t 5s --against "$OLD_SIDE" --profile paired
  # Saved, so that the data keeps its prepared log, and its run has a trend.
  "$program" scenarios save replay -f replay.yml -H "$TARGET"
  "$program" scenarios start replay --profile replay --only-summary
  (
    unset AKRIDA_WEB_AUTH
    AKRIDA_TOKEN="$(make_pipeline_token)" run -f scenario.yml -u 2 -r 10 -t 2s --profile pipeline
  )
  paths+=("/api/v1/trend?scenario=replay")
fi
kill "$worker"
wait "$worker"

for id in $(api "$MASTER/api/v1/runs" | jq -r '.[].id'); do
  paths+=("/api/v1/runs/$id"{,/latencies,/files/{stats,history,failures,exceptions}.csv})
done
# JSON is stored as it came: jq would write 1.0 as 1.
{
  printf '{"token": "%s", "responses": {\n' "$token"
  for path in "${paths[@]}"; do
    if [[ "$path" == *.csv ]]; then body="$(api "$MASTER$path" | jq --raw-input --slurp .)"; else body="$(api "$MASTER$path")"; fi
    printf '"%s": %s,\n' "$path" "$body"
  done
  printf '"/api/v1/runs": %s\n}}\n' "$(api "$MASTER/api/v1/runs")"
} >data.json
"$program" cluster snapshot cluster.backup
kill "$master"
wait "$master"

tar --owner=0 --group=0 --numeric-owner -czf "$out/data.tar.gz" -C data/master-1 .
tar --owner=0 --group=0 --numeric-owner -czf "$out/backup.tar.gz" cluster.backup
cp data.json "$out"
