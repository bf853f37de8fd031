// What masters say: the keys of docs/http.md and docs/summary.schema.json that these pages show.

import type { QueueEntry } from "./sharing";

export interface Distribution {
  count: number;
  min: number | null;
  mean: number | null;
  max: number | null;
  p50: number | null;
  p95: number | null;
  p99: number | null;
}

export interface Figures {
  requests: number;
  failures: number;
  fail_ratio: number;
  rps: number;
  failures_per_s: number;
  mean_content_bytes: number;
  latency_us: Distribution;
  /** From when requests were sent and not from when they were due; null in a closed model, where it is the same. */
  service_latency_us: Distribution | null;
  current_rps?: number;
  current_failures_per_s?: number;
}

/** What has become worse in a run since another one. */
export interface Compared {
  figures: { endpoint: string; figure: string; regression: boolean }[];
}

export interface Line extends Figures {
  method: string;
  name: string;
}

export interface Failure {
  method: string;
  name: string;
  error: string;
  occurrences: number;
  first_seen_unix_ms: number;
  last_seen_unix_ms: number;
}

export interface Exception {
  count: number;
  message: string;
  traceback: string;
  nodes: string[];
}

export interface Threshold {
  text: string;
  verdict: "passed" | "failed" | "aborted" | "no_data";
  observed: number | null;
  unit: Unit | null;
  reason: string | null;
  /** What a figure of all requests, or of one endpoint, is held to. */
  limit: { metric: string; of: string | null; value: number; unit: Unit } | null;
}

export type Unit = "us" | "ratio" | "per_s" | "count" | "number";

/** A custom metric, or a trend of a stream. A figure that its type does not have is null. */
export interface Metric
  extends Record<"value" | "sum" | "min" | "mean" | "p50" | "p95" | "p99" | "max", number | null> {
  name: string;
  type: "counter" | "rate" | "gauge" | "trend";
  unit: Unit;
  count: number;
}

export interface Validity {
  verdict: "VALID" | "DEGRADED" | "INVALID";
  reasons: { verdict: string; reason: string }[];
}

/** A point of any time series. */
export interface Interval {
  unix_ms: number;
  width_s: number;
  requests: number;
  rps: number;
  failures_per_s: number;
  p50_us: number | null;
  p95_us: number | null;
  p99_us: number | null;
}

/** A point of a run's aggregate series. */
export interface Point extends Interval {
  second: number;
  users: number;
}

export type RunStatus = "ready" | "spawning" | "running" | "stopping" | "stopped";

/** What identifies a run or a queue entry. Runs of 0.1.0 have none of the optional keys. */
export interface RunLabel {
  id: string;
  scenario: string;
  profile: string | null;
  owner?: string | null;
  /** The content hash of its scenario. */
  version?: string;
  is_baseline?: boolean;
}

export interface RunHead extends RunLabel {
  host: string | null;
  notes: string;
  /** Whether users decide when the next request is made, or arrivals come at a rate. */
  model: "closed" | "open" | "mixed";
  /** Only in a run with iterations, a delayed start or loads by class, which cannot be edited. */
  loads?: ClassLoad[];
  status: RunStatus;
  stop_reason: string | null;
  started_unix_ms: number;
  ended_unix_ms: number | null;
  /** The start, the end of the warm-up, or the last reset. */
  statistics_since_unix_ms: number;
  /** Since then. */
  elapsed_s: number;
  warm_up_s: number;
  /** Whether these are still figures of the warm-up. */
  is_warming_up: boolean;
  target_users: number;
  /** The most that any stage of the load asks for. */
  users_max: number;
  /** Stages of the load that are still to begin, and that a change by hand cuts off. */
  stages_ahead: number;
  spawn_rate_per_s: number;
  run_time_s: number | null;
  users: number;
}

export interface Incidents {
  leader_changes_s: number[];
  lost_workers: { name: string; at_s: number }[];
  /** Requests that workers have counted and the run has not, and those that it has twice. */
  audit: { lost: number; doubled: number };
}

