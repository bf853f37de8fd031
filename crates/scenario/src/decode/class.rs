//! The document and its user classes.

use std::sync::Arc;
use std::time::Duration;

use akrida_criteria::threshold::Threshold;
use akrida_document::node::{Entry, NodeValue};
use akrida_model::class_change::weight_milli;
use akrida_model::http::connection::ConnectionRules;
use akrida_model::limits::{USERS_MAX, WEIGHT_MAX};
use akrida_model::validity_limits::ValidityLimits;
use akrida_notice::selector::Selector;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::data::InReach;
use super::keys::{CLASS, SCENARIO, SETTINGS};
use super::replay::{IMPLIED_CLASS, has_replay};
use super::values::{Named, overridden};
use crate::hooks::Hooks;
use crate::model::{
    Iterations, Load, Observe, RequestDefaults, Task, TaskOrder, TaskSet, UserClass, ValueTemplate, WaitTime,
};
use crate::native::Settings;
use crate::secrets::SecretRules;

/// A decoded scenario document.
pub(super) struct Document {
    pub(super) host: Option<Arc<str>>,
    pub(super) classes: Vec<UserClass>,
    pub(super) hooks: Hooks,
    pub(super) load: Load,
    pub(super) thresholds: Vec<Threshold>,
    pub(super) validity: ValidityLimits,
    pub(super) is_strict: bool,
    pub(super) accepted_gaps: Vec<Selector>,
    pub(super) fail_on: Vec<Selector>,
    pub(super) observe: Observe,
}

/// The document's defaults for all classes.
struct Defaults {
    variables: Named<ValueTemplate>,
    requests: RequestDefaults,
    connection: ConnectionRules,
    /// Size of what they take, for each class has a copy.
    bytes: usize,
}

impl<'n> Decoder<'n> {
    pub(super) fn document(&mut self, cursor: &Cursor<'n>) -> Option<Document> {
        let object = self.object(cursor, &SCENARIO)?;
        self.declare_metrics(&object);
        let observe = self.optional(&object, "observe", Self::observe);
        let host = self.optional(&object, "host", Self::host);
        let nothing = Defaults {
            variables: Vec::new(),
            requests: RequestDefaults::default(),
            connection: ConnectionRules::default(),
            bytes: 0,
        };
        let data = self.data(&object, &InReach::new());
        self.mark_variables(&object);
        let defaults = self.defaults(&object, &nothing);
        self.note_default_steps(&object);
        let hooks = self.hooks(&object);
        let load = self.optional(&object, "load", Self::load);
        let thresholds = self.optional(&object, "thresholds", Self::thresholds);
        self.check_search(&object, load.as_ref(), thresholds.as_ref());
        let validity = self.optional(&object, "validity", Self::validity);
        let is_strict = self.optional(&object, "strict", Self::switch);
        let accepted_gaps =
            self.optional(&object, "accept_gaps", |decoder, at| decoder.selectors(at, Selector::parse_gap));
        let fail_on = self.optional(&object, "fail_on", |decoder, at| decoder.selectors(at, Selector::parse));
        if let Some(sets) = object.get("task_sets") {
            self.task_sets(&sets);
        }
        let (in_reach, of_classes) = (data.clone().unwrap_or_default(), defaults.as_ref().unwrap_or(&nothing));
        let classes = match (object.get("users"), has_replay(&object)) {
            (Some(users), false) => self.classes(&users, of_classes, &in_reach),
            (None, true) => self.class(cursor, &IMPLIED_CLASS, of_classes, &in_reach).map(|class| vec![class]),
            (Some(users), true) => {
                self.problem(&users, "beside `users`, `replay` belongs into the `load` of a class without tasks");
                return None;
            }
            (None, false) => {
                self.problem(cursor, "expected the key `users`");
                return None;
            }
        };
        if let (Some(load), Some(classes)) = (&load, &classes) {
            self.check_loads(cursor, &load.clone().unwrap_or_default(), classes);
        }
        let Defaults { variables, requests, connection, .. } = defaults?;
        self.check_headers(hooks.iter().flat_map(|hooks| hooks.steps.iter().flatten()), &requests, &connection);
        for class in classes.iter().flatten() {
            let beside_tasks = [&class.on_start, &class.on_stop, &class.on_unauthorized].into_iter().flatten();
            self.check_headers(beside_tasks.chain(class.tasks.steps()), &class.defaults, &class.connection);
        }
        data?;
        Some(Document {
            host: host?,
            classes: classes?,
            hooks: Hooks { variables, defaults: requests, connection, ..hooks? },
            load: load?.unwrap_or_default(),
            thresholds: thresholds?.unwrap_or_default(),
            validity: validity?.unwrap_or_default(),
            is_strict: is_strict?.unwrap_or_default(),
            accepted_gaps: accepted_gaps?.unwrap_or_default(),
            fail_on: fail_on?.unwrap_or_default(),
            observe: observe?.unwrap_or_default(),
        })
    }

