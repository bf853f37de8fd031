// The text of a scenario that the masters do not have, as this browser keeps it.

import { useState } from "preact/hooks";

import { forget, keep, kept } from "./kept";
import type { Scenario } from "./types";

/** What masters call a text that came without a name. */
const UNNAMED = "scenario.yml";

/** What they add to the name of a text that was changed. */
const EDITED = / \(edited\)$/;

/** Keeps a text, or with `null` forgets the one that is kept, for the scenario that is shown or for another one. */
type Change = (text: string | null, of?: Scenario | null) => void;

/** The draft that was made from a scenario, and how to change it. What is served at an address may be another one later. */
export function useDraft(scenario: Scenario | null, name: string | null): [string | null, Change] {
  const place = placeOf(scenario, name);
  // Without storage they last as long as the page.
  const [drafts, setDrafts] = useState<Record<string, string | null>>({});
  const known = drafts[place];
  const change: Change = (text, of = scenario) => {
    const changed = placeOf(of, name);
    setDrafts((before) => ({ ...before, [changed]: text }));
    text === null ? forget(changed) : keep(changed, text);
  };
  return [known === undefined ? kept(place) : known, change];
}

/** Under which name the draft of a scenario is kept. */
function placeOf(scenario: Scenario | null, name: string | null): string {
  return name !== null ? `named.${name}` : `scenario.${(scenario?.name ?? UNNAMED).replace(EDITED, "")}`;
}
