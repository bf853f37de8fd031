#!/usr/bin/env bash
# Checks the Python files of the repository, committed or not, that scripts/python-exempt.txt does not list: all of them
# with ruff (lints and formatting), and those that are not tests with mypy.
#
# usage: scripts/check-python.sh [--fix]
#
# --fix  first applies ruff's fixes and formatting
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly EXEMPT=scripts/python-exempt.txt
readonly LINT=target/tools/lint/bin
# Code that runs inside Locust imports it.
readonly PYTHON_WITH_LOCUST=target/tools/locust/bin/python

if [[ $# -gt 1 || ($# -eq 1 && "$1" != --fix) ]]; then
  sed -n '2,7s/^# \{0,1\}//p' scripts/check-python.sh >&2
  exit 2
fi
for program in "$LINT/ruff" "$LINT/mypy" "$PYTHON_WITH_LOCUST"; do
  [[ -x "$program" ]] || { echo "missing: $program; scripts/install-test-tools.sh installs it" >&2; exit 1; }
done

is_test() { [[ "/$1" == */tests/* || "${1##*/}" =~ ^(test_.*|.*_test|conftest)\.py$ ]]; }

status=0
declare -A is_exempt
while read -r file || [[ -n "$file" ]]; do
  if [[ -z "$file" || "$file" == '#'* ]]; then continue; fi
  is_exempt[$file]=true
  # A stale entry would exempt the next file of that name.
  if [[ ! -f "$file" ]]; then
    echo "$EXEMPT: $file does not exist; remove or correct the entry" >&2
    status=1
  fi
done <"$EXEMPT"

listed="$(git -c core.quotePath=false ls-files --cached --others --exclude-standard -- '*.py' '*.pyi')"
files=()
while read -r file; do
  # Git lists a deleted file until the deletion is staged.
  if [[ -f "$file" && -z "${is_exempt[$file]:-}" ]]; then files+=("$file"); fi
done <<<"$listed"
echo "Python files to check: ${#files[@]}; exempt: ${#is_exempt[@]}"
# Without arguments ruff would check the exempt files.
if [[ ${#files[@]} -eq 0 ]]; then exit "$status"; fi

if [[ $# -eq 1 ]]; then
  "$LINT/ruff" check --fix-only -- "${files[@]}"
  "$LINT/ruff" format -- "${files[@]}"
fi
"$LINT/ruff" check -- "${files[@]}" || status=1
"$LINT/ruff" format --check -- "${files[@]}" || status=1
# One directory at a time: mypy refuses two scripts of the same name in different ones.
declare -A sources
for file in "${files[@]}"; do
  if ! is_test "$file"; then sources[$(dirname "$file")]+="$file"$'\n'; fi
done
for group in "${sources[@]}"; do
  mapfile -t together <<<"${group%$'\n'}"
  "$LINT/mypy" --python-executable "$PYTHON_WITH_LOCUST" -- "${together[@]}" || status=1
done
exit "$status"
