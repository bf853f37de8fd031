import { linkTo } from "../address";
import type { Comparison, Run } from "../types";
import { ComparedFigures } from "./compared_figures";
import { Findings } from "./findings";
import { LongList } from "./long_list";
import { Notice } from "./notice";
import { ResultBadge } from "./verdict";

/** The way to a run's comparison, if it had one. */
export function BaselineLink({ run: { run, comparison } }: { run: Run }) {
  return comparison ? (
    <a class="baseline-link" href={linkTo("comparison", { run: run.id })} title={comparison.message}>
      Comparison with the {comparison.is_paired ? "old side" : "baseline"}
    </a>
  ) : null;
}

interface Props {
  comparison: Comparison;
  /** The new run. */
  run: Run;
  /** Whether the comparison has every statistic. A run's own comparison has only the notable ones. */
  isComplete: boolean;
}

export function ComparisonResult({ comparison, run, isComplete }: Props) {
  const { caveats, result, message, notes, added, removed } = comparison;
  // The message may begin with a caveat, which is already shown.
  const repeated = caveats.find((caveat) => message.startsWith(caveat)) ?? "";
  const conclusion = message.slice(repeated.length).replace(/^; /, "");
  const remarks = [...notes, ...removed.map((name) => `Removed: ${name}`), ...added.map((name) => `Added: ${name}`)];
  // The table is right below, and has those in full.
  const findings = comparison.findings.filter(({ evidence }) => evidence !== "comparison");
  return (
    <>
      {caveats.map((caveat) => (
        <Notice key={caveat} kind="warning">
          {caveat}
        </Notice>
      ))}
      <p class="result">
        <ResultBadge result={result} /> {conclusion}
      </p>
      <Findings run={run} findings={findings} base={comparison.is_paired ? null : comparison.base} />
      <ComparedFigures comparison={comparison} run={run} isComplete={isComplete} />
      <LongList kind="reasons muted" lines={remarks.map((remark) => <li key={remark}>{remark}</li>)} />
    </>
  );
}
