#!/usr/bin/env bash
# Runs the tests of clusters as upgrades: masters and workers start with an earlier build, and those that a test starts again
# are of this one.
#
# usage: scripts/check-upgrade.sh [REVISION [TESTS]]
#
# REVISION  a tag or commit, by default that of 0.4.0; docs/recipes/operating/upgrade.md says what must fit together
# TESTS     those with this in their names instead of all tests of clusters, such as cluster_restore
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Version 0.4.0, which has no tag.
readonly RELEASED=cb3622cbe8a9a518425ac6f2c9df7098873c674a

if [[ $# -gt 2 ]] || ! commit="$(git rev-parse --verify --quiet "${1:-$RELEASED}^{commit}")"; then
  sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
readonly BUILDS="$PWD/target/earlier"
readonly PROGRAM="$BUILDS/akrida-$commit"

if [[ ! -x "$PROGRAM" ]]; then
  sources="$(mktemp -d)"
  trap 'git worktree remove --force "$sources"' EXIT
  git worktree add --quiet --detach "$sources" "$commit"
  # With pages, which need Node: 0.4.0 does not compile without them. Not in our own build folder, whose program is ours.
  (cd "$sources" && CARGO_TARGET_DIR="$BUILDS" cargo build --locked --profile ci --bin akrida)
  mv "$BUILDS/ci/akrida" "$PROGRAM"
fi

export AKRIDA_EARLIER_BUILD="$PROGRAM"
"$AKRIDA_EARLIER_BUILD" --version
if cargo nextest --version >/dev/null 2>&1; then
  cargo nextest run --locked --workspace --cargo-profile ci --no-fail-fast -E "package(akrida) & test(${2:-/^e2e::cluster/})"
else
  cargo test --locked --workspace --profile ci --no-fail-fast --test tests "${2:-e2e::cluster}"
fi
