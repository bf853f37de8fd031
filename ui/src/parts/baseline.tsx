import { useState } from "preact/hooks";

import { act, problemOf } from "../api";
import { mayChange, useIdentity } from "../identity";
import { type NamedScenario, supportsSharing, useCluster } from "../sharing";
import type { RunLabel } from "../types";
import { Notice } from "./notice";

interface Props {
  run: RunLabel;
  /** Its named scenario, whose creator controls the baseline. */
  named: NamedScenario | undefined;
  changed: () => void;
}

/** Pins an ended run as the baseline of its scenario, or unpins it. */
export function BaselineButton({ run, named, changed }: Props) {
  const [problem, setProblem] = useState<string | null>(null);
  const cluster = useCluster();
  if (!mayChange(useIdentity(), (named ?? run).owner) || !supportsSharing(cluster)) {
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
