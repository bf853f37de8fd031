#!/usr/bin/env bash
# Generates the summary's schema from its Rust types, and then the web UI's types from the OpenAPI document, which embeds it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

for test in the_generated_schema the_generated_typescript; do
  UPDATE_GOLDEN=1 cargo test --locked --profile ci --package akrida-report --package akrida-api --lib "$test"
done
