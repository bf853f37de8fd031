// The runs that are ticked on the page Runs. Its address names them, so that a link shows others the same.

import { type Dispatch, type StateUpdater, useEffect } from "preact/hooks";

import { currentAddress, linkTo } from "./address";
import { useLasting } from "./lasting";

/** More runs side by side are no longer read. */
export const CHOSEN_MAX = 4;

const PAGE = "runs";

/** The runs that an address names: #runs/ID,ID. */
function namedByAddress(): string[] {
  return currentAddress().rest.split(",").filter(Boolean).slice(0, CHOSEN_MAX);
}

/** The ids of the selected runs: those in the URL, or else those from the last visit to the page. */
export function useChosenRuns(): [string[], Dispatch<StateUpdater<string[]>>] {
  const [chosen, setChosen] = useLasting<string[]>("runs.chosen", []);
  useEffect(() => {
    const follow = () => {
      const named = namedByAddress();
      // The link to this page names no runs; a new array causes the URL to be rewritten.
      setChosen((before) => (named.length > 0 ? named : [...before]));
    };
    follow();
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  useEffect(() => {
    // If the user is leaving the page, the URL has already changed.
    if (currentAddress().page === PAGE) {
      // Not a step of its own: the way back leads to the page before.
      history.replaceState(null, "", linkTo(chosen.length === 0 ? PAGE : `${PAGE}/${chosen.join(",")}`));
    }
  }, [chosen]);
  return [chosen, setChosen];
}
