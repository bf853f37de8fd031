import { useMemo, useRef } from "preact/hooks";
import type uPlot from "uplot";

import { count, milliseconds, NONE } from "../format";
import type { HeatColumn, HeatMap, RunHead } from "../types";
import { colorOf } from "./canvas";
import { momentOf, shownOr, timeAxis, timeOptions } from "./chart";
import { latencyAxis, type Options, Plot } from "./plot";

interface Props {
  run: RunHead;
  heat: HeatMap;
  /** Where the other charts end. */
  endMs: number;
  theme: string;
}

/** How many requests took how long, over the time of a run: the darker a field, the more. */
export function HeatMapChart({ run, heat, endMs, theme }: Props) {
  const drawn = useRef({ run, heat });
  drawn.current = { run, heat };
  const data = useMemo((): uPlot.AlignedData => {
    const times = heat.columns.map((column) => column.unix_ms / 1_000).filter((time) => time < endMs / 1_000);
    // The values only span the scale.
    return [
      [...times, endMs / 1_000],
      [...times.map(() => heat.bounds_us[0] ?? 1), heat.bounds_us.at(-1) ?? 1],
    ];
  }, [heat, endMs]);
  const options = (element: HTMLElement): Options => ({
    cursor: {
      ...timeOptions(element).cursor,
      dataIdx: (made, _, nearest, at) => columnUnder(drawn.current.heat, made.data[0], nearest, at),
    },
    scales: {
      x: { time: true },
      y: { distr: 3, range: () => [drawn.current.heat.bounds_us[0] ?? 1, drawn.current.heat.bounds_us.at(-1) ?? 2] },
    },
    axes: [{ ...timeAxis(element), grid: { show: false } }, latencyAxis(element)],
    series: [
      { label: "Time", value: (_, at) => shownOr(at, momentOf(drawn.current.run)) },
      {
        label: "Requests",
        stroke: "transparent",
        points: { show: false },
        value: (made, _, __, at) => under(made, drawn.current.heat, at),
      },
    ],
    hooks: {
      drawClear: [(made) => drawCells(made, drawn.current.heat)],
      // What is under the cursor depends on how high it is, too.
      setCursor: [(made) => made.setLegend({}, false)],
    },
  });
  return (
    <Plot
      title="Latency heat map (ms)"
      label={`Latencies over time: ${heat.columns.length} columns`}
      data={data}
      options={options}
      run={run}
      remade={[theme, run.id]}
    />
  );
}

function drawCells(made: uPlot, heat: HeatMap) {
  const { ctx, bbox } = made;
  const most = Math.max(...heat.columns.flatMap((column) => column.requests));
  const x = (unixMs: number) => made.valToPos(unixMs / 1_000, "x", true);
  const y = (us: number) => made.valToPos(us, "y", true);
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  ctx.fillStyle = colorOf(made.root, "--heat");
  for (const column of heat.columns) {
    const left = Math.round(x(column.unix_ms));
    const width = Math.round(x(column.unix_ms + heat.width_s * 1_000)) - left;
    column.requests.forEach((requests, place) => {
      const [lower, upper] = boundsOf(heat, column, place);
      if (requests > 0) {
        // One request must be seen beside a hundred thousand.
        ctx.globalAlpha = 0.15 + 0.85 * (Math.log1p(requests) / Math.log1p(most));
        const top = Math.round(y(upper));
        ctx.fillRect(left, top, width, Math.round(y(lower)) - top);
      }
    });
  }
  ctx.restore();
}

function boundsOf(heat: HeatMap, column: HeatColumn, place: number): [number, number] {
  const band = column.first_band + place;
  return [heat.bounds_us[band] ?? 1, heat.bounds_us[band + 1] ?? 1];
}

/** The column that a second lies in, which may be nearer to the beginning of the next one. */
function columnUnder(heat: HeatMap, begins: ArrayLike<number>, nearest: number, at: number): number | null {
  const place = (begins[nearest] ?? 0) > at ? nearest - 1 : nearest;
  const begin = begins[place];
  return begin !== undefined && at < begin + heat.width_s ? place : null;
}

/** What is under the cursor: how many requests took how long. */
function under(made: uPlot, heat: HeatMap, at: number | null): string {
  const column = at === null ? undefined : heat.columns[at];
  if (column === undefined) {
    return NONE;
  }
  // Another chart or a key names a moment, and no latency.
  if (made.cursor.event?.isTrusted !== true) {
    return count(column.requests.reduce((sum, requests) => sum + requests, 0));
  }
  const top = made.cursor.top ?? 0;
  const us = made.posToVal(top, "y");
  const place = column.requests.findIndex((_, band) => us < boundsOf(heat, column, band)[1]);
  const [lower, upper] = boundsOf(heat, column, Math.max(place, 0));
  return us < lower || place < 0
    ? `0 at ${milliseconds(us)} ms`
    : `${count(column.requests[place] ?? 0)} took ${milliseconds(lower)} to ${milliseconds(upper)} ms`;
}
