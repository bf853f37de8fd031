import { useState } from "preact/hooks";

import { count, dateTime, many, ms } from "../format";
import { usePeriod } from "../period";
import { type Message, type Sample, type SampleQuery, useSamples } from "../samples";
import type { RunHead } from "../types";
import { Facts } from "./facts";
import { Waiting } from "./notice";
import { Badge } from "./verdict";

interface Props {
  title: string;
  run: RunHead;
  query: SampleQuery;
  /** Whether the first sample starts expanded. */
  opensFirst?: boolean;
}

/** Recorded requests, each of which expands to its request and response. */
export function SampleList({ title, run, query, opensFirst = false }: Props) {
  const [looked, reload] = useSamples(run, query);
  const samples = looked.value;
  const period = usePeriod();
  const all = samples?.list ?? [];
  const within = period ? all.filter(({ unix_ms: at }) => at >= period.fromUnixMs && at < period.toUnixMs) : all;
  return (
    <section class="samples" aria-label={title}>
      <header class="tools">
        <h2>{title}</h2>
        {run.status !== "stopped" && (
          <button type="button" onClick={reload}>
            Refresh
          </button>
        )}
      </header>
      {(samples === null || looked.problem !== null) && <Waiting looked={looked} />}
      {samples?.list.length === 0 && (
        <p class="muted">
          {samples.isEnabled
            ? "No samples. Transactions have none, and neither have runs of version 0.1.0."
            : "Samples are not recorded for this run: it was started with --no-samples."}
        </p>
      )}
      {within.length < all.length && (
        <p class="muted">
          {within.length > 0
            ? `${count(within.length)} of the run's ${count(all.length)} samples are from this period.`
            : "No sample is from this period. These are of the whole run."}
        </p>
      )}
      {(within.length > 0 ? within : all).map((sample, index) => (
        <SampleView
          key={`${sample.unix_ms} ${sample.worker} ${sample.user} ${sample.latency_us}`}
          sample={sample}
          showsError={sample.error !== query.error}
          startsOpen={opensFirst && index === 0}
        />
      ))}
    </section>
  );
}

function SampleView({ sample, showsError, startsOpen }: { sample: Sample; showsError: boolean; startsOpen: boolean }) {
  const [isOpen, setIsOpen] = useState(startsOpen);
  const { request, response, error, user, user_class } = sample;
  const outcome = response === null ? (error === null ? "ok" : "failed") : String(response.status);
  return (
    <details class="card sample" open={isOpen} onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>
        <Badge word={outcome} tone={error === null ? "good" : "bad"} /> <strong>{ms(sample.latency_us)} ms</strong>{" "}
        <span class="muted">
          at {dateTime(sample.unix_ms)} on {sample.worker}
          {user !== null && `, user ${count(user)}`}
          {user_class !== null && ` (${user_class})`}
        </span>
      </summary>
      {showsError && error !== null && <p class="bad">{error}</p>}
      {sample.redirects !== undefined && (
        <p class="muted">
          Redirected: {sample.redirects.map(({ method, url, status }) => `${method} ${url} (${status}) → `)}
          {request?.url}
        </p>
      )}
      {sample.excerpt !== undefined && <p class="reason">{sample.excerpt}</p>}
      <Trace trace={sample.trace} />
      <Facts of={phasesOf(sample)} />
      {request === null && response === null ? (
        <p class="muted">The client of this request records no headers or bodies.</p>
      ) : (
        <div class="exchange">
          <MessageView title="Request" firstLine={`${request?.method} ${request?.url}`} message={request} />
          <MessageView title="Response" firstLine={`Status ${response?.status}`} message={response} />
        </div>
      )}
    </details>
  );
}

function phasesOf({ connect_us, tls_us, first_byte_us }: Sample): [string, string][] {
  const phases = Object.entries({ Connect: connect_us, "TLS handshake": tls_us, "First byte": first_byte_us });
  return phases.flatMap(([name, us]) => (us === null ? [] : [[name, `${ms(us)} ms`]]));
}

function Trace({ trace }: Pick<Sample, "trace">) {
  if (trace === null) {
    return null;
  }
  const id = <code>{trace.id}</code>;
  // The user who starts a run chooses the template, and a `javascript:` link would run in the reader's session.
  const url = trace.url !== null && /^https?:\/\//i.test(trace.url) ? trace.url : null;
  return (
    <p class="trace">
      Trace{" "}
      {url === null ? (
        id
      ) : (
        <a href={url} target="_blank" rel="noopener noreferrer">
          {id}
        </a>
      )}
      {!trace.sampled && <span class="muted"> (not sampled: your tracing backend may not have it)</span>}
    </p>
  );
}

function MessageView({ title, firstLine, message }: { title: string; firstLine: string; message: Message | null }) {
  if (message === null) {
    return (
      <div>
        <h3>{title}</h3>
        <p class="muted">None.</p>
      </div>
    );
  }
  const { headers, body, body_bytes, body_truncated } = message;
  const size = many(body_bytes, "byte");
  return (
    <div>
      <h3>{title}</h3>
      <pre>
        <strong>{firstLine}</strong>
        {headers.map(([name, value]) => `\n${name}: ${value}`)}
      </pre>
      {body !== null && <pre>{body}</pre>}
      {body === null && body_bytes > 0 && <p class="muted">The body ({size}) is binary or was not recorded.</p>}
      {body !== null && body_truncated && <p class="muted">Truncated: the body has {size}.</p>}
    </div>
  );
}
