import { linkTo } from "../address";
import { count, dateTime } from "../format";
import { Path } from "../parts/path";
import { type Column, Table } from "../parts/table";
import type { Failure, Run } from "../types";

const samplesLink = ({ method, name, error }: Failure) => linkTo("samples", { method, name, error });

const COLUMNS: Column<Failure>[] = [
  {
    key: "count",
    title: "#\u00a0Failures",
    show: (row) => count(row.occurrences),
    sort: (row) => row.occurrences,
    isTight: true,
  },
  { key: "method", title: "Method", show: (row) => row.method, sort: (row) => row.method, isText: true },
  {
    key: "name",
    title: "Name",
    show: (row) => <Path name={row.name} />,
    sort: (row) => row.name,
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  {
    key: "message",
    title: "Message",
    show: (row) => <a href={samplesLink(row)}>{row.error || "(no message)"}</a>,
    sort: (row) => row.error,
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  {
    key: "first",
    title: "First seen",
    show: (row) => dateTime(row.first_seen_unix_ms),
    sort: (row) => row.first_seen_unix_ms,
    isTight: true,
  },
  {
    key: "last",
    title: "Last seen",
    show: (row) => dateTime(row.last_seen_unix_ms),
    sort: (row) => row.last_seen_unix_ms,
    isTight: true,
  },
];

export function Failures({ run }: { run: Run }) {
  return (
    <>
      {run.errors.length > 0 && <p class="muted caption">Select a failure to see its requests and responses.</p>}
      <FailureTable failures={run.errors} />
    </>
  );
}

/** Distinct failures; a row opens its samples. */
export function FailureTable({ failures, isOfOneEndpoint }: { failures: Failure[]; isOfOneEndpoint?: boolean }) {
  return (
    <Table
      label="Failures"
      columns={isOfOneEndpoint ? COLUMNS.filter(({ key }) => key !== "method" && key !== "name") : COLUMNS}
      rows={failures}
      rowKey={(row) => `${row.method} ${row.name} ${row.error}`}
      rowLink={samplesLink}
      empty="No failed requests."
    />
  );
}
