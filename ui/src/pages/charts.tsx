import { useMemo } from "preact/hooks";

import { count, duration, rate, requestName, timeSince } from "../format";
import { useLook } from "../hooks";
import { useLasting } from "../lasting";
import { Chart, type Curve, countedFromS, type Limit, settled } from "../parts/chart";
import { HeatMapChart } from "../parts/heat_map";
import { LongList } from "../parts/long_list";
import { Notice } from "../parts/notice";
import { SearchChart } from "../parts/search";
import { SpectrumChart } from "../parts/spectrum";
import type { Incidents, Latencies, Line, Point, Run, RunHead, Threshold } from "../types";

const toMs = (us: number | null) => (us === null ? null : us / 1_000);
const showMs = (value: number) => `${value < 10 ? value.toFixed(2) : count(Math.round(value))} ms`;

const RPS: Curve = { label: "RPS", color: "--curve-1", of: (point) => point.rps, show: rate };
const FAILURES: Curve = { label: "Failures/s", color: "--curve-bad", of: (point) => point.failures_per_s, show: rate };
const P50: Curve = { label: "50th percentile", color: "--curve-1", of: (point) => toMs(point.p50_us), show: showMs };
const P95: Curve = { label: "95th percentile", color: "--curve-2", of: (point) => toMs(point.p95_us), show: showMs };
const P99: Curve = { label: "99th percentile", color: "--curve-3", of: (point) => toMs(point.p99_us), show: showMs };

const RATES = [RPS, FAILURES];
const LATENCIES = [P50, P95, P99];

/** What runs are held against each other by, over their time. */
export const COMPARED = [
  { title: "Requests per second", curve: RPS },
  { title: "95th percentile of response times (ms)", curve: P95 },
  { title: "Failures per second", curve: FAILURES },
];

const USERS: Curve[] = [{ label: "Users", color: "--curve-1", of: (point) => point.users, show: count }];

/** How often the distribution of latencies is asked for while a run goes on. */
const LATENCIES_EVERY_MS = 3_000;

interface Props {
  run: Run;
  points: Point[];
  theme: string;
}

/** The run over time, and how its latencies are spread. */
export function Charts({ run, points, theme }: Props) {
  const { run: head, incidents, thresholds } = run;
  const times = head.model !== "closed" ? "Response times from when requests were due (ms)" : "Response times (ms)";
  const shown = useMemo(() => settled(head, points), [head.status, points]);
  const shared = { run: head, points: shown, incidents, theme };
  return (
    <div class="charts">
      <MarkLegend run={head} incidents={incidents} />
      {run.search && <SearchChart search={run.search} theme={theme} />}
      <Chart title="Total requests per second" curves={RATES} limits={limitsOf(thresholds, "per_s")} {...shared} />
      <Chart title={times} curves={LATENCIES} limits={limitsOf(thresholds, "us")} {...shared} />
      <Chart title="Number of users" curves={USERS} {...shared} />
      <LatencyCharts run={head} endpoints={run.endpoints} endMs={endOf(shown)} incidents={incidents} theme={theme} />
    </div>
  );
}

/** The limits of figures that these curves show: those of all requests. */
function limitsOf(thresholds: Threshold[], unit: "us" | "per_s"): Limit[] {
  const scale = unit === "us" ? 1_000 : 1;
  return thresholds.flatMap(({ text, limit }) =>
    limit !== null && limit.of === null && limit.unit === unit ? [{ text, value: limit.value / scale }] : [],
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
  incidents: Incidents;
  theme: string;
}

function LatencyCharts({ run, endpoints, endMs, incidents, theme }: LatencyProps) {
  const [chosen, setChosen] = useLasting("charts.endpoint", "");
  const endpoint = endpoints.find((line) => requestName(line) === chosen);
  const path = `api/v1/runs/${run.id}/latencies`;
  const ofEndpoint = endpoint && `${path}?${new URLSearchParams({ method: endpoint.method, name: endpoint.name })}`;
  const pace = run.status === "stopped" ? "until answered" : LATENCIES_EVERY_MS;
  // Asked for by itself, so that the charts stay while another endpoint is chosen.
  const { value, problem } = useLook<Latencies>(path, pace, run.status);
  const beside = useLook<Latencies>(ofEndpoint ?? null, pace, run.status);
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
      {value.heat !== null && (
        <HeatMapChart run={run} heat={value.heat} endMs={endMs} incidents={incidents} theme={theme} />
      )}
      <SpectrumChart shapes={shapes} theme={theme}>
        <label class="choice">
          Beside it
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
function MarkLegend({ run, incidents }: { run: RunHead; incidents: Incidents }) {
  const at = (second: number) => {
    const clock = timeSince(run.started_unix_ms + second * 1_000, run.started_unix_ms);
    return `${clock}, ${duration(second * 1_000)} after the start`;
  };
  const begins = countedFromS(run);
  const lines = [
    ...(begins > 0 ? [<li key="begins">The statistics count from {at(begins)}</li>] : []),
    ...incidents.leader_changes_s.map((second) => (
      <li key={second} class="election">
        Another master took the lead at {at(second)}
      </li>
    )),
    ...incidents.lost_workers.map((lost) => (
      <li key={lost.name + lost.at_s} class="loss">
        Worker {lost.name} was lost at {at(lost.at_s)}
      </li>
    )),
  ];
  return <LongList kind="marks" lines={lines} />;
}
