import { useEffect, useRef, useState } from "preact/hooks";

import { linkTo, manualLink } from "../address";
import { act, look, problemOf } from "../api";
import { type Draft, useDraft } from "../draft";
import type { Position } from "../editor/code_editor";
import { importFile } from "../editor/import_file";
import { Outline } from "../editor/outline";
import { TryUser } from "../editor/try_user";
import { SaveForm } from "../forms/save_form";
import { StartForm } from "../forms/start_form";
import { mayChange, useIdentity, useIsOperator, useMayAct } from "../identity";
import { Deferred } from "../parts/deferred";
import { Dialog } from "../parts/dialog";
import { LongList } from "../parts/long_list";
import { Notice, Waiting } from "../parts/notice";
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
import type { Problem, Run, Scenario } from "../types";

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

const NO_PROBLEMS: Problem[] = [];

const loadEditor = () => import("../editor/code_editor");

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
  const mayAct = useMayAct();
  const stored = scenarios.find((one) => one.name === name);
  const maySave = name === null ? isOperator : stored === undefined || mayChange(identity, stored.owner);
  const isAbsent = ofMasters.value === null && ["no_scenario", "no_such_scenario"].includes(String(ofMasters.refusal));
  const isKnown = ofMasters.value !== null || isAbsent;
  const original = ofMasters.value?.text ?? null;
  const [draft, setDraft] = useDraft(ofMasters.value, name);
  const text = draft?.text ?? original ?? FIRST;
  const base = draft?.base ?? ofMasters.value?.text_version ?? "";
  const format = ofMasters.value?.format ?? "yaml";
  const isCode = CODE.includes(format);
  const [ofText, checkProblem] = useChecked(mayAct && isKnown && !isCode ? text : null, name);
  // A run of the text has the options that its scenario was saved with.
  const checked = mayAct ? ofText && { ...ofText, load: ofMasters.value?.load ?? ofText.load } : ofMasters.value;
  const [isStarting, setIsStarting] = useState(false);
  const [isSaved, setIsSaved] = useState(false);
  const [isNaming, setIsNaming] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const [notes, setNotes] = useState<string[]>([]);
  const [takenBack, setTakenBack] = useState<Draft | null>(null);
  const [revealed, setRevealed] = useState<Position | null>(null);
  const picker = useRef<HTMLInputElement>(null);
  const edit = (next: string) => {
    setProblem(null);
    setIsSaved(false);
    setDraft(next === original ? null : { text: next, base });
  };
  const takeBack = () => {
    setProblem(null);
    setNotes([]);
    setDraft(null);
    setTakenBack(draft);
  };
  const save = async () => {
    setProblem(null);
    try {
      const body = { text, replaces: base };
      await (name === null ? act("api/v1/scenario", body) : act("api/v1/scenarios", { name, ...body }));
      saved();
      setDraft(null);
      setTakenBack(null);
      setIsSaved(true);
    } catch (error) {
      const isChanged = (error as Error).cause === "scenario_changed";
      const theirs = isChanged ? await look<ScenarioResponse>(scenarioPath(name)).then(outlineOf, () => null) : null;
      setProblem(theirs ? CHANGED : problemOf(error));
      if (theirs) {
        // Theirs may have another name, and yours is to stay on the screen.
        setDraft({ text, base: theirs.text_version ?? "" }, theirs);
      }
    }
    setChanges(changes + 1);
  };
  const mayImport = mayAct && format === "yaml";
  const take = (file: File | undefined) => {
    if (file !== undefined && mayImport) {
      setProblem(null);
      importFile(file).then(
        (imported) => {
          edit(imported.text);
          setNotes(imported.notes);
        },
        (error: unknown) => setProblem(problemOf(error)),
      );
    }
  };
  const drop = (event: DragEvent) => {
    // Otherwise the browser would leave the page to show the file.
    if (event.dataTransfer?.types.includes("Files")) {
      event.preventDefault();
      take(event.dataTransfer.files[0]);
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
    return (
      <p class="muted">
        {name === null ? "No default scenario is stored." : "This scenario is unknown, or was deleted."}
      </p>
    );
  }
  const isBlocked = run !== null && run.run.status !== "stopped" && !takesConcurrentRuns(cluster);
  const isGood = checked !== null && checked.problem === null;
  const isDraft = mayAct && (draft !== null || original === null);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the button Import does the same.
    <div class="scenario" onDragOver={drop} onDrop={drop}>
      <section aria-label="Scenario text">
        <header class="tools">
          <h2>
            {name === null ? `Default scenario${ofMasters.value ? `: ${ofMasters.value.name}` : ""}` : "Text"}{" "}
            <span class="muted" role="status">
              {isDraft ? (isAbsent ? "new, unsaved" : "unsaved") : isSaved && "saved"}
            </span>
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
              {mayImport && (
                <button
                  type="button"
                  title="Or drop a file here: HAR, OpenAPI or Postman"
                  onClick={() => picker.current?.click()}
                >
                  Import…
                </button>
              )}
              <input
                ref={picker}
                type="file"
                hidden
                onChange={({ currentTarget }) => {
                  take(currentTarget.files?.[0]);
                  currentTarget.value = "";
                }}
              />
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
            <button type="button" onClick={() => setDraft(takenBack)}>
              Restore changes
            </button>
          )}
        </header>
        {mayAct ? (
          <>
            <Deferred load={loadEditor}>
              {({ CodeEditor }) => (
                <CodeEditor
                  text={text}
                  format={format}
                  edit={edit}
                  problems={checked?.problems ?? NO_PROBLEMS}
                  revealed={revealed}
                />
              )}
            </Deferred>
            <p class="muted hint">
              Ctrl+Space completes a key. See <a href={manualLink("reference/scenarios")}>Scenario files</a> in the
              manual.
            </p>
          </>
        ) : (
          <p class="muted">Viewers cannot read the scenario's text, because it may contain credentials.</p>
        )}
      </section>
      <aside aria-label="Validation">
        {problem !== null && <Notice kind="problem">{problem}</Notice>}
        {checkProblem !== null && <Notice kind="problem">{checkProblem}</Notice>}
        {problem === CHANGED && (
          <details class="card theirs">
            <summary>Their version</summary>
            <pre>{original}</pre>
          </details>
        )}
        {checked !== null && (
          <Outline
            scenario={checked}
            name={name}
            run={isDraft ? null : run}
            reveal={(one) => setRevealed({ ...one })}
          />
        )}
        {notes.length > 0 && (
          <section class="card" aria-label="Notes of the import">
            <h2>Notes of the import</h2>
            <LongList kind="reasons" lines={notes.map((note) => <li key={note}>{note}</li>)} />
          </section>
        )}
        {mayAct && <TryUser name={name} text={text} scenario={isGood ? checked : null} />}
      </aside>
      {isStarting && checked !== null && (
        <Dialog title="Run this scenario" close={() => setIsStarting(false)}>
          <StartForm
            last={run?.run ?? null}
            named={name}
            {...(isDraft || name === null ? { edited: checked } : {})}
            done={() => setIsStarting(false)}
          />
        </Dialog>
      )}
      {isNaming && checked !== null && (
        <Dialog title="Save as a named scenario" close={() => setIsNaming(false)}>
          <SaveForm
            scenario={{ ...checked, text }}
            source={ofMasters.value && (name ?? "")}
            existing={scenarios}
            done={savedAs}
          />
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
