import { act } from "../api";
import { SPAN_PATTERN, spanMs } from "../format";
import { useLook } from "../hooks";
import { Field, useAction } from "../parts/form";
import { Notice, Waiting } from "../parts/notice";
import type { AddSchedule } from "../schemas.generated";
import type { NamedScenario } from "../sharing";
import { LabelField } from "./label_field";
import { LEAST_RATE } from "./load_fields";
import { WorkerChoice, workerKeys } from "./worker_choice";

const AS_SAVED = { required: false, placeholder: "as saved" };

/** Adds a schedule for a named scenario. */
export function ScheduleForm({ done }: { done: () => void }) {
  const scenarios = useLook<NamedScenario[]>("api/v1/scenarios", "until answered");
  const [isBusy, problem, submit] = useAction(async (form) => {
    await act("api/v1/schedules", readSchedule(form));
    done();
  });
  return (
    <form onSubmit={submit}>
      {scenarios.problem !== null && <Waiting looked={scenarios} />}
      {scenarios.value?.length === 0 && (
        <Notice kind="hint">A schedule needs a named scenario. Save one on Scenarios first.</Notice>
      )}
      <div class="pair">
        <Field label="Name" name="name" required />
        <label>
          Scenario
          <select name="scenario" required>
            {scenarios.value?.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <Field label="Cron (minute, hour, day, month, weekday)" name="cron" placeholder="0 2 * * *" required />
        <Field
          label="Time zone"
          name="timezone"
          list="timezones"
          value={Intl.DateTimeFormat().resolvedOptions().timeZone}
          required
        />
        <Field label="Run time (20s, 3m, 1h30m)" name="time" pattern={SPAN_PATTERN} {...AS_SAVED} />
        <Field label="Longest wait for workers" name="wait" pattern={SPAN_PATTERN} placeholder="1h" />
      </div>
      <datalist id="timezones">
        {Intl.supportedValuesOf("timeZone").map((zone) => (
          <option key={zone} value={zone} />
        ))}
      </datalist>
      <WorkerChoice />
      <details>
        <summary>Load, host and label</summary>
        <div class="pair">
          <Field label="Number of users (peak)" name="users" type="number" min={1} {...AS_SAVED} />
          <Field
            label="Ramp up (users per second)"
            name="rate"
            type="number"
            min={LEAST_RATE}
            step="any"
            {...AS_SAVED}
          />
          <Field label="Host" name="host" inputMode="url" {...AS_SAVED} />
          <Field label="Compare with (old build)" name="against" inputMode="url" {...AS_SAVED} />
          <LabelField value="" />
        </div>
      </details>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <button type="submit" class="main" disabled={isBusy}>
        {isBusy ? "Adding…" : "Add"}
      </button>
    </form>
  );
}

function readSchedule(form: FormData): AddSchedule {
  const text = (name: string) => String(form.get(name) ?? "").trim();
  // JSON omits what is undefined; a null would replace the saved value.
  const optional = (name: string, parse: (text: string) => unknown) => (text(name) ? parse(text(name)) : undefined);
  const load = {
    users: optional("users", Number),
    spawn_rate_per_s: optional("rate", Number),
    run_time_ms: optional("time", spanMs),
    host: optional("host", String),
    against: optional("against", String),
    profile: optional("label", String),
    wait_for_turn_ms: optional("wait", spanMs),
    ...workerKeys(form),
  };
  return { name: text("name"), scenario: text("scenario"), cron: text("cron"), timezone: text("timezone"), load };
}
