// Drills started from the web UI: the leader or another master is taken down, and the impact is recorded in the active
// run. `akrida drill` offers more drills and measures in more detail.

import { act, actOnce, look } from "./api";
import type { FeedState } from "./feed";
import { isPresent } from "./presence";
import type { Cluster, DrillNote, Point } from "./types";

/** What can be done, by the names of `akrida drill`. */
export const DRILLS = {
  "pause-leader": { does: "Pause the leader for 4 s", kind: "freeze", toLeader: true },
  "partition-leader": { does: "Partition the leader for 4 s", kind: "cut_off", toLeader: true },
  "kill-leader": { does: "Kill the leader", kind: "die", toLeader: true },
  "kill-follower": { does: "Kill a follower", kind: "die", toLeader: false },
};

export type DrillName = keyof typeof DRILLS;

type Figures = Omit<DrillNote, "name" | "node" | "began_unix_ms" | "passed">;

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

/** What `akrida drill` holds its own drills to. */
const LEADERLESS_MAX_MS = 2_000;
const LOAD_MIN_PERMILLE = 980;

/** Runs a drill and returns its impact. `now` returns the current state of the feed. */
export async function drill(name: DrillName, now: () => FeedState): Promise<DrillNote> {
  const { kind, toLeader } = DRILLS[name];
  const before = await look<Cluster>("api/v1/cluster");
  const node = before.members.find((member) => (member.role === "leader") === toLeader)?.name;
  if (node === undefined || before.members.length < 3) {
    throw new Error(`a drill needs at least 3 masters, and this cluster has ${before.members.length}`);
  }
  const away = before.members.filter((member) => member.role !== "leader" && member.is_reachable !== true);
  if (away.length > 0) {
    const names = away.map((member) => member.name).join(" and ");
    throw new Error(`cannot run a drill while a master is unreachable: ${names}`);
  }
  const started = audit(now());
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
  const ended = audit(now());
  // With late elections, the leader may not have been replaced: then there was no leader for its whole absence.
  const awayMs = kind === "die" ? Date.now() - began : ABSENCE_MS;
  const figures = {
    leaderless_ms: untilElectionMs(after, begins.at_unix_ms) ?? (toLeader ? awayMs : 0),
    attached_ms,
    ...load(now().series, begins.at_unix_ms),
    lost: Math.max(0, ended.lost - started.lost),
    doubled: Math.max(0, ended.doubled - started.doubled),
    feed_gap_ms: await feedGap,
    // The feed reports the lag only for the whole run.
    lag_p99_us: null,
  };
  const note = { name, node, began_unix_ms: begins.at_unix_ms, ...figures, passed: isGood(figures) };
  const run = now().run?.run;
  if (run !== undefined && run.status !== "stopped") {
    await act(`api/v1/runs/${run.id}/drills`, note);
  }
  return note;
}

function audit({ run }: FeedState) {
  return run?.incidents.audit ?? { lost: 0, doubled: 0 };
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

/** The load from a fault on and its worst second, in thousandths of the load before; null if there was none. */
function load(series: Point[], fault: number): Pick<Figures, "load_permille" | "worst_second_permille"> {
  const endOf = (point: Point) => point.unix_ms + point.width_s * 1_000;
  const before = rate(series.filter((point) => point.unix_ms >= fault - CONTROL_MS - 1_000 && endOf(point) <= fault));
  // The second in which it began is often the worst.
  const points = series.filter((point) => endOf(point) > fault && endOf(point) <= fault + WINDOW_MS);
  if (before === 0) {
    return { load_permille: null, worst_second_permille: null };
  }
  const permille = (value: number) => Math.round((value / before) * 1_000);
  const worst = points.length === 0 ? 0 : Math.min(...points.map((point) => rate([point])));
  return { load_permille: permille(rate(points)), worst_second_permille: permille(worst) };
}

function rate(points: Point[]): number {
  const width = points.reduce((sum, point) => sum + point.width_s, 0);
  return width === 0 ? 0 : points.reduce((sum, point) => sum + point.requests, 0) / width;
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

function isGood({ leaderless_ms, attached_ms, load_permille, lost, doubled }: Figures) {
  const isLed = leaderless_ms <= LEADERLESS_MAX_MS && attached_ms !== null;
  return isLed && (load_permille ?? 1_000) >= LOAD_MIN_PERMILLE && lost + doubled === 0;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}
