//! The request that starts a run.

#[cfg(test)]
mod tests;
