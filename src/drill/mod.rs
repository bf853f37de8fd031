//! The outputs of `akrida drill`, and the load balancers of its local cluster. Plain functions; the command does the
//! measuring.

pub mod html;
pub mod json;
pub mod report;
pub mod shipped_balancer;
pub mod table;
