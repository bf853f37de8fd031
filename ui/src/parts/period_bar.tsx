import { manualLink } from "../address";
import { duration, timeSince } from "../format";
import type { Looked } from "../hooks";
import { linkToWholeRun, type Period, usePeriod } from "../period";
import type { RunHead } from "../types";
import { Badge } from "./verdict";

interface Props {
  run: RunHead;
  period: Looked<Period>;
  /** Whether the open page follows the period. */
  isFollowed: boolean;
}

/** Which period the page shows, and the way back to the whole run. */
export function PeriodBar({ run, period: { value, problem }, isFollowed }: Props) {
  const moment = (unixMs: number) => timeSince(unixMs, run.started_unix_ms);
  const since = (unixMs: number) => duration(unixMs - run.started_unix_ms);
  return (
    <p class={`notice period ${problem === null ? "" : "warning"}`} role="status">
      {value === null ? (
        <span>{problem === null ? "Loading the period…" : `Showing the whole run: ${problem}.`}</span>
      ) : (
        <span>
          <strong>
            Period {moment(value.fromUnixMs)} to {moment(value.toUnixMs)}
          </strong>{" "}
          (from {since(value.fromUnixMs)} to {since(value.toUnixMs)} after the start, in{" "}
          <a href={manualLink("reference/web-ui", "selecting-a-period")}>windows</a> of{" "}
          {duration(value.windowS * 1_000)}){!isFollowed && ". This page shows the whole run."}
        </span>
      )}
      <a href={linkToWholeRun()}>Show the whole run</a>
    </p>
  );
}

/** Labels what cannot be computed for the selected period. */
export function WholeRun() {
  return usePeriod() && <Badge word="whole run" tone="calm" />;
}

/** Says how a period is selected, until one is. */
export function SelectionHint() {
  return usePeriod() ? null : (
    <p class="muted caption selection-hint">
      Drag across a chart to select a period. The tables and failures then follow it.
    </p>
  );
}
