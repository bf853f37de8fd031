// Selections and input that persist while the user visits other pages.

import { type Dispatch, type StateUpdater, useLayoutEffect, useState } from "preact/hooks";

const known = new Map<string, unknown>();

/** State that outlives its page, until the browser reloads the web UI. */
export function useLasting<T>(name: string, first: T): [T, Dispatch<StateUpdater<T>>] {
  const state = useState<T>(() => (known.has(name) ? (known.get(name) as T) : first));
  const [value] = state;
  useLayoutEffect(() => {
    known.set(name, value);
  }, [name, value]);
  return state;
}
