//! The setup, refresh and teardown of a scenario. Each runs as the only user of a class of its own.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use akrida_model::hooks::{DURATION_MAX, Hook, HookPlan, HookValues, REFRESH_EVERY_MIN};
use akrida_model::http::connection::ConnectionRules;
use akrida_template::value::json;
use minijinja::Value;

use crate::model::{RequestDefaults, Scenario, Step, TaskSet, UserClass, ValueTemplate};

/// The hooks of a scenario.
#[derive(Clone, Debug, Default)]
pub struct Hooks {
    /// Which there are, and their times.
    pub plan: HookPlan,
    /// The steps of each, in the order of [`Hook::ALL`]. Hooks that are code of the program have none.
    pub steps: [Vec<Step>; 3],
    /// The variables that the steps of setup and refresh set: all users can read them.
    pub exports: Vec<Arc<str>>,
    /// The path of their first `record` step, whose values are in no statistics.
    pub first_record: Option<String>,
    /// Their base URL, if it is not the scenario's.
    pub host: Option<Arc<str>>,
    /// The document's variables.
    pub variables: Vec<(Arc<str>, ValueTemplate)>,
    /// The document's request defaults.
    pub defaults: RequestDefaults,
    /// The document's connection rules.
    pub connection: ConnectionRules,
}

impl Hooks {
    /// Hooks that are code of the program.
    ///
    /// # Errors
    /// When a time is out of range, or there is a refresh without a setup.
    pub fn native(plan: HookPlan, connection: ConnectionRules) -> Result<Self, String> {
        let every = plan.refresh_every_ms.map(Duration::from_millis);
        if every.is_some() && plan.setup_timeout_ms.is_none() {
            return Err("a refresh needs a setup".to_owned());
        }
        if let Some(every) = every.filter(|every| !(REFRESH_EVERY_MIN..=DURATION_MAX).contains(every)) {
            return Err(format!("invalid refresh interval {every:?}: expected 1s to 24h"));
        }
        let mut timeouts = Hook::ALL.into_iter().filter_map(|hook| plan.timeout(hook));
        match timeouts.find(|timeout| timeout.is_zero() || *timeout > DURATION_MAX) {
            Some(timeout) => Err(format!("invalid timeout {timeout:?} of setup and teardown: expected 1ms to 24h")),
            None => Ok(Self { plan, connection, ..Self::default() }),
        }
    }
}

impl Scenario {
    /// The scenario of a hook: one class, which has its steps as `on_start`, and no data.
    #[must_use]
    pub fn of_hook(&self, hook: Hook) -> Self {
        Self { classes: self.hook_class(hook).into_iter().collect(), feeders: Vec::new(), ..self.clone() }
    }

    /// The scenario with a further class for each hook, for the checks of all requests that a run may send.
    #[must_use]
    pub fn with_hook_classes(&self) -> Cow<'_, Self> {
        let mut all = Cow::Borrowed(self);
        for class in Hook::ALL.into_iter().filter_map(|hook| self.hook_class(hook)) {
            all.to_mut().classes.push(class);
        }
        all
    }

    fn hook_class(&self, hook: Hook) -> Option<UserClass> {
        let hooks = &self.hooks;
        let first = hooks.plan.timeout(hook).and(self.classes.first())?.clone();
        let of_all_classes = first.host.as_ref().filter(|_| self.classes.iter().all(|class| class.host == first.host));
        Some(UserClass {
            name: hook.as_str().into(),
            host: hooks.host.as_ref().or(self.host.as_ref()).or(of_all_classes).cloned(),
            variables: hooks.variables.clone(),
            feeders: Vec::new(),
            row_uses: Vec::new(),
            defaults: hooks.defaults.clone(),
            connection: hooks.connection.clone(),
            on_start: hooks.steps[hook as usize].clone(),
            on_stop: Vec::new(),
            on_unauthorized: Vec::new(),
            tasks: TaskSet { tasks: Vec::new(), ..first.tasks },
            ..first
        })
    }
}

/// Variables in the form in which they are stored and sent.
#[must_use]
pub fn encode_values(values: &[(Arc<str>, Value)]) -> HookValues {
    HookValues(json::to_string(&Value::from_pairs(values.iter().cloned())).into())
}

/// The reverse of [`encode_values`]; `None` if they are no JSON, or nest deeper than a parser follows.
#[must_use]
pub fn decode_values(values: &HookValues) -> Option<Vec<(Arc<str>, Value)>> {
    if values.0.is_empty() {
        return Some(Vec::new());
    }
    serde_json::from_str::<serde_json::Value>(&values.0).ok()?;
    let object = json::read(&values.0)?;
    object.try_iter().ok()?.map(|name| Some((Arc::from(name.as_str()?), object.get_item(&name).ok()?))).collect()
}
