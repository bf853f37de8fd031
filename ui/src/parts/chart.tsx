import type { ComponentChildren } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type uPlot from "uplot";

import { date, NONE, time, timeSince } from "../format";
import type { Interval, RunHead } from "../types";
import { colorOf, drawLine, type Spot } from "./canvas";
import { axisOf, type Options, Plot } from "./plot";

interface CurveStyle {
  label: string;
  /** The name of a CSS variable. */
  color: string;
  /** In pixels; 2 by default. */
  width?: number;
  dash?: number[];
  /** The CSS border style that stands for the dash in the legend. */
  border?: string;
  show: (value: number) => string;
}

/** What a point needs for its place on the time axis. */
type Span = Pick<Interval, "unix_ms" | "width_s">;

export interface Curve<P = Interval> extends CurveStyle {
  of: (point: P) => number | null;
}

/** What a run is held to, in the unit of the chart. */
export interface Limit {
  text: string;
  value: number;
}

interface Props {
  title: string;
  run: RunHead;
  limits?: Limit[];
  theme: string;
  height?: number;
  isLinked?: boolean;
  children?: ComponentChildren;
}

/** Seconds between two marks of the time axis: labels have no fractions. */
const STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400];

/** A limit further above the curves than this factor is labelled at the top edge, or it would flatten them. */
const LIMIT_SHOWN_UP_TO = 2.5;

/** A point this wide is drawn as a step, as in reports, because its values cover its whole width. */
const STEP_FROM_S = 1.999;

const NO_LIMITS: Limit[] = [];

/** Curves of one time series. */
export function Chart<P extends Span>({ points, curves, ...props }: Props & { points: P[]; curves: Curve<P>[] }) {
  const data = useMemo(() => dataOf(points, curves, 0), [points, curves]);
  return <TimeChart {...props} data={data} curves={curves} points={points.length} />;
}

interface TimeChartProps extends Props {
  data: uPlot.AlignedData;
  curves: CurveStyle[];
  points: number;
  formatTick?: (value: number) => string;
}

/** Curves over the time of a run. All charts of a run share one cursor and one period. */
export function TimeChart({
  title,
  run,
  data,
  points,
  curves,
  limits = NO_LIMITS,
  theme,
  height,
  isLinked = false,
  formatTick,
  children,
}: TimeChartProps) {
  const drawn = useRef({ run, limits });
  drawn.current = { run, limits };
  const options = (element: HTMLElement): Options => {
    return {
      ...timeOptions(element),
      scales: {
        x: { time: true },
        y: {
          range: (_, min, max) => [Math.min(min * 1.1, 0), min < 0 && max <= 0 ? 0 : topOf(max, drawn.current.limits)],
        },
      },
      axes: [timeAxis(element), figureAxis(element, formatTick)],
      legend: {
        markers: {
          width: curves.some(({ border }) => border === "double") ? 3 : 2,
          dash: (_, series) => curves[series - 1]?.border ?? "solid",
        },
      },
      series: [
        { label: "Time", value: (made, at) => shownOr(at ?? made.data[0].at(-2), momentOf(drawn.current.run)) },
        ...curves.map((curve) => ({
          label: curve.label,
          stroke: colorOf(element, curve.color),
          width: curve.width ?? 2,
          dash: (curve.dash ?? []).map((length) => length * devicePixelRatio),
          points: { show: false, size: 4, fill: colorOf(element, curve.color), filter: isolatedPoints },
          // Without a cursor, the latest value is shown.
          value: (made: uPlot, value: number | null, place: number, at: number | null) =>
            shownOr(at === null ? made.data[place]?.at(-2) : value, curve.show),
        })),
      ],
      hooks: {
        draw: [(made) => drawLimits(made, drawn.current.limits)],
      },
    };
  };
  return (
    <Plot
      title={title}
      label={`${title}: ${points} points`}
      points={points}
      height={height}
      data={data}
      options={options}
      run={run}
      remade={[theme, curves, run.id]}
      isLinked={isLinked}
    >
      {children}
    </Plot>
  );
}

/** The values between two gaps, which no line shows: the latencies of an endpoint that is rarely requested. */
function isolatedPoints(plot: uPlot, series: number): number[] {
  const values = Array.from(plot.data[series] ?? []);
  const isGap = (index: number) => values[index] === null || index < 0;
  return [...values.keys()].filter(
    (index) => typeof values[index] === "number" && isGap(index - 1) && isGap(index + 1),
  );
}

/** What charts over time share: one cursor and one time axis. */
export function timeOptions(_: HTMLElement): Pick<Options, "cursor"> {
  return { cursor: { sync: { key: "run" }, drag: { x: true, y: false } } };
}

type LabelOf = (at: number, place: number, all: number[]) => string;

