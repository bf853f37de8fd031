#!/usr/bin/env bash
# Runs the tests of one crate in the dev profile, without those that only `scripts/test.sh --full` runs.
#
# usage: scripts/test-crate.sh CRATE [FILTER...]
#
# CRATE   a directory of crates/, such as report; or actors; or akrida, which has the end-to-end tests
# FILTER  only tests with this in their names
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if [[ $# -eq 0 || "$1" == -* ]]; then
  sed -n '2,7s/^# \{0,1\}//p' scripts/test-crate.sh >&2
  exit 2
fi
package="akrida-${1#akrida-}"
if [[ "$1" == akrida ]]; then package=akrida; fi
shift

runner=(cargo test)
if cargo nextest --version >/dev/null 2>&1; then runner=(cargo nextest run); fi
exec "${runner[@]}" --package "$package" -- --skip privileged:: --skip extended:: --skip many_seeds:: "$@"
