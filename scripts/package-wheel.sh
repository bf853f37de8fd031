#!/usr/bin/env bash
# Builds a wheel of akrida, with the web UI, for Linux with glibc 2.28 or later.
#
# usage: scripts/package-wheel.sh [--profile PROFILE] DIRECTORY
#
# The profile is `dist` by default. zig compiles the C code and links against the old glibc, so the program is built
# separately, in target/wheel. Needs maturin and zig, which scripts/install-test-tools.sh --full installs.
set -euo pipefail

profile=dist
if [[ "${1:-}" == --profile ]]; then
  profile="${2:?--profile needs a profile}"
  shift 2
fi
output="$(realpath -m "${1:?where to write the wheel}")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# maturin runs zig as a module of the first python3 in the search path.
export PATH="$PWD/target/tools/wheel/bin:$PATH"

# pyproject.toml takes every LICENSE-* into the wheel.
trap 'rm -f LICENSE-THIRD-PARTY' EXIT
python3 scripts/contents.py licenses >LICENSE-THIRD-PARTY
maturin build --zig --compatibility manylinux_2_28 --auditwheel check --profile "$profile" --target-dir target/wheel \
  --out "$output"
