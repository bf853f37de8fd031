import { useMemo } from "preact/hooks";

import { formatChange, formatInterval, selectBounds } from "../comparison";
import { count, NONE, rate, significant } from "../format";
import type { OldSide, Run } from "../types";
import { Chart, type Curve, settled } from "./chart";
import { limitsOf, showMs, toMs } from "./curves";
import { WholeRun } from "./period_bar";

type PairedPoint = OldSide["series"][number] & { low: number | null; high: number | null };

type Read = (point: PairedPoint) => number | null;

/** The old side is dashed, so that it shows where both are equal. */
function bothSides(old: Read, now: Read, show: (value: number) => string): Curve<PairedPoint>[] {
  return [
    { label: "Old", color: "--curve-4", dash: [6, 4], border: "dashed", of: old, show },
    { label: "New", color: "--curve-1", of: now, show },
  ];
}

const MEDIANS = bothSides(
  (point) => toMs(point.old_p50_us),
  (point) => toMs(point.new_p50_us),
  showMs,
);
const P95S = bothSides(
  (point) => toMs(point.old_p95_us ?? null),
  (point) => toMs(point.new_p95_us ?? null),
  showMs,
);
const RATES = bothSides(
  (point) => point.old_rps ?? null,
  (point) => point.new_rps ?? null,
  rate,
);
const FAILURES = bothSides(
  (point) => point.old_failures_per_s ?? null,
  (point) => point.new_failures_per_s ?? null,
  rate,
);

const showPercent = (value: number) => `${significant(value)} %`;

const BOUND = { color: "--curve-2", dash: [6, 4], border: "dashed", show: showPercent };

const DIFFERENCE: Curve<PairedPoint>[] = [
  {
    label: "New against old",
    color: "--curve-1",
    of: ({ old_p50_us: old, new_p50_us: now }) => (old && now !== null ? (now / old - 1) * 100 : null),
    show: showPercent,
  },
];

const WITH_INTERVAL: Curve<PairedPoint>[] = [
  ...DIFFERENCE,
  { label: "Interval from", of: (point) => point.low, ...BOUND },
  { label: "to", of: (point) => point.high, ...BOUND },
];

interface Props {
  run: Run;
  old: OldSide;
  theme: string;
  height?: number;
}

/** Both sides of a paired run, and the difference of their medians with its confidence interval. */
export function PairedCharts({ run: { run, thresholds, totals }, old, ...looks }: Props) {
  const { median, series } = old;
  const points = useMemo(() => {
    const bounds = median?.is_relative ? selectBounds(median) : [];
    const [low = null, high = null] = bounds.map((bound) => (bound === null ? null : bound * 100));
    return settled(run, series).map((point) => ({ ...point, low, high }));
  }, [run.status, series, median]);
  const chart = { run, points, ...looks };
  const interval = median ? formatInterval(median) : NONE;
  const failed = old.failures > 0 ? `; ${count(old.failures)} of its ${count(old.requests)} requests failed` : "";
  return (
    <>
      <Chart title="Median response time of both sides (ms)" curves={MEDIANS} {...chart}>
        <span class="muted">
          Old: {old.host}
          {failed} {failed && <WholeRun />}
        </span>
      </Chart>
      <Chart title="Difference of the medians (%)" curves={interval === NONE ? DIFFERENCE : WITH_INTERVAL} {...chart}>
        {median && (
          <span class="muted">
            {formatChange(median, median.change)} {interval !== NONE && `(${interval})`} <WholeRun />
          </span>
        )}
      </Chart>
      {old.totals && (
        <>
          <Chart
            title="p95 response time of both sides (ms)"
            curves={P95S}
            limits={limitsOf(
              thresholds.filter(({ text }) => /^p95\b/.test(text)),
              "us",
            )}
            {...chart}
          />
          <Chart
            title="Requests per second of both sides"
            curves={RATES}
            limits={limitsOf(thresholds, "per_s")}
            {...chart}
          />
          {old.failures + totals.failures > 0 && (
            <Chart title="Failures per second of both sides" curves={FAILURES} {...chart} />
          )}
        </>
      )}
    </>
  );
}
