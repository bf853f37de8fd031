import type { TargetedKeyboardEvent } from "preact";
import { useState } from "preact/hooks";

import { keep, kept } from "../kept";

/** The columns that are not shown, and how to change that; the choice lasts if it has a name. */
export function useHidden(name: string | undefined): [string[], (key: string) => void] {
  const storageKey = `columns.${name}`;
  const [hidden, setHidden] = useState<string[]>(() =>
    name === undefined ? [] : (kept(storageKey)?.split(" ") ?? []),
  );
  const toggle = (key: string) => {
    const next = hidden.includes(key) ? hidden.filter((known) => known !== key) : [...hidden, key];
    keep(storageKey, next.join(" "));
    setHidden(next);
  };
  return [hidden, toggle];
}

interface Props {
  columns: { key: string; title: string }[];
  hidden: string[];
  toggle: (key: string) => void;
}

/** Chooses the columns of a table. The first one that names a row stays. */
export function ColumnChooser({ columns, hidden, toggle }: Props) {
  return (
    <details class="chooser" onKeyDown={closeOnEscape}>
      <summary>Columns</summary>
      <fieldset>
        <legend class="hidden">Visible columns</legend>
        {columns
          .filter((column) => column.key !== "name")
          .map((column) => (
            <label key={column.key} class="tick">
              <input type="checkbox" checked={!hidden.includes(column.key)} onChange={() => toggle(column.key)} />
              {column.title}
            </label>
          ))}
      </fieldset>
    </details>
  );
}

/** A dropdown closes as dialogs do. */
export function closeOnEscape({ key, currentTarget: dropdown }: TargetedKeyboardEvent<HTMLDetailsElement>) {
  if (key === "Escape") {
    dropdown.open = false;
    dropdown.querySelector("summary")?.focus();
  }
}
