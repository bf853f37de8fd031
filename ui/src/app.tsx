import { useEffect, useRef, useState } from "preact/hooks";

import { currentAddress, isOfRun, linkTo, linkWith, selectedRun } from "./address";
import { problemOf } from "./api";
import type { Feed, FeedState } from "./feed";
import { dateTime, runTitle } from "./format";
import { StartForm } from "./forms/start_form";
import { useAddressChanges, useFeed, useLook, useTheme, useTitle } from "./hooks";
import { type Identity, IdentityContext, signOut } from "./identity";
import { useUnseen } from "./logs";
import { currentPage, listSections, type PageName, TITLES, tabOf } from "./page_names";
import { About } from "./parts/about";
import { Dialog } from "./parts/dialog";
import { DisconnectedNotice } from "./parts/disconnected_notice";
import { Tabs } from "./parts/navigation";
import { Notice } from "./parts/notice";
import { QuorumNotice } from "./parts/quorum_notice";
import { RunHeader } from "./parts/run_header";
import { TopBar } from "./parts/top_bar";
import { quorumOf } from "./quorum";
import { isFirstRunShown, Page } from "./routes";
import { ClusterContext, takesConcurrentRuns } from "./sharing";
import type { Cluster, Logs, RunHead } from "./types";

export function App({ feed }: { feed: Feed }) {
  const state = useFeed(feed);
  useAddressChanges();
  useStableSelection(state);
  const [theme, toggleTheme] = useTheme();
  const [open, setOpen] = useState<"start" | "about" | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const page = currentPage();
  const showsRun = isOfRun(currentAddress());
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
  const selected = selectedRun();
  // The feed takes a moment to follow the address, and no page may show another run meanwhile.
  const shown = showsRun && (selected === null || state.run?.run.id === selected) ? state.run : null;
  const identity = useLook<Identity>("api/v1/session", "until answered").value;
  const mayAct = identity?.role !== "viewer";
  useTitle(page === "manual" ? null : titleOf(page, shown?.run ?? null));
  // What was open or went wrong concerned another page.
  useEffect(() => setOpen(null), [page]);
  useEffect(() => setProblem(null), [page, shown?.run.status === "stopped", shown?.run.id]);
  // The link that led here is gone, and may have been far down a table.
  const place = `${showsRun} ${tabOf(page) === page ? "" : page}`;
  const lastPlace = useRef(place);
  useEffect(() => {
    if (place !== lastPlace.current) {
      lastPlace.current = place;
      scrollTo(0, 0);
      if (document.activeElement === document.body) {
        document.getElementById("main")?.focus({ preventScroll: true });
      }
    }
  }, [place]);
  const leave = () => signOut().catch((error: unknown) => setProblem(problemOf(error)));
  const isBusy = state.active.length > 0;
  const offersStart = mayAct && (isBusy ? takesConcurrentRuns(cluster.value) : !isFirstRunShown(state));
  const sections = listSections(cluster.value);
  const section = sections.find(({ pages }) => pages.includes(showsRun ? "runs" : tabOf(page)));
  const counts: Partial<Record<PageName, number>> = { queue: state.queued.length, logs: unseen };
  const toTab = (title: string, pages: PageName[], isCurrent: boolean) => ({
    title,
    link: linkTo(pages[0] ?? ""),
    isCurrent,
    count: pages.reduce((sum, one) => sum + (counts[one] ?? 0), 0),
    isCalm: pages.includes("queue"),
  });
  return (
    <IdentityContext.Provider value={identity}>
      <ClusterContext.Provider value={cluster.value}>
        <a class="skip" href={linkWith({})} onClick={focusMain}>
          Skip to content
        </a>
        <TopBar
          sections={sections.map((one) => toTab(one.title, one.pages, one === section))}
          feed={state}
          shown={shown?.run.id ?? null}
          isQuorumLost={isQuorumLost}
        >
          {offersStart && (
            <button type="button" class={isBusy ? "" : "main"} onClick={() => setOpen("start")}>
              New run
            </button>
          )}
          {!mayAct && (
            <span class="muted" title="Your role cannot start, edit or stop runs">
              Read-only
            </span>
          )}
          <a class="manual-link" href={linkTo("manual")}>
            Manual
          </a>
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
        </TopBar>
        {shown && (
          <RunHeader key={shown.run.id} run={shown} page={page} isConnected={state.isConnected} report={setProblem} />
        )}
        {!showsRun && section && section.pages.length > 1 && (
          <Tabs
            label={`Pages of ${section.title}`}
            tabs={section.pages.map((one) => toTab(TAB_TITLES[one] ?? TITLES[one], [one], one === page))}
          />
        )}
        <main id="main" tabIndex={-1} class={isUnreachable ? "stale" : ""}>
          {isUnreachable && <DisconnectedNotice cluster={cluster.value} />}
          {shown === null && page !== "manual" && <h1 class={page === "device" ? "" : "hidden"}>{TITLES[page]}</h1>}
          {/* The Cluster page has the masters' own warnings, which include this one. */}
          {cluster.value !== null && cluster.problem === null && page !== "cluster" && (
            <QuorumNotice cluster={cluster.value} />
          )}
          {identity?.is_read_only && (
            <Notice kind="hint">
              This session is read-only: it was opened without a quorum. Sign in again once the quorum is restored.
            </Notice>
          )}
          {problem !== null && <Notice kind="problem">{problem}</Notice>}
          <Page page={page} run={shown} feed={feed} state={state} cluster={cluster} logs={logs} theme={theme} />
        </main>
        {open === "start" && (
          <Dialog title="Start a new run" close={() => setOpen(null)}>
            <StartForm last={state.run?.run ?? null} done={() => setOpen(null)} />
          </Dialog>
        )}
        {open === "about" && <About version={cluster.value?.version ?? null} close={() => setOpen(null)} />}
      </ClusterContext.Provider>
    </IdentityContext.Provider>
  );
}

/** The first tab of a section, where that would repeat the section's title. */
const TAB_TITLES: Partial<Record<PageName, string>> = { runs: "All runs", cluster: "Masters" };

/** What tells this view from others in the browser's history. */
function titleOf(page: PageName, run: RunHead | null): string {
  const { query, rest } = currentAddress();
  const subject = query.get("name") ?? query.get("scenario");
  const own = page === "runs" && rest !== "" ? "Compared runs" : TITLES[page];
  return [subject, own, run && `${runTitle(run)} ${dateTime(run.started_unix_ms)}`].filter(Boolean).join(" · ");
}

/**
 * Selects the shown run as soon as another one could replace it as the default run. Otherwise the page would switch when
 * this run ends, and a click on Stop could hit the next one.
 */
function useStableSelection({ run, active, queued }: FeedState) {
  const id = run?.run.id;
  const isOneOfMany = id !== undefined && active.includes(id) && active.length + queued.length > 1;
  const followsDefault = () => isOfRun(currentAddress()) && selectedRun() === null;
  const mustSelect = isOneOfMany && followsDefault();
  useEffect(() => {
    // The user may have selected a run since this was rendered.
    if (mustSelect && followsDefault()) {
      location.replace(linkWith({ run: id }));
    }
  }, [mustSelect, id]);
}

function focusMain(event: Event) {
  event.preventDefault();
  document.getElementById("main")?.focus();
}
