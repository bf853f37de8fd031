//! Bounds of load plans, and of arrivals that wait for a user.

use std::time::Duration;

/// Slots into which the users of a plan are dealt.
pub const SLOTS: usize = 65_536;

/// Largest number of users of one plan.
pub const USERS_MAX: u64 = 10_000_000;

/// Largest spawn rate, in users per second.
pub const SPAWN_RATE_MAX_PER_S: f64 = 1_000_000.0;

/// Largest rate of arrivals.
pub const ARRIVAL_RATE_MAX_PER_S: f64 = 10_000_000.0;

/// Longest plan of arrivals that ends.
pub const ARRIVAL_PLAN_MAX: Duration = Duration::from_secs(10 * 86_400);

/// How long an arrival waits for a free user before it is dropped.
pub const LATE_ARRIVAL_WAIT: Duration = Duration::from_secs(60);

/// Arrivals of one class that wait on one arbiter; further ones are dropped.
pub const LATE_ARRIVALS_MAX: usize = 1_000_000;

/// How much further behind with its arrivals than another a class may be before it gets a user's place from it.
pub const CLASS_LAG_MAX: Duration = Duration::from_secs(1);

/// Users that serve arrivals unless the scenario says otherwise.
pub const ARRIVAL_USERS_MAX_DEFAULT: u64 = 1_000;

/// How long an arbiter waits at least between two looks at the arrivals that are due.
pub const ARRIVAL_TURN: Duration = Duration::from_micros(250);

/// Arrivals that an arbiter hands out before it lets its users run.
pub const ARRIVALS_PER_TURN_MAX: usize = 1_000;

/// Stages of a load.
pub const LOAD_STAGES_MAX: usize = 1_000;
