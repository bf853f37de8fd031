// Recorded requests with their responses. All their text comes from the target or the scenario, and is untrusted.

import { useEffect, useState } from "preact/hooks";
import { type Looked, useLook } from "./hooks";
import type * as Api from "./schemas.generated";
import type { RunHead } from "./types";

export type Message = Omit<NonNullable<Sample["response"]>, "status">;

export type Sample = Api.RequestSample;

export interface SampleQuery {
  method: string;
  name: string;
  /** With it, the samples of that failure; without, the endpoint's slowest requests. */
  error?: string;
}

export interface Samples {
  isEnabled: boolean;
  list: Sample[];
}

const POLL_MS = 3_000;

/**
 * The samples of a query, and a function that reloads them. They are polled only until there are some: a newer sample
 * would replace the one that is being read.
 */
export function useSamples(run: RunHead, query: SampleQuery): [Looked<Samples>, () => void] {
  const [reloads, setReloads] = useState(0);
  const [isEmpty, setIsEmpty] = useState(true);
  const path = `api/v1/runs/${run.id}/samples?${new URLSearchParams({ ...query })}`;
  const pace = isEmpty && run.status !== "stopped" ? POLL_MS : "until answered";
  const looked = useLook<Api.Samples>(path, pace, `${run.status} ${reloads}`);
  const sets = query.error === undefined ? looked.value?.slowest : looked.value?.failures;
  const list = sets?.flatMap((set) => set.samples) ?? [];
  useEffect(() => setIsEmpty(list.length === 0), [list.length]);
  const value = looked.value && { isEnabled: looked.value.enabled, list };
  return [{ ...looked, value }, () => setReloads(reloads + 1)];
}