/** The axis of the seconds of a chart, which are those of the clock unless they are labelled otherwise. */
export function timeAxis(element: HTMLElement, labelOf: LabelOf = timeOfDay): uPlot.Axis {
  return { ...axisOf(element), values: (_, splits) => splits.map(labelOf), space: 80, incrs: STEPS_S };
}

/** The first label of each day has the date below it. */
function timeOfDay(at: number, place: number, all: number[]): string {
  const [before, day] = [all[place - 1], date(at * 1_000)];
  const isSameDay = before !== undefined && date(before * 1_000) === day;
  return isSameDay ? time(at * 1_000) : `${time(at * 1_000)}\n${day}`;
}

export function figureAxis(
  element: HTMLElement,
  format = (value: number) => value.toLocaleString("en-US"),
): uPlot.Axis {
  return { ...axisOf(element), size: 64, values: (_, splits) => splits.map(format) };
}

/** Returns a formatter for the time values of a chart. */
export function momentOf(run: RunHead): (at: number) => string {
  return (at) => timeSince(at * 1_000, run.started_unix_ms);
}

/** The top of the value axis: somewhat above the curves and any nearby limits. */
export function topOf(max: number, limits = NO_LIMITS): number {
  const near = limits.map((limit) => limit.value).filter((value) => value <= max * LIMIT_SHOWN_UP_TO);
  const top = Math.max(max, ...near);
  return top > 0 ? top * 1.1 : 1;
}

/** The points that stay as they are: not all workers have reported the newest second of a run that goes on. */
export function settled<P>(run: RunHead, points: P[]): P[] {
  return run.status === "stopped" ? points : points.slice(0, -1);
}

/** Columns for the chart, in seconds since a moment; a second that is missing breaks the curves. */
export function dataOf<P extends Span>(
  points: P[],
  curves: Pick<Curve<P>, "of">[],
  sinceUnixMs: number,
): uPlot.AlignedData {
  const times: number[] = [];
  const values: (number | null)[][] = curves.map(() => []);
  const put = (unixMs: number, of: (curve: Pick<Curve<P>, "of">) => number | null) => {
    times.push((unixMs - sinceUnixMs) / 1_000);
    curves.forEach((curve, place) => {
      values[place]?.push(of(curve));
    });
  };
  let endMs: number | null = null;
  for (const point of points) {
    if (endMs !== null && point.unix_ms > endMs + 500) {
      put(endMs + 1, () => null);
    }
    put(point.unix_ms, (curve) => curve.of(point));
    endMs = point.unix_ms + point.width_s * 1_000;
    if (point.width_s >= STEP_FROM_S) {
      put(endMs - 1, (curve) => curve.of(point));
    }
  }
  if (endMs !== null) {
    // The last point is as wide as the others.
    put(endMs, () => null);
  }
  return [times, ...values];
}

/** Where a text begins, and the middle of its height. */
interface Written {
  left: number;
  middle: number;
}

export function drawLimits(made: uPlot, limits: Limit[]) {
  const written: Written[] = [];
  for (const [place, limit] of limits.entries()) {
    written.push(drawLimit(made, limit, place, written));
  }
}

/** A horizontal line, or an arrow at the upper edge when the limit is far above. Its text stands beside those before. */
function drawLimit(made: uPlot, { text, value }: Limit, place: number, written: Written[]): Written {
  const { left, top, width } = made.bbox;
  const isAbove = value > (made.scales.y?.max ?? 0);
  const y = isAbove ? top + place * 16 * devicePixelRatio : made.valToPos(value, "y", true);
  if (!isAbove) {
    drawLine(made, "--limit", [10, 5], [left, y], [left + width, y]);
  }
  const { ctx } = made;
  ctx.save();
  ctx.font = `${12 * devicePixelRatio}px system-ui, sans-serif`;
  ctx.textAlign = "right";
  ctx.textBaseline = isAbove ? "top" : "bottom";
  ctx.fillStyle = colorOf(made.root, "--limit");
  // Curves may run through the text.
  ctx.strokeStyle = colorOf(made.root, "--surface");
  ctx.lineWidth = 4 * devicePixelRatio;
  const gap = 4 * devicePixelRatio;
  const words = isAbove ? `↑ ${text}` : text;
  const high = 14 * devicePixelRatio;
  const middle = isAbove ? y + gap + high / 2 : y - gap - high / 2;
  const beside = written.filter((other) => Math.abs(other.middle - middle) < high);
  const right = Math.min(left + width - gap, ...beside.map((other) => other.left - 3 * gap));
  const at: Spot = [right, isAbove ? y + gap : y - gap];
  ctx.strokeText(words, ...at);
  ctx.fillText(words, ...at);
  const begin = right - ctx.measureText(words).width;
  ctx.restore();
  return { left: begin, middle };
}

export function shownOr(value: number | null | undefined, show: (value: number) => string): string {
  return value === null || value === undefined ? NONE : show(value);
}
