//! Follows what a locustfile changes of Locust's own options: by the parser's defaults, or in a listener of `init`.

use std::time::Duration;

use akrida_kind::options::{RunOptions, SPAN_MAX};
use akrida_locust::python::outline::{OptionChanges, Outline};
use akrida_model::limits::USERS_MAX;
use akrida_notice::{Code, Notice};

/// Locust's names of the options that the user has set, of those that have an effect as defaults.
pub(super) fn list_given(options: &RunOptions) -> Vec<&'static str> {
    let names = [
        ("num_users", "users"),
        ("spawn_rate", "spawn-rate"),
        ("run_time", "run-time"),
        ("stop_timeout", "stop-timeout"),
        ("host", "host"),
        ("user_classes", "user-classes"),
        ("tags", "tags"),
        ("exclude_tags", "exclude-tags"),
        ("html_file", "html"),
        ("json_file", "json-file"),
        ("csv_prefix", "csv"),
    ];
    names.into_iter().filter_map(|(name, key)| options.given.has(key).then_some(name)).collect()
}

/// A default counts as given: `init` sees it, as in Locust.
pub(super) fn apply_defaults(Outline { defaults, ignored_defaults, .. }: &Outline, options: &mut RunOptions) {
    apply(defaults, options);
    let keys = [
        defaults.users.map(|_| "users"),
        defaults.spawn_rate_per_s.map(|_| "spawn-rate"),
        defaults.stop_timeout_s.map(|_| "stop-timeout"),
    ];
    keys.into_iter().flatten().for_each(|key| options.given.add(key, false));
    options.notices.extend(ignored_defaults.iter().map(|option| {
        let text = format!("the default that the locustfile gives {option} has no effect: give the option instead");
        Notice::new(Code::SettingIgnored, text)
    }));
}

pub(super) fn apply_stats_settings(outline: &Outline, options: &mut RunOptions) {
    options.locust.stats_settings = outline.stats_settings.clone();
    options.notices.extend(outline.ignored_settings.iter().map(|name| {
        let text = format!("the value that the locustfile gives locust.stats.{name} changes no report here");
        Notice::new(Code::SettingIgnored, text)
    }));
}

pub(super) fn apply(changes: &OptionChanges, options: &mut RunOptions) {
    let changes = changes.clone();
    let span = |seconds: f64| Duration::try_from_secs_f64(seconds).unwrap_or_default().min(SPAN_MAX);
    let (params, outputs) = (&mut options.params, &mut options.outputs);
    params.users = changes.users.map_or(params.users, |users| users.clamp(1, USERS_MAX));
    params.spawn_rate_per_s = changes.spawn_rate_per_s.unwrap_or(params.spawn_rate_per_s);
    params.run_time =
        changes.run_time_s.map_or(params.run_time, |seconds| Some(span(seconds)).filter(|time| !time.is_zero()));
    params.stop_timeout = changes.stop_timeout_s.map_or(params.stop_timeout, span);
    params.reset_stats |= changes.reset_stats.unwrap_or(false);
    options.equal_weights |= changes.equal_weights.unwrap_or(false);
    options.host = changes.host.or(options.host.take());
    for (changed, path) in [
        (changes.html_file, &mut outputs.html),
        (changes.json_file, &mut outputs.json_file),
        (changes.csv_prefix, &mut outputs.csv_prefix),
    ] {
        *path = changed.or(path.take());
    }
    for (changed, names) in [
        (changes.classes, &mut options.user_classes),
        (changes.tags, &mut options.tags),
        (changes.exclude_tags, &mut options.exclude_tags),
    ] {
        *names = changed.unwrap_or(std::mem::take(names));
    }
}
