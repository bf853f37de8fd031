//! The parts that a master starts with.

pub(crate) mod coordinator;
pub(crate) mod embedded_worker;
pub(crate) mod group;
pub(crate) mod links;
pub(crate) mod placement;
pub(crate) mod welcome;
