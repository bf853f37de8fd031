import { linesBySubject, subjectOf } from "../comparison";
import { count, dateTime, ms, requestName, runTitle } from "../format";
import { useLook } from "../hooks";
import { Breadcrumb } from "../parts/breadcrumb";
import { Path } from "../parts/path";
import { type Column, Table } from "../parts/table";
import { useStoredRun } from "../stored_run";
import type { Figures, Run, Summary } from "../types";

interface Row {
  name: string;
  own: Figures;
  base: Figures | undefined;
}

function column(title: string, of: (figures: Figures) => number | null, format = ms): Column<Row> {
  const show = ({ own, base }: Row) => (
    <>
      {format(of(own))}
      {base && of(base) !== null && <span class="change muted">was {format(of(base))}</span>}
    </>
  );
  return { key: title, title, show, sort: ({ own }) => of(own) ?? -1 };
}

const formatCount = (value: number | null) => count(value ?? 0);

const COLUMNS: Column<Row>[] = [
  {
    key: "name",
    title: "Name",
    show: ({ name }) => <Path name={name} />,
    sort: ({ name }) => name,
    isText: true,
    isWide: true,
  },
  column("#\u00a0Requests", (line) => line.requests, formatCount),
  column("#\u00a0Connections", (line) => line.connect_us.count, formatCount),
  column("Connect (ms)", (line) => line.connect_us.mean),
  column("TLS handshake (ms)", (line) => line.tls_us.mean),
  column("First byte (ms)", (line) => line.first_byte_us.mean),
  column("Total (ms)", (line) => (line.service_latency_us ?? line.latency_us).mean),
];

/** Where requests spend their time, beside another run, the baseline or the old side. */
export function PhasesPage({ run, baseId }: { run: Run; baseId: string | null }) {
  // The comparison of a paired run names the run itself as its base.
  const old = baseId === null ? run.old_side : undefined;
  const stored = useStoredRun(old ? null : (baseId ?? run.comparison?.base));
  const base = useLook<Summary>(stored ? `api/v1/runs/${stored.id}` : null, "until answered").value;
  const baseLines = base && linesBySubject(base);
  const against = base
    ? `${runTitle(base.run)} of ${dateTime(base.run.started_unix_ms)}`
    : old?.totals && "the old side";
  return (
    <>
      <Breadcrumb parent="statistics" title="Request phases" detail={against ? `against ${against}` : ""} />
      <p class="muted caption">Mean times. Connect and TLS handshake are per new connection.</p>
      <Table<Row>
        label="Request phases"
        columns={COLUMNS}
        rows={run.endpoints.map((own) => ({ name: requestName(own), own, base: baseLines?.get(subjectOf(own)) }))}
        rowKey={({ name }) => name}
        last={{ name: "Aggregated", own: run.totals, base: (base ?? old)?.totals }}
        empty="No completed requests yet."
        sortedBy="name"
      />
    </>
  );
}
