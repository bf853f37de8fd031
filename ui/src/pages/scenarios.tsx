import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { act, problemOf } from "../api";
import { dateTime, NONE, shortVersion } from "../format";
import { StartForm } from "../forms/start_form";
import { mayChange, useIdentity, useMayAct } from "../identity";
import { Confirmation } from "../parts/confirmation";
import { Dialog } from "../parts/dialog";
import { Field, useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import { ScenarioHeader } from "../parts/scenario_header";
import { type Column, Table } from "../parts/table";
import { type NamedScenario, useNamedScenarios } from "../sharing";
import type { Run } from "../types";
import { ScenarioEditor } from "./scenario";

/** The named scenarios above the default one, or with a `name` the editor of that one. */
export function ScenariosPage({ name, run }: { name: string | null; run: Run | null }) {
  const [changes, setChanges] = useState(0);
  const scenarios = useNamedScenarios(changes);
  const changed = () => setChanges((before) => before + 1);
  return (
    <>
      {name === null ? (
        <ScenarioList scenarios={scenarios} run={run} changed={changed} />
      ) : (
        <ScenarioHeader name={name} isNamed={scenarios.some((one) => one.name === name)} page="scenario" />
      )}
      <ScenarioEditor key={name} name={name} scenarios={scenarios} run={run} saved={changed} />
    </>
  );
}

/** Asks for a name, and opens the editor for it. Nothing is stored until its text is saved. */
function NewScenario({ close }: { close: () => void }) {
  const [, , submit] = useAction(async (form) => {
    location.hash = linkTo("scenario", { name: String(form.get("name")) });
  });
  return (
    <Dialog title="New scenario" close={close}>
      <form onSubmit={submit}>
        <Field
          label="Name (letters, digits, dots, dashes and underscores)"
          name="name"
          pattern="[A-Za-z0-9][\w.\-]*"
          required
        />
        <button type="submit" class="main">
          Open the editor
        </button>
      </form>
    </Dialog>
  );
}

const trendLink = ({ name }: NamedScenario) => linkTo("trend", { scenario: name });

interface ListProps {
  scenarios: NamedScenario[];
  run: Run | null;
  changed: () => void;
}

function ScenarioList({ scenarios, run, changed }: ListProps) {
  const identity = useIdentity();
  const mayAct = useMayAct();
  const [starting, setStarting] = useState<string | null>(null);
  const [isCreating, setIsCreating] = useState(false);
  const [deleting, setDeleting] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const remove = async (name: string) => {
    setProblem(null);
    try {
      await act("api/v1/scenarios/delete", { name });
    } catch (error) {
      setProblem(problemOf(error));
    }
    changed();
  };
  const columns: Column<NamedScenario>[] = [
    {
      key: "name",
      title: "Name",
      show: (row) => <a href={trendLink(row)}>{row.name}</a>,
      sort: ({ name }) => name,
      isText: true,
      isWide: true,
      isPrimary: true,
    },
    { key: "version", title: "Version", show: ({ version }) => <code>{shortVersion(version)}</code>, isText: true },
    { key: "owner", title: "Owner", show: ({ owner }) => owner ?? NONE, isText: true },
    {
      key: "saved",
      title: "Saved",
      show: (row) => `${dateTime(row.saved_unix_ms)}${row.saved_by ? ` by ${row.saved_by}` : ""}`,
      sort: (row) => row.saved_unix_ms,
      isText: true,
    },
    {
      key: "actions",
      title: "Actions",
      show: ({ name, owner }) => (
        <div class="buttons">
          {mayAct && (
            <a href={linkTo("scenario", { name })} aria-label={`Edit ${name}`}>
              Edit
            </a>
          )}
          {mayAct && (
            <button type="button" aria-label={`Start ${name}`} onClick={() => setStarting(name)}>
              Start…
            </button>
          )}
          {mayChange(identity, owner) && (
            <button type="button" class="danger" aria-label={`Delete ${name}`} onClick={() => setDeleting(name)}>
              Delete
            </button>
          )}
        </div>
      ),
      isText: true,
      isTight: true,
      isPrimary: true,
    },
  ];
  return (
    <section class="library">
      <header class="tools">
        <h2>Named scenarios {scenarios.length === 0 && <span class="muted">none yet</span>}</h2>
        {mayAct && (
          <button type="button" onClick={() => setIsCreating(true)}>
            New scenario…
          </button>
        )}
      </header>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {scenarios.length > 0 && (
        <Table
          label="Named scenarios"
          columns={columns}
          rows={scenarios}
          rowKey={({ name }) => name}
          rowLink={trendLink}
          sortedBy="name"
        />
      )}
      {isCreating && <NewScenario close={() => setIsCreating(false)} />}
      {starting !== null && (
        <Dialog title="Start a new run" close={() => setStarting(null)}>
          <StartForm last={run?.run ?? null} named={starting} done={() => setStarting(null)} />
        </Dialog>
      )}
      {deleting !== null && (
        <Confirmation
          title={`Delete ${deleting}?`}
          verb="Delete scenario"
          confirm={() => remove(deleting)}
          close={() => setDeleting(null)}
        >
          This deletes the scenario for all users. Its runs are kept.
        </Confirmation>
      )}
    </section>
  );
}
