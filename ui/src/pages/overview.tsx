import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";

import { endpointLink, linkTo } from "../address";
import { count, ms, percent, requestName } from "../format";
import { Chart, settled } from "../parts/chart";
import { BaselineLink } from "../parts/comparison_result";
import { LATENCIES, latencyTitle, limitsOf, RATES } from "../parts/curves";
import { Findings } from "../parts/findings";
import { Notices } from "../parts/notices";
import { PairedCharts } from "../parts/paired_charts";
import { SelectionHint, WholeRun } from "../parts/period_bar";
import { selectBase, Tiles } from "../parts/tiles";
import { TimeLost } from "../parts/time_lost";
import { HeadlineBadge, Thresholds } from "../parts/verdict";
import { usePeriod } from "../period";
import { resultOf } from "../run_result";
import type { Line, Point, Run, Threshold } from "../types";

/** Rows of each list, and the height of the charts, with which a page without findings fits 1400 × 900. */
const ROWS_MAX = 5;
const CHART_HEIGHT_PX = 172;

/** One screen: what is running, whether it passes, and links to the details. */
export function Overview({ run, points, theme }: { run: Run; points: Point[]; theme: string }) {
  const { run: head, thresholds } = run;
  const period = usePeriod();
  const { endpoints, totals } = period ?? run;
  const shown = useMemo(() => settled(head, points), [head.status, points]);
  const chart = { run: head, points: shown, theme, height: CHART_HEIGHT_PX };
  const allTime = endpoints.reduce((sum, line) => sum + timeOf(line), 0);
  return (
    <div class="overview">
      <Result run={run} />
      <Tiles run={head} stats={totals} base={period ? undefined : selectBase(run)} />
      {run.old_side && (
        <div class="side-by-side pairs">
          <PairedCharts run={run} old={run.old_side} theme={theme} height={CHART_HEIGHT_PX} />
        </div>
      )}
      {!run.old_side?.totals && (
        <div class="side-by-side">
          <Chart title="Requests per second" curves={RATES} limits={limitsOf(thresholds, "per_s")} {...chart} />
          <Chart title={latencyTitle(run)} curves={LATENCIES} limits={limitsOf(thresholds, "us")} {...chart} />
        </div>
      )}
      <SelectionHint />
      <div class="panels">
        <ThresholdPanel run={run} />
        <Panel title="Slowest endpoints" link={linkTo("statistics")} more="Statistics">
          <Ranking
            lines={top(endpoints, timeOf)}
            show={(line) => [`${percent(timeOf(line) / allTime)} of time`, `p95 ${ms(line.latency_us.p95)} ms`]}
            empty="No completed requests yet."
          />
        </Panel>
        <Panel title="Most failing endpoints" link={linkTo("failures")} more="Failures">
          <Ranking
            lines={top(endpoints, (line) => line.failures)}
            show={(line) => [count(line.failures), percent(line.fail_ratio)]}
            empty="No failed requests."
          />
        </Panel>
      </div>
    </div>
  );
}

/** The sum of an endpoint's latencies: a slow request that is sent once has little of it. */
function timeOf({ latency_us: { count, mean } }: Line): number {
  return count * (mean ?? 0);
}

function top(lines: Line[], score: (line: Line) => number): Line[] {
  const scored = lines.filter((line) => score(line) > 0);
  return scored.sort((one, other) => score(other) - score(one)).slice(0, ROWS_MAX);
}

/** The codes of the notices that would repeat the result of a compared run. */
const OF_COMPARISON = ["regression", "comparison_inconclusive"];

/** The result in one sentence and one colour, and below it what there is to say about the run. */
function Result({ run: whole }: { run: Run }) {
  const { run, verdict, headline, validity, search } = whole;
  const result = resultOf(whole);
  // The page Details has the notes.
  const notices = (whole.notices ?? []).filter(
    ({ level, code }) => level !== "note" && !(headline && OF_COMPARISON.includes(code)),
  );
  const facts = [
    run.owner && `Started by ${run.owner}`,
    verdict && `exit\u00a0code\u00a0${verdict.exit_code}`,
    validity.verdict,
  ];
  return (
    <section class="card headline" aria-label="Result">
      {result && <HeadlineBadge headline={result} />}
      <div>
        <h2 class="answer">
          {result?.sentence || "Result"} <WholeRun />
        </h2>
        {search && <p>Capacity: {search.conclusion}</p>}
        <p class="muted">
          {facts.filter(Boolean).join(" · ")} · <a href={linkTo("details")}>Evidence and notes</a>
        </p>
      </div>
      <BaselineLink run={whole} />
      <Notices notices={notices} />
      <TimeLost run={whole} />
      <Findings run={whole} />
    </section>
  );
}

interface PanelProps {
  title: string;
  link: string;
  /** The text of the link; none if it is empty. */
  more: string;
  isOfWholeRun?: boolean;
  children: ComponentChildren;
}

function Panel({ title, link, more, isOfWholeRun, children }: PanelProps) {
  return (
    <section class="card" aria-label={title}>
      <header>
        <h2>
          {title} {isOfWholeRun && <WholeRun />}
        </h2>
        {more !== "" && <a href={link}>{more}</a>}
      </header>
      {children}
    </section>
  );
}

const SEVERITY: Threshold["verdict"][] = ["aborted", "failed", "no_data", "passed"];

function ThresholdPanel({ run: { run, thresholds, is_k6_script: isScript } }: { run: Run }) {
  const worstFirst = SEVERITY.flatMap((verdict) => thresholds.filter((threshold) => threshold.verdict === verdict));
  const more = thresholds.length > ROWS_MAX ? `All ${count(thresholds.length)}` : "";
  return (
    <Panel title="Thresholds" link={linkTo("details")} more={more} isOfWholeRun>
      <Thresholds thresholds={worstFirst.slice(0, ROWS_MAX)} isOver={run.status === "stopped"} />
      {thresholds.length === 0 && (
        <p class="muted">
          None: {isScript ? "as in k6, failed requests do not fail the run" : "any failed request fails the run"}.
        </p>
      )}
    </Panel>
  );
}

interface RankingProps {
  lines: Line[];
  show: (line: Line) => [value: string, detail: string];
  empty: string;
}

function Ranking({ lines, show, empty }: RankingProps) {
  if (lines.length === 0) {
    return <p class="muted">{empty}</p>;
  }
  return (
    <ol class="ranking">
      {lines.map((line) => {
        const [value, detail] = show(line);
        return (
          <li key={requestName(line)}>
            <a href={endpointLink(line)} title={requestName(line)}>
              {requestName(line)}
            </a>
            <strong>{value}</strong>
            <span class="muted">{detail}</span>
          </li>
        );
      })}
    </ol>
  );
}
