import { useMemo } from "preact/hooks";

import { formatChange, formatInterval } from "../comparison";
import { count, significant } from "../format";
import type { OldSide, Run } from "../types";
import { Chart, type Curve, settled } from "./chart";
import { showMs, toMs } from "./curves";

type PairedPoint = OldSide["series"][number] & { low: number | null; high: number | null };

const MEDIANS: Curve<PairedPoint>[] = [
  { label: "Old", color: "--curve-4", of: (point) => toMs(point.old_p50_us), show: showMs },
  { label: "New", color: "--curve-1", of: (point) => toMs(point.new_p50_us), show: showMs },
];

const showPercent = (value: number) => `${significant(value)} %`;

const BOUND = { color: "--curve-2", dash: [6, 4], border: "dashed", show: showPercent };

const DIFFERENCE: Curve<PairedPoint>[] = [
  {
    label: "New against old",
    color: "--curve-1",
    of: ({ old_p50_us: old, new_p50_us: now }) => (old && now !== null ? (now / old - 1) * 100 : null),
    show: showPercent,
  },
  { label: "Interval from", of: (point) => point.low, ...BOUND },
  { label: "to", of: (point) => point.high, ...BOUND },
];

interface Props {
  run: Run;
  old: OldSide;
  theme: string;
  height?: number;
}

/** The medians of both sides of a paired run, and their difference with its confidence interval. */
export function PairedCharts({ run: { run, incidents }, old, ...looks }: Props) {
  const { median, series } = old;
  const points = useMemo(() => {
    const bounds = median?.is_relative ? median.interval : [];
    const [low = null, high = null] = bounds.map((bound) => (bound === null ? null : bound * 100));
    return settled(run, series).map((point) => ({ ...point, low, high }));
  }, [run.status, series, median]);
  const chart = { run, points, incidents, ...looks };
  const failed = old.failures > 0 ? `; ${count(old.failures)} of its ${count(old.requests)} requests failed` : "";
  return (
    <>
      <Chart title="Median response time of both sides (ms)" curves={MEDIANS} {...chart}>
        <span class="muted">
          Old: {old.host}
          {failed}
        </span>
      </Chart>
      <Chart title="Difference of the medians (%)" curves={DIFFERENCE} {...chart}>
        {median && (
          <span class="muted">
            {formatChange(median, median.change)} ({formatInterval(median)})
          </span>
        )}
      </Chart>
    </>
  );
}
