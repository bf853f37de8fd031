// What each page shows.

import { useEffect } from "preact/hooks";

import { currentAddress, isOfRun, linkTo, selectedRun } from "./address";
import type { Feed, FeedState } from "./feed";
import { StartForm } from "./forms/start_form";
import type { Looked } from "./hooks";
import { useMayAct } from "./identity";
import { currentPage, type PageName } from "./page_names";
import { Access } from "./pages/access";
import { ApiPage } from "./pages/api";
import { ChosenRuns } from "./pages/chosen_runs";
import { ClusterPage } from "./pages/cluster";
import { DevicePage } from "./pages/device";
import { LogPage } from "./pages/logs";
import { QueuedRun, QueuePage } from "./pages/queue";
import { RunPage } from "./pages/run_page";
import { Runs } from "./pages/runs";
import { ScenariosPage } from "./pages/scenarios";
import { SchedulesPage } from "./pages/schedules";
import { TrendPage } from "./pages/trend";
import { Workers } from "./pages/workers";
import { Deferred } from "./parts/deferred";
import type { Theme } from "./theme";
import type { Cluster, Logs, Run } from "./types";

interface Props {
  page: PageName;
  /** The run of the address, once it is known. */
  run: Run | null;
  feed: Feed;
  state: FeedState;
  cluster: Looked<Cluster>;
  logs: Looked<Logs>;
  theme: Theme;
}

const loadManual = () => import("./manual/manual");

function hasNoRun(state: FeedState): boolean {
  return state.run === null && state.index !== null && selectedRun() === null;
}

/** Without any run, the first page and those of a run are the start form. */
export function isFirstRunShown(state: FeedState): boolean {
  return hasNoRun(state) && (currentPage() === "home" || isOfRun(currentAddress()));
}

export function Page(props: Props) {
  const mayAct = useMayAct();
  return (
    <>
      <Content {...props} mayAct={mayAct} />
      {/* It stays mounted on other pages, so that it keeps its input. */}
      {hasNoRun(props.state) && mayAct && <FirstRun isShown={isFirstRunShown(props.state)} />}
    </>
  );
}

function Content({ page, run, feed, state, cluster, logs, theme, mayAct }: Props & { mayAct: boolean }) {
  const address = currentAddress();
  const selected = selectedRun();
  if (run !== null) {
    return <RunPage key={run.run.id} page={page} run={run} points={state.series} theme={theme} />;
  }
  if (page === "home" || isOfRun(address)) {
    if (state.index === null || (state.run !== null && page !== "home")) {
      return <p class="muted">Connecting…</p>;
    }
    if (selected !== null) {
      return page === "home" ? <Redirect to={linkTo("overview", { run: selected })} /> : <QueuedRun id={selected} />;
    }
    if (state.run === null) {
      return mayAct ? null : <p class="muted">No runs yet.</p>;
    }
    const [only, ...others] = state.active;
    return <Redirect to={only && others.length === 0 ? linkTo("overview", { run: only }) : linkTo("runs")} />;
  }
  const { query, rest } = address;
  // Changes whenever a run starts or ends.
  const runsKey = `${state.run?.run.status} ${state.run?.verdict?.exit_code} ${state.active}`;
  switch (page) {
    case "workers":
      return <Workers cluster={cluster} last={state.run?.run ?? null} />;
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
    case "manual":
      return (
        <Deferred load={loadManual}>{({ Manual }) => <Manual page={rest} section={query.get("section")} />}</Deferred>
      );
    case "scenario":
      return <ScenariosPage name={query.get("name")} run={state.run} />;
    case "schedules":
      return <SchedulesPage cluster={cluster} />;
    case "queue":
      return <QueuePage cluster={cluster} />;
    case "trend":
      return <TrendPage scenario={query.get("scenario") ?? ""} of={query.get("of")} runsKey={runsKey} theme={theme} />;
    default: {
      const [first, ...others] = new Set(rest.split(",").filter(Boolean));
      if (first === undefined) {
        return <Runs runsKey={runsKey} />;
      }
      return others.length === 0 ? (
        <Redirect to={linkTo("overview", { run: first })} />
      ) : (
        <ChosenRuns ids={[first, ...others]} runsKey={runsKey} theme={theme} />
      );
    }
  }
}

/** Goes on to another address, without a step in the history. */
function Redirect({ to }: { to: string }) {
  const from = location.hash;
  useEffect(() => {
    if (location.hash === from) {
      location.replace(to);
    }
  }, [from, to]);
  return null;
}

function FirstRun({ isShown }: { isShown: boolean }) {
  return (
    <section class="card start" hidden={!isShown}>
      <h2>Start a run</h2>
      <StartForm last={null} isShown={isShown} done={() => undefined} />
    </section>
  );
}
