import { useState } from "preact/hooks";

import { currentAddress, linkTo, linkWith } from "../address";
import { count, dateTime, duration, ms, percent, rate } from "../format";
import { useLook } from "../hooks";
import { useLasting } from "../lasting";
import { ASKING, Waiting } from "../parts/notice";
import { type Column, NAMES, Table } from "../parts/table";
import { Badge, ResultCell } from "../parts/verdict";
import { isSelected, RESULT_FILTERS, type RunFilter } from "../run_filter";
import { resultOf } from "../run_result";
import type { TrendRun } from "../sharing";
import { CHOSEN_MAX } from "./chosen_runs";

/** Rows that are shown at first, and added on request. */
const ROWS_STEP = 100;

const LEVELS = ["bad", "warning", "neutral", "good"];

const runLink = (run: TrendRun) => linkTo("overview", { run: run.id });

const COLUMNS: Column<TrendRun>[] = [
  {
    key: "run",
    title: "Run",
    show: (row) => (
      <>
        <a href={runLink(row)}>
          {row.scenario} {row.profile && <span class="label">{row.profile}</span>}
        </a>{" "}
        {row.is_baseline && <Badge word="baseline" tone="calm" />} <span class="muted">{firstLine(row.notes)}</span>
      </>
    ),
    sort: (row) => `${row.scenario} ${row.profile ?? ""}`,
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  {
    key: "result",
    title: "Result",
    show: (row) => <ResultCell result={resultOf(row)} />,
    sort: (row) => LEVELS.indexOf(resultOf(row)?.level ?? "neutral"),
    isText: true,
    isWide: true,
    isPrimary: true,
  },
  {
    key: "started",
    title: "Started",
    show: (row) => dateTime(row.started_unix_ms),
    sort: (row) => row.started_unix_ms,
    isTight: true,
  },
  { key: "length", title: "Duration", show: lengthOf, sort: (row) => row.elapsed_s },
  // Masters before 0.5.0 list no figures.
  { key: "p95", title: "p95\u00a0(ms)", show: (row) => ms(row.p95_us ?? null), sort: (row) => row.p95_us ?? -1 },
  { key: "rps", title: "RPS", show: (row) => (row.rps === undefined ? "" : rate(row.rps)), sort: (row) => row.rps },
  {
    key: "failures",
    title: "Failures",
    show: (row) => <span class={row.failures > 0 ? "bad" : ""}>{percent(failRatio(row))}</span>,
    sort: failRatio,
  },
];

/** The stored runs, newest first. A row opens its run. */
export function Runs({ runsKey }: { runsKey: string }) {
  const listed = useLook<TrendRun[]>("api/v1/runs", 10_000, runsKey);
  const all = listed.value ?? [];
  const [ticked, setTicked] = useLasting<string[]>("runs.chosen", []);
  const [limit, setLimit] = useState(ROWS_STEP);
  const [filter, changeFilter] = useFilter();
  // Masters delete old runs.
  const chosen = ticked.filter((id) => all.some((row) => row.id === id));
  const toggle = (id: string) =>
    setTicked(chosen.includes(id) ? chosen.filter((one) => one !== id) : [...chosen.slice(1 - CHOSEN_MAX), id]);
  const choice: Column<TrendRun> = {
    key: "choose",
    title: "Compare",
    show: (row) => (
      <label class="choose">
        <input
          type="checkbox"
          aria-label={`Compare the run of ${dateTime(row.started_unix_ms)}`}
          checked={chosen.includes(row.id)}
          onChange={() => toggle(row.id)}
        />
      </label>
    ),
    isText: true,
    isTight: true,
  };
  const rows = all.filter((row) => isSelected(row, filter));
  const scenarios = [...new Set([...all.map((row) => row.scenario), filter.scenario])].filter(Boolean);
  return (
    <>
      <div class={chosen.length > 1 ? "filters pinned" : "filters"}>
        <label class="search">
          Search
          <input
            type="search"
            value={filter.text}
            placeholder="scenario, label, owner, notes, date"
            onInput={(event) => changeFilter({ q: event.currentTarget.value })}
          />
        </label>
        <select
          aria-label="Scenario"
          value={filter.scenario}
          onChange={(event) => changeFilter({ scenario: event.currentTarget.value })}
        >
          <option value="">all scenarios</option>
          {scenarios.sort(NAMES.compare).map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
        <select
          aria-label="Result"
          value={filter.result}
          onChange={(event) => changeFilter({ result: event.currentTarget.value })}
        >
          <option value="">all results</option>
          {Object.entries(RESULT_FILTERS).map(([key, title]) => (
            <option key={key} value={key}>
              {title}
            </option>
          ))}
        </select>
        {filter.scenario !== "" && rows[0] && (
          <a href={linkTo("trend", { scenario: filter.scenario, of: rows[0].id })}>Trend of this scenario</a>
        )}
        {chosen.length > 1 ? (
          <a class="compare" href={linkTo(`runs/${chosen.join(",")}`)}>
            Compare {chosen.length} runs
          </a>
        ) : (
          <span class="muted compare">Tick 2 to {CHOSEN_MAX} runs to compare them.</span>
        )}
      </div>
      {listed.problem !== null && <Waiting looked={listed} />}
      <Table
        label="Runs"
        columns={[...COLUMNS, choice]}
        rows={rows}
        rowsMax={limit}
        rowKey={(row) => row.id}
        rowLink={runLink}
        empty={listed.value === null ? ASKING : all.length > 0 ? "No runs match the filter." : "No runs yet."}
      />
      {rows.length > limit && (
        <p>
          <button type="button" onClick={() => setLimit(limit + ROWS_STEP)}>
            Show more
          </button>{" "}
          <span class="muted">
            {count(limit)} of {count(rows.length)} runs
          </span>
        </p>
      )}
    </>
  );
}

/** The filter of the address, and how to change its keys without a step in the history. */
function useFilter(): [RunFilter, (changes: Record<string, string>) => void] {
  const [, setChanges] = useState(0);
  const read = (key: string) => currentAddress().query.get(key) ?? "";
  const change = (changes: Record<string, string>) => {
    const entries = Object.entries(changes).map(([key, value]) => [key, value || null]);
    history.replaceState(null, "", linkWith(Object.fromEntries(entries)));
    setChanges((before) => before + 1);
  };
  return [{ text: read("q"), scenario: read("scenario"), result: read("result") }, change];
}

function firstLine(notes: string): string {
  const [line = ""] = notes.split("\n");
  return line.length > 60 ? `${line.slice(0, 59)}…` : line;
}

function failRatio(row: TrendRun): number {
  return row.requests === 0 ? 0 : row.failures / row.requests;
}

function lengthOf(row: TrendRun) {
  return row.ended_unix_ms === null ? (
    <Badge word={row.status} tone="calm" />
  ) : (
    duration(row.ended_unix_ms - row.started_unix_ms)
  );
}
