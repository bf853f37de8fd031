import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { act, problemOf } from "../api";
import { count, dateTime, NONE, spanOf } from "../format";
import { ScheduleForm } from "../forms/schedule_form";
import { type Looked, useLook } from "../hooks";
import { mayChange, useIdentity, useMayAct } from "../identity";
import { Confirmation } from "../parts/confirmation";
import { Dialog } from "../parts/dialog";
import { ASKING, Notice, Waiting } from "../parts/notice";
import { type Column, Table } from "../parts/table";
import { Badge } from "../parts/verdict";
import type { OccurrenceListed, ScheduleListed } from "../schemas.generated";
import { supportsScheduling } from "../sharing";
import type { Cluster } from "../types";

const COLUMNS: Column<ScheduleListed>[] = [
  { key: "name", title: "Name", show: ({ name }) => name, sort: ({ name }) => name, isText: true, isPrimary: true },
  {
    key: "scenario",
    title: "Scenario",
    show: ({ scenario, load }) => (
      <>
        <a href={linkTo("scenario", { name: scenario })}>{scenario}</a>
        <div class="muted">{Object.entries(load).map(describeChange).join(" · ")}</div>
      </>
    ),
    isText: true,
    isWide: true,
  },
  {
    key: "cron",
    title: "Cron",
    show: ({ cron, timezone }) => (
      <>
        <code>{cron}</code>
        <div class="muted">{timezone}</div>
      </>
    ),
    isText: true,
  },
  { key: "owner", title: "Owner", show: ({ owner }) => owner, sort: ({ owner }) => owner, isText: true },
  {
    key: "next",
    title: "Next (local time)",
    show: ({ is_paused, next_unix_ms: next }) =>
      is_paused ? <Badge word="paused" tone="calm" /> : next ? dateTime(next) : NONE,
    sort: (row) => row.next_unix_ms ?? Number.MAX_SAFE_INTEGER,
    isText: true,
    isPrimary: true,
  },
  {
    key: "missed",
    title: "Missed",
    show: ({ missed }) => (missed === 0 ? "0" : <Badge word={count(missed)} tone="bad" />),
    sort: ({ missed }) => missed,
  },
  {
    key: "latest",
    title: "Latest occurrences",
    show: (row) => <Occurrences of={row.occurrences} />,
    isText: true,
    isWide: true,
  },
];

/** The schedules of named scenarios, with their latest occurrences. */
export function SchedulesPage({ cluster }: { cluster: Looked<Cluster> }) {
  if (cluster.value === null) {
    return <Waiting looked={cluster} />;
  }
  if (!supportsScheduling(cluster.value)) {
    return <Notice kind="hint">Schedules are available once all masters are upgraded from version 0.2.0.</Notice>;
  }
  return <ScheduleList />;
}

function ScheduleList() {
  const identity = useIdentity();
  const mayAct = useMayAct();
  const [changes, setChanges] = useState(0);
  const [isAdding, setIsAdding] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const listed = useLook<ScheduleListed[]>("api/v1/schedules", 5_000, changes);
  const reload = () => setChanges((before) => before + 1);
  const added = () => {
    setIsAdding(false);
    reload();
  };
  const change: Change = async (action, name) => {
    setProblem(null);
    await act(`api/v1/schedules/${action}`, { name }).catch((error: unknown) => setProblem(problemOf(error)));
    reload();
  };
  const actions: Column<ScheduleListed> = {
    key: "actions",
    title: "Actions",
    show: (row) => mayChange(identity, row.owner) && <Actions schedule={row} change={change} />,
    isText: true,
    isTight: true,
  };
  return (
    <>
      <header class="tools">
        <h2>Recurring runs</h2>
        {mayAct && (
          <button type="button" onClick={() => setIsAdding(true)}>
            Add schedule…
          </button>
        )}
      </header>
      {listed.problem !== null && <Waiting looked={listed} />}
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <Table
        label="Schedules"
        columns={mayAct ? [...COLUMNS, actions] : COLUMNS}
        rows={listed.value ?? []}
        rowKey={({ name }) => name}
        sortedBy="name"
        empty={listed.value === null ? ASKING : "No schedules. A schedule starts a named scenario at recurring times."}
      />
      {isAdding && (
        <Dialog title="Add a schedule" close={() => setIsAdding(false)}>
          <ScheduleForm done={added} />
        </Dialog>
      )}
    </>
  );
}

type Change = (action: "pause" | "resume" | "delete", name: string) => Promise<void>;

function Actions({ schedule: { name, owner, is_paused }, change }: { schedule: ScheduleListed; change: Change }) {
  const [isDeleting, setIsDeleting] = useState(false);
  const verb = is_paused ? "Resume" : "Pause";
  // The button that had the focus goes with its row.
  const remove = () => change("delete", name).then(() => document.getElementById("main")?.focus());
  return (
    <div class="buttons">
      <button type="button" aria-label={`${verb} ${name}`} onClick={() => change(is_paused ? "resume" : "pause", name)}>
        {verb}
      </button>
      <button type="button" class="danger" aria-label={`Delete ${name}`} onClick={() => setIsDeleting(true)}>
        Delete
      </button>
      {isDeleting && (
        <Confirmation
          title={`Delete ${name}?`}
          verb="Delete schedule"
          confirm={remove}
          close={() => setIsDeleting(false)}
        >
          This deletes the schedule of {owner}. Its runs are kept, including an active or queued one.
        </Confirmation>
      )}
    </div>
  );
}

function Occurrences({ of }: { of: OccurrenceListed[] }) {
  const [latest = NONE, ...earlier] = of.map(({ due_unix_ms: due, run, reason }) => (
    <div key={due}>
      {run ? (
        <a href={linkTo("overview", { run })}>{dateTime(due)}</a>
      ) : (
        <>
          {dateTime(due)} <span class="bad">missed:</span> {reason}
        </>
      )}
    </div>
  ));
  return (
    <>
      {latest}
      {earlier.length > 0 && (
        <details>
          <summary>{count(earlier.length)} earlier</summary>
          {earlier}
        </details>
      )}
    </>
  );
}

const LOAD_LABELS: Record<string, string> = {
  spawn_rate_per_s: "ramp up",
  run_time_ms: "run time",
  profile: "label",
  select_tags: "tags",
  wait_for_turn_ms: "wait",
};

function describeChange([key, value]: [string, unknown]): string {
  return `${LOAD_LABELS[key] ?? key}: ${(key.endsWith("_ms") ? spanOf(Number(value)) : String(value ?? "")) || NONE}`;
}
