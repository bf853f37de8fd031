import { endpointLink, linkTo } from "../address";
import { count, ms, percent, rate, requestName } from "../format";
import { useLasting } from "../lasting";
import { Metrics } from "../parts/metrics";
import { Path } from "../parts/path";
import { WholeRun } from "../parts/period_bar";
import { SearchSteps } from "../parts/search";
import { type Column, NAMES, Table } from "../parts/table";
import { usePeriod } from "../period";
import type { Line, Run } from "../types";

/** A row of the table. The aggregate has no page of its own. */
type Row = Line & { isAggregate?: boolean };

const COLUMNS: Column<Row>[] = [
  { key: "type", title: "Type", show: (line) => line.method, sort: (line) => line.method, isText: true },
  {
    key: "name",
    title: "Name",
    show: nameOf,
    sort: (line) => line.name,
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  { key: "requests", title: "#\u00a0Requests", show: (line) => count(line.requests), sort: (line) => line.requests },
  { key: "fails", title: "#\u00a0Fails", show: fails, sort: (line) => line.failures, isPrimary: true },
  { key: "fail_ratio", title: "Fail ratio", show: (line) => percent(line.fail_ratio), sort: (line) => line.fail_ratio },
  { ...latency("median", "Median (ms)", (line) => line.latency_us.p50), isPrimary: true },
  { ...latency("p95", "p95 (ms)", (line) => line.latency_us.p95), isPrimary: true },
  { ...latency("p99", "p99 (ms)", (line) => line.latency_us.p99), isPrimary: true },
  latency("average", "Mean (ms)", (line) => line.latency_us.mean),
  latency("min", "Min (ms)", (line) => line.latency_us.min),
  latency("max", "Max (ms)", (line) => line.latency_us.max),
  {
    key: "size",
    title: "Mean size (bytes)",
    show: (line) => count(Math.round(line.mean_content_bytes)),
    sort: (line) => line.mean_content_bytes,
  },
];

/** In an open model, latencies count from when requests were due; these count from when they were sent. */
const SERVICE: Column<Line>[] = [
  latency("service_median", "Service median (ms)", (line) => line.service_latency_us?.p50 ?? null),
  latency("service_p95", "Service p95 (ms)", (line) => line.service_latency_us?.p95 ?? null),
  latency("service_p99", "Service p99 (ms)", (line) => line.service_latency_us?.p99 ?? null),
];

const CURRENT_RATES: Column<Line>[] = [
  perSecond("rps", "Current RPS", (line) => line.current_rps ?? 0),
  perSecond("failures_per_s", "Current Failures/s", (line) => line.current_failures_per_s ?? 0),
];

/** The last seconds of a finished run are not representative, so it shows the mean rates, as reports and files do. */
const MEAN_RATES: Column<Line>[] = [
  perSecond("rps", "RPS", (line) => line.rps),
  perSecond("failures_per_s", "Failures/s", (line) => line.failures_per_s),
];

/** Windows keep no minimum, sizes or service times. */
const PERIOD_COLUMNS = [...COLUMNS.filter(({ key }) => key !== "min" && key !== "size"), ...MEAN_RATES];

/** The columns of a run: service times stand beside the latencies. */
function columnsOf({ run: { status }, arrivals, is_k6_script: isScript }: Run): Column<Row>[] {
  const end = COLUMNS.findIndex((column) => column.key === "average");
  const service = arrivals ? SERVICE : [];
  const rates = status === "stopped" ? MEAN_RATES : CURRENT_RATES;
  // k6 reports no sizes.
  const rest = COLUMNS.slice(end).filter((column) => !isScript || column.key !== "size");
  return [...COLUMNS.slice(0, end), ...service, ...rest, ...rates];
}

function nameOf(row: Row) {
  return row.isAggregate ? (
    row.name
  ) : (
    <a href={endpointLink(row)}>
      <span class="narrow-only">{row.method} </span>
      <Path name={row.name} />
    </a>
  );
}

function fails(line: Line) {
  return line.failures === 0 ? "0" : <span class="bad">{count(line.failures)}</span>;
}

/** Until the user sorts the table. Both parts are by name, so that rows rarely move. */
function failingFirst(lines: Line[]): Line[] {
  const isSound = (line: Line) => Number(line.failures === 0);
  return [...lines].sort((one, other) => isSound(one) - isSound(other) || NAMES.compare(one.name, other.name));
}

function latency(key: string, title: string, of: (line: Line) => number | null): Column<Line> {
  return { key, title, show: (line) => ms(of(line)), sort: (line) => of(line) ?? -1 };
}

function perSecond(key: string, title: string, of: (line: Line) => number): Column<Line> {
  return { key, title, show: (line) => rate(of(line)), sort: of };
}

/** Locust's table, of the run or of the selected period. */
export function Statistics({ run }: { run: Run }) {
  const [text, setText] = useLasting("statistics.text", "");
  const words = text.toLowerCase().split(/\s+/);
  const isFound = (line: Line) => words.every((word) => requestName(line).toLowerCase().includes(word));
  const period = usePeriod();
  const { endpoints, groups, totals } = period ?? run;
  const columns = period ? PERIOD_COLUMNS : columnsOf(run);
  const notFound = "No rows match the filter.";
  return (
    <>
      {run.search && <SearchSteps search={run.search} />}
      <Table<Row>
        label="Requests"
        columns={columns}
        rows={failingFirst(endpoints.filter(isFound))}
        rowKey={requestName}
        rowLink={endpointLink}
        last={{ ...totals, method: "", name: "Aggregated", isAggregate: true }}
        empty={endpoints.length === 0 ? `No completed requests ${period ? "in this period" : "yet"}.` : notFound}
        choiceKept="requests"
        head={
          <>
            <label class="search">
              Filter
              <input type="search" value={text} onInput={(event) => setText(event.currentTarget.value)} />
            </label>
            <a href={linkTo("phases")}>Request phases</a>
          </>
        }
      />
      {groups.length > 0 && (
        <>
          <h2>Transactions</h2>
          <Table
            label="Transactions"
            columns={columns}
            rows={failingFirst(groups.filter(isFound))}
            rowKey={requestName}
            rowLink={endpointLink}
            empty={notFound}
          />
        </>
      )}
      {run.metrics !== undefined && (
        <>
          <h2>
            Metrics <WholeRun />
          </h2>
          <Metrics
            label="Metrics"
            metrics={run.metrics.filter(({ name }) => words.every((word) => name.toLowerCase().includes(word)))}
            empty={notFound}
          />
        </>
      )}
      {run.builtin_metrics && (
        <details>
          <summary>
            Built-in metrics <WholeRun />
          </summary>
          <Metrics label="Built-in metrics" metrics={run.builtin_metrics} empty={notFound} />
        </details>
      )}
    </>
  );
}
