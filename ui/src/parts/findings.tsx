import { linkTo } from "../address";
import { linesBySubject, subjectOf } from "../comparison";
import { listCauses } from "../failure_causes";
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

function evidenceOf(finding: Finding, run: Run, base: string | null): Evidence {
  const { evidence, subject } = finding;
  switch (evidence) {
    case "failures":
      return failureEvidence(run, finding);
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

/** The samples of a finding's failure, if only one can be meant; otherwise all failures. */
function failureEvidence(run: Run, { subject, from_s, to_s }: Finding): Evidence {
  const toMs = (second: number | null, open: number) => run.run.started_unix_ms + (second ?? open) * 1_000;
  const [only, ...others] = listCauses(run).filter(
    (cause) =>
      subjectOf(cause) === subject &&
      cause.first_seen_unix_ms < toMs(to_s, Infinity) &&
      cause.last_seen_unix_ms >= toMs(from_s, 0),
  );
  return only && others.length === 0
    ? ["Samples", "samples", { method: only.method, name: only.name, error: only.examples?.[0] ?? only.error }]
    : ["Failures", "failures"];
}
