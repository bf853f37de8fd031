import assert from "node:assert/strict";
import { test } from "node:test";

import schema from "../../../crates/scenario/src/schema.json";
import { type Schema, suggest } from "./completion";

function labels(text: string): string[] {
  return suggest(schema as unknown as Schema, text)?.suggestions.map(({ label }) => label) ?? [];
}

const TASK = "host: http://a\nusers:\n  Buyer: # the only one\n    weight: 2\n\n    tasks:\n      buy:\n";

test("keys are those of the object around the cursor", () => {
  assert.ok(labels("thr").includes("thresholds"));
  assert.ok(labels("users:\n  Buyer:\n    wai").includes("wait_time"));
  assert.ok(!labels("users:\n  Buyer:\n    wai").includes("thresholds"));
  assert.deepEqual(labels("users:\n  "), []);
  assert.ok(labels(`${TASK}        - get: /\nlo`).includes("load"));
});

test("steps are completed in lists of either indentation", () => {
  for (const indentation of [" ".repeat(8), " ".repeat(6)]) {
    assert.ok(labels(`${TASK}${indentation}- GET /\n${indentation}- po`).includes("post"));
    assert.ok(labels(`${TASK}${indentation}- get: /\n${indentation}  che`).includes("check"));
    const inCheck = labels(`${TASK}${indentation}- get: /\n${indentation}  check:\n${indentation}    st`);
    assert.ok(inCheck.includes("status") && !inCheck.includes("post"), String(inCheck));
  }
});

test("values are those of an enumeration, and free text has none", () => {
  assert.deepEqual(labels("users:\n  Buyer:\n    order: s"), ["random", "sequential"]);
  assert.deepEqual(labels("host: http://a"), []);
});
