#!/usr/bin/env bash
# Shows what the web port of a master costs and how soon it tells what has happened.
#
#   benches/web.sh [--seconds N] [--pages N] [--rounds N] [--akrida PATH] [--nice N]
#
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/web.py" "$@"
