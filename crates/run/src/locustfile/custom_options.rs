//! The options that a locustfile adds, for pages and scripts that start its runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_locust::python::custom_options::CustomOption;
use akrida_locust::python::outline::Outline;
use akrida_model::bundle::Bundle;
use anyhow::{Context, ensure};
use serde_json::{Value, json};

use super::{is_in, known_outline, outline_in};

/// The options of a bundle, with the values that may be shown; none if it holds no locustfile.
pub fn of(bundle: &Bundle) -> Vec<Value> {
    let outline = known_outline(bundle).unwrap_or_default();
    outline.own_options.iter().map(|option| described(option, &outline)).collect()
}

fn described(option: &CustomOption, outline: &Outline) -> Value {
    let value = outline.options.get(&option.name).unwrap_or(&Value::Null);
    let (may_be_shown, has_one) = (option.is_shown && !option.is_secret, !value.is_null() && value != "");
    json!({
        "name": option.name,
        "value": may_be_shown.then_some(value),
        "help": option.help,
        "choices": option.choices,
        "is_secret": option.is_secret,
        // What is not shown need not be said again.
        "is_required": option.is_required && (may_be_shown || !has_one),
        "is_multiple": option.is_multiple || value.is_array(),
        "is_shown": option.is_shown,
    })
}

/// The same bundle with other values of its options, as the texts of a form.
pub fn changed(bundle: Arc<Bundle>, texts: &BTreeMap<String, Vec<String>>) -> anyhow::Result<Arc<Bundle>> {
    let Some(first) = texts.keys().next() else { return Ok(bundle) };
    let name = Arc::clone(&bundle.name);
    ensure!(is_in(&bundle), "{name} has no option {first:?}: only locustfiles add some");
    let mut outline = outline_in(&bundle)?;
    outline.set_options(texts).with_context(|| name.to_string())?;
    let text = serde_json::to_string(&outline)?.into();
    Ok(Arc::new(Bundle { text, ..Arc::unwrap_or_clone(bundle) }))
}