/** A step of a capacity search. */
export interface SearchStep {
  planned_per_s: number;
  achieved_per_s: number;
  from_s: number;
  requests: number;
  failures: number;
  p50_us: number | null;
  p95_us: number | null;
  p99_us: number | null;
  verdict: "passed" | "failed" | "generator_limited" | "disturbed";
  cause: string | null;
}

export interface Search {
  conclusion: string;
  steps: SearchStep[];
}

/** One load of a run that has several, or counts iterations. */
export interface ClassLoad {
  classes: string[];
  peak_rate_per_s: number | null;
  users_max: number;
  from_s: number | null;
  to_s: number | null;
  after: string | null;
  iterations: Record<"planned" | "completed" | "interrupted" | "unaccounted" | "remaining", number> | null;
}

/** What became of the arrivals of an open model. */
export interface Arrivals {
  peak_rate_per_s: number;
  distribution: "uniform" | "poisson";
  due: number;
  started: number;
  late: number;
  dropped: number;
  missed: number;
}

/** What a drill has cost, as it is noted in a run. */
export interface DrillNote {
  name: string;
  node: string;
  began_unix_ms: number;
  leaderless_ms: number;
  attached_ms: number | null;
  load_permille: number | null;
  lost: number;
  doubled: number;
  passed: boolean;
  feed_gap_ms: number | null;
  lag_p99_us: number | null;
  worst_second_permille: number | null;
}

/** The same as a run tells it. */
export interface DrillDone extends Omit<DrillNote, "began_unix_ms" | "attached_ms" | "lag_p99_us"> {
  began_at: string;
  workers_attached_ms: number | null;
  schedule_lag_p99_us: number | null;
}

/** A setup or a teardown. */
export interface Hook {
  status: string;
  worker: string | null;
}

/** How a run came out. */
export interface Verdict {
  passed: boolean;
  exit_code: number;
  reasons: string[];
  warnings: string[];
}

/** The requests of a name that were in flight when their users were stopped. */
export interface Unanswered {
  method: string;
  name: string;
  count: number;
  waiting: number;
  max_age_us: number;
}

/** A run as the live feed tells it, or as its summary does, which has the series, too. */
export interface Run {
  run: RunHead;
  totals: Figures;
  endpoints: Line[];
  groups: Line[];
  metrics?: Metric[];
  errors: Failure[];
  exceptions: Exception[];
  thresholds: Threshold[];
  drills: DrillDone[];
  validity: Validity;
  hooks?: { setup: Hook | null; refreshes: { succeeded: number; failed: number } | null; teardown: Hook | null };
  incidents: Incidents;
  arrivals: Arrivals | null;
  search?: Search;
  /** Why the run failed, or is failing. Only in the live feed. */
  failure_reasons?: string[];
  /** Null until it is final. Masters before 0.3.0 report none. */
  verdict?: Verdict | null;
  unanswered?: Unanswered[];
  /** How late the generator started what it had planned. */
  schedule_lag_us: Distribution | null;
}

export interface Summary extends Run {
  series: Point[];
}

export interface Master {
  name: string;
  role: "leader" | "follower";
  term: number;
  leader: string | null;
}

export type FeedEvent =
  | { kind: "heartbeat"; index: number; master: Master }
  | {
      kind: "state";
      index: number;
      master: Master;
      run: Run | null;
      active?: string[];
      queued?: string[];
      series: { is_whole: boolean; points: Point[]; sums: { points: number; requests: number } };
    };

export interface Member {
  name: string;
  host: string;
  port: number;
  web_port: number;
  priority: number;
  role: "leader" | "follower" | "candidate" | "waiting";
  match_index: number | null;
  lag: number | null;
  is_reachable: boolean | null;
}

export interface Worker {
  name: string;
  state: string;
  users: number;
  cpu_percent: number | null;
  memory_bytes: number | null;
  memory_limit_bytes: number | null;
  tags: string[];
  version: string;
  losses: number;
  heard_ms_ago: number | null;
  /** The id of the run that it is in. */
  run?: string | null;
}

