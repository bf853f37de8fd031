import { useState } from "preact/hooks";

import { act } from "../api";
import { useDraft } from "../draft";
import { spanMs, spanOf } from "../format";
import { useLook } from "../hooks";
import { forget, keep, kept } from "../kept";
import { Field, useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import type { Load, RunHead, Scenario, Worker } from "../types";
import { ClassChoice, chosenClasses } from "./class_choice";
import { LabelField } from "./label_field";
import { LoadFields } from "./load_fields";
import { chosenOptions, OptionFields } from "./option_fields";
import { ShapeChoice } from "./shape_choice";
import { WorkerChoice } from "./worker_choice";

/** Locust's spans: 20, 20s, 3m, 1h30m10s. */
const SPAN = "\\d+|(\\d+h)?(\\d+m)?(\\d+s)?";

/** Until the masters have said what they offer. */
const LEAST: Load = {
  users: 1,
  spawn_rate_per_s: 1,
  run_time_ms: null,
  stop_timeout_ms: 0,
  reset_stats: false,
  thresholds: [],
};

/** The default of `max_users`. */
const ARRIVAL_USERS = 1000;

interface Props {
  last: RunHead | null;
  /** A run whose load is offered in place of that of the last one. */
  like?: RunHead;
  /** The workers that are there; null while that is not known. */
  workers: Worker[] | null;
  /** A scenario whose text was edited, in place of that of the masters. */
  edited?: Scenario;
  /** Whether somebody sees the form. */
  isShown?: boolean;
  done: () => void;
}

/** Starts a run of the scenario that the masters have, or of an edited one. */
export function StartForm({ last, like, workers, edited, isShown = true, done }: Props) {
  // Asked for whenever the form is shown, and not every few seconds: masters read all data of the scenario to answer.
  const ofMasters = useLook<Scenario>(edited === undefined ? "api/v1/scenario" : null, "until answered", isShown);
  const scenario = edited ?? ofMasters.value;
  const [draft] = useDraft(ofMasters.value);
  const isWithoutDraft = ofMasters.value !== null && draft !== null && draft !== ofMasters.value.text;
  // The load of a run that somebody else starts meanwhile does not get into a form that is being filled in.
  const [before] = useState(like ?? last);
  const load = offered(before, scenario);
  const arrivalRate = load.arrival_rate_per_s;
  const isTaken = last !== null && last.status !== "stopped";
  // Only what somebody typed: the host of the last run may have been that of its scenario, which has another one now.
  const ownHost = `host.${scenario?.name}`;
  const ownThresholds = `thresholds.${scenario?.name}`;
  const offeredThresholds = load.thresholds.join("\n");
  const [isBusy, problem, submit] = useAction(async (form) => {
    const text = (name: string) => String(form.get(name) ?? "").trim();
    await act("api/v1/runs", {
      text: edited?.text ?? null,
      ...(arrivalRate === undefined
        ? { users: Number(form.get("users")), spawn_rate_per_s: Number(form.get("rate")) }
        : { max_users: Number(form.get("users")), arrival_rate_per_s: Number(form.get("rate")) }),
      run_time_ms: text("time") === "" ? null : spanMs(text("time")),
      stop_timeout_ms: spanMs(text("grace")),
      reset_stats: form.has("reset"),
      host: text("host") || null,
      profile: text("label") || null,
      thresholds: linesOf(text("thresholds")),
      select_tags: form.getAll("tag"),
      classes: chosenClasses(form, scenario?.users ?? []),
      options: chosenOptions(form, scenario?.options ?? []),
      shape: form.get("shape"),
    });
    // An empty text is kept, too, where the masters offer another one.
    text("thresholds") === offeredThresholds ? forget(ownThresholds) : keep(ownThresholds, text("thresholds"));
    // One with a password is not for this browser to remember.
    text("host") === "" || text("host").includes("@") ? forget(ownHost) : keep(ownHost, text("host"));
    done();
  });
  const [isTooShort, setIsTooShort] = useState(false);
  const cannot = scenario?.problem ?? ofMasters.problem;
  const loadFields =
    arrivalRate === undefined ? (
      <LoadFields least={1} users={load.users} rate={load.spawn_rate_per_s} />
    ) : (
      <LoadFields least={1} users={load.max_users ?? ARRIVAL_USERS} rate={arrivalRate} model="open" />
    );
  return (
    <form onSubmit={submit} onInput={(event) => setIsTooShort(endsTooSoon(new FormData(event.currentTarget)))}>
      {scenario !== null && (
        <p>
          Scenario <strong>{scenario.name}</strong>
          {scenario.classes.length > 0 && <span class="muted"> with {scenario.classes.join(", ")}</span>}
        </p>
      )}
      {cannot !== null && <Notice kind="problem">{cannot}</Notice>}
      {isWithoutDraft && (
        <Notice kind="hint">
          This is the text that the masters keep, without your changes to it. Run those from the page Scenario.
        </Notice>
      )}
      {isTaken && !isBusy && <Notice kind="hint">A run goes on. The next one can start once it has ended.</Notice>}
      {workers?.length === 0 && <Notice kind="hint">No worker has connected yet.</Notice>}
      {scenario?.warnings.map((warning) => (
        <Notice key={warning} kind="hint">
          {warning}
        </Notice>
      ))}
      {scenario?.says_load && arrivalRate === undefined ? (
        <ShapeChoice key={`shapes of ${scenario.name}`} shapes={scenario.shapes}>
          {loadFields}
        </ShapeChoice>
      ) : (
        loadFields
      )}
      <Field
        label="Host"
        name="host"
        type="url"
        placeholder={scenario?.host ?? "as the scenario says"}
        value={kept(ownHost) ?? ""}
      />
      <div class="pair">
        <Field
          label="Run time (20s, 3m, 1h30m)"
          name="time"
          pattern={SPAN}
          placeholder={scenario?.says_load ? "as the scenario says" : "until it is stopped"}
          value={load.run_time_ms === null ? "" : spanOf(load.run_time_ms)}
        />
        <LabelField />
      </div>
      <label>
        Thresholds, one on each line
        <textarea
          name="thresholds"
          rows={2}
          placeholder={scenario?.thresholds.length ? "only those of the scenario" : "p95 < 300ms"}
          defaultValue={kept(ownThresholds) ?? offeredThresholds}
        />
      </label>
      <WorkerChoice workers={workers ?? []} />
      {scenario !== null && scenario.users.length > 0 && <ClassChoice key={scenario.name} classes={scenario.users} />}
      <details>
        <summary>Beginning and end</summary>
        <Field
          label="How long running tasks may take to end (10s, 1m)"
          name="grace"
          pattern={SPAN}
          placeholder="no time: they are cut off"
          value={spanOf(load.stop_timeout_ms)}
        />
        <label class="tick">
          <input type="checkbox" name="reset" defaultChecked={load.reset_stats} />
          Statistics start afresh once all users are there
        </label>
      </details>
      {scenario !== null && <OptionFields key={`options of ${scenario.name}`} options={scenario.options} />}
      {isTooShort && !scenario?.says_load && arrivalRate === undefined && (
        <Notice kind="hint">This run ends before all users have started: ramp up faster, or let it run longer.</Notice>
      )}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <button type="submit" class="main" disabled={isBusy}>
        {isBusy ? "Starting…" : "Start"}
      </button>
    </form>
  );
}

/** Whether the run time is over before the last user starts. */
function endsTooSoon(form: FormData): boolean {
  const span = String(form.get("time") ?? "").trim();
  const lastStartS = (Number(form.get("users")) - 1) / Number(form.get("rate"));
  return span !== "" && lastStartS * 1_000 >= spanMs(span);
}

const linesOf = (text: string) =>
  text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");

/** The load of the last run, or else what the masters offer. How long a run lasts may also be up to its scenario. */
function offered(last: RunHead | null, scenario: Scenario | null): Load {
  const load = scenario?.load ?? LEAST;
  // That of an open model is one of arrivals, which the form asks for only if the masters offer it.
  if (last === null || last.model === "open" || last.loads !== undefined) {
    return load;
  }
  const lastMs = last.run_time_s === null ? null : last.run_time_s * 1_000;
  return {
    ...load,
    users: last.target_users || load.users,
    spawn_rate_per_s: last.spawn_rate_per_s,
    run_time_ms: scenario?.says_load ? load.run_time_ms : lastMs,
  };
}
