// Which pages there are: those of the four sections, and below Runs those of one run.

import { currentAddress, isOfRun, linkTo } from "./address";
import { isDistributed, isStandalone, type StartResponse } from "./sharing";
import type { Cluster } from "./types";

export const TITLES = {
  home: "Start",
  overview: "Overview",
  statistics: "Statistics",
  charts: "Charts",
  failures: "Failures",
  exceptions: "Exceptions",
  ratios: "Ratios",
  details: "Details",
  downloads: "Downloads",
  endpoint: "Endpoint",
  samples: "Failure samples",
  comparison: "Comparison",
  phases: "Request phases",
  runs: "Runs",
  queue: "Queue",
  scenario: "Scenarios",
  trend: "Trend",
  schedules: "Schedules",
  cluster: "Cluster",
  workers: "Workers",
  logs: "Logs",
  access: "Access",
  api: "API",
  manual: "Manual",
  device: "Sign in a command line",
};

export type PageName = keyof typeof TITLES;

export interface Section {
  title: string;
  /** Its tabs. The section's link leads to the first. */
  pages: [PageName, ...PageName[]];
}

/** The top level. A single process has no cluster, queue or workers to show. */
export function listSections(cluster: Cluster | null): Section[] {
  const common: Section[] = [
    { title: "Runs", pages: isDistributed(cluster) ? ["runs", "queue"] : ["runs"] },
    { title: "Scenarios", pages: ["scenario"] },
    { title: "Schedules", pages: ["schedules"] },
  ];
  if (cluster === null) {
    return common;
  }
  return isStandalone(cluster)
    ? [...common, { title: "System", pages: ["logs", "access", "api"] }]
    : [...common, { title: "Cluster", pages: ["cluster", "workers", "logs", "access", "api"] }];
}

export function listRunTabs(cluster: Cluster | null): PageName[] {
  const workers: PageName[] = isDistributed(cluster) ? ["workers"] : [];
  return ["overview", "statistics", "charts", "failures", "exceptions", "ratios", ...workers, "details", "downloads"];
}

/** Pages without a tab of their own, and the tab that they belong to. */
const PARENTS: Partial<Record<PageName, PageName>> = {
  endpoint: "statistics",
  samples: "failures",
  comparison: "overview",
  phases: "statistics",
  trend: "scenario",
};

export function currentPage(): PageName {
  const { page } = currentAddress();
  return Object.hasOwn(TITLES, page) ? (page as PageName) : "home";
}

export function tabOf(page: PageName): PageName {
  return PARENTS[page] ?? page;
}

/** Opens a run that the user has started: on the same tab if that is about a run. */
export function showStarted({ run }: StartResponse) {
  const tab = isOfRun(currentAddress()) ? tabOf(currentPage()) : "overview";
  location.hash = linkTo(tab, { run, from: null, to: null });
}
