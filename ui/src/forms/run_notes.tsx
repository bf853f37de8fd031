import type { ComponentChildren, TargetedInputEvent } from "preact";
import { useRef } from "preact/hooks";

import { act } from "../api";
import { mayChange, useIdentity } from "../identity";
import { useLasting } from "../lasting";
import { useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import type { RunHead } from "../types";
import { LabelField } from "./label_field";

/** The user's annotations of a run. */
interface Annotations {
  label: string;
  notes: string;
}

/** What is typed, and what the form was opened with. */
type Typed = Annotations & { opened: Annotations };

/** The notes of a run, and the form for them and its label. The children are further buttons. */
export function RunNotes({ run, children }: { run: RunHead; children: ComponentChildren }) {
  const mayAct = mayChange(useIdentity(), run.owner);
  // The draft persists, because the user may check statistics on other pages while writing. Null when not editing.
  const [typed, setTyped] = useLasting<Typed | null>(`notes of ${run.id}`, null);
  const button = useRef<HTMLButtonElement>(null);
  const opened = typed?.opened ?? { label: run.profile ?? "", notes: run.notes ?? "" };
  const toggle = () => setTyped(typed === null ? { ...opened, opened } : null);
  const typing = (event: TargetedInputEvent<HTMLFormElement>) => {
    const form = new FormData(event.currentTarget);
    setTyped({ label: String(form.get("label")), notes: String(form.get("notes")), opened });
  };
  const [isBusy, problem, submit] = useAction(async (form) => {
    // Someone else may have changed the other field meanwhile.
    const changes = [...form].filter(([key, value]) => value !== opened[key as keyof Annotations]);
    await act(`api/v1/runs/${run.id}/describe`, Object.fromEntries(changes));
    // The form takes the focus along when it goes.
    button.current?.focus();
    setTyped(null);
  });
  return (
    <>
      {typed === null && run.notes !== "" && <p class="notes">{run.notes}</p>}
      <div class="buttons">
        {mayAct && (
          <button ref={button} type="button" onClick={toggle} aria-expanded={typed !== null}>
            Label and notes
          </button>
        )}
        {children}
      </div>
      {typed !== null && (
        <form onSubmit={submit} onInput={typing}>
          <LabelField value={typed.label} />
          <label>
            Notes
            <textarea name="notes" defaultValue={typed.notes} maxLength={2_000} rows={3} />
          </label>
          {problem !== null && <Notice kind="problem">{problem}</Notice>}
          <button type="submit" class="main" disabled={isBusy}>
            {isBusy ? "Saving…" : "Save"}
          </button>
        </form>
      )}
    </>
  );
}
