import { useEffect, useState } from "preact/hooks";

import { linkTo } from "../address";
import { act, look, problemOf } from "../api";
import { useDraft } from "../draft";
import { count, many } from "../format";
import { SaveForm } from "../forms/save_form";
import { StartForm } from "../forms/start_form";
import { mayChange, useIdentity, useIsOperator, useMayAct } from "../identity";
import { Dialog } from "../parts/dialog";
import { Editor } from "../parts/editor";
import { Notice, Waiting } from "../parts/notice";
import { Thresholds } from "../parts/verdict";
import {
  type NamedScenario,
  outlineOf,
  type ScenarioResponse,
  scenarioPath,
  supportsSharing,
  takesConcurrentRuns,
  useCluster,
  useScenario,
} from "../sharing";
import type { Run, Scenario } from "../types";

/** The debounce delay before the masters validate the text. */
const PAUSE_MS = 300;

/** After how long they are asked again when they did not answer. */
const RETRY_MS = 5_000;

/** Formats of scenarios whose users are code. */
const CODE = ["program", "locustfile", "k6"];

/** What one begins with when the masters have no scenario. */
const FIRST = `host: http://127.0.0.1:8000
thresholds:
  - p95 < 300ms
users:
  Visitor:
    wait_time: 1s
    tasks:
      home:
        - GET /
`;

/** Why a text is not kept at once. */
const CHANGED = "Someone else changed this scenario. Save again to overwrite their version, or discard your changes.";

interface Props {
  /** Null for the default scenario. */
  name: string | null;
  scenarios: NamedScenario[];
  run: Run | null;
  saved: () => void;
}

/** A stored scenario: read, edited, validated by the masters, and run as it stands. */
export function ScenarioEditor({ name, scenarios, run, saved }: Props) {
  const [changes, setChanges] = useState(0);
  const identity = useIdentity();
  const cluster = useCluster();
  const ofMasters = useScenario(scenarioPath(name), changes);
  const isOperator = useIsOperator();
  const maySave = name === null ? isOperator : mayChange(identity, scenarios.find((one) => one.name === name)?.owner);
  const isKnown = ofMasters.value !== null || ofMasters.refusal === "no_scenario";
  const original = ofMasters.value?.text ?? null;
  const [draft, setDraft] = useDraft(ofMasters.value, name);
  const text = draft ?? original ?? FIRST;
  const mayAct = useMayAct();
  const isCode = CODE.includes(ofMasters.value?.format ?? "");
  const [ofText, checkProblem] = useChecked(mayAct && isKnown && !isCode ? text : null, name);
  const checked = mayAct ? ofText : ofMasters.value;
  const [isStarting, setIsStarting] = useState(false);
  const [isNaming, setIsNaming] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const [takenBack, setTakenBack] = useState<string | null>(null);
  const edit = (next: string) => {
    setProblem(null);
    setDraft(next === original ? null : next);
  };
  const takeBack = () => {
    setProblem(null);
    setDraft(null);
    setTakenBack(draft);
  };
  const save = async () => {
    setProblem(null);
    // Without an answer, it is sent until there is one.
    const theirs = await look<ScenarioResponse>(scenarioPath(name)).then(outlineOf, () => ofMasters.value);
    if ((theirs?.text ?? null) !== original) {
      // Theirs may have another name, and yours is to stay on the screen.
      setDraft(text, theirs);
      setProblem(CHANGED);
      setChanges(changes + 1);
      return;
    }
    try {
      await (name === null ? act("api/v1/scenario", { text }) : act("api/v1/scenarios", { name, text }));
      saved();
      setDraft(null);
      setTakenBack(null);
      setChanges(changes + 1);
    } catch (error) {
      setProblem(problemOf(error));
    }
  };
  const savedAs = (newName: string) => {
    setIsNaming(false);
    setDraft(null);
    setChanges(changes + 1);
    saved();
    location.hash = linkTo("scenario", { name: newName });
  };
  if (ofMasters.value !== null && isCode) {
    return <p class="muted">{ofMasters.value.name} defines its users in code, so it cannot be edited here.</p>;
  }
  if (!isKnown) {
    return <Waiting looked={ofMasters} />;
  }
  if (ofMasters.value === null && !mayAct) {
    return <p class="muted">No scenario is stored.</p>;
  }
  const isBlocked = run !== null && run.run.status !== "stopped" && !takesConcurrentRuns(cluster);
  const isGood = checked !== null && checked.problem === null;
  const isDraft = mayAct && (draft !== null || original === null);
  return (
    <div class="scenario">
      <section aria-label="Scenario text">
        <header class="tools">
          <h2>
            {name ?? ofMasters.value?.name ?? "New scenario"} {isDraft && <span class="muted">unsaved</span>}
          </h2>
          {mayAct ? (
            <>
              <button
                type="button"
                class="main"
                disabled={!isGood || isBlocked}
                title={isBlocked ? "Another run is active" : ""}
                onClick={() => setIsStarting(true)}
              >
                Run…
              </button>
              {maySave && (
                <button type="button" disabled={!isGood || !isDraft} onClick={save}>
                  Save
                </button>
              )}
              {supportsSharing(cluster) && (
                <button type="button" disabled={!isGood} onClick={() => setIsNaming(true)}>
                  Save as…
                </button>
              )}
            </>
          ) : (
            <span class="muted">Your role cannot edit or run scenarios.</span>
          )}
          {mayAct && draft !== null && original !== null && (
            <button type="button" onClick={takeBack}>
              Discard changes
            </button>
          )}
          {mayAct && draft === null && takenBack !== null && (
            <button type="button" onClick={() => edit(takenBack)}>
              Restore changes
            </button>
          )}
        </header>
        {mayAct ? (
          <Editor text={text} edit={edit} problems={checked?.problems ?? []} />
        ) : (
          <p class="muted">Viewers cannot read the scenario's text, because it may contain credentials.</p>
        )}
      </section>
      <aside aria-label="Validation">
        {problem !== null && <Notice kind="problem">{problem}</Notice>}
        {checkProblem !== null && <Notice kind="problem">{checkProblem}</Notice>}
        {checked !== null && <Outline scenario={checked} name={name} run={isDraft ? null : run} />}
      </aside>
      {isStarting && checked !== null && (
        <Dialog title="Run this scenario" close={() => setIsStarting(false)}>
          <StartForm
            last={run?.run ?? null}
            named={name}
            {...(isDraft || name === null
              ? { edited: { ...checked, load: ofMasters.value?.load ?? checked.load } }
              : {})}
            done={() => setIsStarting(false)}
          />
        </Dialog>
      )}
      {isNaming && checked !== null && (
        <Dialog title="Save as a named scenario" close={() => setIsNaming(false)}>
          <SaveForm scenario={{ ...checked, text }} existing={scenarios} done={savedAs} />
        </Dialog>
      )}
    </div>
  );
}

