import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { act, problemOf } from "../api";
import { bytes, count, duration, many, NONE, percent, runTitle } from "../format";
import type { Looked } from "../hooks";
import { useIsOperator } from "../identity";
import { ASKING, Notice, Waiting } from "../parts/notice";
import { Share } from "../parts/share";
import { type Column, Table } from "../parts/table";
import { Badge } from "../parts/verdict";
import { isPresent } from "../presence";
import { isDistributed } from "../sharing";
import type { Cluster, RunHead, RunListed, Worker } from "../types";

/** Workers that run users report every second. */
const SILENT_FROM_MS = 3_000;

const NAME: Column<Worker> = {
  key: "name",
  title: "Worker",
  show: (row) => row.name,
  sort: (row) => row.name,
  isText: true,
  isWide: true,
  isPrimary: true,
};

export const STATE: Column<Worker> = {
  key: "state",
  title: "State",
  show: stateOf,
  sort: (row) => row.state,
  isText: true,
};

export const RESOURCES: Column<Worker>[] = [
  {
    key: "users",
    title: "#\u00a0Users",
    show: (row) => (isUnheard(row) ? NONE : count(row.users)),
    sort: (row) => row.users,
  },
  {
    key: "cpu",
    title: "CPU",
    show: (row) =>
      row.cpu_percent === null ? NONE : <Share of={row.cpu_percent / 100} text={percent(row.cpu_percent / 100)} />,
    sort: (row) => row.cpu_percent ?? -1,
  },
  {
    key: "memory",
    title: "Memory",
    show: memory,
    sort: (row) => row.memory_bytes ?? -1,
  },
  { key: "losses", title: "Times lost", show: (row) => count(row.losses), sort: (row) => row.losses },
  { key: "tags", title: "Tags", show: (row) => row.tags.join(", ") || NONE, isText: true },
  { key: "version", title: "Version", show: (row) => row.version, sort: (row) => row.version, isText: true },
];

/** Whether no leader receives a worker's heartbeats. Its users may keep running meanwhile. */
function isUnheard(worker: Worker): boolean {
  return isPresent(worker) && worker.heard_ms_ago === null;
}

/** What a worker does, as far as it is known: masters wait for a silent one before they give it up. */
function stateOf(worker: Worker) {
  if (isUnheard(worker)) {
    return <Badge word="unknown" tone="calm" />;
  }
  const { state, heard_ms_ago: heardMsAgo } = worker;
  return state === "running" && heardMsAgo !== null && heardMsAgo >= SILENT_FROM_MS ? (
    <Badge word={`no heartbeat for ${duration(heardMsAgo)}`} tone="warning" />
  ) : (
    <Badge word={state} tone={toneOf(state)} />
  );
}

/** With a limit, how near it is. */
function memory({ memory_bytes: used, memory_limit_bytes: limit }: Worker) {
  if (used === null || limit === null) {
    return bytes(used);
  }
  return <Share of={used / limit} text={`${bytes(used)} of ${bytes(limit)}`} />;
}

const NO_WORKER = "No workers are connected. The tab Masters has the command that adds one.";

function toneOf(state: string) {
  switch (state) {
    case "missing":
    case "quarantined":
      return "bad";
    case "running":
      return "good";
    default:
      return "calm";
  }
}

/** Why the masters no longer let a worker in, and how an operator changes that. */
function LockedOut({ worker: { name, losses } }: { worker: Worker }) {
  const mayAct = useIsOperator();
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const readmit = async () => {
    setIsBusy(true);
    setProblem(null);
    await act("api/v1/workers/readmit", { name }).catch((error: unknown) => setProblem(problemOf(error)));
    setIsBusy(false);
  };
  return (
    <>
      <Notice kind="hint">
        Worker {name} is quarantined: it was lost {many(losses, "time")} during runs.{" "}
        {mayAct && (
          <button type="button" disabled={isBusy} onClick={readmit}>
            Readmit {name}
          </button>
        )}
      </Notice>
      {problem !== null && (
        <Notice kind="problem">
          Cannot readmit {name}: {problem}
        </Notice>
      )}
    </>
  );
}

/** The workers as the leader knows them. `last` is the current run, or else the last one. */
export function Workers({ cluster, last }: { cluster: Looked<Cluster>; last: RunHead | null }) {
  const workers = cluster.value?.workers ?? [];
  const quarantined = workers.filter((worker) => worker.state === "quarantined");
  return (
    <>
      {cluster.problem !== null && <Waiting looked={cluster} />}
      {quarantined.map((worker) => (
        <LockedOut key={worker.name} worker={worker} />
      ))}
      <Table
        label="Workers"
        columns={[NAME, STATE, ...runColumns(cluster.value?.active_runs ?? []), ...RESOURCES]}
        rows={workers}
        rowKey={(row) => row.name}
        empty={isDistributed(cluster.value) ? NO_WORKER : ASKING}
        sortedBy="name"
      />
      {last && (
        <p>
          <a href={linkTo("workers", { run: last.id })}>What each worker measured in {runTitle(last)}</a>
        </p>
      )}
    </>
  );
}

/** Which run each worker is in, if there are several. */
function runColumns(active: RunListed[]): Column<Worker>[] {
  const titles = new Map(active.map((run) => [run.id, runTitle(run)]));
  const titleOf = (worker: Worker) => titles.get(worker.run ?? "") ?? NONE;
  return active.length > 1
    ? [{ key: "run", title: "Run", show: titleOf, sort: titleOf, isText: true, isWide: true }]
    : [];
}
