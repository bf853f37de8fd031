// Requests to whichever master answers.

/** Timeout of one attempt: masters hold a request for 5 s while there is no leader. */
const ATTEMPT_MS = 8_000;

/** How long an action is repeated: longer than an election takes. */
const PATIENCE_MS = 30_000;

/** Answers after which the same action is sent again, with the same key. */
const MAY_PASS = new Set(["no_master", "no_leader", "not_leader", "timed_out", "busy", "draining", "body_timed_out"]);

const NO_ANSWER = "no response from the server";

/** Statuses from load balancers that find no master, and from any server that timed out receiving the request. */
const OF_GATEWAYS = [408, 502, 503, 504];

interface ErrorBody {
  error?: string;
  reason?: string;
}

/** Sends a GET request and returns the response. An error from a master has its name as `cause`. */
export async function look<T>(path: string): Promise<T> {
  const answer = await fetch(address(path), { signal: AbortSignal.timeout(ATTEMPT_MS) }).catch(() => null);
  if (answer === null) {
    throw new Error(NO_ANSWER);
  }
  if (answer.status === 401) {
    signedOut();
  }
  if (!answer.ok) {
    const { error, reason } = await bodyOf(answer);
    throw new Error(reason ?? wordsFor(answer.status), { cause: error });
  }
  return (await answer.json()) as T;
}

/** What went wrong, for people. */
export function problemOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Sends what must not be done twice and whose answer is not remembered. */
export async function actOnce<T>(path: string, body: object): Promise<T> {
  const outcome = await attempt(path, requestOf(body));
  if (outcome.mayPass) {
    throw new Error(`${outcome.reason}; the action may have been applied, so check before you retry`);
  }
  return outcome.answer as T;
}

/** Does something exactly once, however often it has to be sent. */
export async function act(path: string, body: object | URLSearchParams): Promise<unknown> {
  const request = requestOf(body);
  const until = Date.now() + PATIENCE_MS;
  for (let wait = 250; ; wait = Math.min(wait * 2, 2_000)) {
    const outcome = await attempt(path, request);
    if (!outcome.mayPass) {
      return outcome.answer;
    }
    if (Date.now() + wait > until) {
      throw new Error(`${outcome.reason}; the action may have been applied, so check before you retry`);
    }
    await new Promise((resolve) => setTimeout(resolve, wait * (0.75 + Math.random() / 2)));
  }
}

function requestOf(body: object | URLSearchParams): RequestInit {
  const [type, content] = encode(body);
  return { method: "POST", headers: { "Content-Type": type, "Idempotency-Key": newKey() }, body: content };
}

function encode(body: object): [type: string, content: BodyInit] {
  if (body instanceof Blob) {
    return ["application/octet-stream", body];
  }
  return body instanceof URLSearchParams
    ? ["application/x-www-form-urlencoded", body.toString()]
    : ["application/json", JSON.stringify(body)];
}

type Outcome = { mayPass: false; answer: unknown } | { mayPass: true; reason: string };

async function attempt(path: string, request: RequestInit): Promise<Outcome> {
  const timeoutMs = request.body instanceof Blob ? PATIENCE_MS : ATTEMPT_MS;
  let answer: Response;
  try {
    answer = await fetch(address(path), { ...request, signal: AbortSignal.timeout(timeoutMs) });
  } catch {
    return { mayPass: true, reason: NO_ANSWER };
  }
  if (answer.ok) {
    const text = await answer.text().catch(() => null);
    if (text === null) {
      return { mayPass: true, reason: NO_ANSWER };
    }
    return { mayPass: false, answer: text.startsWith("{") ? JSON.parse(text) : text };
  }
  if (answer.status === 401) {
    signedOut();
  }
  const body = await bodyOf(answer);
  const reason = body.reason ?? wordsFor(answer.status);
  const isGateway = OF_GATEWAYS.includes(answer.status);
  if (isGateway && (body.error === undefined || MAY_PASS.has(body.error))) {
    return { mayPass: true, reason };
  }
  throw new Error(reason, { cause: body.error });
}

/**
 * Redirects to the login, unless the user is filling in a run form: that would be lost, and another tab can sign in.
 */
function signedOut(): never {
  if (!isFillingIn()) {
    toLogin();
  }
  throw new Error("you are signed out: sign in on another tab, then continue here");
}

function isFillingIn(): boolean {
  const typed = "input:not([type=checkbox], [type=radio]), textarea";
  const fields = document.querySelectorAll<HTMLInputElement>(`:is(.start, dialog) form :is(${typed})`);
  return [...fields].some((field) => field.value !== field.defaultValue);
}

/** To the form to sign in, which leads back here. */
export function toLogin() {
  location.assign(address(`login?next=${encodeURIComponent(location.hash)}`));
}

async function bodyOf(answer: Response): Promise<ErrorBody> {
  const body: unknown = await answer.json().catch(() => null);
  return typeof body === "object" && body !== null ? (body as ErrorBody) : {};
}

function wordsFor(status: number): string {
  return OF_GATEWAYS.includes(status) ? NO_ANSWER : `unexpected HTTP status ${status}`;
}

function address(path: string): string {
  return new URL(path, document.baseURI).href;
}

/** 128 random bits. `crypto.randomUUID` exists on secure pages only, and masters may be reached without TLS. */
function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}
