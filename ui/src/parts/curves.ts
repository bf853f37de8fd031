// The curves and threshold lines that several pages draw.

import { count, rate, requestName } from "../format";
import type { Interval, Line, Run, Threshold } from "../types";
import type { Curve, Limit } from "./chart";

export const toMs = (us: number | null) => (us === null ? null : us / 1_000);
export const showMs = (value: number) => `${value < 10 ? value.toFixed(2) : count(Math.round(value))} ms`;

export const RPS: Curve = { label: "RPS", color: "--curve-1", of: (point) => point.rps, show: rate };

export const FAILURES: Curve = {
  label: "Failures/s",
  color: "--curve-bad",
  of: (point) => point.failures_per_s,
  show: rate,
};

function percentile(label: string, color: string, of: (point: Interval) => number | null): Curve {
  return { label, color, of: (point) => toMs(of(point)), show: showMs };
}

/** Thresholds are mostly on it, so it is wider than p99, which covers it at low rates. */
export const P95 = { ...percentile("p95", "--curve-2", (point) => point.p95_us), width: 3 };

export const RATES = [RPS, FAILURES];

export const LATENCIES = [
  percentile("Median", "--curve-1", (point) => point.p50_us),
  P95,
  { ...percentile("p99", "--curve-3", (point) => point.p99_us), width: 1 },
];

/** Only arrivals have a scheduled start. The model cannot decide this: that of a k6 script is "mixed". */
export function latencyTitle({ arrivals }: Run): string {
  return arrivals ? "Response times from the scheduled start (ms)" : "Response times (ms)";
}

/** The thresholds on one endpoint, or without one those on all requests. */
export function thresholdsOf(thresholds: Threshold[], line?: Line): Threshold[] {
  const names: (string | null)[] = line === undefined ? [null] : [line.name, requestName(line)];
  return thresholds.filter(({ limit }) => limit && names.includes(limit.of));
}

/** The lines for those thresholds in a chart of this unit. */
export function limitsOf(thresholds: Threshold[], unit: "us" | "per_s", line?: Line): Limit[] {
  const scale = unit === "us" ? 1_000 : 1;
  return thresholdsOf(thresholds, line).flatMap(({ text, limit }) =>
    limit?.unit === unit ? [{ text, value: limit.value / scale }] : [],
  );
}
