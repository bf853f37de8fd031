import type { ComponentChildren } from "preact";

import { linkTo } from "../address";
import type { FeedState } from "../feed";
import { runTitle } from "../format";
import { isDistributed, useCluster } from "../sharing";
import { type Tab, Tabs } from "./navigation";

interface Props {
  sections: Tab[];
  feed: FeedState;
  /** The run whose page is open. */
  shown: string | null;
  /** The feed names a dead leader until the election timeout has passed. */
  isQuorumLost: boolean;
  children: ComponentChildren;
}

/** What every page has: the sections, the way to active runs, and the state of the connection. */
export function TopBar({ sections, feed, shown, isQuorumLost, children }: Props) {
  const cluster = useCluster();
  const trouble = troubleOf({ ...feed, isLed: !isDistributed(cluster) || (feed.isLed && !isQuorumLost) });
  const others = feed.active.filter((id) => id !== shown);
  const only = others.length === 1 ? cluster?.active_runs?.find(({ id }) => id === others[0]) : undefined;
  return (
    <header class="bar">
      <a class="brand" href="#home" aria-label="Akrida">
        <img src="./icon.svg" alt="" width="28" height="28" />
        <span>Akrida</span>
      </a>
      <Tabs label="Sections" tabs={sections} />
      <div class="actions">
        {only && (
          <a class="active-runs" href={linkTo("overview", { run: only.id, from: null, to: null })}>
            Active: {runTitle(only)}
          </a>
        )}
        {others.length > 1 && (
          <a class="active-runs" href={linkTo("runs", { result: "active" })}>
            {feed.active.length} active runs
          </a>
        )}
        {children}
      </div>
      <p class="connection" role="status" data-connected={trouble === ""}>
        {trouble}
      </p>
    </header>
  );
}

/** Why the statistics may be stale; empty if they are current. */
function troubleOf({ isConnected, isLed }: FeedState): string {
  if (!isConnected) {
    return "Connection lost; reconnecting…";
  }
  return isLed ? "" : "No leader: statistics are paused. See Cluster for details.";
}
