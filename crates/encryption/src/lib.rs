//! Internal to Akrida: its interface may change in any release.
//!
//! Secrets are encrypted where they stand in a record, so that everything around them opens without a key.

mod bundles;
mod keyring;

pub use keyring::Keyring;
