import { currentAddress, linkTo } from "../address";
import { endingOf } from "../endings";
import { listCauses } from "../failure_causes";
import { count, dateTime, duration, NONE, percent, rate, runTitle, wholeDuration } from "../format";
import { RunAgain } from "../forms/run_again";
import { listRunTabs, type PageName, TITLES, tabOf } from "../page_names";
import { isPresent } from "../presence";
import { isDistributed, supportsSharing, useCluster } from "../sharing";
import type { Run, RunHead } from "../types";
import { Tabs } from "./navigation";
import { RunControls } from "./run_controls";

interface Props {
  run: Run;
  page: PageName;
  isConnected: boolean;
  report: (problem: string | null) => void;
}

/** What all pages of a run have: which run it is, how it stands, what can be done with it, and its tabs. */
export function RunHeader({ run: whole, page, isConnected, report }: Props) {
  const { run, totals } = whole;
  const cluster = useCluster();
  const isActive = run.status !== "stopped";
  const workers = cluster?.workers.filter(isPresent) ?? [];
  const own = workers.filter((worker) => worker.run === run.id).length;
  const counts: Partial<Record<PageName, number>> = {
    failures: listCauses(whole).length,
    exceptions: whole.exceptions.length,
  };
  const scope = currentAddress().query.has("from") ? "whole run" : "";
  const tabs = listRunTabs(cluster).map((tab) => ({
    title: TITLES[tab],
    link: linkTo(tab, { run: run.id }),
    isCurrent: tab === tabOf(page),
    count: counts[tab],
  }));
  return (
    <section class="run-header" aria-label="This run">
      <div class="run-title">
        <h1>{runTitle(run)}</h1>
        <span class="muted">{dateTime(run.started_unix_ms)}</span>
        {supportsSharing(cluster) && (
          <a href={linkTo("trend", { scenario: run.scenario, of: run.id })}>All runs of this scenario</a>
        )}
        <div class="controls">{isActive ? <RunControls run={whole} report={report} /> : <RunAgain run={whole} />}</div>
      </div>
      <dl>
        <Item name="Host" value={run.host ?? NONE} isLong />
        <Item
          name="Status"
          value={run.status.toUpperCase()}
          detail={isConnected ? "" : "when last seen"}
          tone={isConnected ? run.status : "muted"}
        />
        <Time run={run} />
        {isActive ? (
          <Item name="Users" value={count(run.users)} />
        ) : (
          <Item name={whole.arrivals ? "User limit" : "Planned users"} value={count(run.users_max)} />
        )}
        {isActive && isDistributed(cluster) && (
          <Item name="Workers" value={`${count(own)}${own < workers.length ? ` of ${count(workers.length)}` : ""}`} />
        )}
        <Item
          name="RPS"
          value={rate(isActive ? (totals.current_rps ?? 0) : totals.rps)}
          detail={isActive ? "" : scope}
        />
        <Item
          name="Failures"
          value={percent(totals.fail_ratio)}
          detail={scope}
          tone={totals.fail_ratio > 0 ? "bad" : ""}
        />
      </dl>
      <Tabs label="Pages of the run" tabs={tabs} />
    </section>
  );
}

/** How long a run has gone on, or why it ended. */
function Time({ run }: { run: RunHead }) {
  // A reset starts the statistics afresh, and not the run.
  const passed = duration(run.statistics_since_unix_ms - run.started_unix_ms + run.elapsed_s * 1_000);
  if (run.status === "stopped" && run.stop_reason !== null) {
    return <Item name="Ended" value={endingOf(run.stop_reason)} detail={`after ${passed}`} />;
  }
  const whole = run.run_time_s === null ? "" : wholeDuration(run.run_time_s * 1_000);
  return <Item name="Time" value={passed} detail={whole && `of ${whole}`} />;
}

interface ItemProps {
  name: string;
  value: string;
  detail?: string;
  tone?: string;
  isLong?: boolean;
}

function Item({ name, value, detail = "", tone = "", isLong = false }: ItemProps) {
  return (
    <div class={isLong ? "item long" : "item"} data-item={name.toLowerCase()}>
      <dt>{name}</dt>
      <dd class={tone} title={isLong ? value : undefined}>
        {value}
        {detail !== "" && <span class="muted"> {detail}</span>}
      </dd>
    </div>
  );
}
