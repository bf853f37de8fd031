//! Abbreviations of Locust's long options, which its parser accepts.

/// Akrida's own options are left out: each new one could make an abbreviation ambiguous.
const LOCUST_OPTIONS: &str = "\
    --autoquit --autostart --build-path --class-picker --config --config-users --csv --csv-full-history \
    --enable-rebalancing --equal-weights --exclude-tags --exit-code-on-error --expect-slaves --expect-workers \
    --expect-workers-max-wait --headful --headless --help --host --html --json --json-file --legacy-ui --list \
    --locustfile --logfile --loglevel --master --master-bind-host --master-bind-port --master-host --master-port \
    --only-summary --otel --print-stats --processes --profile --reset-stats --run-time --show-task-ratio \
    --show-task-ratio-json --skip-log-setup --slave --spawn-rate --stop-timeout --tags --tls-cert --tls-key --users \
    --version --web-auth --web-base-path --web-host --web-host-display-name --web-login --web-port --worker";

/// The option of Locust that begins with `prefix`, if there is exactly one.
pub(super) fn expand(prefix: &str) -> Option<&'static str> {
    let mut options = LOCUST_OPTIONS.split(' ').filter(|option| option.starts_with(prefix));
    options.next().filter(|_| options.next().is_none())
}