    /// Decodes the settings of a program whose users are code. The feeders that they name are stored in the decoder.
    pub(super) fn settings(&mut self, cursor: &Cursor<'n>) -> Option<Settings> {
        let object = self.object(cursor, &SETTINGS)?;
        self.declare_metrics(&object);
        let observe = self.optional(&object, "observe", Self::observe);
        let host = self.optional(&object, "host", Self::address);
        let none = ConnectionRules::default();
        let connection = self.optional(&object, "connection", |decoder, at| decoder.connection(at, &none));
        let load = self.optional(&object, "load", Self::load);
        let class_loads = self.optional(&object, "users", Self::class_settings);
        let data = self.data(&object, &InReach::new());
        let thresholds = self.optional(&object, "thresholds", Self::thresholds);
        self.check_search(&object, load.as_ref(), thresholds.as_ref());
        let validity = self.optional(&object, "validity", Self::validity);
        let is_strict = self.optional(&object, "strict", Self::switch);
        let accepted_gaps =
            self.optional(&object, "accept_gaps", |decoder, at| decoder.selectors(at, Selector::parse_gap));
        let fail_on = self.optional(&object, "fail_on", |decoder, at| decoder.selectors(at, Selector::parse));
        data?;
        Some(Settings {
            host: host?,
            connection: connection?.unwrap_or_default(),
            load: load?.unwrap_or_default(),
            class_loads: class_loads?.unwrap_or_default(),
            feeders: Vec::new(),
            secrets: SecretRules::default(),
            metrics: self.metrics.clone(),
            thresholds: thresholds?.unwrap_or_default(),
            validity: validity?.unwrap_or_default(),
            is_strict: is_strict?.unwrap_or_default(),
            accepted_gaps: accepted_gaps?.unwrap_or_default(),
            fail_on: fail_on?.unwrap_or_default(),
            observe: observe?.unwrap_or_default(),
        })
    }

    fn classes(&mut self, cursor: &Cursor<'n>, defaults: &Defaults, data: &InReach<'n>) -> Option<Vec<UserClass>> {
        let entries = self.entries(cursor, "an object of user classes")?;
        if entries.is_empty() {
            self.problem(cursor, "expected at least one user class");
            return None;
        }
        let classes = self.all(entries, |decoder, entry| decoder.class(cursor, entry, defaults, data))?;
        if classes.iter().all(|class| class.weight_milli == 0 && class.fixed_count == 0) {
            self.problem(cursor, "every class has weight 0 and no fixed_count, so there is no user to spawn");
            return None;
        }
        Some(classes)
    }

