import type { TargetedKeyboardEvent } from "preact";

import type { Problem } from "../types";

interface Props {
  text: string;
  edit: (text: string) => void;
  problems: Problem[];
}

/** A text with numbered lines; those with a problem are marked. */
export function Editor({ text, edit, problems }: Props) {
  const lines = text.split("\n");
  const own = problems.filter((problem) => problem.file === null);
  const bad = new Set(own.map((problem) => problem.line));
  return (
    <div class="editor">
      <ol aria-hidden="true">
        {lines.map((_, place) => (
          <li key={place} class={bad.has(place + 1) ? "bad" : ""} />
        ))}
      </ol>
      <textarea
        aria-label="Scenario"
        aria-invalid={own.length > 0}
        value={text}
        rows={lines.length + 1}
        wrap="off"
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        onInput={(event) => edit(event.currentTarget.value)}
        onKeyDown={indent}
      />
    </div>
  );
}

/** A new line begins where the one before it does. The tabulator goes on to the next element, as everywhere. */
function indent(event: TargetedKeyboardEvent<HTMLTextAreaElement>) {
  if (event.key !== "Enter" || event.isComposing || event.shiftKey || event.ctrlKey || event.metaKey) {
    return;
  }
  const editor = event.currentTarget;
  const line = editor.value.slice(0, editor.selectionStart).split("\n").at(-1) ?? "";
  const blanks = line.match(/^ */)?.[0] ?? "";
  if (blanks !== "") {
    event.preventDefault();
    // The only way to insert text that the user can undo.
    document.execCommand("insertText", false, `\n${blanks}`);
  }
}
