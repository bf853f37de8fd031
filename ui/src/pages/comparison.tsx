import { count, ms, NONE, percent, rate, requestName } from "../format";
import { useIsNarrow } from "../hooks";
import { Path } from "../parts/path";
import { primaryFirst } from "../parts/table";
import type { Compared, Figures, Summary } from "../types";

interface Measure {
  title: string;
  of: (figures: Figures) => number | null;
  show: (value: number) => string;
  /** What masters call it when they compare runs; they do not compare counts. */
  key?: string;
  isPrimary?: boolean;
}

const MEASURES: Measure[] = [
  { title: "#\u00a0Requests", of: (figures) => figures.requests, show: count },
  { title: "RPS", of: (figures) => figures.rps, show: rate, key: "rps" },
  { title: "Failures", of: (figures) => figures.fail_ratio, show: percent, key: "fail_ratio" },
  { title: "Median (ms)", of: (figures) => figures.latency_us.p50, show: ms, key: "p50_us", isPrimary: true },
  { title: "95%ile (ms)", of: (figures) => figures.latency_us.p95, show: ms, key: "p95_us", isPrimary: true },
  { title: "99%ile (ms)", of: (figures) => figures.latency_us.p99, show: ms, key: "p99_us", isPrimary: true },
];

interface Props {
  runs: Summary[];
  /** What masters say of each run but the first, as `akrida runs compare` does; nothing as long as it is not known. */
  compared: (Compared | undefined)[];
}

/** Runs line by line, the later ones with their difference to the first. */
export function Comparison({ runs, compared }: Props) {
  const measures = useIsNarrow() ? primaryFirst(MEASURES) : MEASURES;
  const worse = [undefined, ...compared].map((of) => {
    const lines = of?.figures.filter((line) => line.regression) ?? [];
    return new Set(lines.map((line) => `${line.figure} ${line.endpoint}`));
  });
  const names = new Map(runs.flatMap((run) => run.endpoints).map((line) => [requestName(line), line]));
  const rows = [...names.keys()].map((key) => ({
    title: key,
    figures: runs.map((run) => run.endpoints.find((line) => requestName(line) === key)),
  }));
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached with the keyboard.
    <section class="scroll comparison" tabIndex={0} aria-label="Comparison">
      <table>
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
          <tbody key={row.title}>
            <Rows title={row.title} figures={row.figures} worse={worse} measures={measures} />
          </tbody>
        ))}
        <tfoot>
          <Rows title="Aggregated" figures={runs.map((run) => run.totals)} worse={worse} measures={measures} />
        </tfoot>
      </table>
    </section>
  );
}

interface RowsProps {
  title: string;
  figures: (Figures | undefined)[];
  /** The figures of each run that are worse than those of the first, with their request. */
  worse: Set<string>[];
  measures: Measure[];
}

/** A line of each run. */
function Rows({ title, figures, worse, measures }: RowsProps) {
  // Masters write names without line breaks and the like.
  const endpoint = title.replace(/\p{Cc}/gu, "?");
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
              {place > 0 && (
                <Change
                  measure={measure}
                  from={figures[0]}
                  to={of}
                  isBad={worse[place]?.has(`${measure.key} ${endpoint}`) === true}
                />
              )}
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

interface ChangeProps {
  measure: Measure;
  from: Figures | undefined;
  to: Figures | undefined;
  isBad: boolean;
}

/** By how much a figure differs from that of the first run. */
function Change({ measure, from, to, isBad }: ChangeProps) {
  const [before, after] = [from && measure.of(from), to && measure.of(to)];
  if (typeof before !== "number" || typeof after !== "number") {
    return null;
  }
  const change = after / before - 1;
  const sign = change > 0 ? "+" : change < 0 ? "−" : "±";
  return (
    <span class={isBad ? "change bad" : "change muted"}>
      {isBad && (
        <span role="img" aria-label="worse">
          ⚠{" "}
        </span>
      )}
      {before !== 0 &&
        `${sign}${Math.abs(change) < 0.1 ? percent(Math.abs(change)) : `${count(Math.round(Math.abs(change) * 100))} %`}`}
    </span>
  );
}
