// Which pages there are.

import { currentAddress, linkTo } from "./address";
import type { StartResponse } from "./sharing";

/** Pages that show one run. */
const RUN_TABS = {
  overview: "Overview",
  statistics: "Statistics",
  charts: "Charts",
  failures: "Failures",
  exceptions: "Exceptions",
  ratios: "Ratios",
  downloads: "Downloads",
};

const TEAM_TABS = { runs: "Runs", queue: "Queue", scenario: "Scenarios", schedules: "Schedules" };

const CLUSTER_TABS = { workers: "Workers", cluster: "Cluster", logs: "Logs", access: "Access", api: "API" };

export const TAB_GROUPS = [RUN_TABS, TEAM_TABS, CLUSTER_TABS];

export const TITLES = {
  ...RUN_TABS,
  ...TEAM_TABS,
  ...CLUSTER_TABS,
  endpoint: "Endpoint",
  samples: "Failure samples",
  comparison: "Comparison with the baseline",
  phases: "Request phases",
  trend: "Trend",
};

export type PageName = keyof typeof TITLES;

/** Pages without a tab of their own, and the tab that they belong to. */
const PARENTS: Partial<Record<PageName, PageName>> = {
  endpoint: "statistics",
  samples: "failures",
  comparison: "overview",
  phases: "statistics",
  trend: "runs",
};

export function currentPage(): PageName {
  const { page } = currentAddress();
  return Object.hasOwn(TITLES, page) ? (page as PageName) : "overview";
}

export function tabOf(page: PageName): PageName {
  return PARENTS[page] ?? page;
}

export function showsRun(page: PageName): boolean {
  return tabOf(page) in RUN_TABS;
}

/** Shows another run, or with null the default one: on the same tab if that is about a run. */
export function switchRun(run: string | null) {
  const page = currentPage();
  location.hash = linkTo(showsRun(page) || page === "workers" ? tabOf(page) : "overview", { run });
}

/** Shows a run that the user has started. On a cluster that was idle, it is the default run and needs no selection. */
export function showStarted({ run, queue_position }: StartResponse, wasInUse: boolean) {
  switchRun(wasInUse || queue_position ? run : null);
}
