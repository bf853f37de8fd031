import { useState } from "preact/hooks";

import { currentAddress, linkTo } from "../address";
import { act, problemOf } from "../api";
import { bytes, count, duration, many, NONE, percent, runTitle } from "../format";
import type { Looked } from "../hooks";
import { useIsOperator } from "../identity";
import { ASKING, Notice, Waiting } from "../parts/notice";
import { Share } from "../parts/share";
import { type Column, Table } from "../parts/table";
import { Badge } from "../parts/verdict";
import { isPresent } from "../presence";
import { useRunResource, type WorkerBreakdown, type WorkerTotals } from "../series";
import { isDistributed, supportsSharing } from "../sharing";
import type { Cluster, Run, RunListed, Worker } from "../types";
import { WorkerCharts, type WorkerGroup } from "./worker_charts";
import { statColumns } from "./worker_stats";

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

const STATE: Column<Worker> = { key: "state", title: "State", show: stateOf, sort: (row) => row.state, isText: true };

const RESOURCES: Column<Worker>[] = [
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

const NO_WORKER = "No workers are connected. On each load generator, run: akrida --worker --master-host m1,m2,m3";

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

/** Statistics are listed for this many workers, the slowest first. */
const LISTED_MAX = 2_000;

interface Props {
  cluster: Looked<Cluster>;
  run: Run | null;
  theme: string;
}

/** The workers as the leader knows them, with what each measured in the shown run. */
export function Workers({ cluster, run, theme }: Props) {
  const workers = cluster.value?.workers ?? [];
  const resource = supportsSharing(cluster.value) ? "workers" : null;
  const query = { sort: "latency", limit: String(LISTED_MAX) };
  const breakdown = useRunResource<WorkerBreakdown>(run?.run ?? null, resource, query).value;
  const state = [STATE, ...runColumns(cluster.value?.active_runs ?? [])];
  const quarantined = workers.filter((worker) => worker.state === "quarantined");
  return (
    <>
      {cluster.problem !== null && <Waiting looked={cluster} />}
      {quarantined.map((worker) => (
        <LockedOut key={worker.name} worker={worker} />
      ))}
      {run !== null && breakdown !== null && breakdown.workers.length > 0 ? (
        <WorkersOfRun key={run.run.id} workers={workers} state={state} run={run} breakdown={breakdown} theme={theme} />
      ) : (
        <>
          {breakdown?.unavailable && <p class="muted caption">{breakdown.unavailable}</p>}
          <Table
            label="Workers"
            columns={[NAME, ...state, ...RESOURCES]}
            rows={workers}
            rowKey={(row) => row.name}
            empty={isDistributed(cluster.value) ? NO_WORKER : ASKING}
            sortedBy="name"
          />
        </>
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

/** A worker of the run that has since left the cluster. */
function departed(name: string, tags: string[]): Worker {
  const unknown = { cpu_percent: null, memory_bytes: null, memory_limit_bytes: null, version: NONE };
  return { name, tags, state: "left", users: 0, losses: 0, heard_ms_ago: 0, ...unknown };
}

interface RunProps {
  workers: Worker[];
  /** The columns for what each worker is doing. */
  state: Column<Worker>[];
  run: Run;
  breakdown: WorkerBreakdown;
  theme: string;
}

function WorkersOfRun({ workers, state, run, breakdown, theme }: RunProps) {
  const stats = new Map(breakdown.workers.map((worker) => [worker.name, worker]));
  const names = new Set(workers.map((worker) => worker.name));
  const gone = breakdown.workers.filter(({ name }) => !names.has(name)).map(({ name, tags }) => departed(name, tags));
  // The ranking may change with every poll, and the charts should not.
  const [slowest] = useState(breakdown.workers[0]?.name ?? "");
  const group = selectedGroup(breakdown) ?? { kind: "name", name: slowest, size: 1 };
  const link = (kind: WorkerGroup["kind"], name: string) => linkTo("workers", { [kind]: name });
  const anchor = (kind: WorkerGroup["kind"], name: string) => (
    <a href={link(kind, name)} aria-current={group.kind === kind && group.name === name ? "true" : undefined}>
      {name}
    </a>
  );
  const columns: Column<Worker>[] = [
    { ...NAME, show: ({ name }) => (stats.has(name) ? anchor("name", name) : name) },
    ...state,
    ...statColumns<Worker>(breakdown.total, ({ name }) => stats.get(name)),
    ...RESOURCES,
  ];
  const tagColumns: Column<WorkerBreakdown["tags"][number]>[] = [
    {
      key: "name",
      title: "Tag",
      show: ({ name }) => anchor("tag", name),
      sort: ({ name }) => name,
      isText: true,
      isWide: true,
      isPrimary: true,
    },
    { key: "workers", title: "Workers", show: (tag) => count(tag.worker_count), sort: (tag) => tag.worker_count },
    ...statColumns<WorkerTotals>(breakdown.total, (tag) => tag),
  ];
  return (
    <>
      <p class="muted caption">
        Response times, RPS and failures are those of {runTitle(run.run)}. Select a row to chart it.
      </p>
      <Table
        label="Workers"
        columns={columns}
        rows={[...workers, ...gone]}
        rowKey={({ name }) => name}
        rowLink={({ name }) => (stats.has(name) ? link("name", name) : null)}
        sortedBy="name"
      />
      <WorkerCharts run={run} group={group} workerCount={breakdown.worker_count} theme={theme} />
      {breakdown.tags.length > 0 && (
        <Table
          label="Worker tags"
          columns={tagColumns}
          rows={breakdown.tags}
          rowKey={({ name }) => name}
          rowLink={({ name }) => link("tag", name)}
          sortedBy="name"
        />
      )}
    </>
  );
}

/** The tag or worker that the address names. */
function selectedGroup({ workers, tags }: WorkerBreakdown): WorkerGroup | null {
  const { query } = currentAddress();
  const tag = tags.find(({ name }) => name === query.get("tag"));
  if (tag !== undefined) {
    return { kind: "tag", name: tag.name, size: tag.worker_count };
  }
  const worker = workers.find(({ name }) => name === query.get("name"));
  return worker ? { kind: "name", name: worker.name, size: 1 } : null;
}
