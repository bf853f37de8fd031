import { count, ms, percent, rate } from "../format";
import type { Figures, RunHead } from "../types";

/** The headline statistics of a run or of one endpoint. */
export function Tiles({ run, stats }: { run: RunHead; stats: Figures }) {
  const { requests, failures, fail_ratio, rps, current_rps, latency_us: latency } = stats;
  const isLive = run.status !== "stopped" && current_rps !== undefined;
  return (
    <dl class="tiles">
      <Tile name="Median" value={ms(latency.p50)} unit="ms" detail={`mean ${ms(latency.mean)} ms`} />
      <Tile name="p95" value={ms(latency.p95)} unit="ms" />
      <Tile name="p99" value={ms(latency.p99)} unit="ms" detail={`max ${ms(latency.max)} ms`} />
      <Tile
        name="Throughput"
        value={rate(isLive ? current_rps : rps)}
        unit="/s"
        detail={isLive ? `mean ${rate(rps)}/s` : ""}
      />
      <Tile name="Requests" value={count(requests)} />
      <Tile name="Failures" value={percent(fail_ratio)} detail={`${count(failures)} failed`} isBad={failures > 0} />
    </dl>
  );
}

interface TileProps {
  name: string;
  value: string;
  unit?: string;
  detail?: string;
  isBad?: boolean;
}

function Tile({ name, value, unit = "", detail = "", isBad = false }: TileProps) {
  return (
    <div data-tile={name.toLowerCase()}>
      <dt>{name}</dt>
      <dd>
        <strong class={isBad ? "bad" : ""}>{value}</strong> {unit}
      </dd>
      <dd class="detail">{detail}</dd>
    </div>
  );
}
