import { count } from "../format";
import { type Column, Table } from "../parts/table";
import { isDistributed, useCluster } from "../sharing";
import type { Exception, Run } from "../types";

const COLUMNS: Column<Exception>[] = [
  {
    key: "count",
    title: "#\u00a0Occurrences",
    show: (row) => count(row.count),
    sort: (row) => row.count,
    isTight: true,
  },
  { key: "message", title: "Message", show: told, sort: (row) => row.message, isText: true, isWide: true },
];

const WORKERS: Column<Exception> = {
  key: "nodes",
  title: "Workers",
  show: (row) => row.nodes.join(", "),
  isText: true,
};

function told(row: Exception) {
  return row.traceback === "" ? (
    row.message
  ) : (
    <details>
      <summary>{row.message}</summary>
      <pre>{row.traceback}</pre>
    </details>
  );
}

/** What the code of users, or what the scenario asks for, could not do. */
export function Exceptions({ run }: { run: Run }) {
  const keyOf = (row: Exception) => `${row.message} ${row.traceback}`;
  const empty = "No exceptions in the scenario's code. For failed requests, see Failures.";
  const columns = isDistributed(useCluster()) ? [...COLUMNS, WORKERS] : COLUMNS;
  return <Table label="Exceptions" columns={columns} rows={run.exceptions} rowKey={keyOf} empty={empty} />;
}
