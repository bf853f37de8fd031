// The text of a scenario that the masters do not have, as this browser keeps it.

import { useState } from "preact/hooks";

import { useIdentity } from "./identity";
import { forget, keep, kept } from "./kept";
import type { Scenario } from "./types";

/** What masters call a text that came without a name. */
const UNNAMED = "scenario.yml";

/** What they add to the name of a text that was changed. */
const EDITED = / \(edited\)$/;

export interface Draft {
  text: string;
  /** The `text_version` that it was made from; empty for a new scenario, and if that is unknown. */
  base: string;
}

/** Keeps a draft, or with `null` forgets the one that is kept, for the scenario that is shown or for another one. */
type Change = (draft: Draft | null, of?: Scenario | null) => void;

/** The draft that was made from a scenario, and how to change it. What is served at an address may be another one later. */
export function useDraft(scenario: Scenario | null, name: string | null): [Draft | null, Change] {
  const identity = useIdentity();
  // Several people may sign in at one browser. Earlier releases kept no account.
  const own = (place: string) => (identity?.may_sign_out ? `${place} of ${identity.name}` : place);
  const place = placeOf(scenario, name);
  // Without storage they last as long as the page.
  const [drafts, setDrafts] = useState<Record<string, Draft | null>>({});
  const known = drafts[place];
  const change: Change = (draft, of = scenario) => {
    const changed = placeOf(of, name);
    setDrafts((before) => ({ ...before, [changed]: draft }));
    forget(changed);
    if (draft === null) {
      [own(changed), `base.${own(changed)}`].forEach(forget);
    } else {
      keep(own(changed), draft.text);
      keep(`base.${own(changed)}`, draft.base);
    }
  };
  return [known === undefined ? (readDraft(own(place)) ?? readDraft(place)) : known, change];
}

function readDraft(place: string): Draft | null {
  const text = kept(place);
  return text === null ? null : { text, base: kept(`base.${place}`) ?? "" };
}

/** Under which name the draft of a scenario is kept. */
function placeOf(scenario: Scenario | null, name: string | null): string {
  return name !== null ? `named.${name}` : `scenario.${(scenario?.name ?? UNNAMED).replace(EDITED, "")}`;
}
