#!/usr/bin/env bash
# Has a released build write a data directory and a backup, and stores them with what that build reports of them.
#
# usage: tests/released/record.sh PROGRAM DIRECTORY
#
# DIRECTORY has scenario.yml, and gets data.tar.gz, backup.tar.gz and data.json. Needs curl and jq, and the ports 18089,
# 15557 and 18000 of the loopback interface.
#
# From 0.3.0 on it also has script.js, which needs k6 on the search path, and secret.yml, which is saved and scheduled.
set -euo pipefail
program="$(realpath "${1:?the released program}")"
out="$(realpath "${2:?the directory of the release}")"
if [[ -e "$out/data.tar.gz" || -e "$out/backup.tar.gz" || -e "$out/data.json" ]]; then
  echo "$out is recorded already, and released samples never change" >&2
  exit 1
fi

readonly MASTER=127.0.0.1:18089 TARGET=http://127.0.0.1:18000
export AKRIDA_WEB_AUTH=ann:a-password AKRIDA_MASTERS=$MASTER
work="$(mktemp -d)"
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
api() { curl --silent --show-error --fail --noproxy '*' --user "$AKRIDA_WEB_AUTH" "$@"; }
# The runs of scenario.yml miss a threshold on purpose.
run() { "$program" run -H "$TARGET" --expect-workers 1 --only-summary "$@" || [[ $? == 1 ]]; }

cp "$out/scenario.yml" .
{ echo 'load: { arrival_rate: 20/s }'; cat scenario.yml; } >arrivals.yml
cat >master.yml <<'END'
master_cluster: { nodes: [ { name: master-1, host: 127.0.0.1, port: 15557, web_port: 18089 } ] }
master: { bind: { host: 127.0.0.1 }, web: { host: 127.0.0.1 }, cluster: { secret: a-secret-of-the-tests } }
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
