#!/usr/bin/env bash
# Asks a master everything that its OpenAPI document describes, with good values and bad ones (Schemathesis).
#
#   scripts/check-api.sh [AKRIDA [EXAMPLES]]     the program, target/release/akrida unless it is named; how many random
#                                                requests each path gets beside the systematic ones
#
# Exits with 1 on an answer that the document does not describe, and on any with status 500.
set -euo pipefail
akrida="$(realpath "${1:-target/release/akrida}")"
examples="${2:-100}"
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly SCHEMATHESIS="$PWD/target/tools/schemathesis/bin/schemathesis"
readonly PORT=28089 LINK_PORT=28057
readonly MASTER="http://127.0.0.1:$PORT"
[[ -x "$SCHEMATHESIS" ]] || { echo "missing: schemathesis; scripts/install-test-tools.sh --full installs it"; exit 1; }

cd "$(mktemp -d)"
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$PWD"' EXIT

# Whatever host a request names, nobody else gets load.
cat >scenario.yml <<SCENARIO
host: $MASTER
users:
  Visitor: { wait_time: 1s, tasks: { health: [ { get: /health } ] } }
SCENARIO
"$akrida" --master -f scenario.yml --web-host 127.0.0.1 --web-port "$PORT" --master-bind-host 127.0.0.1 \
  --master-bind-port "$LINK_PORT" --data-dir master &>master.log &
"$akrida" --worker --master-port "$LINK_PORT" --allow-host 127.0.0.1 --data-dir worker &>worker.log &

started="$(curl -sS --fail --retry 60 --retry-delay 1 --retry-all-errors --json '{"users": 2}' "$MASTER/api/v1/runs" 2>curl.log)" ||
  { tail -n 20 curl.log master.log worker.log; exit 1; }

run="${started#*'"run":"'}"
run="${run%%'"'*}"

# 503 is how a master says that a request may be made again.
cat >schemathesis.toml <<CONFIG
[parameters]
"path.id" = "$run"
"path.name" = "report.html"
"query.base" = "$run"
[checks]
not_a_server_error.expected-statuses = ["2xx", "3xx", "4xx", 503]
CONFIG

# The same requests each time: what fails, fails again. A master that is added is waited for; whoever waits for news of a run is
# left out, because all of them do.
"$SCHEMATHESIS" run "$MASTER/api/v1/openapi.json" --generation-deterministic --phases coverage,fuzzing \
  --max-examples "$examples" --continue-on-failure --no-shrink --suppress-health-check all \
  --request-timeout 40 --exclude-path /api/v1/runs/current/view \
  --checks not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance
