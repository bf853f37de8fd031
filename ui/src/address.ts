// The part of the URL after `#`: `page/rest?key=value`. The key `run` selects the run that all pages show.

export interface Address {
  page: string;
  rest: string;
  query: URLSearchParams;
}

export function currentAddress(): Address {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  const [page = "", rest = ""] = path.split("/");
  return { page, rest, query: new URLSearchParams(query.join("?")) };
}

/** The id of the run that the address selects; null for the cluster's default run. */
export function selectedRun(): string | null {
  return currentAddress().query.get("run") || null;
}

/** A link to a page. It keeps the selected run, unless `query` names another one or null. */
export function linkTo(path: string, query: Record<string, string | null> = {}): string {
  const pairs = Object.entries({ run: selectedRun(), ...query });
  const text = new URLSearchParams(pairs.filter((pair): pair is [string, string] => pair[1] !== null)).toString();
  return text === "" ? `#${path}` : `#${path}?${text}`;
}

export function endpointLink({ method, name }: { method: string; name: string }): string {
  return linkTo("endpoint", { method, name });
}

/** The current address with this run selected. */
export function linkWithRun(run: string): string {
  const { page, rest, query } = currentAddress();
  return linkTo(rest === "" ? page : `${page}/${rest}`, { ...Object.fromEntries(query), run });
}
