//! Records what it takes to repeat a run, and builds the start that repeats it.
//!
//! Secrets are not recorded. A repeat takes them from the stored scenario that the run was started from, if it has them.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::scenarios::StartBasis;
use akrida_api::{RunParams, StartRun};
use akrida_encryption::Keyring;
use akrida_kind::SecretOptions;
use akrida_model::bundle::{Bundle, BundleSelection, FileContent};
use akrida_state::ClusterState;
use akrida_state::command::RunSpec;
use akrida_state::provenance::{Content, Provenance, Recipe, Source, Version, short_version};
use akrida_text::environment::EnvironmentVariable;
use akrida_text::url_credentials::without_login;
use anyhow::{Context, bail, ensure};
use serde_json::json;

use crate::kinds;

/// Secrets by the names that messages give them.
type Secrets = BTreeMap<Arc<str>, Secret>;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Secret {
    /// The value of an environment variable.
    Variable(FileContent),
    /// A URL with credentials.
    Host { of: HostOwner, url: String },
    /// Options that the test defines.
    Options(SecretOptions),
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum HostOwner {
    Run,
    OldSide,
    Class(String),
}

/// The provenance of a run of this bundle, as far as the bundle determines it.
pub(crate) fn record(bundle: &Bundle, params: &RunParams, is_hosted: bool) -> Provenance {
    let version = Content::from_bundle(bundle).version();
    let (public, secrets) = split_secrets(bundle, version);
    let recipe = Recipe {
        outline: public.kind.has_outline().then(|| Arc::clone(&public.text)),
        file: public.name,
        selection: public.selection,
        params: json!(params).to_string().into(),
        secrets: secrets.into_keys().collect(),
        has_own_secrets: false,
        needs_host: is_hosted && kinds::features(bundle).has_master_side,
    };
    Provenance { owner: None, source: Source::Request, version, recipe }
}

/// Adds to the specification of a requested run where its scenario comes from.
pub(crate) fn record_basis(spec: &mut RunSpec, start: &StartRun) {
    let StartBasis { source, scenario, .. } = &start.basis;
    if let Some(scenario) = scenario {
        spec.scenario = Arc::clone(scenario);
    }
    let (Some(provenance), Some(bundle), Some(given)) = (&mut spec.provenance, &spec.bundle, &start.bundle) else {
        return;
    };
    provenance.source = source.clone();
    if !provenance.recipe.secrets.is_empty() {
        let [used, given] = [bundle, given].map(|bundle| split_secrets(bundle, provenance.version).1);
        provenance.recipe.has_own_secrets = used.iter().any(|(name, secret)| given.get(name) != Some(secret));
    }
}

/// What the state holds for the repeat of a run. Taking it is cheap.
#[derive(Debug)]
pub struct Repeat {
    spec: RunSpec,
    content: Option<Content>,
    /// The stored scenario that the run was started from, as it is now.
    source: Option<Arc<Bundle>>,
}

impl Repeat {
    /// That of a run with this specification.
    #[must_use]
    pub fn new(spec: &RunSpec, state: &ClusterState) -> Self {
        let source = spec.provenance.as_ref().and_then(|provenance| match &provenance.source {
            Source::Request => None,
            Source::Masters => state.scenario(),
            Source::Named(name) => state.library().scenario(name).map(|named| &named.saved.bundle),
        });
        let content = spec.version().and_then(|version| state.library().content(version));
        Self { spec: spec.clone(), content, source: source.cloned() }
    }

    /// The start that repeats the run as it was started.
    ///
    /// # Errors
    /// Why it cannot be repeated exactly.
    pub fn into_start(self, keys: &Keyring) -> anyhow::Result<StartRun> {
        let Self { spec, content, source } = self;
        let provenance = spec.provenance.context("it was started before all masters recorded versions")?;
        let Provenance { version, recipe, source: origin, .. } = *provenance;
        let content = content.with_context(|| {
            format!("version {} of {} is no longer stored", short_version(&version.to_string()), spec.scenario)
        })?;
        let mut bundle = Arc::unwrap_or_clone(keys.decrypt_bundle(&content.into_bundle(&recipe).into()));
        let source = source
            .filter(|_| !recipe.secrets.is_empty() && !recipe.has_own_secrets)
            .map(|source| keys.decrypt_bundle(&source));
        let stored =
            source.map(|source| split_secrets(&source, Content::from_bundle(&source).version()).1).unwrap_or_default();
        let missing: Vec<_> = recipe.secrets.iter().filter(|name| !stored.contains_key(*name)).cloned().collect();
        ensure!(
            missing.is_empty(),
            "its secrets are not stored: {}; only a named scenario or the masters' scenario keeps them",
            missing.join(", ")
        );
        for (name, secret) in stored.into_iter().filter(|(name, _)| recipe.secrets.contains(name)) {
            restore(&mut bundle, name, secret)?;
        }
        let policy = spec.distribution;
        Ok(StartRun {
            bundle: Some(Arc::new(bundle)),
            params: serde_json::from_str(&recipe.params).context("its parameters cannot be read")?,
            select_tags: policy.select_tags.iter().map(ToString::to_string).collect(),
            workers: policy.workers,
            on_loss: Some(policy.on_loss.into()),
            strategy: Some(policy.strategy.into()),
            basis: StartBasis {
                source: origin,
                scenario: Some(spec.scenario),
                needs_host: recipe.needs_host,
                changed_keys: Vec::new(),
            },
            ..StartRun::default()
        })
    }
}

/// A bundle without its secrets, and these. Secret options fit only the `version` of the code that defines them.
fn split_secrets(bundle: &Bundle, version: Version) -> (Bundle, Secrets) {
    let mut public = bundle.clone();
    let variables = public.files.extract_if(.., |name, _| EnvironmentVariable::parse(name).is_some());
    let mut secrets: Secrets = variables.map(|(name, value)| (name, Secret::Variable(value))).collect();
    for (of, host) in list_hosts(&mut public.selection) {
        let Some(host) = host.as_mut().filter(|host| without_login(host) != **host) else { continue };
        let shown = without_login(host);
        let place = match &of {
            HostOwner::Run => String::new(),
            HostOwner::OldSide => " as the old side".to_owned(),
            HostOwner::Class(class) => format!(" in class {class}"),
        };
        let name = format!("the credentials for {shown}{place}");
        secrets.insert(name.into(), Secret::Host { of, url: std::mem::replace(host, shown) });
    }
    if let Some(options) = kinds::for_bundle(bundle).take_secrets(&mut public) {
        let names = options.values.keys().map(String::as_str).collect::<Vec<_>>().join(" and ");
        let name = format!("the option {names} of version {}", short_version(&version.to_string()));
        secrets.insert(name.into(), Secret::Options(options));
    }
    (public, secrets)
}

fn list_hosts(selection: &mut BundleSelection) -> impl Iterator<Item = (HostOwner, &mut Option<String>)> {
    let of_classes = selection.changes.iter_mut().map(|one| (HostOwner::Class(one.class.clone()), &mut one.host));
    of_classes.chain([(HostOwner::Run, &mut selection.host), (HostOwner::OldSide, &mut selection.against)])
}

fn restore(bundle: &mut Bundle, name: Arc<str>, secret: Secret) -> anyhow::Result<()> {
    match secret {
        Secret::Variable(value) => drop(bundle.files.insert(name, value)),
        Secret::Host { of, url } => {
            let Some((_, host)) = list_hosts(&mut bundle.selection).find(|(owner, _)| *owner == of) else {
                bail!("it has no place for {name}");
            };
            *host = Some(url);
        }
        Secret::Options(options) => kinds::for_bundle(bundle).restore_secrets(bundle, options)?,
    }
    Ok(())
}

#[cfg(test)]
#[path = "recipe_tests.rs"]
mod tests;
