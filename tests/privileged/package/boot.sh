#!/usr/bin/env bash
# Boots systemd in a copy of this machine that ends with it, and runs a script there.
#
# usage: boot.sh FOLDER
#
# FOLDER is /check there, and FOLDER/check.sh is run as a service. What it prints is printed, and its exit code is returned.
# Needs the rights of root, overlayfs and cgroups of version 2. Nothing outside of FOLDER is changed.
set -euo pipefail

FOLDER="$(realpath "$1")"
readonly FOLDER

# Runs as process 1 of namespaces of its own.
boot() {
  local top="$1" root
  mount -t tmpfs tmpfs "$top"
  root="$top/root"
  mkdir "$top/upper" "$top/work" "$root"
  mount -t overlay overlay -o "lowerdir=/,upperdir=$top/upper,workdir=$top/work" "$root"
  mount -t proc proc "$root/proc"
  mount -t sysfs sysfs "$root/sys"
  mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
  mount -t tmpfs tmpfs "$root/run"
  mount -t tmpfs tmpfs "$root/tmp"
  mount --rbind /dev "$root/dev"
  mkdir -p "$root/check"
  mount --bind "$FOLDER" "$root/check"
  # Nothing of this machine starts there but what the check starts.
  rm -rf "$root"/etc/systemd/system/*.wants "$root"/lib/systemd/system/sysinit.target.wants
  cat >"$root/etc/systemd/system/check.service" <<'UNIT'
[Unit]
Wants=systemd-journald.service
After=systemd-journald.service

[Service]
Type=oneshot
Environment=HOME=/root
ExecStart=/bin/bash /check/check.sh
StandardOutput=file:/check/output
StandardError=inherit
ExecStopPost=/bin/sh -c 'systemctl --force exit "$${EXIT_STATUS:-1}"'
UNIT
  # Not chroot: from within one nobody may make the namespaces that units ask for.
  cd "$root"
  mkdir old
  pivot_root . old
  umount --lazy /old
  exec env -i container=check PATH="$PATH" /lib/systemd/systemd --system --unit=check.service \
    --log-target=journal --show-status=no
}

if [[ "${2:-}" == boot ]]; then boot "$3"; fi

cgroups="$(findmnt -n -o TARGET -t cgroup2 | head -n 1)"
own="$cgroups/check-$$"
mkdir "$own"
top="$(mktemp -d)"
trap 'find "$own" "$top" -depth -type d -exec rmdir {} + 2>/dev/null || true' EXIT
: >"$FOLDER/output"
status=0
(
  echo "$BASHPID" >"$own/cgroup.procs"
  exec unshare --mount --propagation private --pid --fork --kill-child --net --uts --ipc --cgroup \
    bash "${BASH_SOURCE[0]}" "$FOLDER" boot "$top"
) || status=$?
cat "$FOLDER/output"
exit "$status"
