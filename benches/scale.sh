#!/usr/bin/env bash
# Shows what many workers cost their masters: workers without users, in one process, report to three masters.
#
#   benches/scale.sh [--workers N,...] [--endpoints E,...] [--seconds S] [--minutes M] [--akrida PATH] [--stubs PATH] [--nice N]
#
# Each number of workers with each number of endpoints is watched for S seconds [20], and 1000 with 20, which have goals, for M
# minutes [5].
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/scale.py" "$@"
