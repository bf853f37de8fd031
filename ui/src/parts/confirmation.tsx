import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

import { runTitle } from "../format";
import { isOwner, useIdentity } from "../identity";
import type { RunLabel } from "../types";
import { Dialog } from "./dialog";

interface Props {
  title: string;
  /** The text of the button that confirms. */
  verb: string;
  confirm: () => void;
  close: () => void;
  children: ComponentChildren;
}

/** Asks before something that cannot be undone. */
export function Confirmation({ title, verb, confirm, close, children }: Props) {
  const accept = () => {
    close();
    confirm();
  };
  return (
    <Dialog title={title} close={close}>
      <p>{children}</p>
      <div class="buttons">
        <button type="button" onClick={close}>
          Back
        </button>
        <button type="button" class="danger" onClick={accept}>
          {verb}
        </button>
      </div>
    </Dialog>
  );
}

type Guard = (verb: string, run: RunLabel, action: () => void) => void;

/** Performs an action on a run: at once on the user's own, after a confirmation on someone else's. */
export function useOwnerGuard(): [Guard, ComponentChildren] {
  const identity = useIdentity();
  const [pending, setPending] = useState<Parameters<Guard> | null>(null);
  const guard: Guard = (verb, run, action) =>
    !run.owner || isOwner(identity, run.owner) ? action() : setPending([verb, run, action]);
  if (pending === null) {
    return [guard, null];
  }
  const [verb, run, action] = pending;
  return [
    guard,
    <Confirmation
      key={run.id}
      title={`${verb} someone else's run?`}
      verb={`${verb} this run`}
      confirm={action}
      close={() => setPending(null)}
    >
      <strong>{run.owner}</strong> started <strong>{runTitle(run)}</strong> (run <code>{run.id}</code>). Your action is
      recorded in the audit log.
    </Confirmation>,
  ];
}
