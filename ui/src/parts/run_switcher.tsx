import { selectedRun } from "../address";
import { runTitle } from "../format";
import { switchRun } from "../page_names";
import { isDistributed, useCluster } from "../sharing";
import type { RunHead, RunLabel } from "../types";

/** Names the run that the web UI shows, and offers the active and queued ones. */
export function RunSwitcher({ shown }: { shown: RunHead | null }) {
  const cluster = useCluster();
  const describe = (run: RunLabel) =>
    `${runTitle(run)}${run.owner && isDistributed(cluster) ? ` by ${run.owner}` : ""}`;
  const listed = [
    ...(cluster?.active_runs ?? []).map((run) => ({ run, status: "active" })),
    ...(cluster?.queue ?? []).map((run) => ({ run, status: "queued" })),
  ];
  const id = shown?.id ?? selectedRun() ?? "";
  if (listed.every(({ run }) => run.id === id)) {
    return shown && <p class="switcher">{describe(shown)}</p>;
  }
  const own = shown && { run: shown, status: shown.status === "stopped" ? "ended" : "active" };
  const isListed = listed.some(({ run }) => run.id === id);
  const choices = isListed || own === null ? listed : [own, ...listed];
  return (
    <select
      class="switcher"
      aria-label="Run shown"
      value={id}
      onChange={(event) => switchRun(event.currentTarget.value)}
    >
      {!isListed && own === null && <option value={id}>Select a run</option>}
      {choices.map(({ run, status }) => (
        <option key={run.id} value={run.id}>
          {describe(run)} · {status} · {run.id.slice(0, 6)}
        </option>
      ))}
    </select>
  );
}
