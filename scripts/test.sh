#!/usr/bin/env bash
# Runs the lints and the tests, after installing what they need.
#
# usage: scripts/test.sh [--full] [STEP...]
#
# --full  adds what needs root or takes long; CONTRIBUTING.md describes both tiers
# STEP    runs only these steps, after those that they need; --list prints the names
#
# Runs every step even if one fails, names the failures at the end, and ends with the line `N passed, N failed`, in which
# a test counts as one and so does any other step.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec </dev/null

is_full=false
is_listing=false
# A step that is named or listed is not left out for what the machine lacks.
has_names=false
selected=()
for argument in "$@"; do
  case "$argument" in
    --full) is_full=true ;;
    --list) is_listing=true has_names=true ;;
    -*)
      sed -n '2,7s/^# \{0,1\}//p' scripts/test.sh >&2
      exit 2
      ;;
    *) selected+=("$argument") has_names=true ;;
  esac
done

export CARGO_TERM_COLOR=never
export RUST_BACKTRACE="${RUST_BACKTRACE:-1}"
export PATH="$PWD/target/tools/bin:$PATH"

# Cargo resolves features for the selected packages, so each profile has one selection and nothing is compiled twice.
readonly WORKSPACE=(--locked --workspace)
# Only there to end a step that hangs: on two slow cores that are shared, the Rust tests of --full can take an hour.
find_step_time_max() { if "$is_full"; then echo 90m; else echo 45m; fi; }
readonly INSTRUCTIONS_PER_REQUEST_MAX=10500

passed=0
failed=0
failures=()
log="$(mktemp)"
early_build=
trap 'stop_early_build; rm -f "$log"' EXIT

# start_early_build STEP COMMAND...: begins the compiling of a later step, which goes on from there and shows any error.
start_early_build() {
  is_selected "$1" || return 0
  timeout "$(find_step_time_max)" "${@:2}" &>/dev/null &
  early_build="$!"
}

stop_early_build() {
  if [[ -n "$early_build" ]] && kill "$early_build" 2>/dev/null; then wait "$early_build" || true; fi
  early_build=
}

# run NAME COMMAND...: runs a command with a time limit, shows its output and keeps it in $log.
run() {
  local name="$1" began="$SECONDS" status=0 limit=(timeout --kill-after=30s)
  shift
  # In the background, where `timeout` puts a command, sudo cannot ask for a password.
  if [[ "$name" == tools ]]; then limit+=(--foreground); fi
  printf '\n== %s\n' "$name"
  "${limit[@]}" "$(find_step_time_max)" "$@" 2>&1 | tee "$log" || status=$?
  printf -- '-- %s: %s s\n' "$name" "$((SECONDS - began))"
  return "$status"
}

# count NAME PASSED FAILED: adds to the totals, and to the failures if there are any.
count() {
  passed=$((passed + $2))
  failed=$((failed + $3))
  if [[ "$3" -gt 0 ]]; then failures+=("$1"); fi
}

