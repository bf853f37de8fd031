//! Groups of replicas in a simulated world.

mod elections;
mod fast_election;
mod faults;
mod hostile;
mod members;
mod world;
