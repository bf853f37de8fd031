// The requests of the login page. Each step returns why it did not work, or null.

/** Masters hold a request for 5 s while there is no leader. */
const ATTEMPT_MS = 8_000;

/** Not in the tab's own storage: a provider may continue in another tab, as from a link in an email. */
const STORAGE_KEY = "akrida-sso";

/** Each tab has an attempt of its own. */
const PENDING_MAX = 10;

export interface LoginMethods {
  has_passwords: boolean;
  sso_login_url: string | null;
}

/** What the browser keeps while it is at the provider. */
interface Pending {
  state: string;
  attempt: string;
  next: string;
}

type Outcome<T> = { answer: T } | { problem: string };

async function post<T>(path: string, body: object): Promise<Outcome<T>> {
  try {
    const answer = await fetch(path, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(ATTEMPT_MS),
    });
    const content = (await answer.json()) as T & { reason?: string };
    return answer.ok ? { answer: content } : { problem: content.reason ?? `unexpected HTTP status ${answer.status}` };
  } catch {
    return { problem: "no response from the server: retry in a moment" };
  }
}

/** A master of an earlier release knows only passwords. */
export async function fetchMethods(): Promise<LoginMethods> {
  const answer = await fetch("api/v1/login/methods").catch(() => null);
  return answer?.ok ? ((await answer.json()) as LoginMethods) : { has_passwords: true, sso_login_url: null };
}

/** The page that was wanted. What was behind its # is still in the address. */
export function wantedPage(): string {
  return `${new URLSearchParams(location.search).get("next") ?? ""}${location.hash}`;
}

/** Goes to a page, if it is one of this site. */
export function goTo(page: string): void {
  const home = new URL("./", document.baseURI);
  const next = new URL(`./${page}`, home);
  location.replace(next.href.startsWith(home.href) ? next.href : home.href);
}

export async function signIn(user: string, password: string): Promise<string | null> {
  const outcome = await post("api/v1/login", { user, password });
  if ("problem" in outcome) {
    return outcome.problem;
  }
  goTo(wantedPage());
  return null;
}

export async function beginSso(loginUrl: string): Promise<string | null> {
  // The provider returns there, and this origin's storage would be out of reach.
  if (new URL(loginUrl).origin !== location.origin) {
    return `single sign-on works only at ${loginUrl}`;
  }
  const next = wantedPage();
  const outcome = await post<{ url: string; attempt: string }>("api/v1/login/sso", { next });
  if ("problem" in outcome) {
    return outcome.problem;
  }
  try {
    const state = new URL(outcome.answer.url).searchParams.get("state") ?? "";
    storePending([...loadPending(), { state, attempt: outcome.answer.attempt, next }].slice(-PENDING_MAX));
  } catch {
    return "single sign-on needs the browser's storage, which is blocked for this site";
  }
  location.assign(outcome.answer.url);
  return null;
}

export function hasReturnedFromProvider(): boolean {
  return new URLSearchParams(location.search).has("state");
}

export async function finishSso(): Promise<string | null> {
  const returned = new URLSearchParams(location.search);
  const { attempt, next } = takePending(returned.get("state"));
  // The code must not stay in the history, and another attempt leads to the same page.
  history.replaceState(null, "", next === "" ? location.pathname : `?${new URLSearchParams({ next })}`);
  const error = returned.get("error");
  // Without an attempt, anybody's link could put a text on this page.
  if (error !== null && attempt !== "") {
    return `the provider refused: ${returned.get("error_description") ?? error}`;
  }
  const body = { attempt, state: returned.get("state"), code: returned.get("code") ?? "" };
  const outcome = await post("api/v1/login/sso/finish", body);
  if ("problem" in outcome) {
    return outcome.problem;
  }
  goTo(next);
  return null;
}

function loadPending(): Pending[] {
  return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]") as Pending[];
}

function storePending(all: Pending[]): void {
  localStorage.setItem(STORAGE_KEY, JSON.stringify(all));
}

function takePending(state: string | null): Pending {
  const none = { state: "", attempt: "", next: "" };
  try {
    const all = loadPending();
    storePending(all.filter((one) => one.state !== state));
    return all.find((one) => one.state === state) ?? none;
  } catch {
    return none;
  }
}
