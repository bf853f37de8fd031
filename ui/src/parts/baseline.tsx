import { useState } from "preact/hooks";

import { act, problemOf } from "../api";
import { useMayAct } from "../identity";
import { supportsSharing, useCluster } from "../sharing";
import type { RunLabel } from "../types";
import { Notice } from "./notice";

/** Pins an ended run as the baseline of its scenario, or unpins it. */
export function BaselineButton({ run, changed }: { run: RunLabel; changed: () => void }) {
  const [problem, setProblem] = useState<string | null>(null);
  const cluster = useCluster();
  if (!useMayAct() || !supportsSharing(cluster)) {
    return null;
  }
  const toggle = async () => {
    setProblem(null);
    const path = `api/v1/runs/${run.id}/${run.is_baseline ? "unpin" : "pin"}`;
    await act(path, {}).then(changed, (error: unknown) => setProblem(problemOf(error)));
  };
  return (
    <>
      <button type="button" onClick={toggle}>
        {run.is_baseline ? "Unpin baseline" : "Pin as baseline"}
      </button>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
    </>
  );
}
