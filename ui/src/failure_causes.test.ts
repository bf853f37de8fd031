import assert from "node:assert/strict";
import { test } from "node:test";

import { type Cause, selectCauses } from "./failure_causes";

function cause(error: string, occurrences: number, first: number, last: number): Cause {
  return { method: "GET", name: "/", error, occurrences, first_seen_unix_ms: first, last_seen_unix_ms: last } as Cause;
}

/** The causes between 10 and 20, of an endpoint with so many failures in the run and in that period. */
function select(causes: Cause[], whole: number, part: number): string[] {
  const line = (failures: number) => [{ method: "GET", name: "/", failures }];
  return selectCauses(causes, 10, 20, line(whole), line(part)).map(
    (one) => `${one.error} ${one.occurrences}${one.isOfWholeRun ? " of the run" : ""}`,
  );
}

test("a count is that of the period wherever it follows from the endpoint's", () => {
  const causes = [cause("before", 5, 0, 9), cause("within", 3, 10, 19), cause("always", 90, 0, 99)];
  assert.deepEqual(select(causes, 98, 10), ["within 3", "always 7"]);
  assert.deepEqual(select(causes, 98, 3), ["within 3"]);
  assert.deepEqual(select(causes, 98, 0), []);
});

test("any other count is labelled as of the whole run", () => {
  const causes = [cause("early", 5, 0, 15), cause("late", 6, 15, 99), cause("after", 1, 20, 20)];
  assert.deepEqual(select(causes, 12, 4), ["early 5 of the run", "late 6 of the run"]);
  assert.deepEqual(select([cause("always", 90, 0, 99)], 95, 10), ["always 90 of the run"]);
});
