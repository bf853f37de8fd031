import { useMemo } from "preact/hooks";
import uPlot from "uplot";

import { wholeDuration } from "../format";
import type { Summary } from "../types";
import { type Curve, dataOf, figureAxis, settled, shownOr, timeAxis, timeOptions, topOf } from "./chart";
import { LEGEND, looksOf } from "./looks";
import { type Options, Plot } from "./plot";

interface Props {
  title: string;
  runs: Summary[];
  /** What the legend calls them. */
  names: string[];
  /** The statistic that is compared. */
  curve: Curve;
  theme: string;
}

/** One statistic of several runs, with a curve for each from its own start. */
export function RunsChart({ title, runs, names, curve, theme }: Props) {
  const data = useMemo(() => joined(runs, curve), [runs, curve]);
  const sinceStart = (seconds: number) => wholeDuration(seconds * 1_000);
  const options = (element: HTMLElement): Options => ({
    ...timeOptions(element),
    scales: { x: { time: false }, y: { range: (_, __, max) => [0, topOf(max)] } },
    axes: [timeAxis(element, sinceStart), figureAxis(element)],
    legend: LEGEND,
    series: [
      { label: "Elapsed", value: (_, at) => shownOr(at, sinceStart) },
      ...names.map((label, place) => ({
        ...looksOf(element, place),
        label,
        value: (_: uPlot, value: number | null) => shownOr(value, curve.show),
      })),
    ],
  });
  return (
    <Plot
      title={title}
      label={`${title} since the start of ${names.join(", ")}`}
      points={data[0].length}
      data={data}
      options={options}
      remade={[theme, names.join("\n")]}
    />
  );
}

function joined(runs: Summary[], curve: Curve): uPlot.AlignedData {
  return uPlot.join(runs.map(({ run, series }) => dataOf(settled(run, series), [curve], run.started_unix_ms)));
}
