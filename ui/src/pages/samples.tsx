import { endpointLink } from "../address";
import { count, dateTime, requestName } from "../format";
import { Breadcrumb } from "../parts/breadcrumb";
import { Facts } from "../parts/facts";
import { Notice } from "../parts/notice";
import { WholeRun } from "../parts/period_bar";
import { SampleList } from "../parts/sample_list";
import { UPGRADE_NEEDED, useIsOutdated } from "../sharing";
import type { Run } from "../types";

interface Props {
  run: Run;
  method: string;
  name: string;
  error: string;
}

/** One row of the failures table, with the first requests that failed this way and the latest. */
export function SamplesPage({ run, ...query }: Props) {
  const isOutdated = useIsOutdated();
  const { method, name, error } = query;
  const failure = run.errors.find((row) => row.method === method && row.name === name && row.error === error);
  // The address may come from anyone, so only what the run itself reports is shown.
  if (failure === undefined) {
    return (
      <>
        <Breadcrumb parent="failures" title="Unknown failure" />
        <Notice kind="hint">Run {run.run.id} has no such failure. Its statistics may have been reset.</Notice>
      </>
    );
  }
  const hasEndpoint = run.endpoints.some((line) => line.method === method && line.name === name);
  return (
    <>
      <Breadcrumb parent="failures" title={requestName(failure)} />
      <section class="card failure" aria-label="Failure">
        <p class="bad">
          {failure.error} <WholeRun />
        </p>
        <Facts
          of={[
            ["Occurrences", count(failure.occurrences)],
            ["First seen", dateTime(failure.first_seen_unix_ms)],
            ["Last seen", dateTime(failure.last_seen_unix_ms)],
          ]}
        />
        {hasEndpoint && <a href={endpointLink(failure)}>This endpoint over time</a>}
      </section>
      {isOutdated ? (
        <Notice kind="hint">Failure samples are {UPGRADE_NEEDED}</Notice>
      ) : (
        <SampleList title="First and latest samples" run={run.run} query={query} opensFirst />
      )}
    </>
  );
}
