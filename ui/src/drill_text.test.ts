import assert from "node:assert/strict";
import { test } from "node:test";

import { describeLimits, describeVerdict } from "./drill_text";

test("a drill shows the limits that it was judged by", () => {
  const times = { leader_within_ms: 8_000, workers_within_ms: 15_000, feed_gap_max_ms: 13_000 };
  assert.equal(
    describeLimits({ ...times, load_at_least: 0.73, schedule_lag_p99_max_us: 100_000, lost_max: 900 }),
    "without leader 8 s, workers back 15 s, load 73 %, lag p99 100 ms, feed gap 13 s, lost 900, doubled 0",
  );
  assert.equal(describeLimits(null), "not recorded");
});

test("a verdict states that no load was measured", () => {
  assert.equal(describeVerdict({ passed: false, load_permille: null }), "failed, no load measured");
  assert.equal(describeVerdict({ passed: true, load_permille: 990 }), "passed");
});
