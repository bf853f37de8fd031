import { useState } from "preact/hooks";

import { act } from "../api";
import { runTitle, shortVersion } from "../format";
import { useMayAct } from "../identity";
import { showStarted } from "../page_names";
import { Dialog } from "../parts/dialog";
import { Facts } from "../parts/facts";
import { useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import { type StartResponse, supportsSharing, useCluster } from "../sharing";
import type { Run } from "../types";
import { QueueChoice, queueKeys } from "./queue_choice";

/** A button that repeats a run exactly. It shows the target first: one click must not start a load. */
export function RunAgain({ run: whole }: { run: Run }) {
  const { run } = whole;
  const [isOpen, setIsOpen] = useState(false);
  const cluster = useCluster();
  if (!useMayAct() || !supportsSharing(cluster)) {
    return null;
  }
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        Run again…
      </button>
      {isOpen && (
        <Dialog title={`Run ${runTitle(run)} again`} close={() => setIsOpen(false)}>
          <RunAgainForm run={whole} done={() => setIsOpen(false)} />
        </Dialog>
      )}
    </>
  );
}

function RunAgainForm({ run: { run, old_side: old }, done }: { run: Run; done: () => void }) {
  const [isBusy, problem, submit] = useAction(async (form) => {
    const started = await act(`api/v1/runs/${run.id}/again`, { ...queueKeys(form), may_be_stopped: true });
    done();
    showStarted(started as StartResponse);
  });
  return (
    <form onSubmit={submit}>
      <p>
        The new run uses the same version of the scenario, and the parameters that this run was started with. Later
        edits of its load are not repeated.
      </p>
      <Facts
        of={[
          [old ? "Hosts" : "Host", `${run.host ?? "from the scenario"}${old ? `, against ${old.host}` : ""}`],
          ["Version", shortVersion(run.version)],
        ]}
      />
      <QueueChoice />
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <button type="submit" class="main" disabled={isBusy}>
        {isBusy ? "Starting…" : "Start"}
      </button>
    </form>
  );
}
