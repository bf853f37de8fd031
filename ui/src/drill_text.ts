// The verdict and the limits of a recorded drill, in the words of `akrida drill`.

import type { DrillDone } from "./types";

export function describeVerdict({ passed, load_permille }: Pick<DrillDone, "passed" | "load_permille">): string {
  return `${passed ? "passed" : "failed"}${load_permille === null ? ", no load measured" : ""}`;
}

/** An earlier release has recorded none. */
export function describeLimits(limits: DrillDone["limits"]): string {
  if (!limits) {
    return "not recorded";
  }
  const { load_at_least: load, schedule_lag_p99_max_us: lag_us, lost_max: lost } = limits;
  const parts = [
    `without leader ${limits.leader_within_ms / 1_000} s`,
    `workers back ${limits.workers_within_ms / 1_000} s`,
    load === null ? null : `load ${Math.round(load * 1e6) / 1e4} %`,
    lag_us === null ? null : `lag p99 ${lag_us / 1_000} ms`,
    `feed gap ${limits.feed_gap_max_ms / 1_000} s`,
    lost === null ? null : `lost ${lost}, doubled 0`,
  ];
  return parts.filter((part) => part !== null).join(", ");
}
