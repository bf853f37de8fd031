import { linkTo, manualLink } from "../address";
import { figureKey, figureTitle, formatChange, formatInterval, formatValue, linesBySubject } from "../comparison";
import { count } from "../format";
import { useLasting } from "../lasting";
import type { ComparedFigure, Comparison, Run } from "../types";
import { Path } from "./path";
import { type Column, Table } from "./table";
import { ResultBadge } from "./verdict";

/** A thousand names have six thousand statistics; the filter finds the rest. */
const ROWS_MAX = 500;

const KINDS: Record<string, string> = { group: "transaction" };

const ORDER = ["regressed", "decisive", "improved", "inconclusive", "unchanged", null];

const rankOf = (row: ComparedFigure) =>
  ORDER.indexOf(row.result === "inconclusive" && row.is_decisive ? "decisive" : row.result);

const isNotable = (row: ComparedFigure) => rankOf(row) <= ORDER.indexOf("improved");

const kindOf = ({ kind }: ComparedFigure) => KINDS[kind] ?? kind;

const columnsOf = ({ is_paired: isPaired }: Comparison): Column<ComparedFigure>[] => [
  { key: "kind", title: "Type", show: kindOf, isText: true },
  { key: "figure", title: "Figure", show: (row) => figureTitle(row.figure), isText: true, isPrimary: true },
  { key: "base", title: isPaired ? "Old" : "Baseline", show: (row) => formatValue(row, row.base) },
  { key: "new", title: "New", show: (row) => formatValue(row, row.new) },
  { key: "change", title: "Change", show: (row) => formatChange(row, row.change), isPrimary: true },
  { key: "interval", title: "Confidence interval", show: formatInterval },
  { key: "result", title: "Result", show: resultOf, isText: true, isPrimary: true },
];

function resultOf(row: ComparedFigure) {
  return row.result !== null && isNotable(row) ? (
    <ResultBadge result={row.result} />
  ) : (
    <span class="muted">{row.result ?? "not judged"}</span>
  );
}

function nameColumn(run: Run): Column<ComparedFigure> {
  const lines = linesBySubject(run);
  const show = ({ kind, endpoint }: ComparedFigure) => {
    const line = kind === "request" || kind === "group" ? lines.get(endpoint) : undefined;
    const name = <Path name={endpoint} />;
    return line ? (
      <a href={linkTo("endpoint", { run: run.run.id, method: line.method, name: line.name })}>{name}</a>
    ) : (
      name
    );
  };
  return { key: "name", title: "Name", show, isText: true, isWide: true, isPrimary: true };
}

/** The compared statistics, then the metrics that have none. */
function rowsOf({ figures, metrics }: Comparison): ComparedFigure[] {
  const judged = new Set(figures.filter(({ kind }) => kind === "metric").map(({ endpoint }) => endpoint));
  const unjudged = { regression: false, result: null, is_decisive: false, change: null, is_relative: false };
  const others = metrics
    .filter(({ name }) => !judged.has(name))
    .map(
      ({ name, ...values }): ComparedFigure => ({
        ...values,
        ...unjudged,
        endpoint: name,
        kind: "metric",
        interval: [null, null],
      }),
    );
  return [...figures, ...others];
}

interface Props {
  comparison: Comparison;
  run: Run;
  isComplete: boolean;
}

/** The statistics that decide a comparison, regressions first, and all others on request. */
export function ComparedFigures({ comparison, run, isComplete }: Props) {
  const [showsAll, setShowsAll] = useLasting(`all figures of ${run.run.id}`, false);
  const [text, setText] = useLasting(`figure filter of ${run.run.id}`, "");
  const words = text.toLowerCase().split(/\s+/);
  const matches = (row: ComparedFigure) => {
    const searched = [row.endpoint, kindOf(row), figureTitle(row.figure), row.result].join(" ").toLowerCase();
    return words.every((word) => searched.includes(word));
  };
  const all = rowsOf(comparison).sort((one, other) => rankOf(one) - rankOf(other));
  const rows = isComplete ? all.filter(showsAll ? matches : isNotable) : all;
  return (
    <>
      {isComplete && (
        <div class="filters">
          <label class="tick">
            <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} />
            Show all {count(all.length)} figures
          </label>
          {showsAll && (
            <label class="search">
              Filter
              <input type="search" value={text} onInput={(event) => setText(event.currentTarget.value)} />
            </label>
          )}
        </div>
      )}
      {(rows.length > 0 || (isComplete && showsAll)) && (
        <Table
          label="Compared figures"
          columns={[nameColumn(run), ...columnsOf(comparison)]}
          rows={rows.slice(0, ROWS_MAX)}
          rowKey={figureKey}
          empty="No figures match the filter."
        />
      )}
      {rows.some(({ result }) => result === "inconclusive") && (
        <p class="muted caption">
          Inconclusive: there are too few requests, or they vary too much, to tell the change from chance.{" "}
          <a href={manualLink("reference/comparisons", "results")}>Manual</a>
        </p>
      )}
      {rows.length > ROWS_MAX && (
        <p class="muted">
          The first {count(ROWS_MAX)} of {count(rows.length)} figures.
        </p>
      )}
    </>
  );
}
