//! Groups of replicas in a simulated world.

mod elections;
mod faults;
mod hostile;
mod members;
mod roll_call;
mod world;
