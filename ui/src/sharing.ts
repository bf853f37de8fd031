// What a cluster that teams share adds: concurrent runs, the queue, named scenarios and trends.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { type Looked, useLook } from "./hooks";
import type * as Api from "./schemas.generated";
import type { Cluster, RunListed, Scenario, Sent } from "./types";

export type QueueEntry = Sent<Api.QueueEntry>;

export type QueueStatus = Sent<Api.QueueStatus> & { status: "queued" | "started" | "cancelled" | "expired" };

/** The response to a start. */
export type StartResponse = Api.Started;

export type NamedScenario = Api.ScenarioListed;

export type TrendRun = RunListed & Sent<Omit<Api.TrendRun, keyof RunListed>, "result">;

export type Trend = Omit<Sent<Api.Trend>, "runs" | "evicted"> & { runs: TrendRun[]; evicted?: TrendRun[] };

/** The cluster version that introduced all this, and series by endpoint and worker. */
const SHARING_VERSION = 5;

/** The cluster version that introduced schedules, workers on demand and the deletion of runs. */
const SCHEDULING_VERSION = 6;

export const UPGRADE_NEEDED = "available once all masters are upgraded from version 0.1.0.";

/** The keys of a start that joins the queue. A closed tab cannot renew its entry, so the entry is detached. */
export const QUEUE_KEYS = { wait_for_turn_ms: 24 * 3_600_000, detach: true };

/** Null until a master has responded. */
export const ClusterContext = createContext<Cluster | null>(null);

export function useCluster(): Cluster | null {
  return useContext(ClusterContext);
}

/** Whether one process runs the test by itself. */
export function isStandalone(cluster: Cluster | null): boolean {
  return cluster?.is_standalone === true;
}

/** False until the server has responded, so that a single process never shows the parts of a cluster. */
export function isDistributed(cluster: Cluster | null): boolean {
  return cluster !== null && !isStandalone(cluster);
}

/** Whether a run may be started, or queued, while another one is active. */
export function takesConcurrentRuns(cluster: Cluster | null): boolean {
  return isDistributed(cluster) && supportsSharing(cluster);
}

export function supportsSharing(cluster: Cluster | null): boolean {
  return (cluster?.cluster_version ?? 0) >= SHARING_VERSION;
}

export function supportsScheduling(cluster: Cluster | null): boolean {
  return (cluster?.cluster_version ?? 0) >= SCHEDULING_VERSION;
}

/** Whether the cluster is known to have a master that is too old for these features. */
export function useIsOutdated(): boolean {
  const cluster = useCluster();
  return cluster !== null && !supportsSharing(cluster);
}

/** Whether a new run may have to wait for workers. */
export function isInUse(cluster: Cluster | null): boolean {
  return (cluster?.active_runs?.length ?? 0) + (cluster?.queue?.length ?? 0) > 0;
}

export function useNamedScenarios(again: unknown = null): NamedScenario[] {
  const path = supportsSharing(useCluster()) ? "api/v1/scenarios" : null;
  return useLook<NamedScenario[]>(path, "until answered", again).value ?? [];
}

/** Where a scenario is read: a named one, or with null the cluster's default scenario. */
export function scenarioPath(name: string | null): string {
  return name === null ? "api/v1/scenario" : `api/v1/scenarios/show?${new URLSearchParams({ name })}`;
}

export type ScenarioResponse = Scenario | { outline: Scenario };

export function outlineOf(response: ScenarioResponse): Scenario {
  return "outline" in response ? response.outline : response;
}

export function useScenario(path: string | null, again: unknown): Looked<Scenario> {
  const looked = useLook<ScenarioResponse>(path, "until answered", again);
  return { ...looked, value: looked.value && outlineOf(looked.value) };
}
