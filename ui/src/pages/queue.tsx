import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { act, problemOf } from "../api";
import { count, dateTime, duration, NONE, percent, runTitle } from "../format";
import { type Looked, useLook } from "../hooks";
import { mayChange, useIdentity } from "../identity";
import { useOwnerGuard } from "../parts/confirmation";
import { Notice, Waiting } from "../parts/notice";
import { type Column, Table } from "../parts/table";
import { Badge } from "../parts/verdict";
import {
  isDistributed,
  type QueueEntry,
  type QueueStatus,
  supportsSharing,
  UPGRADE_NEEDED,
  useCluster,
} from "../sharing";
import type { Cluster, RunLabel, RunListed } from "../types";

const overviewLink = (run: RunLabel) => linkTo("overview", { run: run.id });

const IDENTITY: Column<RunLabel>[] = [
  {
    key: "name",
    title: "Run",
    show: (run) => <a href={overviewLink(run)}>{runTitle(run)}</a>,
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  { key: "owner", title: "Owner", show: (run) => run.owner ?? NONE, isText: true },
];

/** The active runs, and those that wait for workers. */
export function QueuePage({ cluster: looked }: { cluster: Looked<Cluster> }) {
  const cluster = looked.value;
  if (cluster === null) {
    return <Waiting looked={looked} />;
  }
  if (!supportsSharing(cluster)) {
    return <Notice kind="hint">The queue is {UPGRADE_NEEDED}</Notice>;
  }
  const workersOf = (run: RunListed) => cluster.workers.filter((worker) => worker.run === run.id).length;
  const since = (unixMs: number) => <span title={dateTime(unixMs)}>{duration(cluster.clock_unix_ms - unixMs)}</span>;
  const active: Column<RunListed>[] = [
    ...IDENTITY,
    { key: "status", title: "Status", show: (run) => <Badge word={run.status} tone="good" />, isText: true },
    { key: "workers", title: "Workers", show: (run) => count(workersOf(run)) },
    { key: "elapsed", title: "Elapsed", show: (run) => since(run.started_unix_ms) },
    { key: "requests", title: "#\u00a0Requests", show: (run) => count(run.requests) },
    { key: "failures", title: "Failures", show: (run) => percent(run.failures / Math.max(run.requests, 1)) },
    actionColumn("Stop", (id) => `api/v1/runs/${id}/stop`),
  ];
  const queued: Column<QueueEntry>[] = [
    { key: "position", title: "#", show: (entry) => count(entry.position), isTight: true, isPrimary: true },
    ...IDENTITY,
    { key: "workers", title: "Workers", show: requestedWorkers, isText: true },
    { key: "reason", title: "Reason", show: (entry) => entry.reason ?? NONE, isText: true, isWide: true },
    { key: "waiting", title: "Waiting", show: (entry) => since(entry.queued_unix_ms) },
    actionColumn("Cancel", cancelPath),
  ];
  return (
    <>
      {looked.problem !== null && <Waiting looked={looked} />}
      <h2>Active runs</h2>
      <Table
        label="Active runs"
        columns={active}
        rows={cluster.active_runs ?? []}
        rowKey={(run) => run.id}
        empty="No active runs."
      />
      <h2>Queued runs</h2>
      <Table
        label="Queued runs"
        columns={queued}
        rows={cluster.queue ?? []}
        rowKey={(entry) => entry.id}
        empty={`The queue is empty.${isDistributed(cluster) ? " A new run can join it to wait for workers." : ""}`}
      />
    </>
  );
}

const cancelPath = (id: string) => `api/v1/queue/${id}/cancel`;

function requestedWorkers({ workers, select_tags: tags }: QueueEntry): string {
  return `${workers === null ? "all" : count(workers)}${tags.length > 0 ? ` with ${tags.join(", ")}` : ""}`;
}

function actionColumn(verb: string, pathOf: (id: string) => string): Column<RunLabel> {
  const show = (run: RunLabel) => <RunButton verb={verb} run={run} path={pathOf(run.id)} />;
  return { key: "action", title: "Action", show, isText: true, isTight: true, isPrimary: true };
}

function RunButton({ verb, run, path }: { verb: string; run: RunLabel; path: string }) {
  const [guard, confirmation] = useOwnerGuard();
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  if (!mayChange(useIdentity(), run.owner)) {
    return null;
  }
  const send = async () => {
    setIsBusy(true);
    setProblem(null);
    await act(path, {}).catch((error: unknown) => setProblem(problemOf(error)));
    setIsBusy(false);
  };
  return (
    <>
      <button
        type="button"
        class="danger"
        aria-label={`${verb} ${runTitle(run)}`}
        disabled={isBusy}
        onClick={() => guard(verb, run, send)}
      >
        {verb}
      </button>
      {confirmation}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
    </>
  );
}

/** Stands in for a selected run that has not started. The live feed replaces it when the run does. */
export function QueuedRun({ id }: { id: string }) {
  const entry = useCluster()?.queue?.find((queued) => queued.id === id);
  const path = `api/v1/queue/${encodeURIComponent(id)}`;
  const looked = useLook<QueueStatus>(entry === undefined ? path : null, 2_000);
  if (entry !== undefined) {
    return (
      <section class="card queued" aria-label="Queued run">
        <h2>
          {runTitle(entry)} is number {count(entry.position)} in the <a href={linkTo("queue")}>queue</a>
        </h2>
        <p>{entry.reason}</p>
        <p class="muted">The run starts as soon as its workers are available, even if you close this page.</p>
        <RunButton verb="Cancel" run={entry} path={cancelPath(id)} />
      </section>
    );
  }
  const status = looked.value?.status;
  if (status === "queued" || status === "started" || (status === undefined && !looked.refusal)) {
    return <Waiting looked={looked} />;
  }
  const outcomes = {
    cancelled: "was cancelled before it started",
    expired: `expired in the queue: ${looked.value?.reason}`,
  };
  return (
    <Notice kind="hint">
      Run {id} {status === undefined ? "is unknown, or was deleted" : outcomes[status]}.{" "}
      <a href={linkTo("runs")}>Show all runs</a>
    </Notice>
  );
}
