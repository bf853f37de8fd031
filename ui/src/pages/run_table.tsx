import { figureKey, formatChange, formatInterval, subjectOf } from "../comparison";
import { count, ms, NONE, percent, rate, requestName } from "../format";
import { useIsNarrow } from "../hooks";
import { Path } from "../parts/path";
import { primaryFirst } from "../parts/table";
import type { ComparedFigure, Comparison, Figures, Summary } from "../types";

interface Measure {
  title: string;
  of: (figures: Figures) => number | null;
  show: (value: number) => string;
  /** What masters call it when they compare runs; they do not compare counts. */
  key?: ComparedFigure["figure"];
  isPrimary?: boolean;
}

const MEASURES: Measure[] = [
  { title: "#\u00a0Requests", of: (figures) => figures.requests, show: count },
  { title: "RPS", of: (figures) => figures.rps, show: rate, key: "rps" },
  { title: "Failures", of: (figures) => figures.fail_ratio, show: percent, key: "fail_ratio" },
  { title: "Median (ms)", of: (figures) => figures.latency_us.p50, show: ms, key: "p50_us", isPrimary: true },
  { title: "p95 (ms)", of: (figures) => figures.latency_us.p95, show: ms, key: "p95_us", isPrimary: true },
  { title: "p99 (ms)", of: (figures) => figures.latency_us.p99, show: ms, key: "p99_us", isPrimary: true },
  { title: "Mean (ms)", of: (figures) => figures.latency_us.mean, show: ms, key: "mean" },
];

interface Props {
  runs: Summary[];
  /** Of each run but the first, once the masters have answered. */
  comparisons: (Comparison | undefined)[];
}

interface Row {
  kind: ComparedFigure["kind"];
  title: string;
  /** Its name in comparisons. */
  endpoint: string;
  /** By run. */
  figures: (Figures | undefined)[];
}

function rowsOf(runs: Summary[], kind: "request" | "group"): Row[] {
  const lines = runs.map((run) => (kind === "group" ? run.groups : run.endpoints));
  const byName = lines.map((own) => new Map(own.map((line) => [requestName(line), line])));
  const all = new Map(byName.flatMap((own) => [...own]));
  return [...all].map(([title, line]) => ({
    kind,
    title,
    endpoint: subjectOf(line),
    figures: byName.map((own) => own.get(title)),
  }));
}

/** Runs line by line, the later ones with their difference to the first. Regressed and failing endpoints come first. */
export function RunTable({ runs, comparisons }: Props) {
  const measures = useIsNarrow() ? primaryFirst(MEASURES) : MEASURES;
  const changes = [undefined, ...comparisons].map((of) => new Map(of?.figures.map((row) => [figureKey(row), row])));
  const severityOf = ({ kind, endpoint, figures }: Row) => {
    const results = changes.flatMap((of) =>
      MEASURES.map(({ key }) => key && of.get(figureKey({ kind, endpoint, figure: key }))?.result),
    );
    return results.includes("regressed") ? 2 : Number(figures.some((of) => of !== undefined && of.failures > 0));
  };
  const ranked = [...rowsOf(runs, "request"), ...rowsOf(runs, "group")].map((row) => ({
    row,
    severity: severityOf(row),
  }));
  const rows = ranked.sort((one, other) => other.severity - one.severity).map(({ row }) => row);
  const total: Row = {
    kind: "aggregate",
    title: "Aggregated",
    endpoint: "Aggregated",
    figures: runs.map((run) => run.totals),
  };
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached with the keyboard.
    <section class="scroll comparison" tabIndex={0} aria-label="Comparison">
      <table>
        {runs.length > 1 && <caption class="muted">Against run 1: ⚠ regressed, ✓ improved, ? inconclusive</caption>}
        <thead>
          <tr>
            <th class="text" scope="col">
              Endpoint
            </th>
            {runs.length > 1 && (
              <th class="text" scope="col">
                Run
              </th>
            )}
            {measures.map((measure) => (
              <th class="figure" scope="col" key={measure.title}>
                {measure.title}
              </th>
            ))}
          </tr>
        </thead>
        {rows.map((row) => (
          <tbody key={`${row.kind} ${row.title}`}>
            <Rows row={row} changes={changes} measures={measures} />
          </tbody>
        ))}
        <tfoot>
          <Rows row={total} changes={changes} measures={measures} />
        </tfoot>
      </table>
    </section>
  );
}

interface RowsProps {
  row: Row;
  /** The compared statistics of each run, by `figureKey`. */
  changes: Map<string, ComparedFigure>[];
  measures: Measure[];
}

/** A line of each run. */
function Rows({ row: { kind, title, endpoint, figures }, changes, measures }: RowsProps) {
  return (
    <>
      {figures.map((of, place) => (
        <tr key={place}>
          {place === 0 && (
            <td class="text wide" rowSpan={figures.length}>
              <Path name={title} />
            </td>
          )}
          {figures.length > 1 && <td class="text">{place + 1}</td>}
          {measures.map((measure) => (
            <td class="figure" key={measure.title}>
              {shown(measure, of)}
              {measure.key && <Change row={changes[place]?.get(figureKey({ kind, endpoint, figure: measure.key }))} />}
            </td>
          ))}
        </tr>
      ))}
    </>
  );
}

function shown(measure: Measure, figures: Figures | undefined): string {
  const value = figures === undefined ? null : measure.of(figures);
  return value === null ? NONE : measure.show(value);
}

const MARKS = {
  regressed: { symbol: "⚠", tone: "bad" },
  improved: { symbol: "✓", tone: "improved" },
  inconclusive: { symbol: "?", tone: "muted" },
  unchanged: null,
  no_baseline: null,
};

function Change({ row }: { row: ComparedFigure | undefined }) {
  if (row === undefined || (row.change === null && row.result === null)) {
    return null;
  }
  const mark = row.result && MARKS[row.result];
  const result = row.result ?? "not judged";
  return (
    <span class={`change ${mark?.tone ?? "muted"}`} title={`${result}: ${formatInterval(row)}`}>
      {mark && (
        <span role="img" aria-label={result}>
          {mark.symbol}{" "}
        </span>
      )}
      {row.result !== "inconclusive" && formatChange(row, row.change)}
    </span>
  );
}
