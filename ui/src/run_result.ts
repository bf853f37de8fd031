import type { Headline, Verdict } from "./types";

interface Judged {
  result?: Headline | null | undefined;
  headline?: Headline | null | undefined;
  verdict?: Pick<Verdict, "passed" | "reasons"> | null | undefined;
}

/** The result of a run, as the masters word it. An evicted run has only a verdict, and so have those of earlier masters. */
export function resultOf({ result, headline, verdict }: Judged): Headline | null {
  const ofVerdict = verdict && {
    word: verdict.passed ? "Passed" : "Failed",
    level: verdict.passed ? "good" : "bad",
    sentence: verdict.reasons.join("; "),
  };
  return result ?? headline ?? ofVerdict ?? null;
}
