// Drills started from the web UI: the leader or another master is taken down, and the impact is recorded in the active
// run. `akrida drill` offers more drills and measures in more detail.

import { act, actOnce, look } from "./api";
import type { FeedState } from "./feed";
import { isPresent } from "./presence";
import type { Cluster } from "./types";

/** What can be done, by the names of `akrida drill`. */
export const DRILLS = {
  "pause-leader": { does: "Pause the leader for 4 s", kind: "freeze", toLeader: true },
  "partition-leader": { does: "Partition the leader for 4 s", kind: "cut_off", toLeader: true },
  "kill-leader": { does: "Kill the leader", kind: "die", toLeader: true },
  "kill-follower": { does: "Kill a follower", kind: "die", toLeader: false },
};

export type DrillName = keyof typeof DRILLS;

/** How long a leader is away: longer than it takes to elect another one. */
const ABSENCE_MS = 4_000;

/** The load is held against that of so long before. */
const CONTROL_MS = 5_000;

/** How long the load is observed, and how long it then takes for all workers' statistics to arrive. */
const WINDOW_MS = 8_000;
const SETTLED_MS = 2_500;

/** The interval between polls of the feed's state. */
const FEED_LOOK_MS = 50;

/** All workers are attached again within this time. */
const ATTACHED_WITHIN_MS = 15_000;

/** What a drill has cost. `reasons` is null without a run, which leaves nothing to judge. */
interface Impact {
  node: string;
  leaderless_ms: number;
  attached_ms: number | null;
  reasons: string[] | null;
}

/** Runs a drill, and has the leader judge it. `now` returns the current state of the feed. */
export async function drill(name: DrillName, now: () => FeedState): Promise<Impact> {
  const { kind, toLeader } = DRILLS[name];
  const shown = now().run?.run;
  const drills = shown === undefined || shown.status === "stopped" ? null : `api/v1/runs/${shown.id}/drills`;
  const checkpoints = drills === null ? null : await watchControl(drills);
  const before = await look<Cluster>("api/v1/cluster");
  const node = chooseMaster(before, toLeader);
  const begins = await actOnce<{ in_ms: number; at_unix_ms: number }>("api/v1/faults", {
    node,
    kind,
    lasts_ms: ABSENCE_MS,
  });
  const began = Date.now() + begins.in_ms;
  const feedGap = feedGapMs(now, began + WINDOW_MS);
  await pause(begins.in_ms);
  const attached_ms = await attachedMs(before, began);
  await pause(began + WINDOW_MS + SETTLED_MS - Date.now());
  const after = await look<Cluster>("api/v1/cluster");
  const observed_ms = Date.now() - began;
  // With late elections, the leader may not have been replaced: then there was no leader for its whole absence.
  const awayMs = kind === "die" ? observed_ms : ABSENCE_MS;
  const leaderless_ms = untilElectionMs(after, begins.at_unix_ms) ?? (toLeader ? awayMs : 0);
  const times = { node, leaderless_ms, attached_ms };
  if (checkpoints === null) {
    return { ...times, reasons: null };
  }
  const measured = { name, began_unix_ms: begins.at_unix_ms, observed_ms, feed_gap_ms: await feedGap };
  const verdict = await act(`${drills}/judge`, { ...measured, ...times, ...checkpoints });
  return { ...times, ...(verdict as { reasons: string[] }) };
}

/** Takes a checkpoint of the run at both ends of the control window. */
async function watchControl(drills: string) {
  const take = async () => (await look<{ checkpoint: string }>(`${drills}/checkpoint`)).checkpoint;
  const control = await take();
  await pause(CONTROL_MS);
  return { control, before_fault: await take() };
}

function chooseMaster({ members }: Cluster, isLeader: boolean): string {
  const node = members.find((member) => (member.role === "leader") === isLeader)?.name;
  if (node === undefined || members.length < 3) {
    throw new Error(`a drill needs at least 3 masters, and this cluster has ${members.length}`);
  }
  const away = members.filter((member) => member.role !== "leader" && member.is_reachable !== true);
  if (away.length > 0) {
    const names = away.map((member) => member.name).join(" and ");
    throw new Error(`cannot run a drill while a master is unreachable: ${names}`);
  }
  return node;
}

/** The time until a leader has had contact with all workers again, as measured in the browser. */
async function attachedMs(before: Cluster, began: number): Promise<number | null> {
  const wanted = before.workers.filter(isPresent).map((worker) => worker.name);
  while (Date.now() - began < ATTACHED_WITHIN_MS) {
    await pause(200);
    const known = await look<Cluster>("api/v1/cluster").catch(() => null);
    const heard = known?.workers.filter((worker) => isPresent(worker) && worker.heard_ms_ago !== null) ?? [];
    if (known?.leader && wanted.every((name) => heard.some((worker) => worker.name === name))) {
      return Date.now() - began;
    }
  }
  return null;
}

/** From a fault to the next election, by the clocks of the masters; null if there was none. */
function untilElectionMs({ elections }: Cluster, fault: number): number | null {
  const next = elections.find((election) => election.at_unix_ms >= fault);
  return next === undefined ? null : next.at_unix_ms - fault;
}

/** The longest time without news from the feed, from now until then. */
async function feedGapMs(now: () => FeedState, until: number): Promise<number> {
  let [index, heard, longest] = [now().index, Date.now(), 0];
  while (Date.now() < until) {
    await pause(FEED_LOOK_MS);
    longest = Math.max(longest, Date.now() - heard);
    if (now().index !== index) {
      [index, heard] = [now().index, Date.now()];
    }
  }
  return longest;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}
