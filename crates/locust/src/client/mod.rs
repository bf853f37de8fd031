//! The connections of `self.client` in a Python process.

mod options;

pub use options::ClientOptions;
