import { useContext, useMemo } from "preact/hooks";

import { currentAddress } from "../address";
import { duration, requestName, timeSince } from "../format";
import { useLasting } from "../lasting";
import { MarksContext } from "../marks";
import { Chart, settled } from "../parts/chart";
import { FAILURES, LATENCIES, latencyTitle, limitsOf, P95, RATES, RPS } from "../parts/curves";
import { HeatMapChart } from "../parts/heat_map";
import { LongList } from "../parts/long_list";
import { Notice } from "../parts/notice";
import { ObservedCharts } from "../parts/observed_charts";
import { PairedCharts } from "../parts/paired_charts";
import { SelectionHint } from "../parts/period_bar";
import { SearchChart } from "../parts/search";
import { SpectrumChart } from "../parts/spectrum";
import { useRunResource } from "../series";
import type { Latencies, Line, Point, Run, RunHead } from "../types";
import { listUserCurves } from "../user_curves";

/** What runs are held against each other by, over their time. */
export const COMPARED = [
  { title: "Requests per second", curve: RPS },
  { title: "Response time, 95th percentile (ms)", curve: P95 },
  { title: "Failures per second", curve: FAILURES },
];

interface Props {
  run: Run;
  points: Point[];
  theme: string;
}

/** The run over time, and how its latencies are spread. */
export function Charts({ run, points, theme }: Props) {
  const { run: head, incidents, thresholds } = run;
  const shown = useMemo(() => settled(head, points), [head.status, points]);
  const shared = { run: head, points: shown, theme };
  const users = useMemo(
    () => listUserCurves(incidents.inactive_users ?? []),
    [head.id, incidents.inactive_users?.length],
  );
  const side = run.old_side ? ", new side" : "";
  const linked = currentAddress().query.get("chart");
  return (
    <div class="charts">
      <SelectionHint />
      <MarkLegend run={head} />
      {run.old_side && <PairedCharts run={run} old={run.old_side} theme={theme} />}
      {run.search && <SearchChart search={run.search} theme={theme} />}
      <Chart
        title={`Total requests per second${side}`}
        curves={RATES}
        limits={limitsOf(thresholds, "per_s")}
        isLinked={linked === "throughput"}
        {...shared}
      />
      <Chart
        title={latencyTitle(run) + side}
        curves={LATENCIES}
        limits={limitsOf(thresholds, "us")}
        isLinked={linked === "latency"}
        {...shared}
      />
      <ObservedCharts run={head} startMs={shown[0]?.unix_ms ?? 0} endMs={endOf(shown)} theme={theme} />
      <Chart title={`Number of users${side}`} curves={users} {...shared} />
      <LatencyCharts run={head} endpoints={run.endpoints} endMs={endOf(shown)} theme={theme} />
    </div>
  );
}

function endOf(points: Point[]): number {
  const last = points.at(-1);
  return last === undefined ? 0 : last.unix_ms + last.width_s * 1_000;
}

interface LatencyProps {
  run: RunHead;
  endMs: number;
  endpoints: Line[];
  theme: string;
}

function LatencyCharts({ run, endpoints, endMs, theme }: LatencyProps) {
  const [chosen, setChosen] = useLasting("charts.endpoint", "");
  const endpoint = endpoints.find((line) => requestName(line) === chosen);
  // Requested separately, so that the charts stay while another endpoint is chosen.
  const { value, problem } = useRunResource<Latencies>(run, "latencies");
  const query = { method: endpoint?.method ?? "", name: endpoint?.name ?? "" };
  const beside = useRunResource<Latencies>(run, endpoint ? "latencies" : null, query);
  const shapes = useMemo(
    () => [
      { label: "All requests", spectrum: value?.spectrum ?? [] },
      ...(endpoint ? [{ label: requestName(endpoint), spectrum: beside.value?.endpoint_spectrum ?? [] }] : []),
    ],
    [value, beside.value, chosen],
  );
  const trouble = problem ?? beside.problem;
  const notice = trouble === null ? null : <Notice kind="problem">{trouble}</Notice>;
  if (value === null) {
    return notice;
  }
  return (
    <>
      {notice}
      {value.heat !== null && <HeatMapChart run={run} heat={value.heat} endMs={endMs} theme={theme} />}
      <SpectrumChart shapes={shapes} theme={theme}>
        <label class="choice">
          Compare with
          <select value={endpoint ? chosen : ""} onChange={(event) => setChosen(event.currentTarget.value)}>
            <option value="">no endpoint</option>
            {endpoints.map((line) => (
              <option key={requestName(line)} value={requestName(line)}>
                {requestName(line)}
              </option>
            ))}
          </select>
        </label>
      </SpectrumChart>
    </>
  );
}

/** What the vertical lines stand for, also for who cannot see them. */
function MarkLegend({ run }: { run: RunHead }) {
  const lines = useContext(MarksContext).map(({ kind, unixMs, text }) => (
    <li key={`${text} ${unixMs}`} class={kind}>
      {text} at {timeSince(unixMs, run.started_unix_ms)}, {duration(unixMs - run.started_unix_ms)} after the start
    </li>
  ));
  return <LongList kind="marks" lines={lines} />;
}
