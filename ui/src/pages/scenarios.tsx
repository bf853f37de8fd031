import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { act, problemOf } from "../api";
import { dateTime, NONE, shortVersion } from "../format";
import { StartForm } from "../forms/start_form";
import { mayChange, useIdentity, useMayAct } from "../identity";
import { Confirmation } from "../parts/confirmation";
import { Dialog } from "../parts/dialog";
import { Notice } from "../parts/notice";
import { type Column, Table } from "../parts/table";
import { type NamedScenario, useNamedScenarios } from "../sharing";
import type { Run } from "../types";
import { ScenarioEditor } from "./scenario";

/** The named scenarios, above the editor of one of them, or with a null `name` of the default scenario. */
export function ScenariosPage({ name, run }: { name: string | null; run: Run | null }) {
  const [changes, setChanges] = useState(0);
  const scenarios = useNamedScenarios(changes);
  const changed = () => setChanges((before) => before + 1);
  return (
    <>
      {scenarios.length > 0 && <ScenarioList scenarios={scenarios} opened={name} run={run} changed={changed} />}
      <ScenarioEditor key={name} name={name} scenarios={scenarios} run={run} saved={changed} />
    </>
  );
}

interface ListProps {
  scenarios: NamedScenario[];
  opened: string | null;
  run: Run | null;
  changed: () => void;
}

function ScenarioList({ scenarios, opened, run, changed }: ListProps) {
  const identity = useIdentity();
  const mayAct = useMayAct();
  const [starting, setStarting] = useState<string | null>(null);
  const [deleting, setDeleting] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const remove = async (name: string) => {
    setProblem(null);
    try {
      await act("api/v1/scenarios/delete", { name });
      if (name === opened) {
        location.hash = linkTo("scenario");
      }
    } catch (error) {
      setProblem(problemOf(error));
    }
    changed();
  };
  const columns: Column<NamedScenario>[] = [
    {
      key: "name",
      title: "Name",
      show: ({ name }) => (
        <a href={linkTo("scenario", { name })} aria-current={name === opened ? "true" : undefined}>
          {name}
        </a>
      ),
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
          <a href={linkTo("trend", { scenario: name })}>Trend</a>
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
        <h2>Named scenarios</h2>
        {opened !== null && <a href={linkTo("scenario")}>Open the default scenario</a>}
      </header>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <Table label="Named scenarios" columns={columns} rows={scenarios} rowKey={({ name }) => name} sortedBy="name" />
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
