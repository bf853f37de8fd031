//! The limits of a document.

/// Size of a scenario file.
pub const SCENARIO_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Depth of nesting in a scenario file.
pub const SCENARIO_DEPTH_MAX: usize = 64;

/// Values that the aliases of a YAML file may repeat.
pub const SCENARIO_ALIAS_NODES_MAX: usize = 100_000;

/// What the anchors and aliases of a YAML file may repeat, by `Node::bytes`.
pub const SCENARIO_ALIAS_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Problems of one scenario file that are shown; further ones are counted.
pub const SCENARIO_PROBLEMS_MAX: usize = 200;
