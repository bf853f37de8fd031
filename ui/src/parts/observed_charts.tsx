import { useMemo } from "preact/hooks";
import uPlot from "uplot";

import { significant } from "../format";
import { useRunResource } from "../series";
import type { ObservedQuery, RunHead } from "../types";
import { TimeChart } from "./chart";
import { seriesLooks } from "./looks";
import { Notice } from "./notice";

const HEIGHT_PX = 180;

interface Props {
  run: RunHead;
  /** The time axis of the run's other charts, in Unix milliseconds. */
  startMs: number;
  endMs: number;
  theme: string;
}

/** A chart for each of the run's Prometheus queries. */
export function ObservedCharts(props: Props) {
  const { value, problem, refusal } = useRunResource<ObservedQuery[]>(props.run, "observed");
  return (
    <>
      {/* Earlier masters do not have the path. */}
      {problem !== null && refusal !== "not_found" && <Notice kind="problem">Observed queries: {problem}</Notice>}
      {value?.map((query) => (
        <QueryChart key={query.name} query={query} {...props} />
      ))}
    </>
  );
}

function QueryChart({
  query: { name, query, error, series },
  startMs,
  endMs,
  ...chart
}: Props & { query: ObservedQuery }) {
  const labels = series.map((one) => one.labels || name);
  // New curves rebuild the chart, so they must outlast a poll.
  const curves = useMemo(
    () => labels.map((label, index) => ({ label, show: significant, ...seriesLooks(index) })),
    [JSON.stringify(labels)],
  );
  const data = useMemo(() => columnsOf(series, startMs, endMs), [series, startMs, endMs]);
  const caption = (
    <>
      <code class="query muted">{query}</code>
      {error !== null && <Notice kind="warning">{error}</Notice>}
    </>
  );
  const points = data[0].length - 2;
  return (
    <div class="observed">
      {points > 0 ? (
        <TimeChart
          title={name}
          data={data}
          curves={curves}
          points={points}
          height={HEIGHT_PX}
          formatTick={significant}
          {...chart}
        >
          {caption}
        </TimeChart>
      ) : (
        <figure class="chart">
          <figcaption>
            <span>{name}</span>
            {caption}
          </figcaption>
          <p class="muted caption">No data.</p>
        </figure>
      )}
    </div>
  );
}

/** Clips the series to the time axis, and pads them with a gap at both of its ends. */
function columnsOf(series: ObservedQuery["series"], startMs: number, endMs: number): uPlot.AlignedData {
  const tables = series.map(({ points }): uPlot.AlignedData => {
    // A point may begin before the axis and reach into it.
    const clipped = new Map(
      points.flatMap(([at, value]) => (at !== null && at < endMs ? [[Math.max(at, startMs + 1), value]] : [])),
    );
    return [[startMs, ...clipped.keys(), endMs].map((at) => at / 1_000), [null, ...clipped.values(), null]];
  });
  return tables.length === 0 ? [[]] : uPlot.join(tables);
}
