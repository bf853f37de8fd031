#!/usr/bin/env bash
# Shows what many workers cost their masters: workers without users, in a few processes, report to three masters.
#
#   benches/scale.sh [--cells WxE,...] [--workers N,... --endpoints E,...] [--seconds S] [--minutes M]
#                    [--akrida PATH] [--baseline PATH] [--stubs PATH] [--nice N]
#
# Each cell of W workers with E endpoints is watched for S seconds [30], and 1000x500 for M minutes [5]. Without options
# the cells are those with goals. --baseline measures another build beside it, for S seconds in each cell.
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/scale.py" "$@"
