// The period of a run that the address selects, and the run as it looks within it.

import { createContext } from "preact";
import { useContext, useMemo } from "preact/hooks";

import { currentAddress, linkWith } from "./address";
import { type Cause, listCauses, selectCauses } from "./failure_causes";
import type { Looked } from "./hooks";
import type * as Api from "./schemas.generated";
import { useRunResource } from "./series";
import type { Line, Run, RunHead, Sent } from "./types";

type PeriodLine = Sent<Api.PeriodLine>;

type Statistics = Omit<Api.PeriodStatistics, "totals" | "endpoints" | "groups"> & {
  totals: PeriodLine;
  endpoints: PeriodLine[];
  groups: PeriodLine[];
};

/** The stored windows that a selection has snapped to. */
export interface Period {
  fromUnixMs: number;
  toUnixMs: number;
  windowS: number;
  totals: Line;
  endpoints: Line[];
  groups: Line[];
  causes: Cause[];
}

/** Null while the whole run is shown. */
export const PeriodContext = createContext<Period | null>(null);

export function usePeriod(): Period | null {
  return useContext(PeriodContext);
}

export function selectPeriod(run: RunHead, fromUnixMs: number, toUnixMs: number) {
  const seconds = (unixMs: number) => String(Math.max(Math.round(unixMs - run.started_unix_ms), 0) / 1_000);
  location.hash = linkWith({ run: run.id, from: seconds(fromUnixMs), to: seconds(toUnixMs) });
}

export function linkToWholeRun(): string {
  return linkWith({ from: null, to: null });
}

/** The period of the address, as the masters compute it; null if the address selects none. */
export function useSelectedPeriod(run: Run): Looked<Period> | null {
  const { query } = currentAddress();
  const [from, to] = [query.get("from"), query.get("to")];
  const isSelected = from !== null && to !== null;
  const looked = useRunResource<Statistics>(run.run, isSelected ? "period" : null, {
    from_s: from ?? "",
    to_s: to ?? "",
  });
  // A refusal, as after a reset, outdates the last answer.
  const statistics = looked.refusal === "no_such_period" ? null : looked.value;
  const value = useMemo(() => statistics && toPeriod(run, statistics), [run, statistics]);
  return isSelected ? { ...looked, value } : null;
}

function toPeriod(run: Run, { from_s, to_s, window_s, ...lines }: Statistics): Period {
  const [fromUnixMs, toUnixMs] = [run.run.started_unix_ms + from_s * 1_000, run.run.started_unix_ms + to_s * 1_000];
  const convert = (line: PeriodLine) => toLine(line, to_s - from_s);
  const [endpoints, groups] = [lines.endpoints.map(convert), lines.groups.map(convert)];
  const whole = [...run.endpoints, ...run.groups];
  const causes = selectCauses(listCauses(run), fromUnixMs, toUnixMs, whole, [...endpoints, ...groups]);
  return { fromUnixMs, toUnixMs, windowS: window_s, totals: convert(lines.totals), endpoints, groups, causes };
}

/** A row without requests. */
export function emptyLine({ method, name }: Pick<Line, "method" | "name">): Line {
  const latencies = { mean_us: null, max_us: null, p50_us: null, p90_us: null, p95_us: null, p99_us: null };
  return toLine({ method, name, requests: 0, failures: 0, timed: 0, ...latencies }, 1);
}

/** Windows keep no minimum, sizes or service times; pages leave those out. */
function toLine(line: PeriodLine, seconds: number): Line {
  const { method, name, requests, failures } = line;
  const latency = { count: line.timed, mean: line.mean_us, max: line.max_us };
  return {
    method,
    name,
    requests,
    failures,
    fail_ratio: failures / Math.max(requests, 1),
    rps: requests / seconds,
    failures_per_s: failures / seconds,
    latency_us: { ...latency, p50: line.p50_us, p90: line.p90_us, p95: line.p95_us, p99: line.p99_us },
  } as Line;
}
