#!/usr/bin/env bash
# Prints Akrida's system calls for each request, by strace.
#
#   benches/syscalls.sh [LIMIT] [--akrida PATH] [--scenario realistic.yml] [--apart]
#
# With --apart nginx has a core of its own, and Akrida is the busy one.
#
# Exits with 1 if the number is above the limit (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/per_request.py" syscalls "$@"
