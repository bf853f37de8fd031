import { linkTo } from "../address";
import { type Cause, listCauses } from "../failure_causes";
import { count, dateTime, duration } from "../format";
import { Path } from "../parts/path";
import { WholeRun } from "../parts/period_bar";
import { type Column, Table } from "../parts/table";
import { usePeriod } from "../period";
import type { Run } from "../types";

const samplesLink = ({ method, name, error, examples }: Cause) =>
  linkTo("samples", { method, name, error: examples?.[0] ?? error });

const COLUMNS: Column<Cause>[] = [
  {
    key: "count",
    title: "#\u00a0Failures",
    show: (row) =>
      row.isOfWholeRun ? (
        <>
          <WholeRun /> {count(row.occurrences)}
        </>
      ) : (
        count(row.occurrences)
      ),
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
    show: (row) => (
      <>
        <a href={samplesLink(row)}>{row.error || "(no message)"}</a>
        {row.reasons?.map(({ at_s, text }) => (
          <p key={text} class="reason">
            <span class="muted">at {duration(at_s * 1_000)}:</span> {text}
          </p>
        ))}
      </>
    ),
    sort: (row) => row.error,
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  {
    key: "first",
    title: "First in the run",
    show: (row) => dateTime(row.first_seen_unix_ms),
    sort: (row) => row.first_seen_unix_ms,
    isTight: true,
  },
  {
    key: "last",
    title: "Last in the run",
    show: (row) => dateTime(row.last_seen_unix_ms),
    sort: (row) => row.last_seen_unix_ms,
    isTight: true,
  },
];

export function Failures({ run }: { run: Run }) {
  const [all, period] = [listCauses(run), usePeriod()];
  const causes = period?.causes ?? all;
  return (
    <>
      {causes.length > 0 && <p class="muted caption">Select a failure to see its requests and responses.</p>}
      <FailureTable failures={causes} />
      {all.length < run.errors.length && (
        <details class="exact-failures">
          <summary>
            By exact message <WholeRun />
          </summary>
          <FailureTable label="Failures by exact message" failures={run.errors} />
        </details>
      )}
    </>
  );
}

interface TableProps {
  label?: string;
  failures: Cause[];
  isOfOneEndpoint?: boolean;
}

/** Distinct failures; a row opens its samples. */
export function FailureTable({ label = "Failures", failures, isOfOneEndpoint }: TableProps) {
  return (
    <Table
      label={label}
      columns={isOfOneEndpoint ? COLUMNS.filter(({ key }) => key !== "method" && key !== "name") : COLUMNS}
      rows={failures}
      rowKey={(row) => `${row.method} ${row.name} ${row.error}`}
      rowLink={samplesLink}
      empty={`No failed requests${usePeriod() ? " in this period" : ""}.`}
    />
  );
}
