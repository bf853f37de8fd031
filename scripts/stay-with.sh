# shellcheck shell=bash
# Sourced by start-master.sh and start-worker.sh: how a script stays with the process that it starts.

# Seconds between two looks at a process that starts, and how many there are.
readonly POLL_INTERVAL_S=1
readonly LOOKS_MAX=60

child=""
told=""

# pass_on SIGNAL: gives the process what this script was told. `$!` is known as soon as there is a process.
pass_on() {
  told="$1"
  kill -s "$1" "${child:-${!:-}}" 2>/dev/null || true
}

# writable_folder_of FILE: whether FILE can be in its folder, which is made if it is missing.
writable_folder_of() {
  local folder
  folder="$(dirname "$1")"
  mkdir -p "$folder" 2>/dev/null && [[ -w "$folder" ]]
}

# answers HOST:PORT PATH: whether there is an answer of success, with or without TLS.
answers() {
  local status=0 ask=(curl --fail --silent --insecure --noproxy '*' --max-time 2 --output /dev/null)
  "${ask[@]}" "http://$1$2" || status=$?
  # 7: nobody listens yet; 22: it has answered, and is not healthy. Anything else may be because it speaks TLS.
  case "$status" in
    0) ;;
    7 | 22) return 1 ;;
    *) "${ask[@]}" "https://$1$2" ;;
  esac
}

# end_of_child: waits until the process has ended, and returns its exit code.
end_of_child() {
  local status
  while :; do
    told="" status=0
    wait "$child" || status=$?
    # A signal ends `wait`, not the process.
    if [[ -z "$told" ]]; then return "$status"; fi
  done
}

# stay_with PID_FILE ADDRESS COMMAND...: runs COMMAND, writes its process id to PID_FILE once `/health` answers at ADDRESS, a
# HOST:PORT, passes SIGTERM, SIGINT and SIGHUP on, and returns its exit code. If ADDRESS is empty it counts as started when it
# runs. One that does not get healthy is ended, and the code is 1.
stay_with() {
  local pid_file="$1" address="$2" looks=0 status=0
  shift 2
  trap 'pass_on TERM' TERM
  trap 'pass_on INT' INT
  trap 'pass_on HUP' HUP
  # In a process group of its own, or Ctrl-C would reach it twice: from the terminal and from here.
  set -m
  "$@" </dev/null &
  child=$!
  set +m
  while [[ -n "$address" ]] && ! answers "$address" /health; do
    if ! kill -0 "$child" 2>/dev/null; then break; fi
    looks=$((looks + 1))
    if [[ "$looks" -ge "$LOOKS_MAX" ]]; then
      echo "$1 does not get healthy: http://$address/health has not answered; it is ended" >&2
      kill -s TERM "$child" 2>/dev/null || true
      end_of_child || true
      return 1
    fi
    sleep "$POLL_INTERVAL_S"
  done
  if kill -0 "$child" 2>/dev/null; then
    echo "it runs as process $child" >&2
    if ! writable_folder_of "$pid_file" || ! echo "$child" 2>/dev/null >"$pid_file"; then
      echo "$pid_file cannot be written; go on without it" >&2
    fi
  fi
  end_of_child || status=$?
  rm -f "$pid_file"
  return "$status"
}
