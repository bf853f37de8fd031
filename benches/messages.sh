#!/usr/bin/env bash
# Shows how many round trips a second users make to the master's code with custom messages, as a distributor of test data
# does, beside Locust.
#
#   benches/messages.sh [--rounds N] [--seconds N] [--akrida PATH] [--python PATH] [--nice N]
#
# Exits with 1 if Akrida makes fewer than Locust (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/messages.py" "$@"
