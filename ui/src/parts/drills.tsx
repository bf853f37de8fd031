import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { DRILLS, type DrillName, drill } from "../drill";
import { describeLimits, describeVerdict } from "../drill_text";
import type { Feed } from "../feed";
import { count, dateTime, ms, NONE, percent, runTitle } from "../format";
import { useIsOperator } from "../identity";
import { quorumOf } from "../quorum";
import type { Cluster, DrillDone, Run } from "../types";
import { useAction } from "./form";
import { Notice } from "./notice";
import { type Column, Table } from "./table";
import { Badge } from "./verdict";

const COLUMNS: Column<DrillDone>[] = [
  { key: "began", title: "Started", show: (row) => dateTime(Date.parse(row.began_at)), isText: true },
  { key: "name", title: "Drill", show: (row) => row.name, isText: true },
  { key: "node", title: "Master", show: (row) => row.node, isText: true },
  { key: "leaderless", title: "Without leader", show: (row) => seconds(row.leaderless_ms) },
  { key: "attached", title: "Workers reconnected", show: (row) => seconds(row.workers_attached_ms) },
  { key: "load", title: "Load", show: (row) => share(row.load_permille) },
  { key: "worst", title: "Worst second", show: (row) => share(row.worst_second_permille) },
  { key: "lag", title: "Lag p99 (ms)", show: (row) => ms(row.schedule_lag_p99_us) },
  { key: "feed", title: "Feed gap", show: (row) => seconds(row.feed_gap_ms) },
  { key: "lost", title: "Lost", show: (row) => (row.lost === null ? "unknown" : count(row.lost)) },
  { key: "doubled", title: "Double-counted", show: (row) => count(row.doubled) },
  {
    key: "passed",
    title: "Verdict",
    show: (row) => <Badge word={describeVerdict(row)} tone={row.passed ? "good" : "bad"} />,
    isText: true,
  },
  { key: "limits", title: "Limits", show: (row) => describeLimits(row.limits), isText: true, isWide: true },
];

interface Props {
  feed: Feed;
  run: Run | null;
  cluster: Cluster | null;
  isLed: boolean;
}

/** The drills of the run with what they have cost, and how to do one. */
export function Drills({ feed, run, cluster, isLed }: Props) {
  const mayAct = useIsOperator();
  return (
    <>
      {cluster?.drills_enabled === false ? (
        <p class="muted">
          Drills are disabled. To enable them, set <code>master.drills.enabled: true</code> on every master.
        </p>
      ) : (
        mayAct && cluster !== null && <DrillForm feed={feed} obstacle={obstacleOf(cluster, isLed)} />
      )}
      {run && run.drills.length > 0 && (
        <>
          <p class="muted">
            During the run <a href={linkTo("details", { run: run.run.id })}>{runTitle(run.run)}</a>:
          </p>
          <DrillTable drills={run.drills} />
        </>
      )}
    </>
  );
}

export function DrillTable({ drills }: { drills: DrillDone[] }) {
  return <Table label="Drills" columns={COLUMNS} rows={drills} rowKey={(row) => `${row.began_at} ${row.name}`} />;
}

/** Why the cluster would not survive a drill; null if it would. */
function obstacleOf(cluster: Cluster, isLed: boolean): string | null {
  const { voters, unreachable } = quorumOf(cluster);
  if (voters < 3) {
    return "A drill needs at least 3 masters.";
  }
  if (unreachable.length > 0) {
    return `Cannot run a drill while ${unreachable.join(" and ")} ${unreachable.length === 1 ? "is" : "are"} unreachable.`;
  }
  return isLed ? null : "Cannot run a drill without a leader.";
}

function DrillForm({ feed, obstacle }: { feed: Feed; obstacle: string | null }) {
  const [said, setSaid] = useState<{ text: string; hasFailed: boolean } | null>(null);
  const [isBusy, problem, submit] = useAction(async (form) => {
    setSaid(null);
    // Reads the feed directly: navigating to another page unmounts this form while the drill continues.
    const impact = await drill(form.get("drill") as DrillName, () => feed.current);
    const { node, leaderless_ms, attached_ms, reasons } = impact;
    const workers =
      attached_ms === null ? "some workers did not reconnect" : `workers reconnected after ${seconds(attached_ms)}`;
    const hasFailed = reasons !== null && reasons.length > 0;
    const verdict = hasFailed
      ? `Failed: ${reasons.join("; ")}`
      : reasons
        ? "Passed"
        : "No run, so no load was measured";
    setSaid({
      text: `Drill on ${node}: ${seconds(leaderless_ms)} without a leader, ${workers}. ${verdict}.`,
      hasFailed,
    });
  });
  return (
    <form class="drill" onSubmit={submit}>
      <select name="drill" aria-label="Drill" disabled={isBusy}>
        {Object.entries(DRILLS).map(([name, { does }]) => (
          <option key={name} value={name}>
            {does}
          </option>
        ))}
      </select>
      <button type="submit" class="danger" disabled={isBusy || obstacle !== null}>
        {isBusy ? "Measuring…" : "Run drill"}
      </button>
      {!isBusy && obstacle !== null && <Notice kind="hint">{obstacle}</Notice>}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {said !== null && <Notice kind={said.hasFailed ? "problem" : "hint"}>{said.text}</Notice>}
    </form>
  );
}

function share(permille: number | null): string {
  return permille === null ? NONE : percent(permille / 1_000);
}

function seconds(ms: number | null): string {
  return ms === null ? NONE : `${(ms / 1_000).toFixed(2)} s`;
}
