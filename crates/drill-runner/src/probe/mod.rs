//! Observes a cluster from the outside while a drill is done to it.

pub(crate) mod balancer;
pub(crate) mod feed;
pub(crate) mod leader;
