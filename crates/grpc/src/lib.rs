//! Internal to Akrida: its interface may change in any release.
//!
//! The gRPC client that generates load.
