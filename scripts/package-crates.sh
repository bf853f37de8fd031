#!/usr/bin/env bash
# Packs the crates as they would be published, into target/package, with the web pages built.
#
# usage: scripts/package-crates.sh [OPTION OF cargo package...]
#
# --no-verify leaves out building them from what was packed.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

(
  cd ui
  npm ci --include=dev --ignore-scripts --no-audit --no-fund
  npm run build -- --outDir ../crates/web/pages --emptyOutDir
)
# The pages are in no commit, which cargo would refuse; scripts/release.sh sees to it that everything else is.
cargo package --locked --workspace --exclude akrida-sim --allow-dirty "$@"
