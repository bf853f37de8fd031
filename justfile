set positional-arguments

# Lists the recipes.
default:
    @just --list

# Runs the lints of the default test tier; changes no source file.
check:
    cargo fmt --all --check
    bash scripts/check-shell.sh
    bash scripts/check-python.sh
    cd ui && npm run check
    cargo clippy --locked --workspace --profile ci --all-targets -- -D warnings

# Formats, and applies the fixes of clippy and ruff.
fix:
    cargo clippy --workspace --profile ci --all-targets --fix --allow-dirty --allow-staged
    cargo fmt --all
    bash scripts/check-python.sh --fix

# Runs the default test tier, or the tests of one crate: `just test report [FILTER...]`.
test *arguments:
    @bash scripts/{{ if arguments == "" { "test.sh" } else { "test-crate.sh" } }} "$@"

# Runs both test tiers; needs root.
test-full:
    bash scripts/test.sh --full

# Shows a run against the built-in target.
demo:
    cargo run --locked --release -- demo
