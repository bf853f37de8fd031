import { useState } from "preact/hooks";

import { act, problemOf } from "../api";
import { runTitle } from "../format";
import type { RunLabel } from "../types";
import { Confirmation } from "./confirmation";
import { Notice } from "./notice";

/** Deletes an ended run, after a confirmation. */
export function DeleteRun({ run, deleted }: { run: RunLabel; deleted: (id: string) => void }) {
  const [isOpen, setIsOpen] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const remove = async () => {
    setProblem(null);
    await act(`api/v1/runs/${run.id}/delete`, {}).then(
      () => deleted(run.id),
      (error: unknown) => setProblem(problemOf(error)),
    );
  };
  return (
    <>
      <button type="button" class="danger" onClick={() => setIsOpen(true)}>
        Delete…
      </button>
      {isOpen && (
        <Confirmation
          title={`Delete this run of ${runTitle(run)}?`}
          verb="Delete run"
          confirm={remove}
          close={() => setIsOpen(false)}
        >
          This permanently deletes run <code>{run.id}</code>
          {run.owner && ` of ${run.owner}`}, with its statistics and samples. Your action is recorded in the audit log.
        </Confirmation>
      )}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
    </>
  );
}
