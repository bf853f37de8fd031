#!/usr/bin/env bash
# Makes a Debian package of akrida: the program, its units, configuration, man page and completions.
#
# usage: scripts/package-deb.sh [--profile PROFILE] OUTPUT [OPTION OF cargo deb...]
#
# OUTPUT is a folder or the name of the package. The program of the profile (`dist` by default) must have been built.
# Needs cargo-deb: cargo install cargo-deb
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

profile=dist
if [[ "${1:-}" == --profile ]]; then
  profile="$2"
  shift 2
fi
output="${1:?where to write the package}"
shift

readonly GENERATED=target/debian-files
readonly PROGRAM="target/$profile/akrida"
mkdir -p "$GENERATED"
"$PROGRAM" man | gzip -9n >"$GENERATED/akrida.1.gz"
"$PROGRAM" completions bash >"$GENERATED/akrida.bash"
"$PROGRAM" completions zsh >"$GENERATED/_akrida"
"$PROGRAM" completions fish >"$GENERATED/akrida.fish"
PATH="$PWD/target/tools/bin:$PATH" cargo deb --locked --no-build --profile "$profile" --output "$output" \
  --compress-system "$@"
