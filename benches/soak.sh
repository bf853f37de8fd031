#!/usr/bin/env bash
# Runs a cluster under load for HOURS while masters are killed, frozen and deposed, and a worker is started again, at random.
#
#   benches/soak.sh [HOURS] [--seed N] [--akrida PATH] [--nice N]
#
# Exits with 1 if a request is lost or doubled, or if memory or disk grow without end (benches/README.md); then it
# keeps the folder with all logs, and names it.
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/soak.py" "$@"