export interface Cluster {
  name: string;
  version: string;
  term: number;
  clock_unix_ms: number;
  leader: { name: string } | null;
  /** Whether the leader can act. */
  ready: boolean;
  members: Member[];
  workers: Worker[];
  expected_workers: number;
  applied: number;
  committed: number;
  warnings: string[];
  elections: Election[];
  /** Missing while a master of 0.1.0 leads. */
  drills_enabled?: boolean;
  cluster_version?: number;
  active_runs?: RunListed[];
  queue?: QueueEntry[];
}

export interface Election {
  /** Unknown to a master that has restarted since. */
  last_seen_unix_ms?: number | null;
  term: number;
  leader: string;
  at_unix_ms: number;
}

export interface RunListed extends RunLabel {
  notes: string;
  status: RunStatus;
  started_unix_ms: number;
  ended_unix_ms: number | null;
  requests: number;
  failures: number;
  thresholds_missed: number;
  verdict?: Verdict | null;
  validity: string;
}

export interface UserClass {
  name: string;
  weight: number;
  fixed_count: number;
  host: string | null;
  tasks: { name: string; weight: number }[];
}

/** How much load a run makes, with the keys of its start. */
export interface Load {
  users: number;
  spawn_rate_per_s: number;
  run_time_ms: number | null;
  stop_timeout_ms: number;
  reset_stats: boolean;
  /** Only of a named scenario. */
  profile?: string | null;
  /** Beside those of the scenario. */
  thresholds: string[];
  /** Only from masters that were started with --arrival-rate. */
  arrival_rate_per_s?: number;
  max_users?: number;
}

export interface Problem {
  /** The file that the line is in, if it is not the text itself. */
  file: string | null;
  line: number;
  column: number;
  path: string;
  message: string;
}

/** An option that a locustfile adds. */
export interface OwnOption {
  name: string;
  /** Null if it has none, or none that may be shown. */
  value: string | number | boolean | (string | number)[] | null;
  help: string | null;
  /** The only values that it takes; any if there are none. */
  choices: (string | number)[];
  is_secret: boolean;
  is_required: boolean;
  is_multiple: boolean;
  /** Whether a form asks for it. */
  is_shown: boolean;
}

export interface LoadShape {
  name: string;
  /** Whether the users and the spawn rate that are asked for make a difference to it. */
  heeds_load: boolean;
}

/** What a scenario is, or what is wrong with it. */
export interface Scenario {
  name: string;
  format: string;
  /** Null when the users are code, and for viewers. */
  text: string | null;
  files: string[];
  host: string | null;
  classes: string[];
  users: UserClass[];
  options: OwnOption[];
  says_load: boolean;
  /** Those of a locustfile. The first one says the load unless another is chosen. */
  shapes: LoadShape[];
  /** What the options of the master say, for scenarios that do not say it themselves. */
  load: Load;
  thresholds: string[];
  warnings: string[];
  problem: string | null;
  problems: Problem[];
}

/** Pairs of a quantile and its latency in microseconds. */
export type Spectrum = [number, number][];

export interface HeatColumn {
  unix_ms: number;
  first_band: number;
  requests: number[];
}

export interface HeatMap {
  width_s: number;
  bounds_us: number[];
  columns: HeatColumn[];
}

export interface Latencies {
  spectrum: Spectrum;
  endpoint_spectrum: Spectrum | null;
  heat: HeatMap | null;
}

export interface RatioTree {
  [name: string]: { ratio: number; tasks?: RatioTree };
}

export interface Ratios {
  per_class: RatioTree;
  total: RatioTree;
}

export interface Logs {
  /** The master whose log it is. */
  leader: string;
  master: string[];
  workers: Record<string, string[]>;
}

/** Something that was done, or refused. */
export interface Audited {
  number: number;
  unix_ms: number;
  who: string;
  from: string;
  what: string;
  detail: string;
  refusal: string | null;
}

/** What a program signs in with; the token itself is shown once. */
export interface Token {
  name: string;
  role: string;
  /** A narrower role, which clients of 0.1.0 do not know. */
  restricted_to?: string;
  made_by: string;
  made_unix_ms: number;
  expires_unix_ms: number | null;
}

/** Somebody who is signed in. */
export interface Session {
  user: string;
  from: string;
  since_unix_ms: number;
  used_unix_ms: number;
}
