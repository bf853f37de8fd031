import { useMemo } from "preact/hooks";
import uPlot from "uplot";

import { rate } from "../format";
import { type Curve, dataOf, settled, TimeChart } from "../parts/chart";
import { showMs, toMs } from "../parts/curves";
import { Waiting } from "../parts/notice";
import { type Series, type SeriesPoint, useRunResource } from "../series";
import type { Run } from "../types";

/** One worker, or the workers with a tag. */
export interface WorkerGroup {
  kind: "name" | "tag";
  name: string;
  size: number;
}

interface Props {
  run: Run;
  group: WorkerGroup;
  workerCount: number;
  theme: string;
}

interface Measure {
  title: string;
  /** Rates are per worker, so that a group compares with all workers whatever its size. */
  of: (point: SeriesPoint, workers: number) => number | null;
  show: (value: number) => string;
}

const MEASURES: Measure[] = [
  { title: "Mean response time (ms)", of: (point) => toMs(point.mean_us), show: showMs },
  { title: "Requests per second per worker", of: (point, workers) => point.rps / workers, show: rate },
  { title: "Failures per second per worker", of: (point, workers) => point.failures_per_s / workers, show: rate },
];

/** A group of workers over time, against all workers of the run. */
export function WorkerCharts({ run: { run }, group, workerCount, theme }: Props) {
  const own = useRunResource<Series>(run, "series/worker", { [group.kind]: group.name });
  const all = useRunResource<Series>(run, "series/worker");
  const legends = useMemo(
    () =>
      MEASURES.map(({ show }) => [
        { label: group.name, color: "--curve-2", show },
        { label: "All workers", color: "--curve-1", show },
      ]),
    [group.name],
  );
  const data = useMemo(() => {
    // The two responses may be of different moments.
    const endMs = Math.min(...[own.value, all.value].map((series) => series?.points.at(-1)?.unix_ms ?? Infinity));
    const columns = (series: Series | null, of: Curve<SeriesPoint>["of"]) =>
      dataOf(settled(run, series?.points.filter((point) => point.unix_ms <= endMs) ?? []), [{ of }], 0);
    return MEASURES.map(({ of }) =>
      uPlot.join([
        columns(own.value, (point) => of(point, point.workers || group.size)),
        columns(all.value, (point) => of(point, point.workers || workerCount)),
      ]),
    );
  }, [own.value, all.value, group.size, workerCount]);
  if (all.value === null || own.problem !== null) {
    return <Waiting looked={{ problem: own.problem ?? all.problem }} />;
  }
  return (
    <div class="side-by-side">
      {MEASURES.map(({ title }, index) => (
        <TimeChart
          key={title}
          title={title}
          run={run}
          data={data[index] ?? [[]]}
          curves={legends[index] ?? []}
          points={own.value?.points.length ?? 0}
          theme={theme}
          height={200}
        />
      ))}
    </div>
  );
}
