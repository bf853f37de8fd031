// What each page shows.

import { currentAddress, selectedRun } from "./address";
import type { Feed, FeedState } from "./feed";
import { StartForm } from "./forms/start_form";
import type { Looked } from "./hooks";
import { useMayAct } from "./identity";
import { type PageName, showsRun } from "./page_names";
import { Access } from "./pages/access";
import { ApiPage } from "./pages/api";
import { BaselineComparison } from "./pages/baseline_comparison";
import { Charts } from "./pages/charts";
import { ClusterPage } from "./pages/cluster";
import { DevicePage } from "./pages/device";
import { Downloads } from "./pages/downloads";
import { EndpointPage } from "./pages/endpoint";
import { Exceptions } from "./pages/exceptions";
import { Failures } from "./pages/failures";
import { LogPage } from "./pages/logs";
import { Overview } from "./pages/overview";
import { PhasesPage } from "./pages/phases";
import { QueuedRun, QueuePage } from "./pages/queue";
import { RatioPage } from "./pages/ratios";
import { Runs } from "./pages/runs";
import { SamplesPage } from "./pages/samples";
import { ScenariosPage } from "./pages/scenarios";
import { SchedulesPage } from "./pages/schedules";
import { Statistics } from "./pages/statistics";
import { TrendPage } from "./pages/trend";
import { Workers } from "./pages/workers";
import type { Theme } from "./theme";
import type { Cluster, Logs, Run } from "./types";

interface Props {
  page: PageName;
  feed: Feed;
  state: FeedState;
  cluster: Looked<Cluster>;
  logs: Looked<Logs>;
  theme: Theme;
}

export function Page(props: Props) {
  const { page, state } = props;
  const mayAct = useMayAct();
  const isFirst = state.run === null && state.index !== null && selectedRun() === null && mayAct;
  return (
    <>
      <Content {...props} mayAct={mayAct} />
      {/* It stays mounted on other pages, so that it keeps its input. */}
      {isFirst && <FirstRun isShown={showsRun(page)} />}
    </>
  );
}

function Content({ page, feed, state, cluster, logs, theme, mayAct }: Props & { mayAct: boolean }) {
  const selected = selectedRun();
  if (showsRun(page)) {
    if (state.run !== null) {
      return <RunPage key={state.run.run.id} page={page} run={state.run} state={state} theme={theme} />;
    }
    if (state.index === null) {
      return <p class="muted">Connecting…</p>;
    }
    if (selected !== null) {
      return <QueuedRun id={selected} />;
    }
    return mayAct ? null : <p class="muted">No current run.</p>;
  }
  const { query } = currentAddress();
  // Changes whenever a run starts or ends.
  const runsKey = `${state.run?.run.status} ${state.active}`;
  switch (page) {
    case "workers":
      return <Workers cluster={cluster} run={state.run} theme={theme} />;
    case "cluster":
      return <ClusterPage cluster={cluster} feed={feed} state={state} />;
    case "logs":
      return <LogPage logs={logs} />;
    case "access":
      return <Access />;
    case "device":
      return <DevicePage key={query.get("code")} code={query.get("code") ?? ""} />;
    case "api":
      return <ApiPage />;
    case "scenario":
      return <ScenariosPage name={query.get("name")} run={state.run} />;
    case "schedules":
      return <SchedulesPage cluster={cluster} />;
    case "queue":
      return <QueuePage cluster={cluster} />;
    case "trend":
      return <TrendPage scenario={query.get("scenario") ?? ""} of={query.get("of")} runsKey={runsKey} theme={theme} />;
    default:
      return <Runs runsKey={runsKey} theme={theme} />;
  }
}

function RunPage({ page, run, state, theme }: { page: PageName; run: Run; state: FeedState; theme: Theme }) {
  const { query } = currentAddress();
  const endpoint = { method: query.get("method") ?? "", name: query.get("name") ?? "" };
  switch (page) {
    case "statistics":
      return <Statistics run={run} />;
    case "endpoint":
      return <EndpointPage run={run} {...endpoint} theme={theme} />;
    case "comparison":
      return <BaselineComparison run={run} />;
    case "phases":
      return <PhasesPage run={run} baseId={query.get("base")} />;
    case "charts":
      return <Charts run={run} points={state.series} theme={theme} />;
    case "failures":
      return <Failures run={run} />;
    case "samples":
      return <SamplesPage run={run} {...endpoint} error={query.get("error") ?? ""} />;
    case "exceptions":
      return <Exceptions run={run} />;
    case "ratios":
      return <RatioPage run={run.run} />;
    case "downloads":
      return <Downloads run={run.run} theme={theme} />;
    default:
      return <Overview run={run} points={state.series} theme={theme} />;
  }
}

function FirstRun({ isShown }: { isShown: boolean }) {
  return (
    <section class="card start" hidden={!isShown}>
      <h2>Start a run</h2>
      <StartForm last={null} isShown={isShown} done={() => undefined} />
    </section>
  );
}
