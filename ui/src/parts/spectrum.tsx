import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import uPlot from "uplot";
import { milliseconds, NONE } from "../format";
import type { Spectrum } from "../types";
import { LEGEND, looksOf } from "./looks";
import { WholeRun } from "./period_bar";
import { axisOf, latencyAxis, type Options, Plot } from "./plot";

export interface Shape {
  label: string;
  spectrum: Spectrum;
}

/** Percentiles that the axis names. */
const NAMED = [0, 50, 90, 99, 99.9, 99.99, 99.999];

/** Room that the name of a percentile takes, with some air. */
const LABEL_PX = 55;

/** How far right a percentile stands: each further nine takes as much room. */
const nines = (quantile: number) => -Math.log10(1 - quantile);

interface Props {
  shapes: Shape[];
  theme: string;
  /** Beside the title. */
  children?: ComponentChildren;
}

/** How latencies rise towards the slowest request, of one or more runs or endpoints. */
export function SpectrumChart({ shapes, theme, children }: Props) {
  const data = useMemo(() => dataOf(shapes), [shapes]);
  const labels = shapes.map((shape) => shape.label);
  const options = (element: HTMLElement): Options => ({
    cursor: { drag: { x: false, y: false } },
    scales: { x: { time: false }, y: { distr: 3 } },
    axes: [
      {
        ...axisOf(element),
        splits: (made, _, min, max) => {
          const named = NAMED.map((percent) => nines(percent / 100)).filter((x) => x >= min && x <= max);
          // On a telephone, the lowest would stand on top of each other.
          const apart = ((max - min) * LABEL_PX) / made.width;
          return named.filter((x, place) => x - (named[place - 1] ?? -apart) >= apart);
        },
        values: (_, splits) => splits.map((x) => `${percentOf(x)} %`),
      },
      latencyAxis(element),
    ],
    legend: LEGEND,
    series: [
      { label: "Percentile", value: (_, x) => (x === null ? NONE : `${percentOf(x)} %`) },
      ...labels.map((label, place) => ({
        ...looksOf(element, place),
        label,
        spanGaps: true,
        value: (_: uPlot, us: number | null) => (us === null ? NONE : `${milliseconds(us)} ms`),
      })),
    ],
  });
  return (
    <Plot
      title="Latency by percentile (ms)"
      label={`Latency by percentile of ${labels.join(", ")}`}
      data={data}
      options={options}
      remade={[theme, labels.join("\n")]}
    >
      <WholeRun />
      {children}
    </Plot>
  );
}

/** The percentile at a position on the axis, with enough digits to distinguish it from its neighbours. */
function percentOf(x: number): string {
  const percent = (1 - 10 ** -x) * 100;
  return String(Number(percent.toFixed(Math.max(0, Math.ceil(x - 1.001)))));
}

function dataOf(shapes: Shape[]): uPlot.AlignedData {
  const tables = shapes.map(({ spectrum }): uPlot.AlignedData => {
    // The maximum has no position on an unbounded axis; the statistics beside the chart show it.
    const points = spectrum.filter(([quantile]) => quantile < 1);
    return [points.map(([quantile]) => nines(quantile)), points.map(([, us]) => us)];
  });
  return tables.length === 0 ? [[]] : uPlot.join(tables);
}
