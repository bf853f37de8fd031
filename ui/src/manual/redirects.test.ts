import assert from "node:assert/strict";
import { test } from "node:test";

import book from "../../../book.toml?raw";
import { findRedirect } from "./redirects";

const follow = (page: string, section: string | null = null) => findRedirect(book, { page, section });

test("a merged page leads to its new place, and a link to one of its sections keeps that", () => {
  assert.deepEqual(follow("reference/owners", "tokens"), { page: "explanation/security", section: "tokens" });
  assert.deepEqual(follow("reference/owners"), { page: "explanation/security", section: "roles" });
  assert.deepEqual(follow("tutorial/README"), { page: "tutorial/first-run", section: null });
});

test("a section can move while its page stays", () => {
  assert.deepEqual(follow("reference/web-ui", "signing-in"), { page: "explanation/security", section: "signing-in" });
  assert.equal(follow("reference/web-ui", "advanced-options"), null);
  assert.equal(follow("reference/web-ui"), null);
});
