#!/usr/bin/env bash
# Shows what share of a request's processor time it takes Akrida at least to record its latency: a lower bound, since
# the caches are warm when nothing else is done.
#
#   benches/recording.sh [--rounds N] [--akrida PATH] [--recorder PATH] [--nice N]
#
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/recording.py" "$@"
