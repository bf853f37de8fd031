import { linkTo } from "../address";
import { percent } from "../format";
import { Breadcrumb } from "../parts/breadcrumb";
import { ComparisonResult } from "../parts/comparison_result";
import { LongList } from "../parts/long_list";
import { Notice } from "../parts/notice";
import { useStoredRun } from "../stored_run";
import type { Run } from "../types";

/** The comparison that is part of a run's verdict. */
export function BaselineComparison({ run }: { run: Run }) {
  const { comparison, run: head } = run;
  const base = useStoredRun(comparison?.base);
  const detail = comparison ? `tolerance ${percent(comparison.tolerance)}` : "";
  return (
    <>
      <Breadcrumb parent="overview" title="Comparison with the baseline" detail={detail} />
      {comparison ? (
        <section class="card compared" aria-label="Comparison with the baseline">
          <ComparisonResult comparison={comparison} run={run} isComplete={false} />
          <LongList kind="reasons muted" lines={comparison.runs.map((line) => <li key={line}>{line}</li>)} />
          {base && (
            <p>
              <a href={linkTo(`runs/${base.id},${head.id}`)}>Both runs side by side</a>
            </p>
          )}
        </section>
      ) : (
        <Notice kind="hint">
          Run {head.id} {head.status === "stopped" ? "had no baseline" : "has not ended yet"}.
        </Notice>
      )}
    </>
  );
}
