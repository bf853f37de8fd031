//! Commands and what they do to the state.

mod access;
mod balance;
mod class_mix;
mod exceptions;
mod history;
mod intended;
mod library;
mod merging;
mod ownership;
mod placement;
mod requests;
mod schedules;
mod sharing;
mod size;
mod starting;
mod trends;
mod webhooks;

use std::sync::Arc;

use akrida_model::ids::{Incarnation, LogIndex, ProposalId, RunId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::{SLOTS_U64, SlotSet};
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;

use crate::command::{DeltaBatch, DeltaPart, LossPolicy, Refusal, RunSpec, Strategy, WorkerPolicy};
use crate::log_for_tests::*;
use crate::participant::ParticipantState;
use crate::run::RunPhase;
use crate::worker::{LossReason, WorkerProfile};
use crate::*;
