// Draws on a plot in the colours of the page.

import type uPlot from "uplot";

export type Spot = [number, number];

/** The value of a colour of the page. */
export function colorOf(element: HTMLElement, name: string): string {
  return getComputedStyle(element).getPropertyValue(name).trim();
}

/** Draws nothing if the line lies outside the time that is shown. */
export function drawLine({ ctx, bbox, root }: uPlot, color: string, dash: number[], from: Spot, to: Spot) {
  if (from[0] < bbox.left || to[0] > bbox.left + bbox.width) {
    return;
  }
  ctx.save();
  ctx.setLineDash(dash.map((length) => length * devicePixelRatio));
  ctx.lineWidth = 1.5 * devicePixelRatio;
  ctx.strokeStyle = colorOf(root, color);
  ctx.beginPath();
  ctx.moveTo(...from);
  ctx.lineTo(...to);
  ctx.stroke();
  ctx.restore();
}
