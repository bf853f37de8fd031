import { useMemo, useState } from "preact/hooks";

import { linkTo } from "../address";
import { count, dateTime, ms, NONE, percent, rate, shortVersion } from "../format";
import { useLook } from "../hooks";
import { BaselineButton } from "../parts/baseline";
import type { Curve } from "../parts/chart";
import { showMs, toMs } from "../parts/curves";
import { Notice, Waiting } from "../parts/notice";
import { ScenarioHeader } from "../parts/scenario_header";
import { type Column, Table } from "../parts/table";
import { TrendChart } from "../parts/trend_chart";
import { Badge, ResultCell } from "../parts/verdict";
import { resultOf } from "../run_result";
import { supportsSharing, type Trend, type TrendRun, UPGRADE_NEEDED, useCluster, useNamedScenarios } from "../sharing";

const P95: Curve<TrendRun> = { label: "p95", color: "--curve-2", of: (run) => toMs(run.p95_us), show: showMs };
const RPS: Curve<TrendRun> = { label: "RPS", color: "--curve-1", of: (run) => run.rps, show: rate };

const FAILURES: Curve<TrendRun> = {
  label: "Failures",
  color: "--curve-bad",
  of: (run) => run.fail_ratio * 100,
  show: (value) => percent(value / 100),
};

/** Without p99, whose outliers would flatten the others. */
const LATENCIES: Curve<TrendRun>[] = [
  { label: "Median", color: "--curve-1", of: (run) => toMs(run.p50_us), show: showMs },
  P95,
];

/** Each chart, and the curve whose baseline it marks. */
const CHARTS = [
  { title: "Latency (ms)", curves: LATENCIES, marked: P95 },
  { title: "Requests per second", curves: [RPS], marked: RPS },
  { title: "Failures (%)", curves: [FAILURES], marked: FAILURES },
];

/** Of an evicted run, only this row is left. */
type Row = TrendRun & { isEvicted: boolean };

const COLUMNS: Column<Row>[] = [
  {
    key: "started",
    title: "Started",
    show: ({ id, started_unix_ms, isEvicted }) =>
      isEvicted ? dateTime(started_unix_ms) : <a href={linkTo("overview", { run: id })}>{dateTime(started_unix_ms)}</a>,
    isText: true,
    isPrimary: true,
  },
  {
    key: "label",
    title: "Label",
    show: (run) => (
      <>
        {run.profile ?? NONE} {run.is_baseline && <Badge word="baseline" tone="calm" />}
      </>
    ),
    isText: true,
    isWide: true,
  },
  {
    key: "result",
    title: "Result",
    show: (run) => <ResultCell result={resultOf(run)} isBrief />,
    isText: true,
    isPrimary: true,
  },
  { key: "version", title: "Version", show: (run) => <code>{shortVersion(run.version)}</code>, isText: true },
  { key: "users", title: "Users (at most)", show: (run) => count(run.users_max) },
  { key: "rps", title: "RPS", show: (run) => rate(run.rps) },
  { key: "failures", title: "Failures", show: (run) => percent(run.fail_ratio) },
  { key: "median", title: "Median (ms)", show: (run) => ms(run.p50_us), isPrimary: true },
  { key: "p95", title: "p95 (ms)", show: (run) => ms(run.p95_us), isPrimary: true },
  { key: "p99", title: "p99 (ms)", show: (run) => ms(run.p99_us), isPrimary: true },
];

interface Props {
  scenario: string;
  /** A run of the trend, since several owners may use one file name. The selected run may be of another scenario. */
  of: string | null;
  /** Changes when a run starts or ends. */
  runsKey: string;
  theme: string;
}

function toRows({ runs, evicted = [] }: Trend): Row[] {
  const mark = (some: TrendRun[], isEvicted: boolean) => some.map((run) => ({ ...run, isEvicted }));
  return [...mark(evicted, true), ...mark(runs, false)].sort(
    (one, other) => one.started_unix_ms - other.started_unix_ms,
  );
}

/** The ended runs of one scenario over time, against its baseline. */
export function TrendPage({ scenario, of, runsKey, theme }: Props) {
  const [changes, setChanges] = useState(0);
  const cluster = useCluster();
  const named = useNamedScenarios().find(({ name }) => name === scenario);
  const query = new URLSearchParams(of === null ? { scenario } : { scenario, run: of });
  const path = supportsSharing(cluster) ? `api/v1/trend?${query}` : null;
  const looked = useLook<Trend>(path, "until answered", `${runsKey} ${changes}`);
  const runs = useMemo(() => (looked.value === null ? [] : toRows(looked.value)), [looked.value]);
  if (cluster !== null && path === null) {
    return <Notice kind="hint">Trends are {UPGRADE_NEEDED}</Notice>;
  }
  if (looked.value === null) {
    return <Waiting looked={looked} />;
  }
  const baseline = runs.find((run) => run.id === looked.value?.baseline);
  const actions: Column<Row> = {
    key: "baseline",
    title: "Baseline",
    show: (run) =>
      run.isEvicted ? (
        <span class="muted">evicted</span>
      ) : (
        <div class="buttons">
          <BaselineButton run={run} named={named} changed={() => setChanges(changes + 1)} />
          {baseline && baseline !== run && <a href={linkTo(`runs/${baseline.id},${run.id}`)}>Compare</a>}
        </div>
      ),
    isText: true,
  };
  return (
    <>
      <ScenarioHeader name={scenario} isNamed={named !== undefined} page="trend" />
      {runs.length > 1 && !baseline && (
        <p class="muted caption">No baseline is pinned, so runs of this scenario are not checked for regressions.</p>
      )}
      {runs.length > 0 && (
        <div class="side-by-side">
          {CHARTS.map(({ title, curves, marked }) => (
            <TrendChart
              key={title}
              title={title}
              runs={runs}
              curves={curves}
              baseline={baseline && marked.of(baseline)}
              marked={marked}
              theme={theme}
            />
          ))}
        </div>
      )}
      <Table
        label="Runs of the scenario"
        columns={[...COLUMNS, actions]}
        rows={[...runs].reverse()}
        rowKey={(run) => run.id}
        rowLink={(run) => (run.isEvicted ? null : linkTo("overview", { run: run.id }))}
        empty="No run of this scenario has ended."
      />
    </>
  );
}
