//! Follows what a locustfile changes of Locust's own options: by the parser's defaults, or in a listener of `init`.

use std::time::Duration;

use akrida_kind::options::{RunOptions, SPAN_MAX};
use akrida_locust::python::outline::{OptionChanges, Outline};
use akrida_model::limits::USERS_MAX;

/// Locust's names of the options that the user has set, of those that have an effect as defaults.
pub(super) fn list_given(options: &RunOptions) -> Vec<&'static str> {
    let RunOptions { params, outputs, load_flags, .. } = options;
    let given = [
        ("num_users", load_flags.contains(&"--users")),
        ("spawn_rate", load_flags.contains(&"--spawn-rate")),
        ("run_time", params.run_time.is_some()),
        ("stop_timeout", !params.stop_timeout.is_zero()),
        ("host", options.host.is_some()),
        ("user_classes", !options.user_classes.is_empty()),
        ("tags", !options.tags.is_empty()),
        ("exclude_tags", !options.exclude_tags.is_empty()),
        ("html_file", outputs.html.is_some()),
        ("json_file", outputs.json_file.is_some()),
        ("csv_prefix", outputs.csv_prefix.is_some()),
    ];
    given.into_iter().filter_map(|(name, is_given)| is_given.then_some(name)).collect()
}

/// A default counts as given: `init` sees it, as in Locust.
pub(super) fn apply_defaults(Outline { defaults, ignored_defaults, .. }: &Outline, options: &mut RunOptions) {
    apply(defaults, options);
    options.load_flags.extend(defaults.users.map(|_| "--users"));
    options.load_flags.extend(defaults.spawn_rate_per_s.map(|_| "--spawn-rate"));
    for option in ignored_defaults {
        tracing::warn!("the default that the locustfile gives {option} has no effect: give the option instead");
    }
}

/// The options for tags that these words repeat. Here they add up, and Locust takes the last.
fn find_repeated_tags(words: &[String]) -> Vec<&'static str> {
    let is_repeated = |[long, short]: &[&str; 2]| {
        words.iter().filter(|word| word.split('=').next() == Some(long) || word.starts_with(short)).count() > 1
    };
    [["--tags", "-T"], ["--exclude-tags", "-E"]].into_iter().filter(is_repeated).map(|[long, _]| long).collect()
}

/// The value of `--json-file` in these words, if Locust would add a second `.json` to it.
fn find_json_name(words: &[String]) -> Option<&str> {
    let mut parts = words.iter().flat_map(|word| word.splitn(2, '='));
    parts.find(|part| *part == "--json-file")?;
    parts.next().filter(|name| name.ends_with(".json"))
}

/// Warns of what Locust would read otherwise in the command line.
pub(super) fn warn_of_arguments(options: &RunOptions) {
    let typed = Vec::from_iter(std::env::args_os().map(|word| word.to_string_lossy().into_owned()));
    for option in find_repeated_tags(&typed) {
        tracing::warn!("{option} is repeated, and all its tags apply; Locust takes only the last");
    }
    if let Some(name) = find_json_name(&typed).filter(|_| options.locust.is_drop_in) {
        tracing::warn!("--json-file writes {name}; Locust would write {name}.json");
    }
}

pub(super) fn apply_stats_settings(outline: &Outline, options: &mut RunOptions) {
    options.locust.stats_settings = outline.stats_settings.clone();
    for name in &outline.ignored_settings {
        tracing::warn!("the value that the locustfile gives locust.stats.{name} changes no report here");
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_repeated_in_any_spelling() {
        let find = |line: &str| find_repeated_tags(&Vec::from_iter(line.split(' ').map(str::to_owned)));
        assert_eq!(find("-Ta --tags=b -E c"), ["--tags"]);
        assert!(find("-T a b --tags-file c -E d").is_empty());
    }
}
