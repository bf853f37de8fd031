#!/usr/bin/env bash
# Makes everything that a release consists of, in target/release-files, and publishes nothing.
#
# usage: scripts/release.sh [--trial PROFILE]
#
# --trial PROFILE  to see that a release can be made, from sources that are no version yet. The archive has the program
#                  that was built in this profile, such as `ci`; only the wheel's is built here, in the same profile. Leaves
#                  out the Debian package, which a test makes. The files are in target/release-trial
#
#   akrida-VERSION-MACHINE.tar.gz   program, units, configurations, manifests, scripts to install and start it, manual, licences
#   akrida_VERSION_MACHINE.deb      the same as a Debian package
#   akrida-VERSION-*.whl            the program for pip, for glibc 2.28 or later; it is installed and tried here
#   akrida-VERSION.cdx.json         what the program is made of (CycloneDX)
#   *.crate                         what `cargo publish --workspace --exclude akrida-sim --allow-dirty` publishes after this
#   SHA256SUMS
#
# The tests of clusters run first, as upgrades from the last tag such as v0.3.0, or from 0.2.0 if there is none. Needs
# cargo-deb, maturin and zig, which scripts/install-test-tools.sh --full installs. CONTRIBUTING.md says what a version may change.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export PATH="$PWD/target/tools/bin:$PATH"

is_trial=false
profile=dist
files=release-files
verify=()
if [[ "${1:-}" == --trial ]]; then
  is_trial=true
  profile="${2:?--trial needs a profile}"
  files=release-trial
  verify=(--no-verify)
elif [[ $# -gt 0 ]]; then
  sed -n '2,18s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
readonly OUT="$PWD/target/$files" PROGRAM="target/$profile/akrida"
version="$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1)"
machine="$(uname -m)-linux"
readonly NAME="akrida-$version-$machine"

if ! "$is_trial"; then
  if ! grep -q "^## $version" CHANGELOG.md; then
    echo "CHANGELOG.md has no section '## $version': what is new?" >&2
    exit 1
  fi
  if [[ -n "$(git status --porcelain)" ]]; then
    echo "there are changes that are in no commit" >&2
    exit 1
  fi
  # Whoever upgrades has the last one.
  if last="$(git describe --tags --abbrev=0 --match 'v[0-9]*' --exclude "v$version" 2>/dev/null)"; then
    scripts/check-upgrade.sh "$last"
  else
    scripts/check-upgrade.sh
  fi
fi
rm -rf "$OUT"
mkdir -p "$OUT/$NAME"

# Whoever installs the crate needs no Node: it has the pages as they are built here.
bash scripts/package-crates.sh "${verify[@]}"
cp target/package/akrida*-"$version".crate "$OUT"

if ! "$is_trial"; then cargo build --locked --profile dist; fi
# All that the manual names, and files in place of links to them: one leads to a crate.
cp -rL --parents -t "$OUT/$NAME" systemd config nginx haproxy monitoring scenarios docs helm k8s k8s-overlays distributed \
  scripts/{install,make-certs,start-master,start-worker,stay-with,deploy-distributed}.sh examples \
  README.md ARCHITECTURE.md CONTRIBUTING.md CHANGELOG.md LICENSE-*
cp "$PROGRAM" "$OUT/$NAME"
python3 scripts/contents.py licenses >"$OUT/$NAME/THIRD-PARTY-LICENSES"
tar -C "$OUT" --owner=0 --group=0 -czf "$OUT/$NAME.tar.gz" "$NAME"
rm -r "${OUT:?}/$NAME"

if ! "$is_trial"; then scripts/package-deb.sh "$OUT"; fi

scripts/package-wheel.sh --profile "$profile" "$OUT"
python3 scripts/check-wheel.py "$OUT"

python3 scripts/contents.py sbom >"$OUT/akrida-$version.cdx.json"

(cd "$OUT" && sha256sum -- * >SHA256SUMS && cat SHA256SUMS)
"$PROGRAM" --version
