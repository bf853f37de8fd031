//! How a run uses the workers, in the words that configuration files and options have for it.

use akrida_state::command::{self, LossPolicy};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What happens when a worker is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnLoss {
    /// The other workers take its users over.
    Replace,
    /// The run goes on without its users.
    Continue,
    /// The run stops.
    Fail,
}

/// How the users are dealt to the workers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Strategy {
    /// Each worker gets the same number of users.
    RoundRobin,
    /// To each as many, and fewer to one that is busier than the others.
    LeastLoaded,
    /// By the cores that each may use.
    Weighted,
}

impl From<OnLoss> for LossPolicy {
    fn from(on_loss: OnLoss) -> Self {
        match on_loss {
            OnLoss::Replace => Self::Replace,
            OnLoss::Continue => Self::Continue,
            OnLoss::Fail => Self::Fail,
        }
    }
}

impl From<LossPolicy> for OnLoss {
    fn from(policy: LossPolicy) -> Self {
        match policy {
            LossPolicy::Replace => Self::Replace,
            LossPolicy::Continue => Self::Continue,
            LossPolicy::Fail => Self::Fail,
        }
    }
}

impl From<command::Strategy> for Strategy {
    fn from(strategy: command::Strategy) -> Self {
        match strategy {
            command::Strategy::RoundRobin => Self::RoundRobin,
            command::Strategy::LeastLoaded => Self::LeastLoaded,
            command::Strategy::Weighted => Self::Weighted,
        }
    }
}

impl From<Strategy> for command::Strategy {
    fn from(strategy: Strategy) -> Self {
        match strategy {
            Strategy::RoundRobin => Self::RoundRobin,
            Strategy::LeastLoaded => Self::LeastLoaded,
            Strategy::Weighted => Self::Weighted,
        }
    }
}
