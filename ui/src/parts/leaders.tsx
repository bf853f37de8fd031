import { dateTime, duration, NONE, time } from "../format";
import type { Cluster, Election } from "../types";
import { type Column, Table } from "./table";

/** Elections that the time line shows; the table has all that the masters remember. */
const SHOWN_MAX = 12;

/** A master and how long it led. */
interface Reign extends Election {
  /** Null if its end was not observed and no leader followed it. */
  lengthMs: number | null;
  /** Whether the length is only an upper bound: the time until the next election. */
  isUncertain: boolean;
  isNow: boolean;
}

const COLUMNS: Column<Reign>[] = [
  {
    key: "at",
    title: "Elected",
    show: (row) => dateTime(row.at_unix_ms),
    sort: (row) => row.at_unix_ms,
    isText: true,
  },
  { key: "leader", title: "Master", show: (row) => row.leader, sort: (row) => row.leader, isText: true, isWide: true },
  { key: "term", title: "Term", show: (row) => String(row.term), sort: (row) => row.term },
  {
    key: "length",
    title: "Duration",
    show: ({ lengthMs, isNow, isUncertain }) =>
      lengthMs === null ? NONE : `${isUncertain ? "at most " : ""}${duration(lengthMs)}${isNow ? " so far" : ""}`,
    sort: (row) => row.lengthMs ?? -1,
  },
];

interface Props {
  cluster: Cluster;
  /** Whether one leads now. */
  isLed: boolean;
}

/** Who led when, a line for each master. */
export function Leaders({ cluster, isLed }: Props) {
  const { elections, clock_unix_ms: now } = cluster;
  const masters = cluster.members.map((member) => member.name);
  const reigns = elections.map((election, place): Reign => {
    const isNow = isLed && election.term === cluster.term;
    const seen = isNow ? now : (election.last_seen_unix_ms ?? null);
    const until = Math.min(seen ?? Infinity, elections[place + 1]?.at_unix_ms ?? Infinity);
    const lengthMs = until === Infinity ? null : Math.max(until - election.at_unix_ms, 0);
    return { ...election, lengthMs, isNow, isUncertain: seen === null };
  });
  const shown = reigns.slice(-SHOWN_MAX);
  const [first] = shown;
  if (first === undefined) {
    return <p class="muted">No elections yet.</p>;
  }
  const names = [...new Set([...masters, ...shown.map((reign) => reign.leader)])].sort();
  const length = Math.max(now - first.at_unix_ms, 1);
  const part = (ms: number) => `${((ms / length) * 100).toFixed(3)}%`;
  return (
    <>
      <div
        class="reigns"
        role="img"
        aria-label={`Leaders since ${dateTime(first.at_unix_ms)}, also listed in the table below`}
      >
        {names.map((name) => (
          <div key={name} class="reign">
            <span>{name}</span>
            <span class="track">
              {shown
                .filter((reign) => reign.leader === name)
                .map((reign) => (
                  <i
                    key={reign.term}
                    class={reign.isNow ? "now" : reign.isUncertain ? "uncertain" : ""}
                    title={`${name}: leader of term ${reign.term}, elected ${dateTime(reign.at_unix_ms)}`}
                    style={{
                      left: part(reign.at_unix_ms - first.at_unix_ms),
                      width: part(reign.lengthMs ?? 0),
                    }}
                  />
                ))}
            </span>
          </div>
        ))}
        <div class="reign ends">
          <span />
          <span>
            <span>{time(first.at_unix_ms)}</span>
            <span>now</span>
          </span>
        </div>
      </div>
      <Table label="Elections" columns={COLUMNS} rows={[...reigns].reverse()} rowKey={(row) => String(row.term)} />
    </>
  );
}
