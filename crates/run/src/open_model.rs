//! `--arrival-rate`: the open model for a scenario of any kind.

use std::collections::BTreeSet;

use akrida_api::RunParams;
use akrida_kind::Features;
use akrida_model::limits::{ARRIVAL_RATE_MAX_PER_S, USERS_MAX};
use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_notice::{Code, Notice, Notices};
use akrida_scenario::data::{Feeder, Per};
use akrida_scenario::limits::ARRIVAL_USERS_MAX_DEFAULT;
use akrida_scenario::model::{Load, LoadModel, RowUse, Scenario, UserClass};
use anyhow::{Context, bail, ensure};

/// A rate that a run can have; `None` for any other.
#[must_use]
pub fn arrival_rate(per_s: f64) -> Option<ArrivalRate> {
    ArrivalRate::per_second(per_s).filter(|rate| rate.as_per_second() > 0.0)
}

/// The load of a run. An arrival rate replaces that of the scenario, whose other keys of `load` stay.
pub(crate) fn load(own: &Load, params: &RunParams) -> anyhow::Result<Load> {
    let Some(per_s) = params.arrival_rate_per_s else {
        ensure!(params.max_users.is_none(), "max_users needs arrival_rate_per_s");
        return Ok(own.clone());
    };
    let rate = arrival_rate(per_s).with_context(|| {
        format!("the arrival rate {per_s} is out of range; allowed: more than 0, up to {ARRIVAL_RATE_MAX_PER_S}/s")
    })?;
    if let Some(script) = own.script {
        anyhow::bail!("--arrival-rate is not supported for a {} script; use an arrival-rate executor", script.program);
    }
    ensure!(own.iterations.is_none(), "--arrival-rate conflicts with the iterations under `load`; remove one");
    let (distribution, users_max, late) = match &own.model {
        LoadModel::CommandLine => (Distribution::default(), ARRIVAL_USERS_MAX_DEFAULT, LatePolicy::default()),
        LoadModel::Arrivals(plan) => (plan.distribution, plan.users_max, plan.late),
        LoadModel::Users(_) => bail!("--arrival-rate conflicts with the users under `load`; remove one"),
    };
    // A request that names no users has 1.
    let users_max = params.max_users.or(Some(params.users).filter(|users| *users > 1)).unwrap_or(users_max);
    ensure!((1..=USERS_MAX).contains(&users_max), "max_users is out of range; allowed: 1 to {USERS_MAX}");
    let length_us = own.length().map(|length| length.as_micros() as u64);
    let plan = ArrivalPlan::new(vec![RateStage { from: rate, to: rate, length_us }], distribution, users_max, late);
    Ok(Load { model: LoadModel::Arrivals(plan.context("the load is too long")?), search: None, ..own.clone() })
}

pub(crate) fn shares_arrivals(scenario: &Scenario, params: &RunParams) -> bool {
    params.arrival_rate_per_s.is_some() || matches!(scenario.load.model, LoadModel::Arrivals(_))
}

/// An open model starts no more users than it needs, so most rows of a feeder for each user may stay unused.
pub(crate) fn find_underused_rows(scenario: &Scenario, params: &RunParams) -> Notices {
    let is_open = |class: &&UserClass| match &class.load {
        Some(own) => matches!(own.model, LoadModel::Arrivals(_)),
        None => shares_arrivals(scenario, params),
    };
    let uses = scenario.classes.iter().filter(is_open).flat_map(|class| class.feeders.iter().zip(&class.row_uses));
    // An account that only a login uses is rightly one for each user.
    let used = BTreeSet::from_iter(uses.filter(|(_, row_use)| **row_use != RowUse::User).map(|(at, _)| at));
    let per_user =
        used.into_iter().map(|at| &scenario.feeders[*at]).filter(|one| one.per == Per::User && one.table.rows() > 1);
    let describe = |feeder: &Feeder| {
        let text = format!(
            "data {}: arrivals reuse idle users, so `per: user` may use only a few of its {} rows; \
             `per: iteration` draws one for each arrival",
            feeder.name,
            feeder.table.rows()
        );
        Notice::new(Code::RowsUnderused, text).about(&feeder.name)
    };
    per_user.map(describe).collect()
}

