//! What any node can do with the bundle of a locustfile, without Python.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::StartRun;
use akrida_kind::bundle_file::ReadLarge;
use akrida_kind::{Features, SecretOptions, TestKind};
use akrida_locust::python::outline::Outline;
use akrida_model::bundle::Bundle;
use akrida_notice::Notices;
use akrida_scenario::model::Scenario;
use akrida_text::url_credentials::without_login;
use anyhow::bail;
use serde_json::{Value, json};

use crate::{advice, bundled, complete, custom_options, data, hosting, outline_in, shapes};

/// Python locustfiles.
#[derive(Debug)]
pub struct LocustfileKind;

impl TestKind for LocustfileKind {
    fn unpack(&self, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
        let outline = outline_in(bundle)?;
        let feeders = data::read_sent(&outline, bundle, read_large)?;
        Ok(Arc::new(complete(Arc::unwrap_or_clone(bundled(bundle)?), &outline, feeders)))
    }

    fn check_plain_worker(&self, Bundle { name, .. }: &Bundle) -> anyhow::Result<()> {
        bail!("the users of {name} run in Locust, and this worker was not started with -f {name} or -f -")
    }

    fn features(&self, bundle: &Bundle) -> Features {
        find_features(&outline_in(bundle).unwrap_or_default())
    }

    fn advise_run(&self, bundle: &Bundle, scenario: &Scenario) -> anyhow::Result<Notices> {
        advice::for_run(&outline_in(bundle)?, scenario)
    }

    fn advise_form(&self, bundle: &Bundle, scenario: &Scenario) -> Notices {
        // Users without a host may get one with the run.
        advice::for_form(bundle, scenario).unwrap_or_default()
    }

    fn apply_request(&self, bundle: Arc<Bundle>, start: &StartRun, is_hosted: bool) -> anyhow::Result<Arc<Bundle>> {
        shapes::for_request(bundle, start, is_hosted)
    }

    fn find_kept_options(&self, bundle: &Bundle, earlier_outline: &str) -> BTreeMap<String, Value> {
        outline_in(bundle)
            .unwrap_or_default()
            .find_kept_options(serde_json::from_str(earlier_outline).unwrap_or_default())
    }

    fn take_secrets(&self, bundle: &mut Bundle) -> Option<SecretOptions> {
        let mut outline = outline_in(bundle).ok()?;
        let values = outline.find_secret_options();
        outline.options.retain(|name, _| !values.contains_key(name));
        // A load shape notes the options that it has read. Without them it needs a host in a repeat.
        for shape in &mut outline.shapes {
            for (name, value) in &mut shape.seen {
                if values.contains_key(name) || value.as_str().is_some_and(|text| without_login(text) != text) {
                    *value = Value::Null;
                }
            }
        }
        let secrets =
            (!values.is_empty()).then(|| SecretOptions { values, arguments: std::mem::take(&mut outline.arguments) });
        bundle.text = json!(outline).to_string().into();
        secrets
    }

    fn restore_secrets(&self, bundle: &mut Bundle, secrets: SecretOptions) -> anyhow::Result<()> {
        let mut outline = outline_in(bundle)?;
        outline.options.extend(secrets.values);
        outline.arguments = secrets.arguments;
        bundle.text = json!(outline).to_string().into();
        Ok(())
    }
}

pub(crate) fn find_features(outline: &Outline) -> Features {
    let own_loop = |class| format!("needs @task methods, and the user class {class} overrides run()");
    Features {
        is_shape_cut_off: outline.shapes.first().is_some_and(|shape| shape.is_cut_off()),
        runtime: Some("Python"),
        has_master_side: outline.has_master_side,
        is_requested: hosting::params_in(outline).is_some(),
        shape: outline.shape(),
        heeds_load: outline.heeds_load(),
        closed_classes: outline.classes_with_own_loop.iter().map(|class| (class.clone(), own_loop(class))).collect(),
        shapes: outline
            .shapes
            .iter()
            .map(|shape| json!({"name": shape.name, "heeds_load": shape.heeds_load()}))
            .collect(),
        options: outline.own_options.iter().map(|option| custom_options::describe(option, outline)).collect(),
    }
}
