#!/usr/bin/env bash
# Runs shellcheck on every shell script of the repository, committed or not.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

listed="$(git ls-files --cached --others --exclude-standard -- '*.sh' 'debian/p*' .ci/run)"
scripts=()
while read -r file; do
  # Git lists a deleted file until the deletion is staged.
  if [[ -e "$file" ]]; then scripts+=("$file"); fi
done <<<"$listed"
shellcheck "${scripts[@]}"
