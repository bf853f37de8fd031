// The part of the URL after `#`: `page/rest?key=value`. On the pages of a run, `run` is its id, and `from` and `to` select
// a period, in seconds since its start.

export interface Address {
  page: string;
  rest: string;
  query: URLSearchParams;
}

/** The pages that show one run. Without `run`, they follow the current one. */
const RUN_PAGES = new Set([
  "overview",
  "statistics",
  "charts",
  "failures",
  "exceptions",
  "ratios",
  "details",
  "downloads",
  "endpoint",
  "samples",
  "comparison",
  "phases",
]);

export function currentAddress(): Address {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  const [page = "", ...rest] = path.split("/");
  return { page, rest: rest.join("/"), query: new URLSearchParams(query.join("?")) };
}

/** Whether an address shows one run. Without a run, a worker or a tag, the workers are those of the cluster. */
export function isOfRun({ page, query }: Pick<Address, "page" | "query">): boolean {
  return RUN_PAGES.has(page) || (page === "workers" && ["run", "name", "tag"].some((key) => query.has(key)));
}

/** The id of the run that the address selects; null for the cluster's default run. */
export function selectedRun(): string | null {
  return currentAddress().query.get("run") || null;
}

type Query = Record<string, string | null>;

/** A link to a page. One to a page of the same run keeps the run and the period, unless `query` has others or null. */
export function linkTo(path: string, query: Query = {}): string {
  const now = currentAddress();
  const run = selectedRun();
  const isOfSameRun = isOfRun(now) && (query.run === undefined || run === null || query.run === run);
  const keeps = isOfSameRun && isOfRun({ page: path, query: toParams(query) });
  const kept = keeps ? { run, from: now.query.get("from"), to: now.query.get("to") } : {};
  return format(path, { ...kept, ...query });
}

export function endpointLink({ method, name }: { method: string; name: string }): string {
  return linkTo("endpoint", { method, name });
}

/** The current address with other values, and without the keys that are null. */
export function linkWith(changes: Query): string {
  const { page, rest, query } = currentAddress();
  return format(rest === "" ? page : `${page}/${rest}`, { ...Object.fromEntries(query), ...changes });
}

function format(path: string, query: Query): string {
  const text = toParams(query).toString();
  return text === "" ? `#${path}` : `#${path}?${text}`;
}

function toParams(query: Query): URLSearchParams {
  return new URLSearchParams(Object.entries(query).filter((pair): pair is [string, string] => pair[1] !== null));
}

/** A link to a page of the manual, such as `reference/web-ui`, or to one of its headings. */
export function manualLink(page: string, section: string | null = null): string {
  return linkTo(`manual/${page}`, { section });
}
