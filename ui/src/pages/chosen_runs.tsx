import { useMemo } from "preact/hooks";

import { linkTo } from "../address";
import { dateTime, duration, many, runTitle, shortVersion } from "../format";
import { useLooks } from "../hooks";
import { Breadcrumb } from "../parts/breadcrumb";
import { ComparisonResult } from "../parts/comparison_result";
import { Notice, Waiting } from "../parts/notice";
import { RunsChart } from "../parts/runs_chart";
import { SpectrumChart } from "../parts/spectrum";
import { Badge, HeadlineBadge, Thresholds, ValidityView } from "../parts/verdict";
import { resultOf } from "../run_result";
import { useCluster } from "../sharing";
import type { Comparison, Latencies, Summary } from "../types";
import { COMPARED } from "./charts";
import { RunTable } from "./run_table";

/** More runs side by side are no longer read. */
export const CHOSEN_MAX = 4;

interface Props {
  ids: string[];
  /** Changes when a run starts or ends. */
  runsKey: string;
  theme: string;
}

/** Several runs against each other. */
export function ChosenRuns({ ids: named, runsKey, theme }: Props) {
  const ids = named.slice(0, CHOSEN_MAX).map(encodeURIComponent);
  const active = useCluster()?.active_runs?.filter(({ id }) => ids.includes(id));
  const again = `${runsKey} ${active?.map(({ requests }) => requests)}`;
  const summaries = useLooks<Summary>(
    ids.map((id) => `api/v1/runs/${id}`),
    again,
  );
  const latencies = useLooks<Latencies>(
    ids.map((id) => `api/v1/runs/${id}/latencies`),
    again,
  );
  const problem = summaries.problem ?? latencies.problem;
  const runs = useMemo(() => [...summaries.values].sort(baseFirst), [summaries]);
  const [first] = runs;
  const paths = runs.slice(1).map(({ run, comparison }) => {
    // The run's own tolerance, or this page could contradict its verdict.
    const tolerance = comparison ? `&tolerance=${comparison.tolerance}` : "";
    return `api/v1/runs/${run.id}/compare?base=${first?.run.id}${tolerance}`;
  });
  const compared = useLooks<Comparison>(paths, again);
  // During an upgrade, an earlier master may answer without a result.
  const comparisons = paths.map((path) => compared.byPath[path]).map((answer) => (answer?.result ? answer : undefined));
  const isOutdated = compared.values.some((answer) => !answer.result);
  const names = runs.map(({ run }, place) => `Run ${place + 1}${run.profile === null ? "" : ` (${run.profile})`}`);
  const shapes = useMemo(
    () =>
      runs.map(({ run }, place) => ({
        label: names[place] ?? "",
        spectrum: latencies.byPath[`api/v1/runs/${run.id}/latencies`]?.spectrum ?? [],
      })),
    [runs, latencies],
  );
  return (
    <>
      <Breadcrumb parent="runs" title="Compared runs" />
      {summaries.refusal === "no_such_run" ? (
        <Notice kind="hint">This link names a run that is unknown, or was deleted.</Notice>
      ) : (
        (runs.length === 0 || problem !== null) && <Waiting looked={{ problem }} />
      )}
      {runs.slice(1).map((run, index) => (
        <section key={run.run.id} class="card compared" aria-label={`Run ${index + 2} against run 1`}>
          <h2>
            {names[index + 1]} against {names[0]}
          </h2>
          {comparisons[index] ? (
            <ComparisonResult comparison={comparisons[index]} run={run} isComplete />
          ) : isOutdated ? (
            <Notice kind="hint">Upgrade all masters to compare runs here.</Notice>
          ) : (
            <Waiting looked={compared} />
          )}
        </section>
      ))}
      <div class="cards">
        {runs.map((run, place) => (
          <RunCard key={run.run.id} run={run} number={place + 1} />
        ))}
      </div>
      {runs.length > 0 && <RunTable runs={runs} comparisons={comparisons} />}
      {runs.length > 1 && (
        <div class="charts">
          {COMPARED.map(({ title, curve }) => (
            <RunsChart key={title} title={title} runs={runs} names={names} curve={curve} theme={theme} />
          ))}
          <SpectrumChart shapes={shapes} theme={theme} />
        </div>
      )}
    </>
  );
}

/** The others are compared with the first: the baseline if it is among them, or else the oldest. */
function baseFirst({ run: one }: Summary, { run: other }: Summary): number {
  return (
    Number(other.is_baseline ?? false) - Number(one.is_baseline ?? false) || one.started_unix_ms - other.started_unix_ms
  );
}

function RunCard({ run: summary, number }: { run: Summary; number: number }) {
  const { run, validity, thresholds } = summary;
  const result = resultOf(summary);
  return (
    <section class="card" aria-label={`Run ${number}`}>
      <h2>
        Run {number}: <a href={linkTo("overview", { run: run.id })}>{runTitle(run)}</a>{" "}
        {run.is_baseline && <Badge word="baseline" tone="calm" />}
      </h2>
      {run.notes !== "" && <p class="notes">{run.notes}</p>}
      <p class="muted">
        {dateTime(run.started_unix_ms)}
        {run.owner && ` by ${run.owner}`}
        {run.ended_unix_ms !== null && `, ${duration(run.ended_unix_ms - run.started_unix_ms)}`}, at most{" "}
        {many(run.users_max, "user")}
        {run.host !== null && `, against ${run.host}`}
        {run.version && `, version ${shortVersion(run.version)}`}
      </p>
      {result && (
        <p>
          <span class="muted">
            Its own result{summary.comparison && !summary.comparison.is_paired && ", against the baseline"}:
          </span>{" "}
          <HeadlineBadge headline={result} /> {result.sentence}
        </p>
      )}
      <ValidityView validity={validity} />
      <Thresholds thresholds={thresholds} isOver={run.status === "stopped"} />
    </section>
  );
}
