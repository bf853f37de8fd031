#!/usr/bin/env bash
# Shows whether a healthy target is reported as healthy: with many request names, and in many strict runs.
#
#   benches/healthy.sh [--runs N] [--akrida PATH] [--nice N]
#
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/healthy.py" "$@"
