import { useMemo, useState } from "preact/hooks";

import { many } from "../format";
import type { Looked } from "../hooks";
import { useLasting } from "../lasting";
import { isSerious, levelOf } from "../logs";
import { Waiting } from "../parts/notice";
import { Badge } from "../parts/verdict";
import type { Logs } from "../types";

/** The last lines of the leader's log and of each worker's. */
export function LogPage({ logs: { value, problem } }: { logs: Looked<Logs> }) {
  const [isOnlySerious, setIsOnlySerious] = useLasting("logs.serious", false);
  const [text, setText] = useLasting("logs.text", "");
  const isShown = (line: string) =>
    line.toLowerCase().includes(text.toLowerCase()) && (isSerious(line) || !isOnlySerious);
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
          <Log title="Leader" lines={value.master} isShown={isShown} isFirst />
          {Object.entries(value.workers).map(([worker, lines]) => (
            <Log key={worker} title={worker} lines={lines} isShown={isShown} />
          ))}
          {Object.keys(value.workers).length === 0 && <p class="muted">No worker logs yet.</p>}
        </>
      )}
    </>
  );
}

interface LogProps {
  title: string;
  lines: string[];
  isShown: (line: string) => boolean;
  isFirst?: boolean;
}

/** A log that can be opened. Its lines are there only then: a thousand workers have a hundred thousand. */
function Log({ title, lines, isShown, isFirst = false }: LogProps) {
  const [isOpen, setIsOpen] = useState(isFirst);
  const serious = useMemo(() => lines.filter(isSerious).length, [lines]);
  return (
    <details class="log card" open={isOpen} onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>
        {title} <span class="muted">{many(lines.length, "line")}</span>{" "}
        {serious > 0 && <Badge word={many(serious, "warning or error", "warnings or errors")} tone="warning" />}
      </summary>
      {isOpen && <Lines title={title} lines={lines.filter(isShown)} />}
    </details>
  );
}

function Lines({ title, lines }: { title: string; lines: string[] }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached with the keyboard.
    <section tabIndex={0} aria-label={`Log of ${title}`}>
      <pre>
        {lines.length === 0 && <span class="muted">No matching lines.</span>}
        {/* The newest line is on top: it is what one looks for. */}
        {[...lines].reverse().map((line, place) => (
          <span key={place} class={levelOf(line)}>
            {`${line}\n`}
          </span>
        ))}
      </pre>
    </section>
  );
}
