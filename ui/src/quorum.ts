// How close a cluster is to losing its quorum.

import type { Cluster } from "./types";

export interface Quorum {
  voters: number;
  reachable: number;
  needed: number;
  /** Names of the voters that are known not to answer. */
  unreachable: string[];
  isLost: boolean;
}

export function quorumOf({ members, ready }: Cluster): Quorum {
  const voters = members.filter((member) => member.role !== "waiting");
  const unreachable = voters.filter((member) => member.is_reachable === false).map((member) => member.name);
  const [reachable, needed] = [voters.length - unreachable.length, Math.floor(voters.length / 2) + 1];
  const isLost = !ready && unreachable.length > 0 && reachable < needed;
  return { voters: voters.length, reachable, needed, unreachable, isLost };
}
