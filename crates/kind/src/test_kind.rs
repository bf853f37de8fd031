//! What any node can do with the bundle of a test, without its runtime.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::StartRun;
use akrida_model::bundle::{Bundle, NO_SHAPE};
use akrida_notice::Notices;
use akrida_scenario::model::Scenario;
use anyhow::bail;
use serde_json::Value;

use crate::bundle_file::ReadLarge;

/// What a test has beyond its scenario.
#[derive(Clone, Debug, Default)]
pub struct Features {
    /// What runs its users, if Akrida does not.
    pub runtime: Option<&'static str>,
    /// Whether it has code that needs a [host](crate::host).
    pub has_master_side: bool,
    /// Whether its bundle has the parameters of a request, unlike that of a run which masters start by themselves.
    pub is_requested: bool,
    /// The load shape that its run follows.
    pub shape: Option<String>,
    /// Whether the run time ends the run before that shape is over.
    pub is_shape_cut_off: bool,
    /// Whether the load that is asked for makes a difference to that shape.
    pub heeds_load: bool,
    /// The user classes that cannot serve arrivals, each with the reason.
    pub closed_classes: Vec<(String, String)>,
    /// Its load shapes, as forms show them.
    pub shapes: Vec<Value>,
    /// Its own options, as forms show them.
    pub options: Vec<Value>,
}

/// The secret options of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretOptions {
    /// Their values by name.
    pub values: BTreeMap<String, Value>,
    /// The arguments, which may repeat them.
    pub arguments: Vec<String>,
}

pub trait TestKind {
    /// The values of its own options that a form keeps from a run with this outline.
    fn find_kept_options(&self, _: &Bundle, _earlier_outline: &str) -> BTreeMap<String, Value> {
        BTreeMap::new()
    }

    /// The scenario that a bundle holds, as it was selected.
    fn unpack(&self, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>>;

    /// Refuses a bundle on a worker that was not started for this kind, unless any worker can run it.
    fn check_plain_worker(&self, _: &Bundle) -> anyhow::Result<()> {
        Ok(())
    }

    /// What the test has beyond its scenario.
    fn features(&self, _: &Bundle) -> Features {
        Features::default()
    }

    /// The notices of a run, or why it cannot start.
    fn advise_run(&self, _: &Bundle, _: &Scenario) -> anyhow::Result<Notices> {
        Ok(Notices::default())
    }

    /// Those for a form, which may still change the options.
    fn advise_form(&self, _: &Bundle, _: &Scenario) -> Notices {
        Notices::default()
    }

    /// The bundle with the options and the load shape of a request. `is_hosted` if its master-side code will have a host.
    fn apply_request(&self, bundle: Arc<Bundle>, start: &StartRun, _is_hosted: bool) -> anyhow::Result<Arc<Bundle>> {
        if let Some(option) = start.options.keys().next() {
            bail!("{} has no option {option:?}: only locustfiles add some", bundle.name);
        }
        if let Some(shape) = start.shape.as_deref().filter(|shape| *shape != NO_SHAPE) {
            bail!("{} has no load shape {shape:?}: only locustfiles have some", bundle.name);
        }
        Ok(bundle)
    }

    /// Removes the secret options from a bundle, which is about to be recorded.
    fn take_secrets(&self, _: &mut Bundle) -> Option<SecretOptions> {
        None
    }

    /// The inverse of [`Self::take_secrets`].
    fn restore_secrets(&self, bundle: &mut Bundle, _: SecretOptions) -> anyhow::Result<()> {
        bail!("{} has no options", bundle.name)
    }
}
