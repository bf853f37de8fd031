#!/usr/bin/env bash
# Installs akrida on this machine: the program, its units, its configuration, a man page and completions.
#
# usage: scripts/install.sh [--root DIR] [--binary FILE]
#        scripts/install.sh [--root DIR] --remove
#
# --binary FILE  the program; otherwise ./akrida of a release, target/dist/akrida or target/release/akrida
# --root DIR     install below DIR instead of /: no user is made there, and systemd is not told
# --remove       take away all but configuration, data and logs
#
# Configuration that is there already is left alone. Nothing is started or restarted: masters are restarted one at a time.
set -euo pipefail

root=""
binary=""
remove=false
while [[ $# -gt 0 ]]; do
  case "$1" in
    --root) root="$(realpath -m "${2:?--root needs a folder}")"; shift 2 ;;
    --binary) binary="$(realpath -m "${2:?--binary needs a file}")"; shift 2 ;;
    --remove) remove=true; shift ;;
    *) sed -n '2,13s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2 ;;
  esac
done
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly UNITS=(akrida-master.service akrida-worker.service)
readonly PROGRAM=/usr/bin/akrida
readonly UNIT_FOLDER=/usr/lib/systemd/system
readonly MAN_PAGE=/usr/share/man/man1/akrida.1.gz
readonly COMPLETIONS=(
  bash:/usr/share/bash-completion/completions/akrida
  zsh:/usr/share/zsh/vendor-completions/_akrida
  fish:/usr/share/fish/vendor_completions.d/akrida.fish
)

# Whether the files are for this machine, and not for a folder that is to become another one.
is_here() { [[ -z "$root" ]]; }

reload_systemd() {
  if is_here && [[ -d /run/systemd/system ]]; then systemctl daemon-reload; fi
}

remove_all() {
  local entry unit
  for unit in "${UNITS[@]}"; do
    if is_here && [[ -d /run/systemd/system ]]; then systemctl disable --now "$unit" || true; fi
    rm -f "$root$UNIT_FOLDER/$unit"
  done
  for entry in "${COMPLETIONS[@]}"; do rm -f "$root${entry#*:}"; done
  rm -f "$root$PROGRAM" "$root$MAN_PAGE"
  reload_systemd
  echo "removed; configuration in $root/etc/akrida, data in $root/var/lib/akrida and logs in $root/var/log/akrida are left"
}

find_binary() {
  local candidate
  for candidate in "$binary" ./akrida target/dist/akrida target/release/akrida; do
    if [[ -n "$candidate" && -f "$candidate" && -x "$candidate" ]]; then echo "$candidate"; return; fi
    if [[ -n "$binary" ]]; then break; fi
  done
  echo "there is no program to install: build it with 'cargo build --profile dist', or name it with --binary" >&2
  return 1
}

add_user() {
  if ! is_here || getent passwd akrida >/dev/null; then return; fi
  useradd --system --user-group --home-dir /var/lib/akrida --no-create-home --shell /usr/sbin/nologin akrida
}

# configure SOURCE NAME: puts a configuration file in place unless there is one. It may hold secrets.
configure() {
  local target="$root/etc/akrida/$2"
  if [[ -e "$target" ]]; then echo "kept $target"; return; fi
  install -D -m 0640 "$1" "$target"
  if is_here; then chgrp akrida "$target"; fi
}

install_all() {
  local source entry unit
  source="$(find_binary)"
  add_user
  # A running program keeps its file: the new one takes its place in the folder only.
  install -D -m 0755 "$source" "$root$PROGRAM.new"
  mv -f "$root$PROGRAM.new" "$root$PROGRAM"
  for unit in "${UNITS[@]}"; do install -D -m 0644 "systemd/$unit" "$root$UNIT_FOLDER/$unit"; done
  configure config/master-ha.yml master.yml
  configure config/worker.yml worker.yml
  configure systemd/akrida.env akrida.env
  mkdir -p "$root$(dirname "$MAN_PAGE")"
  "$source" man | gzip -9n >"$root$MAN_PAGE"
  for entry in "${COMPLETIONS[@]}"; do
    mkdir -p "$root$(dirname "${entry#*:}")"
    "$source" completions "${entry%%:*}" >"$root${entry#*:}"
  done
  reload_systemd
  echo "installed $("$source" --version) in $root/"
  echo "next: 'sudo akrida cluster init' on the first master, which prints the commands for the other machines"
}

if "$remove"; then remove_all; else install_all; fi
