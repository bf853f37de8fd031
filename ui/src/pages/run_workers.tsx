import { useState } from "preact/hooks";

import { currentAddress, linkTo } from "../address";
import { count, NONE } from "../format";
import { Waiting } from "../parts/notice";
import { WholeRun } from "../parts/period_bar";
import { type Column, Table } from "../parts/table";
import { useRunResource, type WorkerBreakdown, type WorkerTotals } from "../series";
import { useCluster } from "../sharing";
import type { Run } from "../types";
import { WorkerCharts, type WorkerGroup } from "./worker_charts";
import { statColumns } from "./worker_stats";
import { RESOURCES, STATE } from "./workers";

/** Statistics are listed for this many workers, the slowest first. */
const LISTED_MAX = 2_000;

type Measured = WorkerBreakdown["workers"][number];

/** What each worker and each tag measured in a run. */
export function RunWorkers({ run, theme }: { run: Run; theme: string }) {
  const looked = useRunResource<WorkerBreakdown>(run.run, "workers", { sort: "latency", limit: String(LISTED_MAX) });
  if (looked.value === null) {
    return <Waiting looked={looked} />;
  }
  if (looked.value.workers.length === 0) {
    return <p class="muted">{looked.value.unavailable ?? "No worker has reported yet."}</p>;
  }
  return <Tables run={run} breakdown={looked.value} theme={theme} />;
}

function Tables({ run, breakdown, theme }: { run: Run; breakdown: WorkerBreakdown; theme: string }) {
  // The ranking may change with every poll, and the charts should not.
  const [slowest] = useState(breakdown.workers[0]?.name ?? "");
  const group = selectedGroup(breakdown) ?? { kind: "name", name: slowest, size: 1 };
  const link = (kind: WorkerGroup["kind"], name: string) => linkTo("workers", { run: run.run.id, [kind]: name });
  const nameColumn = (kind: WorkerGroup["kind"], title: string): Column<{ name: string }> => ({
    key: "name",
    title,
    show: ({ name }) => (
      <a href={link(kind, name)} aria-current={group.kind === kind && group.name === name ? "true" : undefined}>
        {name}
      </a>
    ),
    sort: ({ name }) => name,
    isText: true,
    isWide: true,
    isPrimary: true,
  });
  const columns: Column<Measured>[] = [
    nameColumn("name", "Worker"),
    ...statColumns<Measured>(breakdown.total, (worker) => worker),
    ...useLiveColumns(run),
    { key: "tags", title: "Tags", show: ({ tags }) => tags.join(", ") || NONE, isText: true },
  ];
  const tagColumns: Column<WorkerBreakdown["tags"][number]>[] = [
    nameColumn("tag", "Tag"),
    { key: "workers", title: "Workers", show: (tag) => count(tag.worker_count), sort: (tag) => tag.worker_count },
    ...statColumns<WorkerTotals>(breakdown.total, (tag) => tag),
  ];
  return (
    <>
      <p class="muted caption">
        Select a row to chart it. <WholeRun />
      </p>
      <Table
        label="Workers"
        columns={columns}
        rows={breakdown.workers}
        rowKey={({ name }) => name}
        rowLink={({ name }) => link("name", name)}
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

/** How each worker is now, while it is in this run. */
function useLiveColumns({ run }: Run): Column<Measured>[] {
  const own = useCluster()?.workers.filter((worker) => worker.run === run.id) ?? [];
  const byName = new Map(own.map((worker) => [worker.name, worker]));
  const live = [STATE, ...RESOURCES.filter(({ key }) => ["users", "cpu", "memory"].includes(key))];
  return (run.status === "stopped" ? [] : live).map(({ key, title, show }) => ({
    key,
    title,
    show: ({ name }) => {
      const worker = byName.get(name);
      return worker ? show(worker) : NONE;
    },
  }));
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
