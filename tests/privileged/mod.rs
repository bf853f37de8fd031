//! Tests that need root, for namespaces, mounts or systemd. Only `scripts/test.sh --full` runs them.

mod nemesis;
