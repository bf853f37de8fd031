import { useMemo } from "preact/hooks";
import { listCauses } from "../failure_causes";
import { requestName } from "../format";
import { Breadcrumb } from "../parts/breadcrumb";
import { Chart, settled } from "../parts/chart";
import { LATENCIES, latencyTitle, limitsOf, RATES, thresholdsOf } from "../parts/curves";
import { Notice, Waiting } from "../parts/notice";
import { WholeRun } from "../parts/period_bar";
import { SampleList } from "../parts/sample_list";
import { SpectrumChart } from "../parts/spectrum";
import { Tiles } from "../parts/tiles";
import { Thresholds } from "../parts/verdict";
import { emptyLine, usePeriod } from "../period";
import { type Series, useRunResource } from "../series";
import { UPGRADE_NEEDED, useIsOutdated } from "../sharing";
import type { Latencies, Line, Run } from "../types";
import { FailureTable } from "./failures";

interface Props {
  run: Run;
  method: string;
  name: string;
  theme: string;
}

/** One row of the statistics: its time series, failures and slowest requests. */
export function EndpointPage({ run, method, name, theme }: Props) {
  const isOutdated = useIsOutdated();
  const period = usePeriod();
  const isOwn = (row: { method: string; name: string }) => row.method === method && row.name === name;
  const line = run.endpoints.find(isOwn) ?? run.groups.find(isOwn);
  // The address may come from anyone, so only what the run itself reports is shown.
  if (line === undefined) {
    return (
      <>
        <Breadcrumb parent="statistics" title="Unknown endpoint" />
        <Notice kind="hint">Run {run.run.id} has no statistics for this endpoint.</Notice>
      </>
    );
  }
  const failures = (period?.causes ?? listCauses(run)).filter(isOwn);
  const stats = period ? ([...period.endpoints, ...period.groups].find(isOwn) ?? emptyLine(line)) : line;
  const thresholds = thresholdsOf(run.thresholds, line);
  const isTransaction = run.groups.includes(line);
  return (
    <div class="endpoint">
      <Breadcrumb parent="statistics" title={requestName(line)} />
      <Tiles run={run.run} stats={stats} />
      {thresholds.length > 0 && (
        <div>
          <WholeRun />
          <Thresholds thresholds={thresholds} isOver={run.run.status === "stopped"} />
        </div>
      )}
      {isOutdated ? (
        <Notice kind="hint">Time series and samples of an endpoint are {UPGRADE_NEEDED}</Notice>
      ) : (
        <SeriesCharts run={run} line={line} theme={theme} />
      )}
      {failures.length > 0 && (
        <section>
          <h2>Failures</h2>
          <FailureTable failures={failures} isOfOneEndpoint />
        </section>
      )}
      {!isOutdated && !isTransaction && <SampleList title="Slowest requests" run={run.run} query={{ method, name }} />}
      <Distribution run={run} line={line} theme={theme} />
    </div>
  );
}

interface ChartProps {
  run: Run;
  line: Line;
  theme: string;
}

function SeriesCharts({ run: shown, line, theme }: ChartProps) {
  const { run, thresholds } = shown;
  const looked = useRunResource<Series>(run, "series/endpoint", { method: line.method, name: line.name });
  const series = looked.value;
  const points = useMemo(() => settled(run, series?.points ?? []), [run.status, series]);
  if (series === null) {
    return <Waiting looked={looked} />;
  }
  if (series.unavailable !== null) {
    return <Notice kind="hint">{series.unavailable}</Notice>;
  }
  const chart = { run, points, theme, height: 210 };
  return (
    <>
      {looked.problem !== null && <Waiting looked={looked} />}
      <div class="side-by-side">
        <Chart title="Requests per second" curves={RATES} limits={limitsOf(thresholds, "per_s", line)} {...chart} />
        <Chart title={latencyTitle(shown)} curves={LATENCIES} limits={limitsOf(thresholds, "us", line)} {...chart} />
      </div>
    </>
  );
}

function Distribution({ run, line, theme }: ChartProps) {
  const { value } = useRunResource<Latencies>(run.run, "latencies", { method: line.method, name: line.name });
  const shapes = useMemo(
    () => [
      { label: "This endpoint", spectrum: value?.endpoint_spectrum ?? [] },
      { label: "All requests", spectrum: value?.spectrum ?? [] },
    ],
    [value],
  );
  return value?.endpoint_spectrum ? <SpectrumChart shapes={shapes} theme={theme} /> : null;
}
