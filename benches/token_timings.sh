#!/usr/bin/env bash
# Compares the token timings of scenarios/llm-chat.yml with guidellm's, both against `akrida target`.
#
#   benches/token_timings.sh --guidellm PATH [--akrida PATH] [--nice N]
#
# Needs guidellm 0.8 from PyPI, which downloads a tokenizer. Exits with 1 if a figure differs by more than 5 %.
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/token_timings.py" "$@"
