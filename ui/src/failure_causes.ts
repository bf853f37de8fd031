// The failures of a run by cause, and those of a period.

import { requestName } from "./format";
import type { Failure, Line, Run } from "./types";

/** The failures with one message, or with one cause. */
export type Cause = Failure & {
  examples?: string[];
  reasons?: { at_s: number; text: string }[];
  /** In a period: whether its count is still that of the whole run. */
  isOfWholeRun?: boolean;
};

/** The groups of requests, and the failures of transactions, which have none. */
export function listCauses(run: Run): Cause[] {
  const isOfTransaction = ({ method, name }: Failure) =>
    run.groups.some((group) => group.method === method && group.name === name);
  return run.failure_groups === undefined ? run.errors : [...run.failure_groups, ...run.errors.filter(isOfTransaction)];
}

type Counted = Pick<Line, "method" | "name" | "failures">;

/**
 * The causes that may have occurred between two moments. A cause has only its first and last time, so its count in the
 * period is known if all of it lies there, or if it is the only one of its endpoint that reaches beyond.
 */
export function selectCauses(
  causes: Cause[],
  fromMs: number,
  toMs: number,
  whole: Counted[],
  part: Counted[],
): Cause[] {
  const sum = (some: Cause[]) => some.reduce((total, cause) => total + cause.occurrences, 0);
  const inWhole = new Map(whole.map((line) => [requestName(line), line.failures]));
  return part.flatMap((line) => {
    const own = line.failures === 0 ? [] : causes.filter((cause) => requestName(cause) === requestName(line));
    const near = own.filter((cause) => cause.first_seen_unix_ms < toMs && cause.last_seen_unix_ms >= fromMs);
    const within = near.filter((cause) => cause.first_seen_unix_ms >= fromMs && cause.last_seen_unix_ms < toMs);
    const beyond = near.filter((cause) => !within.includes(cause));
    const rest = line.failures - sum(within);
    if (sum(own) !== inWhole.get(requestName(line)) || rest < 0 || (rest > 0 && beyond.length === 0)) {
      // The causes do not account for the endpoint's failures.
      return own.map((cause) => ({ ...cause, isOfWholeRun: true }));
    }
    const counted = beyond.map((cause) =>
      beyond.length === 1 ? { ...cause, occurrences: rest } : { ...cause, isOfWholeRun: true },
    );
    return [...within, ...(rest > 0 ? counted : [])];
  });
}
