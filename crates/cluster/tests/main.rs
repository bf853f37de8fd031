//! What masters store, and what masters and workers send.

#![allow(clippy::unwrap_used, reason = "tests")]

mod class_load_formats;
mod client_path_formats;
mod comparison_formats;
mod debug_user_formats;
mod drill_formats;
mod enrollment;
mod enrollment_formats;
mod evidence_formats;
mod failure_class_formats;
mod fixtures;
mod golden;
mod hook_formats;
mod k6_formats;
mod lease_formats;
mod library_formats;
mod load_formats;
mod metric_formats;
mod notice_formats;
mod over_time_formats;
mod paired_formats;
mod queue_formats;
mod readiness_formats;
mod replay_formats;
mod reset_formats;
mod resolution_formats;
mod row_formats;
mod run_formats;
mod sample_formats;
mod schedule_formats;
mod search_formats;
mod series_formats;
mod sso_formats;
mod state_formats;
mod state_variants;
mod untimed_formats;
mod verdict_formats;
mod webhook_formats;
mod wire_formats;
mod wire_frames;
mod wire_handshake;
mod wire_hosts;
mod wire_messages;
