import { useState } from "preact/hooks";

import { act, actOnce, problemOf } from "../api";
import { dateTime, NONE } from "../format";
import { useLook } from "../hooks";
import { type Identity, useIdentity } from "../identity";
import { Field, useAction } from "../parts/form";
import { ASKING, Notice, Waiting } from "../parts/notice";
import { People } from "../parts/people";
import { type Column, Table } from "../parts/table";
import { Badge } from "../parts/verdict";
import { isDistributed, supportsSharing, useCluster } from "../sharing";
import type { Audited, Session, Token } from "../types";

/** Who may come in, and what was done by whom. */
export function Access() {
  const identity = useIdentity();
  const remedy = isDistributed(useCluster()) ? "set master.web.auth_hash on every master" : "start with --web-auth";
  const [peopleChange, setPeopleChange] = useState(0);
  if (identity !== null && identity.role !== "operator") {
    return (
      <>
        <Notice kind="hint">
          The audit log, people and sessions require the operator role. The tokens that you create here act as you.
        </Notice>
        <Tokens ownRole={identity.role} />
      </>
    );
  }
  return (
    <>
      {identity?.may_sign_out === false && (
        <Notice kind="hint">Authentication is disabled. To require a login, {remedy}.</Notice>
      )}
      {identity?.may_sign_out === true && (
        <>
          <People change={peopleChange} onChange={() => setPeopleChange((before) => before + 1)} />
          <Tokens ownRole="operator" />
          <Sessions key={peopleChange} />
        </>
      )}
      <Audit />
    </>
  );
}

const AUDIT: Column<Audited>[] = [
  { key: "time", title: "Time", show: (row) => dateTime(row.unix_ms), isText: true },
  { key: "who", title: "User", show: (row) => row.who, sort: (row) => row.who, isText: true },
  { key: "from", title: "Address", show: (row) => row.from, sort: (row) => row.from, isText: true },
  {
    key: "what",
    title: "Action",
    show: (row) => <span class="what">{`${row.what} ${row.detail}`}</span>,
    isText: true,
    isWide: true,
  },
  {
    key: "outcome",
    title: "Result",
    show: ({ refusal }) => <Badge word={refusal ?? "done"} tone={refusal === null ? "good" : "bad"} />,
    isText: true,
  },
];

function Audit() {
  const audit = useLook<Audited[]>("api/v1/audit", 5_000);
  return (
    <>
      <h2>Audit log</h2>
      {audit.problem !== null && <Waiting looked={audit} />}
      <Table
        label="Audit log"
        columns={AUDIT}
        rows={audit.value ?? []}
        rowKey={(row) => String(row.number)}
        empty={audit.value === null ? ASKING : "No entries."}
      />
    </>
  );
}

interface MadeToken {
  name: string;
  token: string;
  days?: number;
}

const roleOf = (token: Token) => token.restricted_to ?? token.role;

