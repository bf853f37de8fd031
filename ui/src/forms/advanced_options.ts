// The options of a run that the start form has under "Advanced", and where it offers each.

import type { StartRun } from "../schemas.generated";
import type { Scenario } from "../types";

/** What the form starts, and where. */
export interface StartContext {
  scenario: Pick<Scenario, "format" | "text" | "load">;
  /** The `load` of a named scenario is its saved one. Any other has the options of the master. */
  isNamed: boolean;
  isStandalone: boolean;
  clusterVersion: number;
}

export interface AdvancedOption {
  /** Its key in a start, and the name of its field. */
  key: keyof StartRun;
  /** What messages call it. */
  flag?: string;
  kind: "tick" | "text" | "lines" | "percent" | "integer" | "choice";
  label: string;
  placeholder?: string;
  min?: number;
  max?: number;
  /** Pairs of a value and its label. */
  choices?: (context: StartContext) => [string, string][];
  /** The first cluster version that has it. An earlier leader would skip the key. */
  since: number;
  isOffered?: (context: StartContext) => boolean;
  /** Who fills it in from their own options if a start leaves it empty: a single process, or any leader. */
  filledBy?: "standalone" | "leader";
}

export interface AdvancedGroup {
  title: string;
  hint?: string;
  options: AdvancedOption[];
}

const isNoScript = ({ scenario }: StartContext) => scenario.format !== "k6";

const VERDICT: AdvancedOption[] = [
  {
    key: "fail_on_invalid",
    flag: "--fail-on-invalid",
    kind: "tick",
    label: "Fail an INVALID run",
    since: 6,
    filledBy: "standalone",
  },
  {
    key: "accept_gaps",
    flag: "--accept-gap",
    kind: "lines",
    label: "Gaps that do not fail a strict run, one per line",
    placeholder: "name_never_succeeded=/login",
    since: 7,
    filledBy: "standalone",
  },
  {
    key: "fail_on",
    flag: "--fail-on",
    kind: "lines",
    label: "Notices that fail the run, one per line",
    placeholder: "worker_lost",
    since: 8,
    filledBy: "standalone",
  },
  {
    key: "exit_code_on_error",
    flag: "--exit-code-on-error",
    kind: "integer",
    label: "Exit code of a failed run (with 0, it passes)",
    placeholder: "1",
    max: 255,
    since: 6,
    filledBy: "standalone",
  },
];

const COMPARISON: AdvancedOption[] = [
  {
    key: "baseline",
    flag: "--baseline",
    kind: "choice",
    label: "Baseline",
    choices: ({ scenario }) => [
      [
        "",
        scenario.load.baseline_estimates
          ? "the summaries of --baseline: a regression fails the run"
          : "the pinned run, if any: a regression is a gap",
      ],
      ["pinned", "the pinned run: a regression fails the run"],
      ["none", "none"],
    ],
    since: 6,
    filledBy: "standalone",
  },
  {
    key: "tolerance",
    flag: "--tolerance",
    kind: "percent",
    label: "Tolerated regression (%)",
    placeholder: "10",
    max: 100,
    since: 6,
    filledBy: "standalone",
  },
  {
    key: "higher_is_better",
    flag: "--higher-is-better",
    kind: "lines",
    label: "Trends and queries where higher is better, one per line",
    placeholder: "none",
    since: 6,
    filledBy: "standalone",
  },
  {
    key: "ignore",
    flag: "--ignore",
    kind: "lines",
    label: "Names that are not compared, one per line",
    placeholder: "none",
    since: 6,
    filledBy: "standalone",
  },
];

const OBSERVED: AdvancedOption[] = [
  {
    key: "observe_url",
    flag: "--observe-url",
    kind: "text",
    label: "Prometheus server (without a login)",
    placeholder: "from the scenario",
    since: 6,
    filledBy: "standalone",
  },
  {
    key: "observe",
    flag: "--observe",
    kind: "lines",
    label: "Queries as NAME=QUERY, one per line",
    placeholder: "queue=max(shop_queue_length)",
    since: 6,
    filledBy: "standalone",
  },
];

