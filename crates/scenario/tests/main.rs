//! Scenarios through the public interface.

#![allow(clippy::unwrap_used, reason = "tests")]

mod scenario_checks;
mod scenario_comparisons;
mod scenario_connection;
mod scenario_data;
mod scenario_environment;
mod scenario_examples;
mod scenario_grammar;
mod scenario_hooks;
mod scenario_include;
mod scenario_invalid;
mod scenario_loads;
mod scenario_markup;
mod scenario_properties;
mod scenario_search;
mod scenario_select;
mod scenario_validity;
mod scenario_values;
mod scenario_websocket;
