# shellcheck shell=bash
# Keeps the control plane, and each node inside it, from changing the machine.

readonly CONTROLLERS=(blkio cpu cpuacct cpuset devices freezer memory pids systemd)

# Prints the directory of the current cgroup in each hierarchy.
list_cgroups() {
  local controller
  for controller in "${CONTROLLERS[@]}"; do
    echo "/sys/fs/cgroup/$controller$(sed -nE "s/^[0-9]+:(name=)?$controller://p" /proc/self/cgroup)"
  done
}

# isolate CGROUP SCRIPT ARGUMENT...: replaces this shell by a script in new namespaces and a new child cgroup.
isolate() {
  local parent name="$1"
  shift
  for parent in $(list_cgroups); do
    mkdir "$parent/$name"
    case "$parent" in
      /sys/fs/cgroup/cpuset/*) cp "$parent"/cpuset.{cpus,mems} "$parent/$name" ;;
      # By default, dozens of processes would together get the share of one.
      /sys/fs/cgroup/cpu/*) echo 4096 >"$parent/$name/cpu.shares" ;;
    esac
    echo "$BASHPID" >"$parent/$name/cgroup.procs"
  done
  exec unshare --net --mount --pid --fork --uts --ipc --cgroup --kill-child --mount-proc tini -- bash "$@"
}

# The first thing that an isolated script does. Only its own cgroups and network settings stay writable.
mount_private_views() {
  local controller options
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in "${CONTROLLERS[@]}"; do
    options="$controller"
    if [[ "$controller" == systemd ]]; then options=none,name=systemd; fi
    mkdir "/sys/fs/cgroup/$controller"
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/$controller"
  done
  mount -t tmpfs tmpfs /run
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  ip link set lo up
  echo 1 >/proc/sys/net/ipv4/ip_forward
}

# wait_until COMMAND...
wait_until() {
  until "$@" &>/dev/null; do sleep 0.2; done
}

# serve COMMAND...: in the background, with a log named after the program.
serve() {
  "$@" &>"$1.log" &
}
