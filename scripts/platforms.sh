# shellcheck shell=bash
# The platforms and the version of a release, for the scripts that source this.

# shellcheck disable=SC2034
readonly PLATFORMS=(x86_64-linux aarch64-linux aarch64-macos)
HOST_PLATFORM="$(uname -m)-linux"

# find_target PLATFORM: prints its name in Rust.
find_target() {
  case "$1" in
    x86_64-linux | aarch64-linux) echo "${1%-linux}-unknown-linux-gnu" ;;
    aarch64-macos) echo aarch64-apple-darwin ;;
    *) echo "unknown platform '$1'; there are: ${PLATFORMS[*]}" >&2; return 2 ;;
  esac
}

# read_version: prints that of the workspace in the current directory.
read_version() { sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1; }
