// The types of the masters' responses. The interfaces are those that the OpenAPI document has no schema for.

import type * as Api from "./schemas.generated";
import type { QueueEntry } from "./sharing";

/** A schema has a key as optional if a reader has a default for it. Masters send all but these. */
export type Sent<T, Optional extends keyof T = never> = Required<Omit<T, Optional>> & Pick<T, Optional>;

export type Distribution = Api.Distribution;

export type Figures = Omit<Line, "method" | "name">;

export type Finding = Api.Finding;

export type Comparison = Api.Comparison;

/** Metrics that are not evaluated have further statistics, such as `value`. */
export type ComparedFigure = Omit<Api.FigureChange, "figure"> & { figure: string };

/** The result of a run, in a word and a sentence. The masters decide it. */
export type Headline = Api.RunHeadline;

export type ObservedQuery = Api.ObservedQuery;

export type Line = Api.Line & { current_rps?: number; current_failures_per_s?: number };

export type Failure = Summary["errors"][number];

export type Exception = Summary["exceptions"][number];

export type Threshold = Summary["thresholds"][number];

/** A custom metric, or a trend of a stream. A statistic that its type does not have is null. */
export type Metric = NonNullable<Summary["metrics"]>[number];

export type Notice = NonNullable<Summary["notices"]>[number];
export type Validity = Summary["validity"];

/** A point of any time series. */
export type Interval = Omit<Point, "second" | "users">;

/** A point of a run's aggregate series. */
export type Point = Summary["series"][number];

/** What identifies a run or a queue entry. Runs of 0.1.0 have none of the optional keys. */
export type RunLabel = Pick<RunListed, "id" | "scenario" | "profile" | "owner" | "version" | "is_baseline">;

export type RunHead = Summary["run"];

/** The build that a paired run loads beside its host. */
export type OldSide = NonNullable<Summary["old_side"]>;

export type Incidents = Summary["incidents"];

/** A step of a capacity search. */
export type SearchStep = Search["steps"][number];

export type Search = NonNullable<Summary["search"]>;

/** One load of a run that has several, or counts iterations. */
export type ClassLoad = NonNullable<RunHead["loads"]>[number];

/** What became of the arrivals of an open model. */
export type Arrivals = NonNullable<Summary["arrivals"]>;

/** What a drill has cost, as it is noted in a run. */
export type DrillDone = Summary["drills"][number];

/** A setup or a teardown. */
export type Hook = NonNullable<NonNullable<Summary["hooks"]>["setup"]>;

/** How a run came out. In a list of runs it has no evidence. */
export type Verdict = Api.RunVerdict & Pick<NonNullable<Summary["verdict"]>, "accounts">;

/** The requests of a name that were in flight when their users were stopped. */
export type Unanswered = NonNullable<Summary["unanswered"]>[number];

/** A run as the live feed sends it, or as in its summary, which also has the series. */
export type Run = Omit<Summary, "series" | "totals" | "endpoints" | "groups"> & {
  totals: Figures;
  endpoints: Line[];
  groups: Line[];
  /** Its result, or how it stands. Only in the live feed, since 0.5.0. */
  result?: Headline;
  /** Only in the live feed, and only if true. */
  is_k6_script?: boolean;
};

export type Summary = Api.RunSummary;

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

export type Member = Sent<Api.MemberStatus>;

export type Worker = Sent<Api.WorkerStatus, "run" | "users_max">;

export type Cluster = Omit<
  Sent<Api.ClusterStatus, "drills_enabled" | "cluster_version" | "is_standalone" | "readiness">,
  "members" | "workers" | "active_runs" | "queue"
> & {
  members: Member[];
  workers: Worker[];
  active_runs?: RunListed[];
  queue?: QueueEntry[];
};

export type Election = Api.ElectionStatus;

export type RunListed = Sent<Api.RunListed, "owner" | "version" | "is_named" | "is_baseline" | "verdict" | "headline">;

export interface UserClass {
  name: string;
  weight: number;
  fixed_count: number;
  host: string | null;
  tasks: { name: string; weight: number }[];
}

/** How much load a run makes, with the keys of its start. Further keys are there only if they are set. */
export interface Load extends Api.StartRun {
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
  /** What a save names as the text that it replaces. Earlier masters do not send it. */
  text_version?: string | null;
  /** Whether the text makes every run strict. */
  is_strict?: boolean;
  files: string[];
  host: string | null;
  /** The old side, if its runs are paired. Earlier masters do not send it. */
  against?: string | null;
  classes: string[];
  users: UserClass[];
  options: OwnOption[];
  says_load: boolean;
  /** The load shapes of a locustfile. The first one defines the load unless another is chosen. */
  shapes: LoadShape[];
  /** The load from the master's options, for scenarios that do not define their own. */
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
export type Audited = Sent<Api.AuditListed>;

/** What a program signs in with; the token itself is shown once. */
export type Token = Sent<Api.TokenListed, "restricted_to">;

/** The session of a signed-in user. */
export type Session = Api.SessionListed;
