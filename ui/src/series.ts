// Statistics of one run by endpoint and by worker.

import { type Looked, useLook } from "./hooks";
import type * as Api from "./schemas.generated";
import type { RunHead, Sent } from "./types";

export type SeriesPoint = Sent<Api.TimeSeriesPoint>;

export type Series = Omit<Sent<Api.TimeSeries>, "points"> & { points: SeriesPoint[] };

export type WorkerTotals = Sent<Api.WorkerTotals>;

export type WorkerBreakdown = Omit<Sent<Api.WorkerRanking>, "total" | "workers" | "tags"> & {
  total: WorkerTotals;
  workers: Sent<Api.RankedWorker>[];
  tags: Sent<Api.RankedTag>[];
};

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