/** k6 sends the requests of a script itself, so they have no samples and no trace context. */
const OF_CAPTURE = { since: 5, isOffered: isNoScript };

const REQUESTS: AdvancedOption[] = [
  {
    key: "max_names",
    kind: "integer",
    label: "Request names with their own statistics",
    placeholder: "1000",
    min: 1,
    max: 5000,
    since: 5,
  },
  {
    key: "no_samples",
    flag: "--no-samples",
    kind: "tick",
    label: "Keep no samples of failed and slow requests",
    filledBy: "leader",
    ...OF_CAPTURE,
  },
  {
    key: "trace_context",
    flag: "--trace-context",
    kind: "tick",
    label: "Send a traceparent header with each request",
    filledBy: "leader",
    ...OF_CAPTURE,
  },
  {
    key: "trace_sampled",
    kind: "percent",
    label: "Traces marked as sampled (%)",
    placeholder: "100",
    max: 100,
    ...OF_CAPTURE,
  },
  {
    key: "trace_url",
    flag: "--trace-url",
    kind: "text",
    label: "Link from a sample to its trace",
    placeholder: "http://jaeger:16686/trace/{trace_id}",
    filledBy: "leader",
    ...OF_CAPTURE,
  },
];

const AS_CONFIGURED: [string, string] = ["", "as the masters are configured"];

const REPLACE: [string, string] = ["replace", "the other workers take over its users"];

/** The segments of a k6 script are equal, and none is ever restarted. */
const DISTRIBUTION: AdvancedOption[] = [
  {
    key: "on_loss",
    kind: "choice",
    label: "When a worker is lost",
    choices: (context) => [
      AS_CONFIGURED,
      ...(isNoScript(context) ? [REPLACE] : []),
      ["continue", "the run continues without its users"],
      ["fail", "the run stops"],
    ],
    since: 0,
    isOffered: (context) => !context.isStandalone,
  },
  {
    key: "strategy",
    kind: "choice",
    label: "Users per worker",
    choices: () => [
      AS_CONFIGURED,
      ["round_robin", "equal shares"],
      ["least_loaded", "fewer for busy workers"],
      ["weighted", "by cores or Locust processes"],
    ],
    since: 0,
    isOffered: (context) => !context.isStandalone && isNoScript(context),
  },
];

const GROUPS: AdvancedGroup[] = [
  { title: "Verdict", options: VERDICT },
  { title: "Comparison", options: COMPARISON },
  { title: "Observed queries", hint: "Queries add to the scenario's. The server needs a query.", options: OBSERVED },
  { title: "Requests and traces", options: REQUESTS },
  { title: "Distribution", options: DISTRIBUTION },
];

/** The options that have an effect on this start, in groups. */
export function offeredGroups(context: StartContext): AdvancedGroup[] {
  const isOffered = (option: AdvancedOption) =>
    option.since <= context.clusterVersion && (option.isOffered?.(context) ?? true);
  const groups = GROUPS.map((group) => ({ ...group, options: group.options.filter(isOffered) }));
  return groups.filter((group) => group.options.length > 0);
}

export function offeredOptions(context: StartContext): AdvancedOption[] {
  return offeredGroups(context).flatMap((group) => group.options);
}

/** The value that the masters offer for an option. */
export function offeredValue({ key }: AdvancedOption, { scenario }: StartContext): unknown {
  return (scenario.load as StartRun)[key];
}

/** That value as the text of its field. A ticked box has "on", as in a form's data. */
export function offeredText(option: AdvancedOption, context: StartContext): string {
  const value = offeredValue(option, context);
  if (Array.isArray(value)) {
    // A query may span lines, and the field has one for each.
    return value.map((line: string) => line.trim().replace(/\s*\n\s*/g, " ")).join("\n");
  }
  if (typeof value === "boolean") {
    return value ? "on" : "";
  }
  // Rounded, because 0.07 * 100 is not 7.
  return String(
    option.kind === "percent" && typeof value === "number" ? +(value * 100).toPrecision(12) : (value ?? ""),
  );
}
