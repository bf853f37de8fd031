"""What a locustfile has set in `locust.stats`."""

from __future__ import annotations

import copy
from typing import Any

from locust import stats

PERCENTILE_LISTS = ("PERCENTILES_TO_REPORT", "PERCENTILES_TO_STATISTICS", "PERCENTILES_TO_CHART")
# With their names in `StatsSettings` of `options.rs`. Akrida's statistics change once a second.
INTERVALS = {"CONSOLE_STATS_INTERVAL_SEC": "console_interval_s", "CSV_STATS_INTERVAL_SEC": "csv_interval_s"}
IGNORED = (
    "CURRENT_RESPONSE_TIME_PERCENTILE_WINDOW",
    "HISTORY_STATS_INTERVAL_SEC",
    "STATS_NAME_WIDTH",
    "STATS_TYPE_WIDTH",
)
# Read before the locustfile is loaded.
DEFAULTS = {name: copy.copy(getattr(stats, name, None)) for name in (*PERCENTILE_LISTS, *INTERVALS, *IGNORED)}


def describe() -> dict[str, Any]:
    """Keys of the outline."""
    values: dict[str, Any] = {name: getattr(stats, name, None) for name in DEFAULTS}
    changed = {name: value for name, value in values.items() if value != DEFAULTS[name]}
    followed = {key: changed[name] for name, key in INTERVALS.items() if name in changed}
    if "PERCENTILES_TO_REPORT" in changed:
        followed["percentiles"] = list(stats.PERCENTILES_TO_REPORT)
    too_short = [name for name in INTERVALS if changed.get(name, 1) < 1]
    return {
        "stats_settings": followed,
        "ignored_settings": [*too_short, *(name for name in IGNORED if name in changed)],
        "used_of_masters": [name for name in PERCENTILE_LISTS if name in changed],
    }
