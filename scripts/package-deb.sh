#!/usr/bin/env bash
# Makes a Debian package of akrida: the program, its units, configuration, man page and completions.
#
# usage: scripts/package-deb.sh [--profile PROFILE] [--platform PLATFORM] OUTPUT [OPTION OF cargo deb...]
#
# OUTPUT is a folder or the name of the package. The program of the profile (`dist` by default) must have been built: by
# cargo, or with --platform by scripts/package-wheel.sh. Needs cargo-deb: cargo install cargo-deb
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/platforms.sh

profile=dist
platform=
while [[ "${1:-}" == --profile || "${1:-}" == --platform ]]; do
  declare "${1#--}=${2:?$1 needs a value}"
  shift 2
done
output="${1:?where to write the package}"
shift

target="$(find_target "${platform:-$HOST_PLATFORM}")"
program=("target/$profile/akrida")
options=()
if [[ -n "$platform" ]]; then
  export CARGO_TARGET_DIR=target/wheel
  program=("$CARGO_TARGET_DIR/$target/$profile/akrida")
  options=(--target "$target" --variant release --no-strip)
  if [[ "$platform" != "$HOST_PLATFORM" ]]; then
    program=("qemu-${platform%-linux}" -L "/usr/$platform-gnu" "${program[@]}")
  fi
fi

readonly GENERATED=target/debian-files
mkdir -p "$GENERATED"
"${program[@]}" man | gzip -9n >"$GENERATED/akrida.1.gz"
"${program[@]}" completions bash >"$GENERATED/akrida.bash"
"${program[@]}" completions zsh >"$GENERATED/_akrida"
"${program[@]}" completions fish >"$GENERATED/akrida.fish"
python3 scripts/contents.py licenses "$target" >"$GENERATED/THIRD-PARTY-LICENSES"
PATH="$PWD/target/tools/bin:$PATH" cargo deb --locked --no-build --profile "$profile" --output "$output" \
  --compress-system "${options[@]}" "$@"
