// Statistics of one run by endpoint and by worker.

import { type Looked, useLook } from "./hooks";
import type { Interval, RunHead } from "./types";

export interface SeriesPoint extends Interval {
  mean_us: number | null;
}

export interface Series {
  /** Why the run has none. */
  unavailable: string | null;
  points: SeriesPoint[];
}

export interface WorkerTotals {
  requests: number;
  failures: number;
  rps: number;
  fail_ratio: number;
  mean_us: number | null;
  max_us: number | null;
}

export interface WorkerBreakdown {
  unavailable: string | null;
  worker_count: number;
  total: WorkerTotals;
  /** Slowest first. */
  workers: (WorkerTotals & { name: string; tags: string[] })[];
  tags: (WorkerTotals & { name: string; worker_count: number })[];
}

const POLL_MS = 3_000;

/** A resource below `api/v1/runs/ID/`, polled while the run is active. A null `resource` requests nothing. */
export function useRunResource<T>(
  run: RunHead | null,
  resource: string | null,
  query: Record<string, string> = {},
): Looked<T> {
  const search = String(new URLSearchParams(query));
  const path = run && resource && `api/v1/runs/${run.id}/${resource}${search && `?${search}`}`;
  return useLook<T>(path, run?.status === "stopped" ? "until answered" : POLL_MS, run?.status);
}
