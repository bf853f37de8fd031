//! The loads of a scenario together: that of the document, which classes share, and those of single classes.

use std::sync::Arc;
use std::time::Duration;

use akrida_access_log::PreparedLog;
use akrida_model::limits::LOADS_MAX;
use akrida_model::plan::Plan;
use akrida_model::plan::classes::{self, ClassShare};
use akrida_model::plan::loads::{ClassLoad, Start};
use akrida_model::plan::rate::SpawnRate;
use akrida_text::likeness::closest;

use crate::model::{Load, LoadModel, Scenario, Step, TaskBody, UserClass};

/// What a load waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartAfter {
    /// So much time since the start of the run.
    Time(Duration),
    /// The end of the load of this class.
    Class(Arc<str>),
}

/// Why a class with a load of its own cannot have a share of another.
pub(crate) const SHARE_CONFLICT: &str =
    "a class with its own `load` has no `weight` or `fixed_count`, which divide the shared load; remove one";

/// A load that does not fit the others.
#[derive(Debug)]
pub(crate) struct Conflict {
    /// Whose load; `None` for the shared one.
    pub(crate) class: Option<Arc<str>>,
    /// The key of the load that is at fault; `None` for all of it.
    pub(crate) key: Option<&'static str>,
    pub(crate) message: String,
}

impl Scenario {
    /// Whether any class has no load of its own, and so takes part in that of the document.
    #[must_use]
    pub fn has_shared_load(&self) -> bool {
        self.classes.iter().any(|class| class.load.is_none())
    }

    /// The place of the class that replays a log, and that log.
    #[must_use]
    pub fn find_replay(&self) -> Option<(usize, &Arc<PreparedLog>)> {
        self.classes.iter().enumerate().find_map(|(at, class)| match &class.tasks.tasks.first()?.body {
            TaskBody::Steps(steps) if let [Step::Replay(_, prepared)] = &steps[..] => Some((at, prepared)),
            _ => None,
        })
    }

    /// Whether `--users` and `--spawn-rate` have any effect.
    #[must_use]
    pub fn takes_users(&self) -> bool {
        self.has_shared_load() && self.load.model == LoadModel::CommandLine
    }

    /// The shares of the classes in the shared load.
    #[must_use]
    pub fn shared_shares(&self) -> Vec<ClassShare> {
        let share = |class: &UserClass| ClassShare { fixed_count: class.fixed_count, weight_milli: class.weight_milli };
        self.classes.iter().filter(|class| class.load.is_none()).map(share).collect()
    }

    /// The plan of a run whose shared load is this one. `users` and `rate` are those of the command line.
    #[must_use]
    pub fn plan(&self, shared: &Load, users: u64, rate: SpawnRate, run_time: Option<Duration>) -> Plan {
        let most = classes::users_max(&self.shared_shares()).unwrap_or(u64::MAX);
        let (sharing, own): (Vec<usize>, Vec<usize>) =
            (0..self.classes.len()).partition(|class| self.classes[*class].load.is_none());
        if own.is_empty() && shared.iterations.is_none() && shared.start_after.is_none() {
            return shared.plan(users.min(most), rate, run_time);
        }
        let own = own.into_iter().filter_map(|class| Some((vec![class], self.classes[class].load.as_ref()?, u64::MAX)));
        let groups: Vec<_> = (most > 0).then_some((sharing, shared, most)).into_iter().chain(own).collect();
        let feeds = |classes: &[usize], name: &Arc<str>| classes.iter().any(|class| self.classes[*class].name == *name);
        let loads = groups.iter().map(|(classes, load, most)| {
            let mut plan = load.plan(users.min(*most), rate, None);
            if load.iterations.is_some() {
                plan = Plan::new(plan.users_max().min(*most), plan.rate_at(0), plan.ends_at_us());
            }
            let start = match &load.start_after {
                None => Start::At(0),
                Some(StartAfter::Time(time)) => Start::At(time.as_micros() as u64),
                // A load does not wait for a class that was not selected.
                Some(StartAfter::Class(name)) => {
                    groups.iter().position(|(others, ..)| feeds(others, name)).map_or(Start::At(0), Start::After)
                }
            };
            ClassLoad::new(classes.clone(), plan, start, load.iterations)
        });
        Plan::of_loads(loads.collect(), run_time.map(|time| time.as_micros() as u64))
    }
}

/// Where the loads of a scenario contradict each other.
pub(crate) fn conflicts(shared: &Load, classes: &[UserClass]) -> Vec<Conflict> {
    let own: Vec<_> = classes.iter().filter_map(|class| Some((Some(&class.name), class.load.as_ref()?))).collect();
    if let Some((class, _)) = own.get(LOADS_MAX - 1) {
        let message = format!("{} classes have their own `load`, at most {} are allowed", own.len(), LOADS_MAX - 1);
        return vec![Conflict { class: class.cloned(), key: None, message }];
    }
    if let Some((class, _)) = own.first().filter(|_| shared.search.is_some()) {
        let message = "the `load` of a class conflicts with `search`, which sets the whole load itself".to_owned();
        return vec![Conflict { class: class.cloned(), key: None, message }];
    }
    if !own.is_empty() && own.len() == classes.len() && *shared != (Load { warm_up: shared.warm_up, ..Load::default() })
    {
        let message =
            "every class has its own `load`, so none runs this one; only `warm_up` is allowed here".to_owned();
        return vec![Conflict { class: None, key: None, message }];
    }
    let conflict = |(class, load): (Option<&Arc<str>>, &Load)| {
        let message = check_start(load, shared, classes).err()?;
        Some(Conflict { class: class.cloned(), key: Some("start_after"), message })
    };
    [(None, shared)].into_iter().chain(own).filter_map(conflict).collect()
}

/// Whether a load ever begins.
fn check_start(load: &Load, shared: &Load, classes: &[UserClass]) -> Result<(), String> {
    let Some(StartAfter::Class(name)) = &load.start_after else { return Ok(()) };
    let load_of = |name: &Arc<str>| {
        classes.iter().find(|class| class.name == *name).map(|class| class.load.as_ref().unwrap_or(shared))
    };
    let Some(first) = load_of(name) else {
        let names = || classes.iter().map(|class| &*class.name);
        let meant = closest(name, names()).map(|meant| format!(", did you mean `{meant}`?")).unwrap_or_default();
        let names = names().collect::<Vec<_>>().join(", ");
        return Err(format!("found {name:?}, expected a duration such as `1m` or a user class ({names}){meant}"));
    };
    let earlier = std::iter::successors(Some(first), |earlier| match &earlier.start_after {
        Some(StartAfter::Class(name)) => load_of(name),
        Some(StartAfter::Time(_)) | None => None,
    });
    if earlier.take(LOADS_MAX).any(|earlier| std::ptr::eq(earlier, load)) {
        return Err(format!("this load would wait for its own end, by way of {name}"));
    }
    if first.length().is_none() && first.iterations.is_none() {
        return Err(format!("the load of {name} never ends; give it `for` or `iterations`"));
    }
    Ok(())
}
