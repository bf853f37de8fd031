// Which runs the list shows.

import { dateTime } from "./format";
import { resultOf } from "./run_result";
import type { TrendRun } from "./sharing";

export const RESULT_FILTERS = {
  bad: "failed or regressed",
  regressed: "regressed",
  warning: "with warnings",
  good: "passed",
  active: "active",
};

export interface RunFilter {
  /** Words that a run must all have. */
  text: string;
  scenario: string;
  /** A key of `RESULT_FILTERS`, or empty. */
  result: string;
}

export function isSelected(run: TrendRun, { text, scenario, result }: RunFilter): boolean {
  const words = text.toLowerCase().split(/\s+/);
  return (
    (scenario === "" || run.scenario === scenario) && hasResult(run, result) && words.every((word) => has(run, word))
  );
}

function hasResult(run: TrendRun, wanted: string): boolean {
  switch (wanted) {
    case "":
      return true;
    case "active":
      return run.status !== "stopped";
    case "regressed":
      return resultOf(run)?.word === "Regressed";
    default:
      return run.status === "stopped" && resultOf(run)?.level === wanted;
  }
}

/** The pattern of search terms that are matched against dates: "release 12" must not match every run in December. */
const OF_DATES = /^\d{4}$|[-:]/;

function has(run: TrendRun, word: string): boolean {
  const texts = [
    run.scenario,
    run.verdict && (run.verdict.passed ? "passed" : "failed"),
    resultOf(run)?.word,
    run.profile,
    run.owner,
    run.notes,
    OF_DATES.test(word) && dateTime(run.started_unix_ms),
    word.length >= 6 && run.id,
    run.validity,
    run.status,
    run.thresholds_missed > 0 && "missed",
    run.is_baseline && "baseline",
  ];
  return texts.filter(Boolean).join(" ").toLowerCase().includes(word);
}
