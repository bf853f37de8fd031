#!/usr/bin/env bash
# Shows whether Akrida's percentiles are those of the durations that its target has logged.
#
# Needs a build with the open model (`load.arrival_rate`).
#
#   benches/percentiles.sh [--akrida PATH] [--nice N]
#
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/percentiles.py" "$@"
