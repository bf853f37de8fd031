import { linkTo, selectedRun } from "../address";
import { dateTime, NONE, shortVersion } from "../format";
import { RunNotes } from "../forms/run_notes";
import { mayChange, useIdentity } from "../identity";
import { BaselineButton } from "../parts/baseline";
import { DeleteRun } from "../parts/delete_run";
import { DrillTable } from "../parts/drills";
import { Facts } from "../parts/facts";
import { HooksView } from "../parts/hooks";
import { LoadView } from "../parts/load";
import { Notices } from "../parts/notices";
import { UnansweredView } from "../parts/unanswered";
import { Badge, Evidence, Thresholds, ValidityView } from "../parts/verdict";
import { supportsScheduling, useCluster, useNamedScenarios } from "../sharing";
import type { Run } from "../types";

/** What a run's result rests on, and what can be done with a stored run. */
export function Details({ run: whole }: { run: Run }) {
  const { run, verdict, validity, notices = [], thresholds } = whole;
  const mayAct = mayChange(useIdentity(), run.owner);
  const cluster = useCluster();
  const named = useNamedScenarios().find(({ name }) => name === run.scenario);
  const isOver = run.status === "stopped";
  const deleted = (id: string) => {
    // The user may have opened another run meanwhile.
    if ((selectedRun() ?? id) === id) {
      location.replace(linkTo("runs"));
    }
  };
  return (
    <div class="details">
      <section class="card" aria-label="Run">
        <h2>Run {run.is_baseline && <Badge word="baseline" tone="calm" />}</h2>
        <Facts
          of={[
            ["Id", run.id],
            ["Started", `${dateTime(run.started_unix_ms)}${run.owner ? ` by ${run.owner}` : ""}`],
            ["Scenario version", shortVersion(run.version)],
            ["Exit code", verdict ? String(verdict.exit_code) : NONE],
          ]}
        />
        <RunNotes run={run}>
          {isOver && <BaselineButton run={run} named={named} changed={() => undefined} />}
          {isOver && mayAct && supportsScheduling(cluster) && <DeleteRun run={run} deleted={deleted} />}
        </RunNotes>
      </section>
      <section class="card">
        <h2>Validity and evidence</h2>
        <ValidityView validity={validity} />
        {verdict && <Evidence verdict={verdict} />}
      </section>
      {notices.length > 0 && (
        <section class="card">
          <h2>Notices</h2>
          <Notices notices={notices} />
        </section>
      )}
      {thresholds.length > 0 && (
        <section class="card">
          <h2>Thresholds</h2>
          <Thresholds thresholds={thresholds} isOver={isOver} />
        </section>
      )}
      {whole.drills.length > 0 && (
        <section class="card">
          <h2>Drills</h2>
          <DrillTable drills={whole.drills} />
        </section>
      )}
      <UnansweredView rows={whole.unanswered ?? []} />
      <LoadView run={whole} />
      <HooksView run={whole} />
    </div>
  );
}