    fn class(
        &mut self,
        users: &Cursor<'n>,
        entry: &'n Entry,
        defaults: &Defaults,
        data: &InReach<'n>,
    ) -> Option<UserClass> {
        let cursor = users.entry(entry);
        let name = self.name(&cursor, &entry.key, "a user class");
        let object = self.object(&cursor, &CLASS)?;
        self.copied(&cursor, defaults.bytes)?;
        let data = self.data(&object, data);
        // What the defaults of the document draw from is drawn by every class.
        let drawn_by_all = (self.names.drawn.clone(), self.names.drawn_for_user.clone());
        let weight_milli = self.optional(&object, "weight", Self::class_weight);
        let fixed_count = self.optional(&object, "fixed_count", |decoder, at| decoder.whole(at, 0, USERS_MAX));
        let host = self.optional(&object, "host", Self::host);
        let load = self.class_load(&object);
        let wait_time = self.optional(&object, "wait_time", Self::wait_time);
        let defaults = self.defaults(&object, defaults);
        let [on_start, on_stop, on_unauthorized] = ["on_start", "on_stop", "on_unauthorized"]
            .map(|key| self.decode_for_user(|decoder| decoder.class_steps(&object, key)));
        let order = self.order(&object);
        let tags = self.optional(&object, "tags", Self::tags);
        let replays = has_replay(&object) || std::ptr::eq(entry, &*IMPLIED_CLASS);
        let tasks = if replays { self.replay_tasks(&object) } else { self.required_tasks(&object) };
        let feeders = data.map(|data| self.drawn(&cursor, &data));
        (self.names.drawn, self.names.drawn_for_user) = drawn_by_all;
        let (feeders, row_uses) = feeders?.into_iter().unzip();
        let defaults = defaults?;
        let tasks = tagged(tasks?, &tags?.unwrap_or_default());
        Some(UserClass {
            name: name?,
            weight_milli: weight_milli?.unwrap_or(1_000),
            fixed_count: fixed_count?.unwrap_or(0),
            load: load?,
            host: host?,
            wait_time: wait_time?.unwrap_or(WaitTime::Constant(Duration::ZERO)),
            variables: defaults.variables,
            feeders,
            row_uses,
            defaults: defaults.requests,
            connection: defaults.connection,
            on_start: on_start?,
            on_stop: on_stop?,
            on_unauthorized: on_unauthorized?,
            tasks: TaskSet {
                order: order?.unwrap_or(TaskOrder::Random),
                wait_time: None,
                iterations: Iterations::Forever,
                tasks,
            },
        })
    }

    /// A share in thousandths.
    fn class_weight(&mut self, cursor: &Cursor<'n>) -> Option<u32> {
        let weight = match &cursor.node.value {
            NodeValue::Number(number, _) => number.as_f64(),
            _ => None,
        };
        let bounds = 0.0..=f64::from(WEIGHT_MAX);
        let Some(weight) = weight.filter(|weight| bounds.contains(weight)) else {
            self.wrong_kind(cursor, &format!("a number from 0 to {WEIGHT_MAX}"));
            return None;
        };
        match weight_milli(weight) {
            Ok(milli) => Some(milli),
            Err(reason) => {
                self.problem(cursor, reason);
                None
            }
        }
    }

    /// Variables and request defaults of an object, on top of those around it.
    fn defaults(&mut self, object: &Object<'n>, around: &Defaults) -> Option<Defaults> {
        let copied_before = self.copied_bytes;
        let variables = self.decode_for_user(|decoder| decoder.optional(object, "variables", Self::first_variables));
        let headers = self.optional(object, "headers", Self::headers);
        let auth = self.optional(object, "auth", Self::auth);
        let timeout = self.optional(object, "timeout", Self::timeout);
        let redirects_max = self.optional(object, "redirects", Self::redirects);
        let connection = self.optional(object, "connection", |decoder, at| decoder.connection(at, &around.connection));
        let requests = &around.requests;
        let given = object.given(&["variables", "headers"]);
        let headers = headers?.unwrap_or_default().on_top_of(requests);
        Some(Defaults {
            variables: overridden(&around.variables, variables?.unwrap_or_default(), str::to_owned),
            requests: RequestDefaults {
                headers: headers.lines(),
                omitted_headers: headers.omitted(),
                auth: auth?.or_else(|| requests.auth.clone()),
                timeout: timeout?.unwrap_or(requests.timeout),
                redirects_max: redirects_max?.unwrap_or(requests.redirects_max),
            },
            connection: connection?.unwrap_or_else(|| around.connection.clone()),
            // With the values of the environment, which may be longer than the file.
            bytes: given.iter().map(|(_, at)| at.node.bytes()).sum::<usize>() + (self.copied_bytes - copied_before),
        })
    }
}

/// The tasks of a class, each with the tags of the class as well.
pub(crate) fn tagged(mut tasks: Vec<Task>, tags: &[Arc<str>]) -> Vec<Task> {
    for task in &mut tasks {
        for tag in tags {
            if !task.tags.contains(tag) {
                task.tags.push(tag.clone());
            }
        }
    }
    tasks
}
