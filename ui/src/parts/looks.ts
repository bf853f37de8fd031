// Styles that distinguish the curves of several runs or endpoints.

import type uPlot from "uplot";

import { colorOf } from "./canvas";

interface Looks {
  color: string;
  /** For users who cannot distinguish the colours. */
  dash: number[];
  /** How the legend shows the dashes: a style of CSS borders. */
  border: string;
}

const FIRST: Looks = { color: "--curve-1", dash: [], border: "solid" };

const LOOKS: Looks[] = [
  FIRST,
  { color: "--curve-2", dash: [8, 3], border: "dashed" },
  { color: "--curve-3", dash: [2, 3], border: "dotted" },
  { color: "--curve-4", dash: [12, 3, 2, 3], border: "double" },
];

const at = (place: number) => LOOKS[place % LOOKS.length] ?? FIRST;

/** The style of a curve, by its index. */
export function looksOf(element: HTMLElement, place: number): uPlot.Series {
  const { color, dash } = at(place);
  return {
    stroke: colorOf(element, color),
    width: 2,
    dash: dash.map((length) => length * devicePixelRatio),
    points: { show: false },
  };
}

const COLORS = 5;

/** Twenty distinct styles: each colour, then each again with the next dash pattern. */
export function seriesLooks(index: number): Looks {
  return { ...at(Math.floor(index / COLORS)), color: `--curve-${(index % COLORS) + 1}` };
}

/** The legend of such curves. The first series has none: it is what they stand above. */
export const LEGEND: uPlot.Legend = { markers: { width: 3, dash: (_, series) => at(series - 1).border } };
