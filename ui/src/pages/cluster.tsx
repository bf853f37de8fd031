import { useState } from "preact/hooks";

import { act, problemOf } from "../api";
import type { Feed, FeedState } from "../feed";
import { count, NONE } from "../format";
import type { Looked } from "../hooks";
import { useIsOperator } from "../identity";
import { AddNode } from "../parts/add_node";
import { Drills } from "../parts/drills";
import { Facts } from "../parts/facts";
import { Leaders } from "../parts/leaders";
import { ASKING, Notice, Waiting } from "../parts/notice";
import { Readiness } from "../parts/readiness";
import { type Column, Table } from "../parts/table";
import { Badge } from "../parts/verdict";
import { isPresent } from "../presence";
import { quorumOf } from "../quorum";
import { isStandalone } from "../sharing";
import type { Cluster, Member } from "../types";

interface Props {
  cluster: Looked<Cluster>;
  feed: Feed;
  state: FeedState;
}

/** The masters, who led when, and what it costs to lose one. */
export function ClusterPage({ cluster, feed, state }: Props) {
  const { master } = state;
  const [wanted, setWanted] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const known = cluster.value;
  // What was known stays on the screen while no master answers.
  const isLed = known?.ready === true && cluster.problem === null;
  const mayAct = useIsOperator();
  if (known === null) {
    return <Waiting looked={cluster} />;
  }
  if (isStandalone(known)) {
    return <Notice kind="hint">There is no cluster: this process generates the load by itself.</Notice>;
  }
  const transfer = async (to: string) => {
    setWanted(to);
    setProblem(null);
    try {
      await act("api/v1/cluster/transfer", { to });
    } catch (error) {
      setProblem(`cannot transfer leadership to ${to}: ${problemOf(error)}`);
    }
    setWanted(null);
  };
  const columns: Column<Member>[] = [
    { key: "name", title: "Master", show: (row) => row.name, sort: (row) => row.name, isText: true, isWide: true },
    {
      key: "role",
      title: "Role",
      show: (row) => <Badge word={roleOf(row)} tone={TONES[roleOf(row)] ?? "calm"} />,
      sort: roleOf,
      isText: true,
    },
    { key: "reachable", title: "Reachable", show: reachable, isText: true },
    { key: "lag", title: "Lag (entries)", show: (row) => (row.lag === null ? NONE : count(row.lag)) },
    { key: "match", title: "Match index", show: (row) => (row.match_index === null ? NONE : count(row.match_index)) },
    { key: "priority", title: "Priority", show: (row) => count(row.priority), sort: (row) => row.priority },
    { key: "address", title: "Address", show: (row) => `${row.host}:${row.port}, web ${row.web_port}`, isText: true },
    {
      key: "transfer",
      title: "Leadership",
      show: (row) =>
        roleOf(row) === "leader" || !mayAct ? (
          <span class="muted">{NONE}</span>
        ) : (
          <button
            type="button"
            disabled={wanted !== null || !isLed || roleOf(row) !== "follower"}
            onClick={() => transfer(row.name)}
          >
            {wanted === row.name ? "Transferring…" : `Transfer to ${row.name}`}
          </button>
        ),
      isText: true,
    },
  ];
  // A sentence that no master confirms any longer must not stay on the screen.
  const readiness = cluster.problem === null ? known.readiness : null;
  return (
    <>
      <Readiness readiness={readiness} warnings={known.warnings} isQuorumLost={quorumOf(known).isLost} />
      <Facts
        of={[
          ["Leader", (isLed && (master?.leader ?? known.leader?.name)) || "none"],
          ["Term", master === null ? NONE : String(master.term)],
          ["Connected to", master?.name ?? NONE],
          ["Workers", count(known.workers.filter(isPresent).length)],
          ["Applied index", count(known.applied)],
          ["Commit index", count(known.committed)],
        ]}
      />
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {cluster.problem !== null && <Waiting looked={cluster} />}
      <Table label="Masters" columns={columns} rows={known.members} rowKey={(row) => row.name} empty={ASKING} />
      {mayAct && (
        <section class="part add-node">
          <h2>Add a machine</h2>
          <AddNode cluster={known} />
        </section>
      )}
      <section class="part">
        <h2>Leader history</h2>
        <Leaders cluster={known} isLed={isLed} />
      </section>
      <section class="part">
        <h2>Drills</h2>
        <Drills feed={feed} run={state.run} cluster={known} isLed={isLed} />
      </section>
    </>
  );
}

const TONES: Record<string, "good" | "bad"> = { leader: "good", unreachable: "bad" };

/** The role of a master that does not answer is only the last one that it had. */
function roleOf({ role, is_reachable }: Member): string {
  return is_reachable === false ? "unreachable" : role;
}

function reachable({ is_reachable }: Member) {
  if (is_reachable === null) {
    return NONE;
  }
  return is_reachable ? "yes" : <span class="bad">no</span>;
}
