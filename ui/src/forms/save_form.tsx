import { useState } from "preact/hooks";

import { act } from "../api";
import { SPAN_PATTERN, spanMs, spanOf } from "../format";
import { Field, useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import type { NamedScenario } from "../sharing";
import type { Scenario } from "../types";
import { LoadFields } from "./load_fields";

interface Props {
  scenario: Scenario;
  /** The stored scenario whose text it is: a name, empty for the default one, or null if there is none. */
  source: string | null;
  existing: NamedScenario[];
  done: (name: string) => void;
}

/** Saves a text as a named scenario: a copy of its source, with the load that its runs default to. */
export function SaveForm({ scenario: { text, load, says_load }, source, existing, done }: Props) {
  const [name, setName] = useState("");
  const asksForLoad = !says_load && load.arrival_rate_per_s === undefined;
  const replaced = existing.find((scenario) => scenario.name === name);
  const [isBusy, problem, submit] = useAction(async (form) => {
    const time = String(form.get("time") ?? "").trim();
    const defaults = {
      ...load,
      users: Number(form.get("users")),
      spawn_rate_per_s: Number(form.get("rate")),
      run_time_ms: time === "" ? null : spanMs(time),
    };
    await act("api/v1/scenarios", {
      name,
      text,
      copy_of: source,
      ...(replaced ? {} : { replaces: "" }),
      load: asksForLoad ? defaults : load,
    });
    done(name);
  });
  return (
    <form onSubmit={submit}>
      <label>
        Name (letters, digits, dots, dashes and underscores)
        <input name="name" required autocomplete="off" onInput={(event) => setName(event.currentTarget.value.trim())} />
      </label>
      {asksForLoad && (
        <>
          <LoadFields least={1} users={load.users} rate={load.spawn_rate_per_s} />
          <Field
            label="Run time (20s, 3m, 1h30m)"
            name="time"
            pattern={SPAN_PATTERN}
            placeholder="until stopped"
            value={spanOf(load.run_time_ms ?? 0)}
          />
        </>
      )}
      {replaced && (
        <Notice kind="warning">
          This replaces the scenario {name}
          {replaced.owner && ` of ${replaced.owner}`}.
        </Notice>
      )}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <button type="submit" class="main" disabled={isBusy}>
        {replaced ? "Replace" : "Save"}
      </button>
    </form>
  );
}
