import { useEffect, useState } from "preact/hooks";

import { act } from "../api";
import { useDraft } from "../draft";
import { SPAN_PATTERN, spanMs, spanOf } from "../format";
import { forget, keep, kept } from "../kept";
import { showStarted } from "../page_names";
import { Field, useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import { isPresent } from "../presence";
import {
  isDistributed,
  isStandalone,
  type StartResponse,
  scenarioPath,
  takesConcurrentRuns,
  useCluster,
  useNamedScenarios,
  useScenario,
} from "../sharing";
import type { Load, RunHead, Scenario } from "../types";
import { AdvancedFields, keepAdvanced } from "./advanced_fields";
import { advancedKeys } from "./advanced_keys";
import { ClassChoice, chosenClasses } from "./class_choice";
import { linesOf, textOf } from "./form_text";
import { LabelField } from "./label_field";
import { LoadFields } from "./load_fields";
import { chosenOptions, OptionFields } from "./option_fields";
import { QueueChoice, queueKeys } from "./queue_choice";
import { ShapeChoice } from "./shape_choice";
import { WorkerChoice, workerKeys } from "./worker_choice";

/** The fallback until the masters have sent their defaults. */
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

/** The rate that the form proposes. */
const ARRIVALS_PER_S = 10;

interface Props {
  /** The run whose load is proposed. */
  last: RunHead | null;
  /** The named scenario to start; without one, the form offers a choice. */
  named?: string | null;
  /** An edited text of that scenario, to run in its place. */
  edited?: Scenario;
  /** Whether the form is visible. */
  isShown?: boolean;
  done: () => void;
}

/** Starts a run of the default scenario, a named one or an edited text. */
export function StartForm({ last, named, edited, isShown = true, done }: Props) {
  const cluster = useCluster();
  const scenarios = useNamedScenarios(isShown);
  const [picked, setPicked] = useState<string | null>(null);
  const name = named === undefined ? picked : named;
  // Asked for whenever the form is shown, and not every few seconds: masters read all data of the scenario to answer.
  const ofMasters = useScenario(edited === undefined ? scenarioPath(name) : null, isShown);
  const scenario = edited ?? ofMasters.value;
  const lacksDefault = name === null && ofMasters.refusal === "no_scenario";
  useEffect(() => {
    if (lacksDefault) {
      setPicked(scenarios[0]?.name ?? null);
    }
  }, [lacksDefault, scenarios[0]?.name]);
  const [draft] = useDraft(ofMasters.value, name);
  const isWithoutDraft = ofMasters.value !== null && draft !== null && draft.text !== ofMasters.value.text;
  // A run that another user starts meanwhile must not change the load in a form that is being filled in.
  const [before] = useState(last);
  // A named scenario has its own load.
  const load = offered(name === null ? before : null, scenario);
  // A k6 script has its own load, duration and target, which no start can change.
  const isScript = scenario?.format === "k6";
  const [model, setModel] = useState("closed");
  const offersModels = scenario !== null && !scenario.says_load && load.arrival_rate_per_s === undefined;
  const arrivalRate = load.arrival_rate_per_s ?? (offersModels && model === "open" ? ARRIVALS_PER_S : undefined);
  const isTaken = (cluster?.active_runs?.length ?? 0) > 0 && !takesConcurrentRuns(cluster);
  // A single process applies its own options to every run.
  const isAlwaysStrict =
    scenario?.is_strict === true || (load.strict === true && name === null && isStandalone(cluster));
  const owner = `${name ?? scenario?.name}`;
  // Only typed values are kept: the last run's host may have come from its scenario, which has another one now.
  const ownHost = `host.${owner}`;
  const ownThresholds = `thresholds.${owner}`;
  const offeredThresholds = load.thresholds.join("\n");
  const context = scenario &&
    cluster && {
      scenario,
      isNamed: name !== null,
      isStandalone: isStandalone(cluster),
      clusterVersion: cluster.cluster_version ?? 0,
    };
  const [isBusy, problem, submit] = useAction(async (form) => {
    const text = (name: string) => textOf(form, name);
    const settings = () => ({
      ...(arrivalRate === undefined
        ? { users: Number(form.get("users")), spawn_rate_per_s: Number(form.get("rate")) }
        : { max_users: Number(form.get("users")), arrival_rate_per_s: Number(form.get("rate")) }),
      run_time_ms: text("time") === "" ? null : spanMs(text("time")),
      stop_timeout_ms: spanMs(text("grace")),
      reset_stats: form.has("reset"),
      host: text("host") || null,
      // An empty text removes the old side of the scenario.
      against: text("against") || (scenario?.against ? "" : undefined),
      classes: chosenClasses(form, scenario?.users ?? []),
      options: chosenOptions(form, scenario?.options ?? []),
      shape: form.get("shape"),
      seed: text("seed") === "" ? undefined : Number(text("seed")),
    });
    const started = await act(name === null ? "api/v1/runs" : "api/v1/scenarios/start", {
      ...(name === null ? {} : { name }),
      text: edited?.text ?? null,
      ...(isScript ? {} : settings()),
      may_be_stopped: true,
      strict: form.has("strict") || (isAlwaysStrict ? undefined : false),
      profile: text("label") || null,
      thresholds: linesOf(text("thresholds")),
      ...(context === null ? {} : advancedKeys(form, context)),
      ...workerKeys(form),
      ...queueKeys(form),
    });
    // An empty text is kept, too, where the masters offer another one.
    text("thresholds") === offeredThresholds ? forget(ownThresholds) : keep(ownThresholds, text("thresholds"));
    // One with a password is not for this browser to remember.
    text("host") === "" || text("host").includes("@") ? forget(ownHost) : keep(ownHost, text("host"));
    if (context !== null) {
      keepAdvanced(form, context, owner);
    }
    done();
    showStarted(started as StartResponse);
  });
  const [isTooShort, setIsTooShort] = useState(false);
  const cannot = scenario?.problem ?? ofMasters.problem;
  const labelField = <LabelField value={(name !== null && load.profile) || ""} />;
  // An old side that gets load must be in sight.
  const againstField = (
    <Field
      key={`old side of ${name} ${scenario?.against}`}
      label="Compare with (an old build that gets the same load)"
      name="against"
      inputMode="url"
      placeholder="none"
      value={scenario?.against ?? ""}
    />
  );
  const loadFields =
    arrivalRate === undefined ? (
      <LoadFields key="closed" least={1} users={load.users} rate={load.spawn_rate_per_s} />
    ) : (
      <LoadFields key="open" least={1} users={load.max_users ?? ARRIVAL_USERS} rate={arrivalRate} model="open" />
    );
  return (
    <form onSubmit={submit} onInput={(event) => setIsTooShort(endsTooSoon(new FormData(event.currentTarget)))}>
      {named === undefined && scenarios.length > 0 && (
        <label>
          Scenario
          <select name="scenario" value={name ?? ""} onChange={(event) => setPicked(event.currentTarget.value || null)}>
            <option value="">default scenario</option>
            {scenarios.map(({ name }) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
          </select>
        </label>
      )}
      {scenario !== null && (
        <p>
          Scenario <strong>{name ?? scenario.name}</strong>
          {!isScript && scenario.classes.length > 0 && <span class="muted"> with {scenario.classes.join(", ")}</span>}
        </p>
      )}
      {cannot !== null && <Notice kind="problem">{cannot}</Notice>}
      {isWithoutDraft && (
        <Notice kind="hint">
          This runs the saved scenario, without your unsaved changes. To run those, open Scenarios.
        </Notice>
      )}
      {isTaken && !isBusy && <Notice kind="hint">Another run is active. Stop it, or wait until it ends.</Notice>}
      {isDistributed(cluster) && !cluster?.workers.some(isPresent) && (
        <Notice kind="hint">No workers are connected.</Notice>
      )}
      {scenario?.warnings.map((warning) => (
        <Notice key={warning} kind="hint">
          {warning}
        </Notice>
      ))}
      {isScript ? (
        <>
          <Notice kind="hint">The k6 script defines the load, its duration and the target.</Notice>
          {labelField}
        </>
      ) : (
        <>
          {offersModels && (
            <label>
              Load
              <select name="model" value={model} onChange={(event) => setModel(event.currentTarget.value)}>
                <option value="closed">a number of users</option>
                <option value="open">a rate of arrivals, however slow the target gets</option>
              </select>
            </label>
          )}
          {scenario?.says_load && arrivalRate === undefined ? (
            <ShapeChoice key={`shapes of ${name} ${scenario.name}`} shapes={scenario.shapes}>
              {loadFields}
            </ShapeChoice>
          ) : (
            loadFields
          )}
          <Field
            label="Host"
            name="host"
            inputMode="url"
            placeholder={scenario?.host ?? "from the scenario"}
            value={kept(ownHost) ?? ""}
          />
          {scenario?.against && againstField}
          <div class="pair">
            <Field
              label="Run time (20s, 3m, 1h30m)"
              name="time"
              pattern={SPAN_PATTERN}
              placeholder={scenario?.says_load ? "from the scenario" : "until stopped"}
              value={load.run_time_ms === null ? "" : spanOf(load.run_time_ms)}
            />
            {labelField}
          </div>
        </>
      )}
      <label>
        Thresholds, one per line
        <textarea
          name="thresholds"
          rows={2}
          placeholder={scenario?.thresholds.length ? "in addition to the scenario's" : "p95 < 300ms"}
          defaultValue={kept(ownThresholds) ?? offeredThresholds}
        />
      </label>
      {scenario !== null && scenario.thresholds.length > 0 && (
        <p class="muted">The scenario has: {scenario.thresholds.join("; ")}</p>
      )}
      <label class="tick">
        <input
          key={`${owner} ${isAlwaysStrict} ${load.strict}`}
          type="checkbox"
          name="strict"
          defaultChecked={isAlwaysStrict || load.strict === true}
          disabled={isAlwaysStrict}
        />
        Strict: fail a run that proves too little
        {isAlwaysStrict && (
          <span class="muted">({scenario?.is_strict ? "set by the scenario" : "set by --strict"})</span>
        )}
      </label>
      <WorkerChoice />
      {scenario !== null && !isScript && scenario.users.length > 0 && (
        <ClassChoice key={`${name} ${scenario.name}`} classes={scenario.users} />
      )}
      <AdvancedFields context={context} owner={owner}>
        {!isScript && (
          <>
            {!scenario?.against && againstField}
            <Field
              label="Stop timeout: time for running tasks to finish (10s, 1m)"
              name="grace"
              pattern={SPAN_PATTERN}
              placeholder="0s: interrupt them"
              value={spanOf(load.stop_timeout_ms)}
            />
            <label class="tick">
              <input type="checkbox" name="reset" defaultChecked={load.reset_stats} />
              Reset statistics after ramp-up
            </label>
            <Field
              label="Seed: repeat the random values of a run"
              name="seed"
              pattern="[0-9]{1,15}"
              placeholder="a new one"
            />
          </>
        )}
      </AdvancedFields>
      {scenario !== null && <OptionFields key={`options of ${name} ${scenario.name}`} options={scenario.options} />}
      {isTooShort && !scenario?.says_load && arrivalRate === undefined && (
        <Notice kind="hint">
          This run ends before all users have started: ramp up faster or increase the run time.
        </Notice>
      )}
      <QueueChoice />
      <div class="submit">
        {problem !== null && <Notice kind="problem">{problem}</Notice>}
        <button type="submit" class="main" disabled={isBusy || (name !== null && scenario === null)}>
          {isBusy ? "Starting…" : "Start"}
        </button>
      </div>
    </form>
  );
}

/** Whether the run time is over before the last user starts. */
function endsTooSoon(form: FormData): boolean {
  const span = String(form.get("time") ?? "").trim();
  const lastStartS = (Number(form.get("users")) - 1) / Number(form.get("rate"));
  return span !== "" && lastStartS * 1_000 >= spanMs(span);
}

/** The load of the last run, or else what the masters offer. How long a run lasts may also be up to its scenario. */
function offered(last: RunHead | null, scenario: Scenario | null): Load {
  const load = { ...LEAST, ...scenario?.load };
  // That of an open model is one of arrivals, which the form asks for only if the masters offer it.
  if (last === null || last.model !== "closed" || last.loads !== undefined) {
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