/// Rejects an arrival rate for a test that decides by itself when tasks run.
pub(crate) fn check_features(scenario: &Scenario, features: &Features, params: &RunParams) -> anyhow::Result<()> {
    let of_shape = features.shape.as_ref().map(|shape| format!("conflicts with the load shape {shape}; remove one"));
    let runs = |name: &str| scenario.classes.iter().any(|class| *class.name == *name);
    let of_class = features.closed_classes.iter().find(|(class, _)| runs(class)).map(|(_, reason)| reason.clone());
    match params.arrival_rate_per_s.and(of_shape.or(of_class)) {
        Some(conflict) => bail!("{}: --arrival-rate {conflict}", scenario.name),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use akrida_model::plan::rate::SpawnRate;
    use akrida_scenario::Format;
    use akrida_scenario::model::UserStage;

    use super::*;
    use crate::kinds::scenario_file::ScenarioText;

    fn params(users: u64, max_users: Option<u64>) -> RunParams {
        RunParams { arrival_rate_per_s: Some(200.0), users, max_users, ..RunParams::default() }
    }

    fn plan(own: &Load, params: &RunParams) -> ArrivalPlan {
        let LoadModel::Arrivals(plan) = load(own, params).unwrap().model else { panic!("an open model") };
        plan
    }

    #[test]
    fn the_rate_replaces_that_of_a_scenario_and_users_bound_the_pool() {
        let rate = arrival_rate(5.0).unwrap();
        let stages = vec![RateStage { from: rate, to: rate, length_us: Some(9_000_000) }];
        let model = LoadModel::Arrivals(ArrivalPlan::new(stages, Distribution::Poisson, 30, LatePolicy::Drop).unwrap());
        let own = Load { model, ..Load::default() };
        let open = plan(&own, &params(1, None));
        assert_eq!((open.peak().as_per_second(), open.length()), (200.0, Some(Duration::from_secs(9))));
        assert_eq!((open.distribution, open.late, open.users_max), (Distribution::Poisson, LatePolicy::Drop, 30));
        let bounds = [params(1, None), params(7, None), params(1, Some(1))];
        assert_eq!(bounds.map(|params| plan(&Load::default(), &params).users_max), [1_000, 7, 1]);
    }

    #[test]
    fn rows_for_each_user_are_underused_only_if_tasks_use_them() {
        let is_underused = |login: &str, task: &str| {
            let text = format!(
                "host: http://a\ndata: {{ ids: {{ file: ids.csv, per: user }} }}\n\
                 users: {{ A: {{ on_start: [ '{login}' ], tasks: {{ t: '{task}' }} }} }}\n"
            );
            let text = ScenarioText { name: "ids.yml".to_owned(), format: Format::Yaml, text };
            let scenario = text.compile(&|_| Ok(b"id\n1\n2\n".to_vec())).unwrap();
            !find_underused_rows(&scenario, &params(1, None)).is_empty()
        };
        let id = "/{{ ids.id }}";
        assert_eq!([is_underused(id, "/"), is_underused("/", id), is_underused(id, id)], [false, true, true]);
    }

    #[test]
    fn conflicts_and_values_out_of_range_are_rejected() {
        let stage = UserStage { users: 1, spawn_rate: SpawnRate::ONE_PER_SECOND, length: None };
        assert!(load(&Load { model: LoadModel::Users(vec![stage]), ..Load::default() }, &params(1, None)).is_err());
        for arrival_rate_per_s in [Some(0.0), Some(1e-9), Some(-1.0), Some(f64::NAN), Some(1e12), None] {
            assert!(load(&Load::default(), &RunParams { arrival_rate_per_s, ..params(1, Some(5)) }).is_err());
        }
        assert!(load(&Load::default(), &params(1, Some(0))).is_err());
    }
}
