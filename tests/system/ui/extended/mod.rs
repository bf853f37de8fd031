//! The pages beyond their main paths. Only `scripts/test.sh --full` runs these.

pub(super) mod accessibility;
mod charts;
mod comparisons;
mod drill_down;
mod drills;
mod editing;
mod editor_tools;
mod failure_groups;
mod k6;
mod logs;
mod manual;
mod observed;
mod paper;
mod periods;
mod returning;
mod runs;
mod scenario;
mod schedules;
mod sessions;
mod sharing;
mod sso;
mod troubles;
pub(super) mod true_figures;
