#!/usr/bin/env bash
# Compares Akrida with k6 by unary gRPC calls per CPU-second, on loopback; --help shows the options.
# Installs what is missing, builds Akrida, and stops all it started however it ends (benches/README.md).
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/grpc_calls.py" "$@"
