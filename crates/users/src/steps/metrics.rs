//! Records custom metrics, for the `record` step and for users in Rust.

use std::sync::Arc;

use akrida_criteria::threshold::custom::undeclared;
use akrida_http::observe::Event;
use akrida_model::stats::metrics::MetricKind;
use akrida_scenario::metrics::{Recording, metric_value};
use minijinja::Value;

use crate::flow::Flow;
use crate::runner::UserContext;

/// What [`UserContext::record_metric`] takes: any integer or float, or a `bool` for a rate.
#[derive(Clone, Debug)]
pub struct MetricValue(Value);

macro_rules! metric_value_from {
    ($($type:ty),*) => {
        $(impl From<$type> for MetricValue {
            fn from(value: $type) -> Self {
                Self(value.into())
            }
        })*
    };
}

metric_value_from!(bool, i8, i16, i32, i64, i128, isize, u8, u16, u32, u64, u128, usize, f64);

/// By its digits: widened, 19.99 would become 19.989999771.
impl From<f32> for MetricValue {
    fn from(value: f32) -> Self {
        Self(value.to_string().into())
    }
}

impl UserContext {
    /// Records a value of a metric that the settings declare under `metrics`. An undeclared metric, or a value that it
    /// cannot take, is counted as an exception; the task goes on.
    pub fn record_metric(&mut self, name: &str, value: impl Into<MetricValue>) {
        let scenario = Arc::clone(&self.context.scenario);
        match scenario.metrics.get_key_value(name) {
            Some((name, kind)) => self.record_value(name, *kind, &value.into().0),
            None => _ = self.exception(&undeclared(name, &scenario.metrics)),
        }
    }

    /// The `record` step. The task goes on after an error, so that a metric does not change the load.
    pub(crate) fn record_step(&mut self, recordings: &[Recording]) -> Flow {
        for Recording { name, kind, value } in recordings {
            match self.session.render(&self.program.templates, |renderer| renderer.value(value)) {
                Ok(value) => self.record_value(name, *kind, &value),
                Err(error) => _ = self.exception(&format!("metric {name}: {error}")),
            }
        }
        Flow::Continue
    }

    fn record_value(&mut self, name: &Arc<str>, kind: MetricKind, value: &Value) {
        match metric_value(kind, value) {
            Ok(value) => {
                self.context.show(&Event::Records { metric: name, value });
                let metrics = &mut self.context.recorder.borrow_mut().metrics;
                let metric = metrics.metric(name, kind);
                metrics.record(metric, value, self.context.clock.now_us());
            }
            Err(reason) => _ = self.exception(&format!("metric {name}: the value ({}) {reason}", value.kind())),
        }
    }
}