/** The masters' validation of a text, shortly after it changes; no request is sent without a text. */
function useChecked(text: string | null, name: string | null): [Scenario | null, string | null] {
  const [checked, setChecked] = useState<Scenario | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  useEffect(() => {
    if (text === null) {
      return undefined;
    }
    let isOver = false;
    let timer = 0;
    const check = async () => {
      try {
        const answer = (await act("api/v1/scenario/check", name === null ? { text } : { text, name })) as Scenario;
        if (!isOver) {
          setChecked(answer);
          setProblem(null);
        }
      } catch (error) {
        if (!isOver) {
          setProblem(problemOf(error));
          timer = window.setTimeout(check, RETRY_MS);
        }
      }
    };
    timer = window.setTimeout(check, PAUSE_MS);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [text]);
  return [checked, problem];
}

function Outline({ scenario, name, run }: { scenario: Scenario; name: string | null; run: Run | null }) {
  if (scenario.problem !== null) {
    const { problems } = scenario;
    return (
      <section class="card">
        <h2>{problems.length === 0 ? "Invalid scenario" : many(problems.length, "error")}</h2>
        {problems.length === 0 && <p>{scenario.problem}</p>}
        <ul class="problems">
          {problems.map((one) => (
            <li key={`${one.file}:${one.line}:${one.column} ${one.message}`}>
              {one.file === null ? (
                <a href={`#line-${one.line}`} onClick={(event) => goTo(event, one.line, one.column)}>
                  Line {one.line}, column {one.column}
                </a>
              ) : (
                <span>
                  {one.file}, line {one.line}, column {one.column}
                </span>
              )}
              {one.path !== "" && <code>{one.path}</code>}
              <span>{one.message}</span>
            </li>
          ))}
        </ul>
      </section>
    );
  }
  // The run of this scenario already has threshold results. It may have had another text, or more thresholds.
  const ofRun = run?.run.scenario === (name ?? scenario.name) ? run.thresholds : [];
  const judged = ofRun.filter(({ text }) => scenario.thresholds.includes(text));
  const others = scenario.thresholds.filter((text) => judged.every((threshold) => threshold.text !== text));
  return (
    <section class="card">
      <h2>Valid scenario</h2>
      <dl class="outline">
        <dt>Host</dt>
        <dd>{scenario.host ?? "set per user class"}</dd>
        {scenario.users.map((known) => (
          <ClassOutline key={known.name} known={known} />
        ))}
        {scenario.files.length > 0 && (
          <>
            <dt>Files</dt>
            <dd>{scenario.files.join(", ")}</dd>
          </>
        )}
      </dl>
      {scenario.warnings.map((warning) => (
        <Notice key={warning} kind="hint">
          {warning}
        </Notice>
      ))}
      <h2>Thresholds</h2>
      {scenario.thresholds.length === 0 && <p class="muted">None: any failed request fails the run.</p>}
      {judged.length > 0 && <Thresholds thresholds={judged} isOver={run?.run.status === "stopped"} />}
      {others.length > 0 && (
        <ul class="thresholds">
          {others.map((text) => (
            <li key={text}>
              <code>{text}</code>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function ClassOutline({ known }: { known: Scenario["users"][number] }) {
  const share = known.fixed_count > 0 ? `fixed count ${count(known.fixed_count)}` : `weight ${known.weight}`;
  return (
    <>
      <dt>
        {known.name} <span class="muted">{share}</span>
      </dt>
      <dd>{known.tasks.map((task) => (task.weight === 1 ? task.name : `${task.name} × ${task.weight}`)).join(", ")}</dd>
    </>
  );
}

/** Puts the caret where something is wrong, and shows that line. */
function goTo(event: Event, line: number, column: number) {
  event.preventDefault();
  const editor = document.querySelector<HTMLTextAreaElement>(".editor textarea");
  if (editor !== null) {
    const before = editor.value.split("\n").slice(0, line - 1);
    const at = before.reduce((sum, text) => sum + text.length + 1, 0) + column - 1;
    editor.focus({ preventScroll: true });
    editor.setSelectionRange(at, at);
    // The text is as high as all its lines, and browsers do not scroll to a caret that was put there.
    document.querySelector(`.editor li:nth-child(${line})`)?.scrollIntoView({ block: "center" });
  }
}
