import { useEffect, useState } from "preact/hooks";

import { linkTo, linkWithRun, selectedRun } from "./address";
import { problemOf } from "./api";
import type { Feed, FeedState } from "./feed";
import { StartForm } from "./forms/start_form";
import { useAddressChanges, useFeed, useLook, useTheme } from "./hooks";
import { type Identity, IdentityContext, signOut } from "./identity";
import { useUnseen } from "./logs";
import { currentPage, layoutOf, TITLES, tabOf } from "./page_names";
import { listCauses } from "./pages/failures";
import { About } from "./parts/about";
import { Dialog } from "./parts/dialog";
import { DisconnectedNotice } from "./parts/disconnected_notice";
import { Navigation } from "./parts/navigation";
import { Notice } from "./parts/notice";
import { QuorumNotice } from "./parts/quorum_notice";
import { RunControls } from "./parts/run_controls";
import { StatusBar } from "./parts/status_bar";
import { quorumOf } from "./quorum";
import { Page } from "./routes";
import { ClusterContext, takesConcurrentRuns } from "./sharing";
import type { Cluster, Logs } from "./types";

export function App({ feed }: { feed: Feed }) {
  const state = useFeed(feed);
  useAddressChanges();
  useStableSelection(state);
  const [theme, toggleTheme] = useTheme();
  const [open, setOpen] = useState<"start" | "about" | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const page = currentPage();
  const isClusterShown = page === "workers" || page === "cluster" || page === "queue";
  const clusterKey = `${state.master?.leader} ${state.active} ${state.queued}`;
  const cluster = useLook<Cluster>("api/v1/cluster", isClusterShown ? 2_000 : 5_000, clusterKey);
  // Elsewhere only warnings are counted, and hundreds of workers may have logs.
  const logPath = page === "logs" ? "logs" : "logs?serious=true";
  const logs = useLook<Logs>(logPath, page === "logs" ? 5_000 : 15_000, state.master?.leader);
  const unseen = useUnseen(logs.value, page === "logs");
  const isQuorumLost = cluster.value !== null && quorumOf(cluster.value).isLost;
  // The feed also ends with a session, while the master still answers.
  const isUnreachable = !state.isConnected && cluster.problem !== null && !cluster.refusal;
  const run = state.run?.run ?? null;
  const isActive = run !== null && run.status !== "stopped";
  const identity = useLook<Identity>("api/v1/session", "until answered").value;
  const mayAct = identity?.role !== "viewer";
  // What was open or went wrong concerned another page.
  useEffect(() => setOpen(null), [page]);
  useEffect(() => setProblem(null), [page, isActive, run?.id]);
  // The link that led to a page without a tab is gone, and may have been far down a table.
  useEffect(() => {
    if (tabOf(page) !== page) {
      scrollTo(0, 0);
      document.getElementById("main")?.focus({ preventScroll: true });
    }
  }, [page]);
  const leave = () => signOut().catch((error: unknown) => setProblem(problemOf(error)));
  const selected = selectedRun();
  // Without a default run, the page itself is the form.
  const offersStart = isActive ? takesConcurrentRuns(cluster.value) : run !== null || selected !== null;
  const layout = layoutOf(cluster.value);
  const needsTitle = cluster.value !== null && !layout.tabGroups.flat().includes(tabOf(page));
  return (
    <IdentityContext.Provider value={identity}>
      <ClusterContext.Provider value={cluster.value}>
        <a class="skip" href={linkTo(page)} onClick={focusMain}>
          Skip to content
        </a>
        <StatusBar feed={state} isQuorumLost={isQuorumLost}>
          {isActive && state.run !== null && <RunControls key={run.id} run={state.run} report={setProblem} />}
          {offersStart && mayAct && (
            <button type="button" class={isActive ? "" : "main"} onClick={() => setOpen("start")}>
              New run
            </button>
          )}
          {!mayAct && (
            <span class="muted" title="Your role cannot start, edit or stop runs">
              Read-only
            </span>
          )}
          <button
            type="button"
            class="plain"
            onClick={toggleTheme}
            aria-label={`Switch to the ${theme === "dark" ? "light" : "dark"} theme`}
          >
            {theme === "dark" ? "☀" : "☾"}
          </button>
          <button type="button" class="plain" onClick={() => setOpen("about")} aria-label="About Akrida">
            ?
          </button>
          {identity?.may_sign_out && (
            <button type="button" class="plain" onClick={leave} title={`${identity.name}, ${identity.role}`}>
              Sign out
            </button>
          )}
        </StatusBar>
        <Navigation
          page={page}
          layout={layout}
          counts={{
            failures: state.run ? listCauses(state.run).length : 0,
            exceptions: state.run?.exceptions.length ?? 0,
            queue: state.queued.length,
            logs: unseen,
          }}
        />
        <main id="main" tabIndex={-1} class={isUnreachable ? "stale" : ""}>
          {isUnreachable && <DisconnectedNotice cluster={cluster.value} />}
          <h1 class={needsTitle ? "" : "hidden"}>{TITLES[page]}</h1>
          {/* The Cluster page has the masters' own warnings, which include this one. */}
          {cluster.value !== null && cluster.problem === null && page !== "cluster" && (
            <QuorumNotice cluster={cluster.value} />
          )}
          {identity?.is_read_only && (
            <Notice kind="hint">
              This session is read-only: it was opened without a quorum. Sign in again once the quorum is restored.
            </Notice>
          )}
          {selected !== null && run !== null && run.id !== selected && (
            <Notice kind="warning">
              This is run {run.id}, not {selected}: master {state.master?.name} must be upgraded to show other runs.
            </Notice>
          )}
          {problem !== null && <Notice kind="problem">{problem}</Notice>}
          <Page page={page} feed={feed} state={state} cluster={cluster} logs={logs} theme={theme} />
        </main>
        {open === "start" && (
          <Dialog title="Start a new run" close={() => setOpen(null)}>
            <StartForm last={run} done={() => setOpen(null)} />
          </Dialog>
        )}
        {open === "about" && <About version={cluster.value?.version ?? null} close={() => setOpen(null)} />}
      </ClusterContext.Provider>
    </IdentityContext.Provider>
  );
}

/**
 * Selects the shown run as soon as another one could replace it as the default run. Otherwise the page would switch when
 * this run ends, and a click on Stop could hit the next one.
 */
function useStableSelection({ run, active, queued }: FeedState) {
  const id = run?.run.id;
  const isOneOfMany = id !== undefined && active.includes(id) && active.length + queued.length > 1;
  const mustSelect = isOneOfMany && selectedRun() === null;
  useEffect(() => {
    // The user may have selected a run since this was rendered.
    if (mustSelect && selectedRun() === null) {
      location.replace(linkWithRun(id));
    }
  }, [mustSelect, id]);
}

function focusMain(event: Event) {
  event.preventDefault();
  document.getElementById("main")?.focus();
}
