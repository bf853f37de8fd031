import { act } from "../api";
import { useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import type { RunHead } from "../types";
import { LoadFields } from "./load_fields";

/** Changes the load of the run that goes on. */
export function EditForm({ run, done }: { run: RunHead; done: () => void }) {
  const [isBusy, problem, submit] = useAction(async (form) => {
    const body = { users: Number(form.get("users")), spawn_rate_per_s: Number(form.get("rate")) };
    await act(`api/v1/runs/${run.id}/edit`, body);
    done();
  });
  if (run.loads !== undefined || run.model === "mixed") {
    return (
      <Notice kind="hint">
        A run with iterations, start_after or per-class loads cannot be edited. Stop it and edit its scenario.
      </Notice>
    );
  }
  return (
    <form onSubmit={submit}>
      <LoadFields
        least={run.model === "open" ? 1 : 0}
        users={run.target_users}
        rate={run.spawn_rate_per_s}
        model={run.model}
      />
      {run.stages_ahead > 0 && (
        <Notice kind="hint">This load replaces the scenario's remaining stages until the run ends.</Notice>
      )}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <button type="submit" class="main" disabled={isBusy}>
        {isBusy ? "Updating…" : "Update"}
      </button>
    </form>
  );
}
