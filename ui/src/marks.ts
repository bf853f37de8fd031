// What happened during a run, as marks on its time axis.

import { createContext } from "preact";

import { many } from "./format";
import type { Run } from "./types";

export interface Mark {
  kind: "begins" | "election" | "loss" | "drill" | "edit";
  unixMs: number;
  /** For the legend. */
  text: string;
}

export const MARK_STYLES: Record<Mark["kind"], { word: string; color: string; dash: number[] }> = {
  begins: { word: "statistics", color: "--muted", dash: [] },
  election: { word: "election", color: "--mark-election", dash: [6, 4] },
  loss: { word: "worker lost", color: "--mark-loss", dash: [2, 4] },
  drill: { word: "drill", color: "--curve-3", dash: [10, 3] },
  edit: { word: "edit", color: "--muted", dash: [3, 3] },
};

/** Those of the run whose page is open. */
export const MarksContext = createContext<Mark[]>([]);

/** In the order of their times. */
export function listMarks({ run, incidents, drills, arrivals }: Run): Mark[] {
  const at = (kind: Mark["kind"], second: number, text: string) => ({
    kind,
    unixMs: run.started_unix_ms + second * 1_000,
    text,
  });
  const describeEdit = (users: number, perS: number) =>
    `Load edited to ${arrivals ? `${perS} arrivals per second, with at most ` : ""}${many(users, "user")}`;
  const beginsS = (run.statistics_since_unix_ms - run.started_unix_ms) / 1_000;
  const marks: Mark[] = [
    ...(beginsS > 0 ? [at("begins", beginsS, "Statistics start")] : []),
    ...incidents.leader_changes_s.map((second) => at("election", second, "Leader changed")),
    ...incidents.lost_workers.map((lost) => at("loss", lost.at_s, `Worker ${lost.name} was lost`)),
    ...(incidents.edits ?? []).map((edit) => at("edit", edit.at_s, describeEdit(edit.users, edit.rate_per_s))),
    ...drills.map(({ name, node, began_at }) => ({
      kind: "drill" as const,
      unixMs: Date.parse(began_at),
      text: `Drill ${name} on ${node}`,
    })),
  ];
  return marks.sort((one, other) => one.unixMs - other.unixMs);
}
