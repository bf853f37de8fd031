import { useState } from "preact/hooks";

import { act, problemOf } from "../api";
import { dateTime, NONE } from "../format";
import { useLook } from "../hooks";
import type { PersonListed as Person } from "../schemas.generated";
import { Notice } from "./notice";
import { type Column, Table } from "./table";
import { Badge } from "./verdict";

const roleOf = ({ role }: Person) => role ?? "none";

/** The people of the identity provider. Without any, there is nothing to show. */
export function People({ change, onChange }: { change: number; onChange: () => void }) {
  const [problem, setProblem] = useState<string | null>(null);
  const people = useLook<Person[]>("api/v1/people", 5_000, change);
  const toggle = async ({ user, is_suspended }: Person) => {
    setProblem(null);
    const path = `api/v1/people/${is_suspended ? "resume" : "suspend"}`;
    await act(path, { user }).catch((error: unknown) => setProblem(problemOf(error)));
    onChange();
  };
  const columns: Column<Person>[] = [
    { key: "user", title: "Person", show: (row) => row.user, sort: (row) => row.user, isText: true, isWide: true },
    {
      key: "role",
      title: "Role",
      show: (row) => (row.is_suspended ? <Badge word="suspended" tone="bad" /> : roleOf(row)),
      sort: roleOf,
      isText: true,
    },
    { key: "source", title: "Source", show: (row) => row.source, isText: true },
    {
      key: "signed-in",
      title: "Last sign-in",
      show: ({ signed_in_unix_ms: at }) => (at ? dateTime(at) : NONE),
      sort: (row) => row.signed_in_unix_ms ?? 0,
      isText: true,
    },
    {
      key: "access",
      title: "Access",
      show: (row) => {
        const action = row.is_suspended ? "Resume" : "Suspend";
        const tone = row.is_suspended ? undefined : "danger";
        return (
          <button type="button" class={tone} aria-label={`${action} ${row.user}`} onClick={() => toggle(row)}>
            {action}
          </button>
        );
      },
      isText: true,
    },
  ];
  if (!people.value?.length) {
    return null;
  }
  return (
    <>
      <h2>People</h2>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      <Table label="People" columns={columns} rows={people.value} rowKey={(row) => row.user} empty="" />
    </>
  );
}
