//! Rows of data files for the code of users.

use std::fmt;
use std::future::pending;

use akrida_scenario::data::row::Row;
use serde::de::DeserializeOwned;

use super::UserContext;
use super::error::{TaskError, TaskResult};
use crate::flow::Flow;

impl UserContext {
    /// Takes the next row of a data feeder, by its name under `data` in the settings. The feeder determines which row
    /// that is and whether other users may share it; with `per: user` it is always the same. A user holds one row of a
    /// feeder at a time, and releases it when it takes the next one or exits.
    ///
    /// # Errors
    /// When there is no such feeder, or no row is left. With `?` the latter ends the user, and the run too if the
    /// feeder is configured to stop it.
    pub async fn next_row(&mut self, feeder: &str) -> TaskResult<DataRow> {
        let feeders = &self.context.scenario.feeders;
        let Some(found) = feeders.iter().position(|known| *known.name == *feeder) else {
            let known = listed(feeders.iter().map(|known| &*known.name));
            return Err(TaskError::new(format!("no data feeder `{feeder}` in the settings (there are {known})")));
        };
        match self.next_row_of(found).await {
            Ok(row) => Ok(DataRow(row)),
            // The task is dropped here.
            Err(Flow::Cut) => pending().await,
            Err(_) => Err(TaskError::stop_user()),
        }
    }
}

/// A row of a data file.
#[derive(Clone)]
pub struct DataRow(Row);

impl DataRow {
    /// The text in a column. A value of a JSON file that is no text comes as JSON.
    ///
    /// # Errors
    /// When the file has no such column.
    pub fn text(&self, column: &str) -> TaskResult<String> {
        let Some(value) = self.0.value(column) else {
            let known = listed(self.0.columns().iter().map(|known| &**known));
            return Err(TaskError::new(format!("no column `{column}` in the data (there are {known})")));
        };
        Ok(match value.as_str() {
            Some(text) => text.to_owned(),
            None => serde_json::to_string(&value)?,
        })
    }

    /// The row as a type of the test's own, with a field for each column that it wants. Cells of a CSV file are texts.
    ///
    /// # Errors
    /// When the row has another shape.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        serde_json::from_value(serde_json::to_value(self.0.clone().into_value())?)
    }
}

impl fmt::Debug for DataRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Rows may hold passwords.
        f.debug_struct("DataRow").field("columns", &self.0.columns()).finish_non_exhaustive()
    }
}

fn listed<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<&str> = names.collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}
