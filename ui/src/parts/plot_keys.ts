// Charts without a mouse: keys have it do what a hand would.

import type uPlot from "uplot";

/** Which way the arrows lead, from point to point. */
const STEPS: Record<string, number> = { ArrowLeft: -1, ArrowRight: 1 };

/** Moves the cursor with the arrows, and with + shows the half of the chart that is around it. */
export function heedKey(plot: uPlot, event: KeyboardEvent) {
  const step = STEPS[event.key];
  if (step !== undefined) {
    event.preventDefault();
    moveCursor(plot, step);
  } else if (event.key === "+") {
    const { width } = plot.over.getBoundingClientRect();
    const at = Math.max(plot.cursor.left ?? 0, 0);
    const from = Math.min(Math.max(at - width / 4, 0), width / 2);
    move(plot, "mousemove", from);
    move(plot, "mousedown", from);
    move(plot, "mousemove", from + width / 2);
    move(plot, "mouseup", from + width / 2);
  }
}

/** Moves the cursor to the next point that has a value. */
function moveCursor(plot: uPlot, step: number) {
  const [places, ...figures] = plot.data;
  const [first, last] = plot.series[0]?.idxs ?? [0, places.length - 1];
  const isGap = (place: number) => figures.every((of) => typeof of[place] !== "number");
  let next = plot.cursor.idx == null ? (step > 0 ? first : last) : plot.cursor.idx + step;
  while (next > first && next < last && isGap(next)) {
    next += step;
  }
  const at = places[next];
  if (at !== undefined && next >= first && next <= last && !isGap(next)) {
    move(plot, "mousemove", Math.ceil(plot.valToPos(at, "x")));
  }
}

/** Charts with the same cursor follow events of the mouse alone. */
function move({ over }: uPlot, type: string, x: number) {
  const { left, top, height } = over.getBoundingClientRect();
  const place = { clientX: left + x, clientY: top + height / 2 };
  // One that has not moved is not heeded.
  over.dispatchEvent(new MouseEvent(type, { bubbles: true, movementX: 1, ...place }));
}
