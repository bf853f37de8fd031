import { supportsSharing, useCluster } from "../sharing";
import type { RunHead } from "../types";

interface Download {
  path: string;
  title: string;
  holds: string;
}

const ofLocust: Download[] = [
  {
    path: "stats/requests/csv",
    title: "Request statistics (CSV)",
    holds: "one row per endpoint, and the aggregate",
  },
  {
    path: "stats/requests_full_history/csv",
    title: "Full history (CSV)",
    holds: "throughput, users and response times per second",
  },
  { path: "stats/failures/csv", title: "Failures (CSV)", holds: "each distinct failure, with its count and times" },
  { path: "exceptions/csv", title: "Exceptions (CSV)", holds: "each exception with its traceback" },
];

const SERIES: Download[] = [
  { path: "endpoint_series.csv", title: "Endpoint history (CSV)", holds: "the time series of each endpoint" },
  { path: "worker_series.csv", title: "Worker history (CSV)", holds: "the time series of each worker" },
];

/** The run as files, in Locust's forms and in ours. */
export function Downloads({ run, theme }: { run: RunHead; theme: string }) {
  const files = [
    {
      path: `stats/report?download=1&theme=${theme}&run=${run.id}`,
      title: "Report (HTML)",
      holds: "a self-contained page with tables and charts",
    },
    {
      path: `api/v1/runs/${run.id}/files/report.md`,
      title: "Report (Markdown)",
      holds: "verdict, findings and changes, for a pull request",
    },
    ...ofLocust.map((file) => ({ ...file, path: `${file.path}?run=${run.id}` })),
    ...(supportsSharing(useCluster()) ? SERIES : []).map((file) => ({
      ...file,
      path: `api/v1/runs/${run.id}/files/${file.path}`,
    })),
    {
      path: `api/v1/runs/${run.id}`,
      title: "Summary (JSON)",
      holds: "all results and the time series, for scripts",
    },
  ];
  return (
    <section class="card downloads">
      <h2>Download this run's data</h2>
      <ul>
        {files.map(({ path, title, holds }) => (
          <li key={path}>
            <a href={path} download={path.endsWith(`runs/${run.id}`) ? `akrida_${run.id}.json` : ""}>
              {title}
            </a>
            <span class="muted">{holds}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
