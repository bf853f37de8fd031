import type { Readiness as Judged } from "../schemas.generated";
import { Notice } from "./notice";

/** Whether the cluster would survive its next failover, and the problems that this sentence does not have. */
export function Readiness({ readiness }: { readiness: Judged }) {
  const further = readiness.problems.slice(readiness.survives ? 0 : 1);
  return (
    <Notice kind={readiness.problems.length === 0 ? "hint" : "warning"}>
      <strong class="warning-line">{readiness.summary}</strong>
      {further.map(({ is_blocking, cause, remedy }) => (
        <span class="warning-line" key={cause}>
          {is_blocking ? "Also" : "Warning"}: {cause}; {remedy}
        </span>
      ))}
    </Notice>
  );
}
