#!/usr/bin/env bash
# Shows what a locustfile costs in Akrida and in Locust, what the loss of a leader costs its users, and what many Locust
# workers cost a bridge.
#
#   benches/locustfiles.sh [--rounds N] [--case NAME] [--kills N] [--peers N] [--akrida PATH] [--python PATH] [--nice N]
#
# Exits with 1 if a goal is missed (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/locustfiles.py" "$@"
