//! How finely a worker follows a rise of the plan.

use akrida_model::plan::Plan;

/// When the users of a ramp-up start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Ramp {
    /// Each at its own instant.
    #[default]
    Even,
    /// Those of about a second together, with the first of them, as under Locust's master. Locust's own workers replace
    /// ended users with every command, so finer steps would multiply the work of users that run once.
    InSteps,
}

impl Ramp {
    /// The users of all workers that should exist at an instant, after `reached` of them have started.
    pub(super) fn count_users(self, plan: &Plan, at_us: u64, reached: u64) -> u64 {
        let users = plan.users_at(at_us);
        let last = users.checked_sub(1).filter(|_| self == Self::InSteps && users < plan.target_at(at_us));
        let Some(stage) = last.and_then(|last| plan.stage_that_started(last, at_us)) else { return users };
        let per_step = (stage.rate.as_per_second() as u64).max(1);
        let stepped = stage.from_users + (users - stage.from_users).next_multiple_of(per_step);
        // An edit to a lower rate must not stop the users that an earlier step has started.
        stepped.max(reached).min(stage.to_users)
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::plan::rate::SpawnRate;

    use super::*;

    fn per_s(rate: f64) -> SpawnRate {
        SpawnRate::per_second(rate).expect("valid")
    }

    /// Each change of the users in ten seconds, with its time in milliseconds.
    fn list_steps(plan: &Plan) -> Vec<(u64, u64)> {
        let (mut steps, mut reached) = (Vec::new(), 0);
        for at_ms in 0..10_000 {
            let users = Ramp::InSteps.count_users(plan, at_ms * 1_000, reached);
            steps.extend((users != reached).then_some((at_ms, users)));
            reached = users;
        }
        steps
    }

    #[test]
    fn a_step_has_the_whole_users_of_a_second() {
        let list = |users, rate| list_steps(&Plan::new(users, per_s(rate), Some(5_000_000)));
        assert_eq!(list(100, 100.0), [(0, 100), (5_000, 0)]);
        assert_eq!(list(25, 10.0), [(0, 10), (1_000, 20), (2_000, 25), (5_000, 0)]);
        assert_eq!(list(5, 2.5), [(0, 2), (800, 4), (1_600, 5), (5_000, 0)]);
        assert_eq!(list(2, 0.5), [(0, 1), (2_000, 2), (5_000, 0)]);
    }

    #[test]
    fn an_edit_stops_only_users_above_its_target() {
        let list = |users, rate| list_steps(&Plan::new(100, per_s(10.0), None).edited(450_000, users, per_s(rate)));
        assert_eq!(list(11, 1.0), [(0, 10), (5_450, 11)]);
        assert_eq!(list(7, 1.0), [(0, 10), (450, 7)]);
        assert_eq!(list(3, 1.0), [(0, 10), (450, 4), (1_450, 3)]);
    }
}
