//! The `load` of a class, and the keys of any load that count its iterations and delay its start.

use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_model::limits::{ARRIVAL_PLAN_MAX, ITERATIONS_MAX, USERS_MAX};
use akrida_model::plan::loads::IterationCount;
use akrida_model::plan::rate::SpawnRate;
use akrida_text::duration::duration_of;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{CLASS_LOAD, CLASS_SETTINGS};
use crate::loads::{SHARE_CONFLICT, StartAfter, conflicts};
use crate::model::{Load, LoadModel, UserClass, UserStage};

const START: &str = "a duration such as `1m`, or a user class";

impl<'n> Decoder<'n> {
    /// The `load` of a class: `Some(None)` if it has none.
    pub(super) fn class_load(&mut self, class: &Object<'n>) -> Option<Option<Load>> {
        self.optional(class, "load", |decoder, cursor| {
            class.given(&["weight", "fixed_count"]).iter().for_each(|(_, at)| decoder.problem(at, SHARE_CONFLICT));
            let object = decoder.object(cursor, &CLASS_LOAD)?;
            let mut load = decoder.load_in(&object)?;
            if load.model == LoadModel::CommandLine {
                if load.iterations.is_none() {
                    decoder.problem(cursor, "expected `users`, `arrival_rate`, `iterations` or `iterations_per_user`");
                    return None;
                }
                load.model =
                    LoadModel::Users(vec![UserStage { users: 1, spawn_rate: SpawnRate::AT_ONCE, length: None }]);
            }
            Some(load)
        })
    }

    /// `users` in the settings of a program: the loads of its classes.
    pub(super) fn class_settings(&mut self, cursor: &Cursor<'n>) -> Option<Vec<(Arc<str>, Load)>> {
        let entries = self.entries(cursor, "an object of user classes")?;
        if entries.is_empty() {
            self.problem(cursor, "expected at least one user class");
        }
        let loads = self.all(entries, |decoder, entry| {
            let class = decoder.object(&cursor.entry(entry), &CLASS_SETTINGS)?;
            Some(decoder.class_load(&class)?.map(|load| (entry.key.as_str().into(), load)))
        })?;
        Some(loads.into_iter().flatten().collect())
    }

    /// `users: N`: one stage, whose users start at once unless `spawn_rate` is given.
    pub(super) fn user_count(&mut self, load: &Object<'n>, users: &Cursor<'n>) -> Option<LoadModel> {
        let (length, spawn_rate) = (self.stage_length(load), self.optional(load, "spawn_rate", Self::spawn_rate));
        let users = self.whole(users, 1, USERS_MAX)?;
        let spawn_rate = spawn_rate?.unwrap_or(SpawnRate::AT_ONCE);
        Some(LoadModel::Users(vec![UserStage { users, spawn_rate, length: length? }]))
    }

    /// Reports `for` and `spawn_rate` where they would have no effect.
    pub(super) fn check_single_stage(&mut self, load: &Object<'n>) {
        let is_single = |key| load.get(key).is_some_and(|cursor| cursor.items().is_none());
        if let Some(at) = load.get("for").filter(|_| !is_single("users") && !is_single("arrival_rate")) {
            self.problem(&at, "`for` needs one number of `users` or one `arrival_rate`; stages each have their own");
        }
        if let Some(at) = load.get("spawn_rate").filter(|_| !is_single("users")) {
            self.problem(&at, "`spawn_rate` needs one number of `users`; stages each have their own");
        }
    }

    /// `iterations` or `iterations_per_user`.
    pub(super) fn iteration_count(&mut self, load: &Object<'n>) -> Option<Option<IterationCount>> {
        let given = load.given(&["iterations", "iterations_per_user"]);
        let Some((key, cursor)) = given.last() else { return Some(None) };
        let problem = if given.len() > 1 {
            "either `iterations` or `iterations_per_user`, not both".to_owned()
        } else if load.get("arrival_rate").is_some() {
            format!("`{key}` conflicts with `arrival_rate`: the rate and `for` decide how many arrivals there are")
        } else if load.get("users").is_some_and(|users| users.items().is_some()) {
            format!("`{key}` conflicts with stages: give one number of `users`")
        } else {
            let kind = if *key == "iterations" { IterationCount::Total } else { IterationCount::PerUser };
            return self.whole(cursor, 1, ITERATIONS_MAX).map(|count| Some(kind(count)));
        };
        self.problem(cursor, problem);
        None
    }

    /// The value of `start_after`.
    pub(super) fn start_after(&mut self, cursor: &Cursor<'n>) -> Option<StartAfter> {
        let text = self.text(cursor, START)?;
        if duration_of(text).is_err() {
            return Some(StartAfter::Class(text.into()));
        }
        self.duration(cursor, START, ARRIVAL_PLAN_MAX).map(StartAfter::Time)
    }

    /// Reports loads that contradict each other.
    pub(super) fn check_loads(&mut self, document: &Cursor<'n>, shared: &Load, classes: &[UserClass]) {
        for conflict in conflicts(shared, classes) {
            let class = conflict.class.iter().flat_map(|name| ["users", &**name]);
            let at = class.chain(["load"]).chain(conflict.key).fold(document.clone(), descend);
            self.problem(&at, conflict.message);
        }
    }
}

fn descend<'n>(cursor: Cursor<'n>, key: &str) -> Cursor<'n> {
    let NodeValue::Map(entries) = &cursor.node.value else { return cursor };
    entries.iter().find(|entry| entry.key == key).map_or_else(|| cursor.clone(), |entry| cursor.entry(entry))
}
