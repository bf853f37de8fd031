// Formats the statistics of a comparison. Only masters evaluate them.

import { NONE, observed, percent, requestName, significant } from "./format";
import type { ComparedFigure, Line, Run } from "./types";

/** A row's name in comparisons and findings, which have no control characters. */
export function subjectOf(line: Pick<Line, "method" | "name">): string {
  return requestName(line).replace(/\p{Cc}/gu, "?");
}

/** Requests and transactions by that name. */
export function linesBySubject({ endpoints, groups }: Run): Map<string, Line> {
  return new Map([...endpoints, ...groups].map((line) => [subjectOf(line), line]));
}

export function figureKey({ kind, figure, endpoint }: Pick<ComparedFigure, "kind" | "figure" | "endpoint">): string {
  return `${kind} ${figure} ${endpoint}`;
}

const TITLES: Record<string, string> = { fail_ratio: "failures", rps: "RPS" };

export function figureTitle(figure: string): string {
  return TITLES[figure] ?? figure.replace(/_us$/, "");
}

const UNITS: Record<string, string> = { fail_ratio: "ratio", rps: "per_s" };

export function formatValue({ figure, kind }: ComparedFigure, value: number | null): string {
  const isTime = figure.endsWith("_us") || (figure === "mean" && kind !== "metric");
  const unit = isTime ? "us" : UNITS[figure];
  if (value === null) {
    return NONE;
  }
  return unit === undefined ? significant(value) : observed(value, unit);
}

/** A change or a bound of its interval, with sign and unit. */
export function formatChange(row: ComparedFigure, change: number | null): string {
  if (change === null) {
    return NONE;
  }
  const sign = change > 0 ? "+" : change < 0 ? "−" : "±";
  const size = Math.abs(change);
  return sign + (row.is_relative ? percent(size) : formatValue(row, size).replace("%", "pp"));
}

export function formatInterval(row: ComparedFigure): string {
  const [low = null, high = null] = row.interval;
  if (low === null && high === null) {
    return row.result === "inconclusive" ? "unbounded" : NONE;
  }
  return `${low === null ? "−∞" : formatChange(row, low)} to ${high === null ? "+∞" : formatChange(row, high)}`;
}
