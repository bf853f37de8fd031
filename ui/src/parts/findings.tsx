import { linkTo } from "../address";
import { linesBySubject, subjectOf } from "../comparison";
import { duration } from "../format";
import type { Finding, Run } from "../types";

type Evidence = [title: string, page: string, query?: Record<string, string | null>];

interface Props {
  run: Run;
  /** The run's own by default. */
  findings?: Finding[];
  /** The run that they compare with, if that is not its baseline. */
  base?: string | null;
}

/** Findings, each with a link to its evidence. */
export function Findings({ run, findings = run.findings ?? [], base = null }: Props) {
  if (findings.length === 0) {
    return null;
  }
  return (
    <ul class="findings" aria-label="Findings">
      {findings.map((finding) => {
        const [title, page, query] = evidenceOf(finding, run, base);
        const { from_s: from, to_s: to } = finding;
        const period = from === null || to === null ? { from: null, to: null } : { from: String(from), to: String(to) };
        return (
          <li key={finding.text} data-finding={finding.kind}>
            {finding.text}{" "}
            <a href={linkTo(page, { run: run.run.id, ...period, ...query })} onClick={() => scrollTo(0, 0)}>
              {title}
            </a>
            {period.from !== null && " · "}
            {period.from !== null && (
              <a href={linkTo("statistics", { run: run.run.id, ...period })}>
                Statistics from {duration((from ?? 0) * 1_000)}
              </a>
            )}
          </li>
        );
      })}
    </ul>
  );
}

function evidenceOf({ evidence, subject }: Finding, run: Run, base: string | null): Evidence {
  switch (evidence) {
    case "failures":
      return failureEvidence(run, subject);
    case "phases":
      return ["Request phases", "phases", { base }];
    case "workers":
      return ["Worker charts", "workers", { name: subject }];
    case "comparison":
      return ["Comparison", "comparison"];
    default: {
      const line = subject === null ? undefined : linesBySubject(run).get(subject);
      return line
        ? ["Endpoint charts", "endpoint", { method: line.method, name: line.name }]
        : [evidence === "latency" ? "Latency chart" : "Throughput chart", "charts", { chart: evidence }];
    }
  }
}

/** The samples of the subject's most frequent failure, or else all failures. */
function failureEvidence({ errors }: Run, subject: string | null): Evidence {
  const own = errors.filter((failure) => subjectOf(failure) === subject);
  const [top] = own.sort((one, other) => other.occurrences - one.occurrences);
  return top
    ? ["Samples", "samples", { method: top.method, name: top.name, error: top.error }]
    : ["Failures", "failures"];
}
