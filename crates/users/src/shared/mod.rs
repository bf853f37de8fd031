//! What the users of an arbiter or a process have in common.

pub mod backlog;
pub mod context;
pub mod dispatcher;
pub mod exhausted;
pub mod iterations;
pub mod ledger;
pub mod permit;
pub mod remote;
pub mod row_link;
pub mod seeds;
pub mod setup_values;
pub mod user_spec;
