import { count, many } from "../format";
import { Notice } from "../parts/notice";
import { Thresholds } from "../parts/verdict";
import type { Problem, Run, Scenario } from "../types";

interface Props {
  scenario: Scenario;
  name: string | null;
  run: Run | null;
  /** Moves the editor's cursor. */
  reveal: (problem: Problem) => void;
}

/** What a text is, or what is wrong with it. */
export function Outline({ scenario, name, run, reveal }: Props) {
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
                <button type="button" class="link" onClick={() => reveal(one)}>
                  Line {one.line}, column {one.column}
                </button>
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
  const thresholds = [...new Set([...scenario.thresholds, ...scenario.load.thresholds])];
  const judged = ofRun.filter(({ text }) => thresholds.includes(text));
  const others = thresholds.filter((text) => judged.every((threshold) => threshold.text !== text));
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
      {thresholds.length === 0 && <p class="muted">None: by default, any failed request fails the run.</p>}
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