# is_selected NAME: whether a step is to run.
is_selected() {
  [[ ${#selected[@]} -eq 0 || " ${selected[*]} " == *" $1 "* ]]
}

# check NAME COMMAND...: a step that counts as one.
check() {
  is_selected "$1" || return 0
  if run "$@"; then count "$1" 1 0; else count "$1" 0 1; fi
}

# tests NAME COMMAND...: a step whose tests count one each. One that fails without a failed test counts as one failure.
tests() {
  local name="$1" status=0 in_log
  is_selected "$name" || return 0
  run "$@" || status=$?
  in_log="$(tests_in_log)"
  if [[ "$status" -ne 0 && "${in_log#* }" -eq 0 ]]; then
    count "$name" "${in_log% *}" 1
  else
    count "$name" "${in_log% *}" "${in_log#* }"
  fi
  while read -r line; do failures+=("$line"); done < <(failed_tests_in_log)
}

# tests_in_log: prints how many tests passed and failed according to the summaries of nextest, cargo test and pytest.
tests_in_log() {
  awk '
    / tests? run: / {
      for (i = 2; i <= NF; i++) {
        if ($i ~ /^tests?$/) { sub(".*/", "", $(i - 1)); total = $(i - 1) }
        if ($i ~ /^passed/) { good = $(i - 1) }
      }
      passed += good; failed += total - good
    }
    /^test result: / { passed += $4; failed += $6 }
    /^[0-9]+ (passed|failed|errors?)[ ,].*in [0-9.]+s/ {
      for (i = 2; i <= NF; i++) {
        if ($i ~ /^passed/) { passed += $(i - 1) }
        if ($i ~ /^(failed|error)/) { failed += $(i - 1) }
      }
    }
    END { print passed + 0, failed + 0 }
  ' "$log"
}

failed_tests_in_log() {
  awk '
    /^ +(FAIL|TIMEOUT|ABORT|LEAK-FAIL|SIG[A-Z]+) +\[/ { sub("^ +", ""); print }
    /^test .* \.\.\. FAILED$/ { print }
    /^(FAILED|ERROR) [^ ]*::/ { print $1, $2 }
  ' "$log" | sort -u
}

has_nextest=false
seeds_command=(cargo test --profile sim)
test_command=(cargo test "${WORKSPACE[@]}" --profile ci)
if cargo nextest --version >/dev/null 2>&1; then
  has_nextest=true
  seeds_command=(cargo nextest run --cargo-profile sim)
  test_command=(cargo nextest run "${WORKSPACE[@]}" --cargo-profile ci)
fi

default_steps() {
  check format cargo fmt --all --check
  check shellcheck bash scripts/check-shell.sh
  check python bash scripts/check-python.sh
  # Both install the packages of the pages.
  stop_early_build
  check pages bash -c 'cd ui && npm ci --no-audit --no-fund && npm run check'
  # By itself, so that compiling and running have a time limit each.
  check build "${test_command[@]}" --no-run
  tests tests "${test_command[@]}" --no-fail-fast -- "${skipped[@]}"
  # The next suites mostly wait, and need no Cargo.
  local clippy=(cargo clippy "${WORKSPACE[@]}" --profile ci --all-targets -- -D warnings)
  start_early_build clippy nice -n 19 "${clippy[@]}"
  local differential=(env AKRIDA=target/ci/akrida target/tools/locust/bin/pytest tests/differential "${pytest_options[@]}")
  tests differential "${differential[@]}" -m pooled
  # Each of these starts its own Python processes, which takes a tenth of the tier's time.
  if "$is_full" || "$has_names"; then
    tests differential "${differential[@]}" -m 'not pooled' --numprocesses 4 --dist worksteal
  fi
  tests verdicts env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/verdicts "${pytest_options[@]}"
  tests unattended env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/unattended "${pytest_options[@]}"
  tests comparisons env AKRIDA=target/ci/akrida target/tools/comparisons/bin/pytest tests/comparisons "${pytest_options[@]}"
  tests replay env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/replay "${pytest_options[@]}"
  stop_early_build
  check clippy "${clippy[@]}"
}

full_steps() {
  check documentation env RUSTDOCFLAGS='-D warnings' cargo doc "${WORKSPACE[@]}" --profile ci --no-deps
  # Without nextest, the step `tests` has run them.
  if "$has_nextest" || "$has_names"; then
    tests doctests cargo test "${WORKSPACE[@]}" --profile ci --doc --no-fail-fast
  fi
  check without-ui cargo clippy --locked --profile ci --no-default-features -- -D warnings
  check workflows target/tools/actionlint/bin/actionlint
  check dependencies cargo deny --locked check --hide-inclusion-graph bans licenses sources
  if [[ -d "${CARGO_HOME:-$HOME/.cargo}/advisory-dbs" ]] || "$has_names"; then
    check advisories cargo deny --locked --offline check advisories
  else
    printf '\nadvisories are not checked: there is no database (cargo deny fetch db)\n'
  fi
  # Bounded, as are all tests: without a second argument it takes much longer.
  check api bash scripts/check-api.sh target/ci/akrida 3
  tests kubernetes env AKRIDA=target/ci/akrida target/tools/kubernetes-tests/bin/pytest tests/kubernetes --quiet
  tests pods env AKRIDA=target/ci/akrida target/tools/kubernetes-tests/bin/pytest tests/pods --quiet
  tests credentials env AKRIDA=target/ci/akrida target/tools/credentials/bin/pytest tests/credentials --quiet
  tests networks env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/networks --quiet
  tests bare-metal env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/bare_metal --quiet
  tests readiness env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/readiness --quiet
  tests k6 env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/k6 --quiet
  tests manual env AKRIDA=target/ci/akrida target/tools/verdicts/bin/pytest tests/manual --quiet
  check fuzz-targets cargo build --locked --manifest-path fuzz/Cargo.toml --all-features --profile ci --target-dir target/fuzz
  tests upgrade bash scripts/check-upgrade.sh
  check release-trial bash scripts/release.sh --trial ci
  tests seeds "${seeds_command[@]}" --locked --package akrida-sim --test seeds --no-fail-fast many_seeds::
  check release-build cargo build --locked --release
  # The dependencies of tests enable features that a release lacks, so its results can differ.
  tests release-results env AKRIDA=target/release/akrida target/tools/verdicts/bin/pytest tests/verdicts --quiet
  tests release-results env AKRIDA=target/release/akrida target/tools/comparisons/bin/pytest tests/comparisons --quiet
  # A count, not a time: the same on a busy machine.
  check instructions bash benches/instructions.sh "$INSTRUCTIONS_PER_REQUEST_MAX" --akrida target/release/akrida
}

# list_steps FUNCTION: prints the names of its steps, and runs none. The functions of the subshell replace those above.
# shellcheck disable=SC2317
list_steps() (
  check() { echo "$1"; }
  tests() { echo "$1"; }
  "$1" | uniq
)

# Rejects unknown names, and adds the tier and the steps that the named ones need.
complete_selection() {
  local name needed=(tools)
  for name in "${selected[@]}"; do
    if grep -qxF -- "$name" <<<"$(list_steps full_steps)"; then
      is_full=true
    elif [[ "$name" != tools ]] && ! grep -qxF -- "$name" <<<"$(list_steps default_steps)"; then
      echo "unknown step \"$name\"; allowed: tools $({ list_steps default_steps && list_steps full_steps; } | xargs)" >&2
      exit 2
    fi
    case "$name" in
      tests | differential | verdicts | unattended | comparisons | replay) needed+=(build) ;;
      api | kubernetes | pods | credentials | networks | bare-metal | readiness | k6 | manual) needed+=(build) ;;
      release-results | instructions) needed+=(release-build) ;;
    esac
  done
  selected+=("${needed[@]}")
}

if "$is_listing"; then
  echo "default: tools $(list_steps default_steps | xargs)"
  echo "--full:  $(list_steps full_steps | xargs)"
  exit
fi
if "$has_names"; then complete_selection; fi
if "$is_full" && is_selected tests && [[ "$(id -u)" -ne 0 ]]; then
  echo "--full needs root: its tests create network namespaces, mount file systems and boot systemd" >&2
  exit 2
fi

# A test's module path decides its tier. Those in `many_seeds` are too slow without optimisation.
skipped=(--skip many_seeds::)
tier=()
if "$is_full"; then tier=(--full); else skipped+=(--skip privileged:: --skip extended::); fi
pytest_options=(--quiet "${tier[@]}")

# Many tests wait for other processes. Those of --full run larger clusters.
if "$is_full"; then threads="$((2 * $(nproc)))"; else threads="$((3 * $(nproc)))"; fi
export NEXTEST_TEST_THREADS="$threads" RUST_TEST_THREADS="$threads"

# The first steps use one core, so building begins on the others.
start_early_build build "${test_command[@]}" --no-run
check tools bash scripts/install-test-tools.sh "${tier[@]}"
default_steps
if "$is_full"; then full_steps; fi

if [[ ${#failures[@]} -gt 0 ]]; then
  printf '\nfailed:\n'
  printf '  %s\n' "${failures[@]}"
fi
printf '\n%s passed, %s failed\n' "$passed" "$failed"
[[ "$failed" -eq 0 ]]
