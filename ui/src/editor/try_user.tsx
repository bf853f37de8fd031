import { useState } from "preact/hooks";

import { manualLink } from "../address";
import { act, look } from "../api";
import { many } from "../format";
import { useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import type * as Api from "../schemas.generated";
import type { Scenario } from "../types";

const POLL_MS = 400;

/** How long the result is asked for while no master answers. */
const SILENCE_MAX_MS = 30_000;

interface Props {
  /** The named scenario whose data files the text has. */
  name: string | null;
  text: string;
  /** The text's outline, or null while it has errors. */
  scenario: Scenario | null;
}

/** Has a worker run one user of the text, and shows each of its requests. */
export function TryUser({ name, text, scenario }: Props) {
  const [tried, setTried] = useState<(Api.TryStatus & { text: string }) | null>(null);
  const [isBusy, problem, submit] = useAction(async (form) => {
    setTried(null);
    const order = {
      text,
      class: form.get("class"),
      host: form.get("host") || null,
      ...(name === null ? {} : { name }),
    };
    const { id } = (await act("api/v1/scenario/try", order)) as Api.TryStarted;
    setTried({ ...(await awaitEnd(id)), text });
  });
  const classes = scenario?.classes ?? [];
  return (
    <section class="card try" aria-label="Try one user">
      <form onSubmit={submit}>
        <button type="submit" disabled={isBusy || scenario === null}>
          {isBusy ? "Trying…" : "Try one user"}
        </button>
        {classes.length > 1 && (
          <select name="class" aria-label="User class">
            {classes.map((one) => (
              <option key={one} value={one}>
                {one}
              </option>
            ))}
          </select>
        )}
        <input name="host" aria-label="Host" inputMode="url" placeholder={scenario?.host ?? "host"} />
      </form>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {tried === null ? (
        <p class="muted">
          A worker runs each task once, with real requests. Nothing is saved.{" "}
          <a href={manualLink("reference/web-ui", "trying-one-user")}>More</a>
        </p>
      ) : (
        <>
          <Notice kind={tried.failures > 0 || tried.error ? "problem" : "good"}>
            {summarize(tried)} on {tried.worker}.{tried.text !== text && " The text has changed since."}
          </Notice>
          {splitOutput(tried.output).map((part, at) => (
            <OutputPart key={at} lines={part} />
          ))}
        </>
      )}
    </section>
  );
}

async function awaitEnd(id: string): Promise<Api.TryStatus> {
  let answeredAt = Date.now();
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    try {
      const status = await look<Api.TryStatus>(`api/v1/scenario/try/${id}`);
      if (status.is_done) {
        return status;
      }
      answeredAt = Date.now();
    } catch (error) {
      if ((error as Error).cause === "no_such_try" || Date.now() - answeredAt > SILENCE_MAX_MS) {
        throw error;
      }
    }
  }
}

function summarize({ failures, error }: Api.TryStatus): string {
  const failed = failures > 0 ? many(failures, "failure") : null;
  return [error && `Not finished: ${error}`, failed].filter(Boolean).join("; ") || "Nothing failed";
}

/** The lines of each task's heading and each request. An empty line stands only before these. */
function splitOutput(output: string): string[][] {
  return output
    .split("\n\n")
    .map((part) => part.split("\n").filter(Boolean))
    .filter((lines) => lines.length > 0);
}

/** A request is folded, unless it has failed. */
function OutputPart({ lines }: { lines: string[] }) {
  const [first = "", second = ""] = lines;
  const failures = lines.filter((line) => line.startsWith("  FAILED"));
  if (!first.startsWith("> ")) {
    return <pre class={failures.length > 0 ? "bad" : ""}>{lines.join("\n")}</pre>;
  }
  const method = second.match(/^> ([A-Z]+) /)?.[1] ?? "";
  const status = lines.find((line) => line.startsWith("< "))?.slice(2) ?? "";
  return (
    <details open={failures.length > 0}>
      <summary>
        {method} {first.slice(2)} → {status}
        {failures.length > 0 && <span class="bad reason">{failures.at(-1)?.trim()}</span>}
      </summary>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached with the keyboard. */}
      <pre tabIndex={0}>{lines.join("\n")}</pre>
    </details>
  );
}
