import { manualLink } from "../address";
import type { Readiness as Judged } from "../schemas.generated";
import { Notice } from "./notice";

interface Props {
  /** Masters before 0.5.0 have none. */
  readiness: Judged | null | undefined;
  warnings: string[];
  isQuorumLost: boolean;
}

/** Whether the cluster would survive its next failover, and below that sentence whatever else is wrong. */
export function Readiness({ readiness, warnings, isQuorumLost }: Props) {
  const problems = readiness?.problems ?? [];
  const known = problems.map(({ cause, remedy }) => `${cause}; ${remedy}`);
  const further = problems.map(({ is_blocking }, at) => `${is_blocking ? "Also" : "Warning"}: ${known[at]}`);
  const lines = [...further.slice(readiness?.survives ? 0 : 1), ...warnings.filter((text) => !known.includes(text))];
  if (!readiness && lines.length === 0) {
    return null;
  }
  const isWell = problems.length + lines.length === 0;
  return (
    <section class="readiness" aria-label="Readiness">
      <Notice kind={isQuorumLost ? "problem" : isWell ? "good" : "warning"}>
        {readiness && <strong class="warning-line">{readiness.summary}</strong>}
        {lines.map((line) => (
          <span class="warning-line" key={line}>
            {line}
          </span>
        ))}
        <a href={manualLink("recipes/operating/operations", "readiness")}>What readiness checks</a>
      </Notice>
    </section>
  );
}
