import { manualLink } from "../address";
import type { Notice } from "../types";
import { LongList } from "./long_list";
import { Badge } from "./verdict";

/** Worded as in the reports. */
const LEVELS = {
  error: { word: "Error", tone: "bad" },
  invalid: { word: "INVALID", tone: "bad" },
  gap: { word: "Gap", tone: "warning" },
  degraded: { word: "DEGRADED", tone: "warning" },
  warning: { word: "Warning", tone: "warning" },
  note: { word: "Note", tone: "calm" },
} as const;

/** A text of the table of codes, in which backticks enclose code. */
function Help({ text }: { text: string }) {
  return <>{text.split("`").map((part, at) => (at % 2 === 1 ? <code key={part}>{part}</code> : part))}</>;
}

/** What is said about a run. Each notice opens to the meaning of its code and the remedy. */
export function Notices({ notices }: { notices: Notice[] }) {
  const lines = notices.map(({ code, level, message, meaning, remedy }) => (
    <li key={`${code} ${message}`}>
      <details>
        <summary>
          <Badge {...LEVELS[level]} /> {message} <code class="muted">[{code}]</code>
        </summary>
        <p class="muted">
          <Help text={meaning} /> <Help text={remedy} />{" "}
          <a href={manualLink("reference/checks", `level-${level}`)}>Manual</a>
        </p>
      </details>
    </li>
  ));
  return <LongList kind="notices" lines={lines} />;
}
