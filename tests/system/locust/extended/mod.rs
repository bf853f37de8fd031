//! Locustfiles beyond their main paths. Only `scripts/test.sh --full` runs these.

mod bad_code;
mod code_of_files;
mod end_of_runs;
mod extensions;
mod load_shapes;
mod master_side;
mod named_projects;
mod options_of_files;
mod python_time;
mod requirements;
mod untimed;
