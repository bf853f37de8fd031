import { useState } from "preact/hooks";

import { act, problemOf } from "../api";
import { runTitle } from "../format";
import { EditForm } from "../forms/edit_form";
import { mayChange, useIdentity } from "../identity";
import type { Run } from "../types";
import { useOwnerGuard } from "./confirmation";
import { Dialog } from "./dialog";

type Action = "stop" | "reset";

interface Props {
  run: Run;
  report: (problem: string | null) => void;
}

/**
 * Edit, Stop and Reset for an active run; a k6 script can only be stopped. Key it by the run's id, so that no open dialog
 * carries over to another run.
 */
export function RunControls({ run: { run, search, is_k6_script: isScript }, report }: Props) {
  const identity = useIdentity();
  const [guard, confirmation] = useOwnerGuard();
  const [isEditing, setIsEditing] = useState(false);
  const [pending, setPending] = useState<Action | null>(null);
  if (!mayChange(identity, run.owner)) {
    return null;
  }
  const send = async (action: Action) => {
    report(null);
    // Without a leader, the request is retried for a while.
    setPending(action);
    await act(`api/v1/runs/${run.id}/${action}`, {}).catch((error: unknown) => report(problemOf(error)));
    setPending(null);
  };
  const isStopping = run.status === "stopping" || pending === "stop";
  const isBusy = isStopping || pending !== null;
  const isFixed = isBusy || search !== undefined;
  return (
    <>
      {!isScript && (
        <button type="button" onClick={() => guard("Edit", run, () => setIsEditing(true))} disabled={isFixed}>
          Edit
        </button>
      )}
      <button type="button" class="danger" onClick={() => guard("Stop", run, () => send("stop"))} disabled={isBusy}>
        {isStopping ? "Stopping…" : "Stop"}
      </button>
      {!isScript && (
        <button type="button" onClick={() => guard("Reset", run, () => send("reset"))} disabled={isFixed}>
          {pending === "reset" ? "Resetting…" : "Reset"}
        </button>
      )}
      {confirmation}
      {isEditing && (
        <Dialog title={`Edit ${runTitle(run)}`} close={() => setIsEditing(false)}>
          <EditForm run={run} done={() => setIsEditing(false)} />
        </Dialog>
      )}
    </>
  );
}
