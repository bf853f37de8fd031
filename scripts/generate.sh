#!/usr/bin/env bash
# Generates the summary's schema from its Rust types, and then the web UI's types from the OpenAPI document, which embeds it.
# Also copies the table of codes to the manual.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

for test in the_generated_schema the_generated_typescript the_manual_has_the_table_of_codes; do
  UPDATE_GOLDEN=1 cargo test --locked --profile ci --workspace --lib --test tests "$test"
done
