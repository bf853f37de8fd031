import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";

import { look, problemOf } from "./api";
import type { Feed, FeedState } from "./feed";
import { chooseTheme, chosenTheme, systemTheme, type Theme } from "./theme";

export function useFeed(feed: Feed): FeedState {
  const [state, setState] = useState(feed.current);
  useEffect(() => feed.subscribe(setState), [feed]);
  return state;
}

/** Renders again whenever the address changes. */
export function useAddressChanges() {
  const [, setChanges] = useState(0);
  useLayoutEffect(() => {
    const changed = () => setChanges((before) => before + 1);
    addEventListener("hashchange", changed);
    return () => removeEventListener("hashchange", changed);
  }, []);
}

/** Names the view in the browser's tab and history. With null, another part of the page does. */
export function useTitle(title: string | null) {
  useEffect(() => {
    if (title !== null) {
      document.title = `${title} · Akrida`;
    }
  }, [title]);
}

/** The same width as in narrow.css. */
const NARROW = matchMedia("(max-width: 700px)");

export function useIsNarrow(): boolean {
  const [isNarrow, setIsNarrow] = useState(NARROW.matches);
  useEffect(() => {
    const changed = () => setIsNarrow(NARROW.matches);
    NARROW.addEventListener("change", changed);
    return () => NARROW.removeEventListener("change", changed);
  }, []);
  return isNarrow;
}

export interface Looked<T> {
  value: T | null;
  problem: string | null;
  /** By which name masters refused it. */
  refusal?: unknown;
}

async function asked<T>(path: string): Promise<Looked<T>> {
  try {
    return { value: await look<T>(path), problem: null };
  } catch (error) {
    return { value: null, problem: problemOf(error), refusal: error instanceof Error ? error.cause : null };
  }
}

/** How often to ask: every so many milliseconds, or only until there is an answer. */
export type Pace = number | "until answered";

const RETRY_MS = 5_000;

const NOTHING = { value: null, problem: null };

/** What a path answers, asked for while the page is shown; `null` asks for nothing. */
export function useLook<T>(path: string | null, pace: Pace, again: unknown = null): Looked<T> {
  const [looked, setLooked] = useState<Looked<T> & { path: string | null }>({ path, ...NOTHING });
  useEffect(() => {
    let isOver = false;
    let timer = 0;
    const ask = async () => {
      let isAnswered = false;
      if (path !== null && !document.hidden) {
        const answer = await asked<T>(path);
        if (isOver) {
          return;
        }
        isAnswered = answer.problem === null;
        // The last value stays on the screen while requests fail.
        setLooked((before) => {
          const known = before.path === path ? before.value : null;
          return { ...answer, path, value: answer.value ?? known };
        });
      }
      if (pace !== "until answered") {
        timer = window.setTimeout(ask, pace);
      } else if (path !== null && !isAnswered) {
        timer = window.setTimeout(ask, RETRY_MS);
      }
    };
    ask();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [path, pace, again]);
  // The response for another path does not apply to this one.
  return looked.path === path ? looked : NOTHING;
}

export interface Looks<T> {
  /** What was answered, in the order of the paths. */
  values: T[];
  byPath: Record<string, T>;
  /** Why some of them are not known yet. */
  problem: string | null;
  /** By which name masters refused one. */
  refusal: unknown;
}

/** The responses for several paths. Each is retried until it succeeds, and refetched when `again` changes. */
export function useLooks<T>(paths: string[], again: unknown): Looks<T> {
  const [known, setKnown] = useState<Record<string, T>>({});
  const [failed, setFailed] = useState<Looked<T>>(NOTHING);
  const wanted = paths.join(" ");
  useEffect(() => {
    let isOver = false;
    setFailed(NOTHING);
    const ask = async (path: string): Promise<void> => {
      const answer = await asked<T>(path);
      const { value } = answer;
      if (isOver) {
        return;
      }
      if (value === null) {
        setFailed(answer);
        setTimeout(() => isOver || ask(path), RETRY_MS);
      } else {
        setKnown((before) => ({ ...before, [path]: value }));
      }
    };
    paths.map(ask);
    return () => {
      isOver = true;
    };
  }, [wanted, again]);
  return useMemo(() => {
    const byPath = Object.fromEntries(paths.flatMap((path) => (path in known ? [[path, known[path] as T]] : [])));
    const values = Object.values(byPath);
    return { values, byPath, problem: values.length < paths.length ? failed.problem : null, refusal: failed.refusal };
  }, [wanted, known, failed]);
}

/** The theme that was chosen, or that of the system; and how to change it. */
export function useTheme(): [Theme, () => void] {
  const [theme, setTheme] = useState<Theme>(chosenTheme() ?? systemTheme());
  // Runs before charts are redrawn, because they read their colours from the page.
  useLayoutEffect(() => {
    document.documentElement.dataset.theme = theme;
  }, [theme]);
  useEffect(() => {
    const query = matchMedia("(prefers-color-scheme: dark)");
    const changed = () => setTheme(chosenTheme() ?? systemTheme());
    query.addEventListener("change", changed);
    return () => query.removeEventListener("change", changed);
  }, []);
  const toggle = () => {
    const next = theme === "dark" ? "light" : "dark";
    chooseTheme(next);
    setTheme(next);
  };
  return [theme, toggle];
}
