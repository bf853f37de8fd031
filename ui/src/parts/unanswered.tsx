import { count, ms } from "../format";
import type { Unanswered } from "../types";
import { LongList } from "./long_list";

/** The requests that were in flight when their users were stopped; nothing without any. */
export function UnansweredView({ rows }: { rows: Unanswered[] }) {
  const lines = rows.map((row) => (
    <li key={`${row.method} ${row.name}`}>
      {row.method} {row.name}: {count(row.count)}, for up to {ms(row.max_age_us)} ms
      {row.waiting > 0 && <span class="muted"> ({count(row.waiting)} meant to wait)</span>}
    </li>
  ));
  return rows.length === 0 ? null : (
    <section class="card">
      <h2>Unanswered requests</h2>
      <LongList kind="reasons" lines={lines} />
    </section>
  );
}
