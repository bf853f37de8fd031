#!/usr/bin/env bash
# Packs the crates as they would be published, into target/package, with the web pages built.
#
# usage: scripts/package-crates.sh [--no-verify]
#
# --no-verify leaves out compiling the program from what was packed.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/platforms.sh

(
  cd ui
  npm ci --include=dev --ignore-scripts --no-audit --no-fund
  npm run build -- --outDir ../crates/web/pages --emptyOutDir
)
# The pages are in no commit, which cargo would refuse; scripts/release.sh sees to it that everything else is.
cargo package --locked --workspace --exclude akrida-sim --allow-dirty --no-verify
if [[ "${1:-}" == --no-verify ]]; then exit; fi

# Cargo's own verification compiles the dependencies again for each crate.
version="$(read_version)"
unpacked="$(mktemp -d)"
trap 'rm -r "$unpacked"' EXIT
tar -C "$unpacked" -xzf "target/package/akrida-$version.crate"
patches=()
for crate in target/package/akrida-*-"$version".crate; do
  tar -C "$unpacked" -xzf "$crate"
  name="$(basename "$crate" "-$version.crate")"
  patches+=(--config "patch.crates-io.$name.path='$unpacked/$name-$version'")
done
cargo check "${patches[@]}" --manifest-path "$unpacked/akrida-$version/Cargo.toml" --target-dir target/package
