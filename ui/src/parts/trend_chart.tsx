import { useMemo, useRef } from "preact/hooks";
import type uPlot from "uplot";

import { date, dateTime, time } from "../format";
import type { TrendRun } from "../sharing";
import { colorOf } from "./canvas";
import { type Curve, drawLimits, figureAxis, type Limit, shownOr, topOf } from "./chart";
import { axisOf, type Options, Plot } from "./plot";

/** With more runs, their dots would hide the line. */
const MARKED_RUNS_MAX = 100;

interface Props {
  title: string;
  runs: TrendRun[];
  curves: Curve<TrendRun>[];
  /** The baseline's value of the curve `marked`, drawn as a horizontal line. */
  baseline: number | null | undefined;
  marked: Curve<TrendRun>;
  theme: string;
}

/** One point per run, evenly spaced: on a time axis, the runs of one afternoon would overlap. */
export function TrendChart({ title, runs, curves, baseline, marked, theme }: Props) {
  // A text on the line would hide the newest runs.
  const limits: Limit[] = typeof baseline === "number" ? [{ text: "", value: baseline }] : [];
  const drawn = useRef({ runs, limits });
  drawn.current = { runs, limits };
  const data = useMemo(
    (): uPlot.AlignedData => [runs.map((_, index) => index), ...curves.map((curve) => runs.map(curve.of))],
    [runs, curves],
  );
  const startOf = (index: number | null) => drawn.current.runs[index ?? drawn.current.runs.length - 1]?.started_unix_ms;
  const tick = (index: number) => {
    const unixMs = startOf(index);
    return unixMs === undefined ? "" : `${time(unixMs).slice(0, 5)}\n${date(unixMs)}`;
  };
  const options = (element: HTMLElement): Options => ({
    cursor: { sync: { key: "trend" }, drag: { x: false, y: false } },
    scales: {
      x: { time: false, range: () => [-0.5, drawn.current.runs.length - 0.5] },
      y: { range: (_, __, max) => [0, topOf(max, drawn.current.limits)] },
    },
    axes: [
      {
        ...axisOf(element),
        space: 90,
        incrs: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 5_000],
        values: (_, at) => at.map(tick),
      },
      figureAxis(element),
    ],
    series: [
      { label: "Run", value: (_, index) => shownOr(startOf(index), dateTime) },
      ...curves.map((curve) => ({
        label: curve.label,
        stroke: colorOf(element, curve.color),
        width: 2,
        points: {
          show: () => drawn.current.runs.length <= MARKED_RUNS_MAX,
          size: 7,
          fill: colorOf(element, curve.color),
        },
        value: (plot: uPlot, value: number | null, series: number, index: number | null) =>
          shownOr(index === null ? plot.data[series]?.at(-1) : value, curve.show),
      })),
    ],
    hooks: { draw: [(plot) => drawLimits(plot, drawn.current.limits)] },
  });
  return (
    <Plot
      title={title}
      label={`${title} of ${runs.length} runs, also listed in the table below`}
      points={runs.length}
      data={data}
      options={options}
      remade={[theme]}
      height={220}
    >
      {typeof baseline === "number" && (
        <span class="baseline">
          baseline {curves.length > 1 && marked.label} {marked.show(baseline)}
        </span>
      )}
    </Plot>
  );
}
