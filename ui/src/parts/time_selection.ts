// What a chart over the time of a run adds to a plot: dragging selects a period, which it then shows with the run's marks.

import type uPlot from "uplot";

import { MARK_STYLES, type Mark } from "../marks";
import { linkToWholeRun, type Period, selectPeriod } from "../period";
import type { RunHead } from "../types";
import { colorOf, drawLine } from "./canvas";

/** What is drawn over the curves. */
export interface Overlay {
  period: Period | null;
  marks: Mark[];
}

/** A shorter drag is a click. */
const DRAG_MIN_PX = 4;

/** The same options, where a drag selects a period and a double click returns to the whole run. */
export function withSelection(options: uPlot.Options, run: RunHead, overlay: () => Overlay): uPlot.Options {
  const select = (plot: uPlot) => {
    const { left, width } = plot.select;
    if (width >= DRAG_MIN_PX) {
      selectPeriod(run, plot.posToVal(left, "x") * 1_000, plot.posToVal(left + width, "x") * 1_000);
    }
    plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
  };
  const showAll = () => {
    location.hash = linkToWholeRun();
    return null;
  };
  const cursor: uPlot.Cursor = {
    ...options.cursor,
    // The other charts follow the address, and only the cursor of this one.
    sync: { key: "run", filters: { pub: (type) => type === "mousemove", sub: () => true } },
    drag: { x: true, y: false, setScale: false },
    bind: { dblclick: () => showAll },
  };
  const range = (plot: uPlot, min: number, max: number) => rangeOf(overlay().period, plot.data[0], [min, max]);
  const draw = [...(options.hooks?.draw ?? []), (plot: uPlot) => drawOverlay(plot, overlay())];
  return {
    ...options,
    cursor,
    scales: { ...options.scales, x: { ...options.scales?.x, range } },
    hooks: { ...options.hooks, setSelect: [select], draw },
  };
}

/** The period with as much time before and after it, so that one sees how it differs. */
function rangeOf(period: Period | null, seconds: ArrayLike<number>, all: uPlot.Range.MinMax): uPlot.Range.MinMax {
  const [first, last] = [seconds[0], seconds[seconds.length - 1]];
  if (period === null || first === undefined || last === undefined) {
    return all;
  }
  const [from, to] = [period.fromUnixMs / 1_000, period.toUnixMs / 1_000];
  return [Math.min(from, Math.max(first, 2 * from - to)), Math.max(to, Math.min(last, 2 * to - from))];
}

function drawOverlay(plot: uPlot, { period, marks }: Overlay) {
  const { ctx, bbox, root } = plot;
  const right = bbox.left + bbox.width;
  const xOf = (unixMs: number) => plot.valToPos(unixMs / 1_000, "x", true);
  ctx.save();
  if (period !== null) {
    ctx.fillStyle = colorOf(root, "--line");
    ctx.globalAlpha = 0.55;
    ctx.fillRect(bbox.left, bbox.top, Math.max(xOf(period.fromUnixMs) - bbox.left, 0), bbox.height);
    ctx.fillRect(right, bbox.top, Math.min(xOf(period.toUnixMs) - right, 0), bbox.height);
    ctx.globalAlpha = 1;
  }
  ctx.font = `${11 * devicePixelRatio}px system-ui, sans-serif`;
  ctx.textAlign = "left";
  ctx.textBaseline = "bottom";
  let freeFrom = bbox.left;
  for (const { kind, unixMs } of marks) {
    const { word, color, dash } = MARK_STYLES[kind];
    const x = xOf(unixMs);
    drawLine(plot, color, dash, [x, bbox.top], [x, bbox.top + bbox.height]);
    // The legend has all of them; here a word must not cover the one before.
    if (x >= freeFrom && x <= right) {
      ctx.fillStyle = colorOf(root, color);
      ctx.fillText(word, x + 3 * devicePixelRatio, bbox.top + bbox.height - 2 * devicePixelRatio);
      freeFrom = x + ctx.measureText(word).width + 8 * devicePixelRatio;
    }
  }
  ctx.restore();
}
