import { observed } from "../format";
import type { Comparison, Headline, Threshold, Validity, Verdict } from "../types";

const WORDS = { passed: "passed", failed: "failed", aborted: "aborted the run", no_data: "no data" };

/** What each verdict means for the results, worded as in the reports. */
const MEANINGS = {
  VALID: "the results describe the target",
  DEGRADED: "the run was disturbed: compare the results with care",
  INVALID: "the results do not describe the target",
};

/** A word in the colour of what it means. */
export function Badge({ word, tone }: { word: string; tone: "good" | "warning" | "bad" | "calm" }) {
  return <span class={`badge ${tone}`}>{word}</span>;
}

function toneOfResult({ level }: Headline) {
  return level === "good" || level === "warning" || level === "bad" ? level : "calm";
}

export function HeadlineBadge({ headline }: { headline: Headline }) {
  return <Badge word={headline.word} tone={toneOfResult(headline)} />;
}

/** The result of a run in a list. What is wrong is said at once. */
export function ResultCell({ result, isBrief }: { result: Headline | null; isBrief?: boolean }) {
  return (
    result && (
      <span class="result-cell" title={result.sentence}>
        <HeadlineBadge headline={result} />
        {result.level !== "good" && !isBrief && <span class="muted">{result.sentence}</span>}
      </span>
    )
  );
}

const RESULT_TONES = {
  regressed: "bad",
  improved: "good",
  unchanged: "good",
  inconclusive: "warning",
  no_baseline: "calm",
} as const;

/** The result of a comparison, or of one of its statistics. */
export function ResultBadge({ result }: { result: Comparison["result"] }) {
  return <Badge word={result.replace("_", " ")} tone={RESULT_TONES[result]} />;
}

/** By the statuses of the summary, which keep their released names. */
const EVIDENCE = {
  closed: { word: "ok", tone: "good" },
  open: { word: "missing", tone: "warning" },
  failed: { word: "failed", tone: "bad" },
} as const;

/** What was checked before the verdict. */
export function Evidence({ verdict }: { verdict: Verdict }) {
  return (
    <ul class="thresholds" aria-label="Evidence">
      {verdict.accounts?.map(({ name, status, text }) => (
        <li key={name}>
          <Badge {...EVIDENCE[status]} /> {text}
        </li>
      ))}
    </ul>
  );
}

function ValidityBadge({ verdict }: { verdict: string }) {
  const tone = verdict === "VALID" ? "good" : verdict === "DEGRADED" ? "warning" : "bad";
  return <Badge word={verdict} tone={tone} />;
}

/** Whether the generator spoiled the run. Its notices say how. */
export function ValidityView({ validity }: { validity: Validity }) {
  return (
    <div>
      <ValidityBadge verdict={validity.verdict} /> <span class="muted">{MEANINGS[validity.verdict]}</span>
    </div>
  );
}

/** What becomes of the thresholds: of a run that goes on, how it would end now. */
export function Thresholds({ thresholds, isOver }: { thresholds: Threshold[]; isOver: boolean }) {
  return (
    <ul class="thresholds">
      {thresholds.map(({ text, verdict, observed: value, unit, reason }) => (
        <li key={text}>
          <Badge word={wordFor(verdict, isOver)} tone={toneOf(verdict, isOver)} /> <code>{text}</code>{" "}
          <span class="muted">{reason ?? `${isOver ? "was" : "is"} ${observed(value, unit)}`}</span>
        </li>
      ))}
    </ul>
  );
}

function wordFor(verdict: Threshold["verdict"], isOver: boolean): string {
  return isOver || verdict === "aborted" ? WORDS[verdict] : { ...WORDS, passed: "passing", failed: "failing" }[verdict];
}

/** The colour of a threshold. During a run, missing data is not a failure. */
function toneOf(verdict: Threshold["verdict"], isOver: boolean) {
  if (verdict === "passed") {
    return "good";
  }
  return verdict === "no_data" && !isOver ? "calm" : "bad";
}
