"""What a locustfile changes of Locust's own options: by the parser's defaults, or in a listener of `init`."""

from __future__ import annotations

import os
from typing import Any

from .arguments import option_name, stock_parser
from .settings import available_classes

# The options that Akrida follows, with their names in `OptionChanges` of `outline.rs`.
FOLLOWED = {
    "num_users": "users",
    "spawn_rate": "spawn_rate_per_s",
    "run_time": "run_time_s",
    "stop_timeout": "stop_timeout_s",
    "host": "host",
    "tags": "tags",
    "exclude_tags": "exclude_tags",
    "html_file": "html_file",
    "json_file": "json_file",
    "csv_prefix": "csv_prefix",
    "reset_stats": "reset_stats",
    "equal_weights": "equal_weights",
}
# Locust has acted on these before `init`.
FIXED_BEFORE_INIT = ("csv_prefix", "reset_stats", "equal_weights")
# The master side passes these on after `test_start`.
READ_AT_LAUNCH = ("users", "spawn_rate_per_s", "run_time_s", "host")
# Locust reads these after `init`, and Akrida before.
IGNORED_IN_INIT = (
    "autoquit",
    "autostart",
    "expect_workers",
    "expect_workers_max_wait",
    "headless",
    "json",
    "only_summary",
    "print_stats",
)


def read_followed(environment: Any) -> dict[str, Any]:
    """What Locust reads to run a test, and Akrida to plan it."""
    options = environment.parsed_options
    chosen = [name for name, one in available_classes(environment).items() if one in environment.user_classes]
    json_file = getattr(options, "json_file", None) and os.fspath(options.json_file)
    return {
        "users": options.num_users and int(options.num_users),
        "spawn_rate_per_s": options.spawn_rate,
        "run_time_s": options.run_time or 0,
        "stop_timeout_s": environment.stop_timeout or 0,
        "host": environment.host,
        "classes": chosen,
        "tags": list(environment.tags or options.tags or ()),
        "exclude_tags": list(environment.exclude_tags or options.exclude_tags or ()),
        "html_file": options.html_file and os.fspath(options.html_file),
        "json_file": json_file and (json_file if json_file.endswith(".json") else f"{json_file}.json"),
        "csv_prefix": options.csv_prefix and os.fspath(options.csv_prefix),
        "reset_stats": bool(options.reset_stats),
        "equal_weights": bool(options.equal_weights),
    }


class Defaults:
    """The defaults that the file has set, of those options that the user has not."""

    def __init__(self, parser: Any, options: Any, given: list[str], argv: list[str]) -> None:
        """Takes the parsed options before Locust acts on them. `given` also names those from files and variables."""
        typed, stock = {option_name(word) for word in argv}, stock_parser()
        self.names: list[str] = []
        self.ignored: list[str] = []
        for action in stock._actions:
            name, usual = action.dest, stock.get_default(action.dest)
            if parser.get_default(name) == usual or not action.option_strings:
                continue
            if name in given or typed.intersection(action.option_strings):
                if name in FOLLOWED:
                    setattr(options, name, getattr(stock.parse_args([]), name))
            elif name in FOLLOWED:
                self.names.append(name)
            else:
                self.ignored.append(max(action.option_strings, key=len))
        # Locust would open the files that Akrida writes.
        self.csv_prefix, options.csv_prefix = options.csv_prefix, None

    def describe(self, environment: Any) -> dict[str, Any]:
        values = {**read_followed(environment), "csv_prefix": self.csv_prefix and os.fspath(self.csv_prefix)}
        changes = {FOLLOWED[name]: values[FOLLOWED[name]] for name in self.names}
        return {"defaults": changes, "ignored_defaults": self.ignored}


class InitChanges:
    """Created just before `init` fires."""

    def __init__(self, environment: Any) -> None:
        self.environment = environment
        self.followed, self.options = read_followed(environment), dict(vars(environment.parsed_options))

    def find_followed(self) -> dict[str, Any]:
        values = read_followed(self.environment).items()
        return {name: value for name, value in values if value != self.followed[name] and name not in FIXED_BEFORE_INIT}

    def find_warnings(self) -> list[str]:
        options = vars(self.environment.parsed_options)
        changed = [name for name in IGNORED_IN_INIT if options.get(name) != self.options.get(name)]
        text = "a listener of init has changed parsed_options.{}, which has no effect: give --{} instead"
        return [text.format(name, name.replace("_", "-")) for name in changed]

    def find_late_warnings(self) -> list[str]:
        """For listeners that go on while the run is prepared."""
        text = "a listener of init has changed the option {} after it waited for workers, which is too late"
        return [text.format(name) for name in self.find_followed() if name not in READ_AT_LAUNCH]
