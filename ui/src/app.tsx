import { useEffect, useState } from "preact/hooks";

import { act, problemOf } from "./api";
import type { Feed } from "./feed";
import { EditForm } from "./forms/edit_form";
import { StartForm } from "./forms/start_form";
import { useFeed, useHash, useLook, useTheme } from "./hooks";
import { type Identity, IdentityContext, signOut } from "./identity";
import { useUnseen } from "./logs";
import { About } from "./parts/about";
import { Dialog } from "./parts/dialog";
import { Navigation } from "./parts/navigation";
import { Notice } from "./parts/notice";
import { QuorumNotice } from "./parts/quorum_notice";
import { StatusBar } from "./parts/status_bar";
import { isPresent } from "./presence";
import { quorumOf } from "./quorum";
import { Page, pageOf } from "./routes";
import type { Theme } from "./theme";
import type { Cluster, Logs } from "./types";

type Open = "start" | "edit" | "about" | null;

type Order = "stop" | "reset";

export function App({ feed }: { feed: Feed }) {
  const state = useFeed(feed);
  const hash = useHash();
  const [theme, toggleTheme] = useTheme();
  const [open, setOpen] = useState<Open>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [ordered, setOrdered] = useState<Order | null>(null);
  const [page, title] = pageOf(hash);
  const isClusterShown = page === "workers" || page === "cluster";
  const cluster = useLook<Cluster>("api/v1/cluster", isClusterShown ? 2_000 : 5_000, state.master?.leader);
  // Elsewhere only warnings are counted, and hundreds of workers may have logs.
  const logPath = page === "logs" ? "logs" : "logs?serious=true";
  const logs = useLook<Logs>(logPath, page === "logs" ? 5_000 : 15_000, state.master?.leader);
  const unseen = useUnseen(logs.value, page === "logs");
  const workers = cluster.value?.workers.filter(isPresent) ?? null;
  const isQuorumLost = cluster.value !== null && quorumOf(cluster.value).isLost;
  const run = state.run?.run ?? null;
  const isActive = run !== null && run.status !== "stopped";
  const identity = useLook<Identity>("api/v1/session", "until answered").value;
  const mayAct = identity?.role !== "viewer";
  // What was open or went wrong concerned another page.
  useEffect(() => {
    setOpen(null);
    setProblem(null);
  }, [page]);
  // The same goes for another run, but not for what somebody has typed for the next one.
  useEffect(() => {
    setOpen((before) => (before === "edit" ? null : before));
    setProblem(null);
  }, [isActive, run?.id]);
  const order = async (what: Order) => {
    setProblem(null);
    // While nobody leads, it is sent again and again.
    setOrdered(what);
    try {
      await act(`api/v1/runs/${run?.id}/${what}`, {});
    } catch (error) {
      setProblem(problemOf(error));
    } finally {
      setOrdered(null);
    }
  };
  const leave = () => signOut().catch((error: unknown) => setProblem(problemOf(error)));
  const isStopping = run?.status === "stopping" || ordered === "stop";
  const isBusy = isStopping || ordered !== null;
  const isSearch = state.run?.search !== undefined;
  return (
    <IdentityContext.Provider value={identity}>
      <a class="skip" href={`#${page}`} onClick={focusMain}>
        To the content
      </a>
      <StatusBar feed={state} workers={workers?.length ?? null} isQuorumLost={isQuorumLost}>
        {isActive && mayAct && (
          <>
            <button type="button" onClick={() => setOpen("edit")} disabled={isBusy || isSearch}>
              Edit
            </button>
            <button type="button" class="danger" onClick={() => order("stop")} disabled={isBusy}>
              {isStopping ? "Stopping…" : "Stop"}
            </button>
            <button type="button" onClick={() => order("reset")} disabled={isBusy || isSearch}>
              {ordered === "reset" ? "Resetting…" : "Reset"}
            </button>
          </>
        )}
        {run?.status === "stopped" && mayAct && (
          <button type="button" class="main" onClick={() => setOpen("start")}>
            New run
          </button>
        )}
        {!mayAct && (
          <span class="muted" title="Only operators start, change and stop runs">
            Read-only
          </span>
        )}
        <button type="button" class="plain" onClick={toggleTheme} aria-label={`Change to ${other(theme)} colours`}>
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
        news={{
          failures: state.run?.errors.length ?? 0,
          exceptions: state.run?.exceptions.length ?? 0,
          logs: unseen,
        }}
      />
      <main id="main" tabIndex={-1}>
        <h1 class="hidden">{title}</h1>
        {cluster.value !== null && cluster.problem === null && (
          <QuorumNotice cluster={cluster.value} hasLink={page !== "cluster"} />
        )}
        {identity?.is_read_only && (
          <Notice kind="hint">
            This session is read-only, because it was opened without a quorum. Sign in again when the quorum is back.
          </Notice>
        )}
        {problem !== null && <Notice kind="problem">{problem}</Notice>}
        <Page page={page} feed={feed} state={state} cluster={cluster} logs={logs} theme={theme} workers={workers} />
      </main>
      {open === "edit" && isActive && (
        <Dialog title="Edit the run" close={() => setOpen(null)}>
          <EditForm run={run} done={() => setOpen(null)} />
        </Dialog>
      )}
      {open === "start" && (
        <Dialog title="Start a new run" close={() => setOpen(null)}>
          <StartForm last={run} workers={workers} done={() => setOpen(null)} />
        </Dialog>
      )}
      {open === "about" && <About version={cluster.value?.version ?? null} close={() => setOpen(null)} />}
    </IdentityContext.Provider>
  );
}

function other(theme: Theme): Theme {
  return theme === "dark" ? "light" : "dark";
}

function focusMain(event: Event) {
  event.preventDefault();
  document.getElementById("main")?.focus();
}
