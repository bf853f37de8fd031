import { useMemo, useState } from "preact/hooks";

import { many } from "../format";
import type { Looked } from "../hooks";
import { useLasting } from "../lasting";
import { entriesOf, isSerious, type LogEntry } from "../log_entries";
import { Waiting } from "../parts/notice";
import { Badge } from "../parts/verdict";
import { isDistributed, useCluster } from "../sharing";
import type { Logs } from "../types";

/** The last entries of the log; in a cluster, of the leader's and of each worker's. */
export function LogPage({ logs: { value, problem } }: { logs: Looked<Logs> }) {
  const [isOnlySerious, setIsOnlySerious] = useLasting("logs.serious", false);
  const [text, setText] = useLasting("logs.text", "");
  const hasCluster = isDistributed(useCluster());
  const isShown = (entry: LogEntry) =>
    entry.lines.some((line) => line.toLowerCase().includes(text.toLowerCase())) && (isSerious(entry) || !isOnlySerious);
  return (
    <>
      {(value === null || problem !== null) && <Waiting looked={{ problem }} />}
      <div class="filters">
        <label class="search">
          Filter
          <input type="search" value={text} onInput={(event) => setText(event.currentTarget.value)} />
        </label>
        <label class="tick">
          <input type="checkbox" checked={isOnlySerious} onChange={() => setIsOnlySerious(!isOnlySerious)} />
          Warnings and errors only
        </label>
      </div>
      {value !== null && (
        <>
          <Log title={hasCluster ? "Leader" : "Akrida"} lines={value.master} isShown={isShown} isFirst />
          {Object.entries(value.workers).map(([worker, lines]) => (
            <Log key={worker} title={worker} lines={lines} isShown={isShown} />
          ))}
          {hasCluster && Object.keys(value.workers).length === 0 && <p class="muted">No worker logs yet.</p>}
        </>
      )}
    </>
  );
}

interface LogProps {
  title: string;
  lines: string[];
  isShown: (entry: LogEntry) => boolean;
  isFirst?: boolean;
}

/** A log that can be opened. Its lines are there only then: a thousand workers have a hundred thousand. */
function Log({ title, lines, isShown, isFirst = false }: LogProps) {
  const [isOpen, setIsOpen] = useState(isFirst);
  const entries = useMemo(() => entriesOf(lines), [lines]);
  const serious = entries.filter(isSerious).length;
  return (
    <details class="log card" open={isOpen} onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>
        {title} <span class="muted">{many(entries.length, "entry", "entries")}</span>{" "}
        {serious > 0 && <Badge word={many(serious, "warning or error", "warnings or errors")} tone="warning" />}
      </summary>
      {isOpen && <Entries title={title} entries={entries.filter(isShown)} />}
    </details>
  );
}

function Entries({ title, entries }: { title: string; entries: LogEntry[] }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached with the keyboard.
    <section tabIndex={0} aria-label={`Log of ${title}`}>
      <pre>
        {entries.length === 0 && <span class="muted">No matching entries.</span>}
        {/* The newest entry is on top: it is what one looks for. */}
        {[...entries].reverse().map(({ level, lines }, place) => (
          <span key={place} class={level}>
            {`${lines.join("\n")}\n`}
          </span>
        ))}
      </pre>
    </section>
  );
}
