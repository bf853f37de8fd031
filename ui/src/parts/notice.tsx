import type { ComponentChildren } from "preact";

import type { Looked } from "../hooks";

/** Something that went wrong, or that is worth knowing; read out when it appears. */
export function Notice({
  kind,
  children,
}: {
  kind: "problem" | "warning" | "hint" | "good";
  children: ComponentChildren;
}) {
  return (
    <p class={`notice ${kind}`} role={kind === "problem" ? "alert" : "status"}>
      {children}
    </p>
  );
}

/** The placeholder until the masters respond. */
export const ASKING = "Loading…";

/** What a page shows until the masters have answered; they are asked again when they do not. */
export function Waiting({ looked }: { looked: Pick<Looked<unknown>, "problem"> }) {
  return looked.problem === null ? (
    <p class="muted">{ASKING}</p>
  ) : (
    <Notice kind="problem">{looked.problem}; retrying…</Notice>
  );
}
