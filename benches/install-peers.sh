#!/usr/bin/env bash
# Installs what benches/ needs, each tool only if it is missing: Debian packages, and under target/bench-tools the load
# generators that Debian does not have, again if another version is asked for below. Compiles at the lowest priority and
# one crate at a time. k6 comes from conda-forge by micromamba, unless there is one on the search path.
#
#   benches/install-peers.sh [NAME...]
#
# Names: wrk nginx h2load valgrind strace epoll oha goose k6 locust; without one, all of them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly OHA_VERSION=1.16.0
readonly K6_VERSION=1.2.3
readonly LOCUST_VERSION=2.48.0
readonly TOOLS="$PWD/target/bench-tools"

# package COMMAND NAME: a command that Debian brings.
package() {
  local as_root=()
  # Debian keeps nginx where the search path of ordinary users does not lead.
  if PATH="$PATH:/usr/sbin" command -v "$1" >/dev/null; then return; fi
  if [[ "$(id -u)" -ne 0 ]]; then as_root=(sudo); fi
  as_root+=(env DEBIAN_FRONTEND=noninteractive)
  "${as_root[@]}" apt-get update -q
  "${as_root[@]}" apt-get install -q -y --no-install-recommends "$2"
}

# compiled SOURCE...: builds a Rust program into $TOOLS/bin. Cargo leaves a published one alone if it has this version.
compiled() {
  CARGO_TARGET_DIR="$TOOLS/build" nice -n 19 cargo install --locked -j1 --root "$TOOLS" "$@"
}

epoll() {
  package cc build-essential
  cc -O2 -Wall -Wextra -o "$TOOLS/bin/epoll" benches/peers/epoll.c
}

goose() {
  local program="$TOOLS/bin/goose-one-get" source=benches/peers/goose
  if [[ -x "$program" && -z "$(find "$source" -type f -newer "$program")" ]]; then return; fi
  compiled --path "$source"
}

k6() {
  # Not `command -v`, which would find this function.
  if type -P k6 >/dev/null; then return; fi
  if [[ "$("$TOOLS/k6/bin/k6" version 2>/dev/null)" == "k6 v$K6_VERSION "* ]]; then return; fi
  if ! type -P micromamba >/dev/null; then
    echo "k6 is missing. Install it (https://grafana.com/docs/k6/latest/set-up/install-k6/), or install micromamba" \
      "(https://mamba.readthedocs.io), with which this script gets it." >&2
    return 1
  fi
  micromamba create -y -p "$TOOLS/k6" --override-channels -c conda-forge "k6=$K6_VERSION"
}

locust() {
  if [[ "$("$TOOLS/locust/bin/locust" --version 2>/dev/null)" == "locust $LOCUST_VERSION "* ]]; then return; fi
  python3 -m venv "$TOOLS/locust"
  nice -n 19 "$TOOLS/locust/bin/pip" install --quiet --disable-pip-version-check "locust==$LOCUST_VERSION"
}

install_one() {
  case "$1" in
    wrk | strace | valgrind) package "$1" "$1" ;;
    nginx)
      package nginx nginx-light
      package openssl openssl
      ;;
    h2load) package h2load nghttp2-client ;;
    oha) compiled "oha@$OHA_VERSION" ;;
    epoll | goose | k6 | locust) "$1" ;;
    *)
      echo "\"$1\" is none of wrk nginx h2load valgrind strace epoll oha goose k6 locust" >&2
      return 2
      ;;
  esac
}

mkdir -p "$TOOLS/bin"
if [[ $# -eq 0 ]]; then set -- wrk nginx h2load valgrind strace epoll oha goose k6 locust; fi
for name in "$@"; do install_one "$name"; done
