#!/usr/bin/env bash
# Shows what runs side by side cost the leader, and how soon a queued run starts.
#
#   benches/sharing.sh [--runs N] [--workers N] [--endpoints E] [--seconds S] [--akrida PATH] [--stubs PATH] [--nice N]
#
# N runs [10] of N workers each [10] are compared with one run on all of them, for S seconds [30] each.
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/sharing.py" "$@"