/** An operator has all of them, and any other user their own. */
function Tokens({ ownRole }: { ownRole: Identity["role"] }) {
  const hasTesters = supportsSharing(useCluster());
  const unlimited = useIdentity()?.name.startsWith("sso:") ? "as late as allowed" : "never";
  const [made, setMade] = useState<MadeToken | null>(null);
  const [change, setChange] = useState(0);
  const [problem, setProblem] = useState<string | null>(null);
  const tokens = useLook<Token[]>("api/v1/tokens", "until answered", change);
  const [isBusy, refusal, submit] = useAction(async (form) => {
    const days = Number(form.get("days"));
    const body = { name: form.get("name"), role: form.get("role"), days: days > 0 ? days : null };
    try {
      setMade(await actOnce<MadeToken>("api/v1/tokens", body));
    } finally {
      // The token may exist even if no response arrived; reloading the list lets the user revoke it.
      setChange((before) => before + 1);
    }
  });
  const revoke = async (name: string) => {
    setProblem(null);
    await act("api/v1/tokens/revoke", { name }).catch((error: unknown) => setProblem(problemOf(error)));
    setChange((before) => before + 1);
  };
  const columns: Column<Token>[] = [
    { key: "name", title: "Token", show: (row) => row.name, sort: (row) => row.name, isText: true, isWide: true },
    { key: "role", title: "Role", show: roleOf, sort: roleOf, isText: true },
    { key: "by", title: "Created by", show: (row) => row.made_by, isText: true },
    { key: "made", title: "Created", show: (row) => dateTime(row.made_unix_ms), isText: true },
    {
      key: "ends",
      title: "Expires",
      show: ({ expires_unix_ms: at }) => (at === null ? NONE : dateTime(at)),
      isText: true,
    },
    {
      key: "revoke",
      title: "Revoke",
      show: (row) => (
        <button type="button" class="danger" aria-label={`Revoke ${row.name}`} onClick={() => revoke(row.name)}>
          Revoke
        </button>
      ),
      isText: true,
    },
  ];
  return (
    <>
      <h2>API tokens</h2>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {tokens.problem !== null && <Waiting looked={tokens} />}
      <Table
        label="API tokens"
        columns={columns}
        rows={tokens.value ?? []}
        rowKey={(row) => row.name}
        empty={tokens.value === null ? ASKING : "No API tokens."}
      />
      {made !== null && (
        <Notice kind="hint">
          Copy the token {made.name} now. It is shown only once: <code data-token>{made.token}</code>
          {made.days !== undefined && ` It expires in ${made.days} ${made.days === 1 ? "day" : "days"}.`}
        </Notice>
      )}
      <form class="card line" onSubmit={submit}>
        <Field label="Token name" name="name" maxLength={100} placeholder="ci" />
        <label>
          Role
          <select name="role">
            {ownRole === "operator" && <option value="operator">operator</option>}
            {ownRole !== "viewer" && hasTesters && <option value="tester">tester</option>}
            <option value="viewer">viewer</option>
          </select>
        </label>
        <Field label={`Expires in days (0: ${unlimited})`} name="days" type="number" min={0} value={30} />
        <button type="submit" class="main" disabled={isBusy}>
          Create token
        </button>
        {refusal !== null && <Notice kind="problem">{refusal}</Notice>}
      </form>
    </>
  );
}

const SESSIONS: Column<Session>[] = [
  { key: "user", title: "User", show: (row) => row.user, sort: (row) => row.user, isText: true, isWide: true },
  { key: "from", title: "Address", show: (row) => row.from, sort: (row) => row.from, isText: true },
  {
    key: "client",
    title: "Client",
    show: ({ machine }) => (machine ? `akrida on ${machine}` : "browser"),
    isText: true,
  },
  { key: "since", title: "Signed in", show: (row) => dateTime(row.since_unix_ms), isText: true },
  { key: "used", title: "Last used", show: (row) => dateTime(row.used_unix_ms), isText: true },
];

function Sessions() {
  const [change, setChange] = useState(0);
  const [problem, setProblem] = useState<string | null>(null);
  const sessions = useLook<Session[]>("api/v1/sessions", "until answered", change);
  const end = async (user: string) => {
    setProblem(null);
    await act("api/v1/sessions/end", { user }).catch((error: unknown) => setProblem(problemOf(error)));
    setChange((before) => before + 1);
  };
  const endColumn: Column<Session> = {
    key: "end",
    title: "Sign out",
    show: ({ user }) => (
      <button type="button" class="danger" onClick={() => end(user)}>
        Sign {user} out everywhere
      </button>
    ),
    isText: true,
  };
  return (
    <>
      <h2>Sessions</h2>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {sessions.problem !== null && <Waiting looked={sessions} />}
      <Table
        label="Sessions"
        columns={[...SESSIONS, endColumn]}
        rows={sessions.value ?? []}
        rowKey={(row) => `${row.user} ${row.from} ${row.since_unix_ms}`}
        empty={sessions.value === null ? ASKING : "No sessions."}
      />
    </>
  );
}
