import { useState } from "preact/hooks";

import { manualLink } from "../address";
import { actOnce, problemOf } from "../api";
import type * as Api from "../schemas.generated";
import type { Cluster } from "../types";
import { Notice } from "./notice";

const TOKEN_LIFETIME_S = 3_600;

type Role = "worker" | "master";

/** What to run on the new machine; without a command, the cluster takes no join tokens. */
type Answer = { role: Role; command: string | null };

/** Gives an operator the command that adds a machine. */
export function AddNode({ cluster }: { cluster: Cluster }) {
  const [answer, setAnswer] = useState<Answer | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const ask = async (role: Role) => {
    setAnswer(null);
    setProblem(null);
    try {
      const body = { role, lifetime_s: TOKEN_LIFETIME_S };
      const { master, token } = await actOnce<Api.JoinTokenCreated>("api/v1/cluster/tokens", body);
      setAnswer({ role, command: `sudo akrida join ${formatAddress(master.host, master.web_port)} --token ${token}` });
    } catch (error) {
      setProblem(problemOf(error));
      setAnswer({ role, command: null });
    }
  };
  return (
    <>
      <div class="buttons">
        <button type="button" onClick={() => ask("worker")}>
          Add a worker…
        </button>
        <button type="button" onClick={() => ask("master")}>
          Add a master…
        </button>
      </div>
      {answer?.command && (
        <Notice kind="hint">
          Run this on the new {answer.role} within an hour. Its token is shown only once:{" "}
          <code data-token>{answer.command}</code>
        </Notice>
      )}
      {answer?.command === null && (
        <Notice kind="hint">
          There is no join token: {problem}. <WithoutToken role={answer.role} cluster={cluster} />
        </Notice>
      )}
    </>
  );
}

function WithoutToken({ role, cluster }: { role: Role; cluster: Cluster }) {
  const masters = cluster.members.map(({ host, port }) => formatAddress(host, port)).join(",");
  const manual = <a href={manualLink("recipes/operating/configuration-files")}>Setting up with files</a>;
  return role === "worker" ? (
    <>
      A cluster that was set up with files takes a worker by{" "}
      <code data-token>akrida --worker --master-host {masters}</code>, with the secret and the certificates of the
      others. See {manual}.
    </>
  ) : (
    <>For a cluster that was set up with files, see {manual}.</>
  );
}

/** As a shell takes it. */
function formatAddress(host: string, port: number): string {
  const address = `${host.includes(":") ? `[${host}]` : host}:${port}`;
  return /^[\w.:-]+$/.test(address) ? address : `'${address.replaceAll("'", "'\\''")}'`;
}
