import { count } from "../format";
import type { Hook, Run } from "../types";
import { Facts } from "./facts";

type Fact = [name: string, value: string];

/** The setup, refreshes and teardown of a run; nothing if it has none. */
export function HooksView({ run: { hooks } }: { run: Run }) {
  if (hooks === undefined) {
    return null;
  }
  const { setup, refreshes, teardown } = hooks;
  const counts: Fact[] =
    refreshes === null
      ? []
      : [["Refreshes", `${count(refreshes.succeeded)} succeeded, ${count(refreshes.failed)} failed`]];
  return (
    <section class="card">
      <h2>Setup and teardown</h2>
      <Facts of={[...progress("Setup", setup), ...counts, ...progress("Teardown", teardown)]} />
    </section>
  );
}

function progress(name: string, hook: Hook | null): Fact[] {
  return hook === null ? [] : [[name, hook.worker === null ? hook.status : `${hook.status} on worker ${hook.worker}`]];
}
