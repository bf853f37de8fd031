// The connection to the live feed. When it is lost or silent, a new connection to the same address resumes the feed: a
// load balancer routes it to a healthy master.

import { type Known, NOTHING, taken } from "./known";
import type { FeedEvent } from "./types";

/** Masters send an event every second. */
const SILENCE_MS = 4_000;

/** An election takes less, and is not worth a word. */
const ELECTION_MS = 3_000;

/** A master that knows of no leader for so long is cut off from the others, or there is none: another one may know more. */
const WITHOUT_LEADER_MS = 10_000;

/** A master that lags behind this page for so long has a different log: it was reset, or belongs to another cluster. */
const BEHIND_MS = 10_000;

const RETRY_MS = [100, 250, 500, 1_000, 2_000];

export interface FeedState extends Known {
  /** Whether no connection was lost that is still to be replaced. The first one is not missed before it fails. */
  isConnected: boolean;
  /** Whether a master leads, or did a moment ago. Without one, nothing new is known of the run. */
  isLed: boolean;
}

type Listener = (state: FeedState) => void;

export class Feed {
  private state: FeedState = { ...NOTHING, isConnected: true, isLed: true };
  private readonly listeners = new Set<Listener>();
  private socket: WebSocket | null = null;
  private silence = 0;
  private retry = 0;
  private failures = 0;
  private led = Date.now();
  /** Unlike `led`, this time is not reset by a new connection. */
  private leaderHeard = Date.now();
  private caughtUp = Date.now();

  constructor(
    private readonly url: (run: string | null, after: number | null) => string,
    private selected: string | null,
  ) {
    this.connect();
    // A page that was suspended does not wait for its next retry.
    addEventListener("online", () => this.reconnect());
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden && !this.state.isConnected) {
        this.reconnect();
      }
    });
  }

  get current(): FeedState {
    return this.state;
  }

  /** Calls back with every change; returns how to end that. */
  subscribe(listener: Listener): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Follows another run, or with null the default run. */
  select(run: string | null) {
    if (run === this.selected) {
      return;
    }
    this.selected = run;
    const isShown = run !== null && run === this.state.run?.run.id;
    this.set({ ...this.state, index: null, ...(isShown ? {} : { run: null, series: [] }) });
    this.reconnect();
  }

  private connect() {
    const socket = new WebSocket(this.url(this.selected, this.state.index));
    this.socket = socket;
    this.listen();
    socket.onmessage = ({ data }) => {
      if (this.socket === socket) {
        this.failures = 0;
        this.listen();
        this.take(JSON.parse(data) as FeedEvent);
      }
    };
    socket.onclose = () => {
      if (this.socket === socket) {
        this.lost();
      }
    };
  }

  private take(event: FeedEvent) {
    const now = Date.now();
    if (event.master.leader !== null) {
      this.led = now;
      this.leaderHeard = now;
    }
    if (event.index >= (this.state.index ?? 0)) {
      this.caughtUp = now;
    }
    // One that is cut off is behind, too.
    const isOfAnotherLog = event.master.leader !== null && now - this.caughtUp > BEHIND_MS;
    const known = taken(this.state, event);
    const isLed = now - this.leaderHeard < ELECTION_MS;
    this.set({ ...known, index: isOfAnotherLog ? null : known.index, isConnected: true, isLed });
    const isCutOff = now - this.led > WITHOUT_LEADER_MS;
    if (isCutOff || isOfAnotherLog || (event.kind === "state" && this.state.index === null)) {
      this.led = now;
      this.caughtUp = now;
      this.reconnect();
    }
  }

  /** From now on silence counts. */
  private listen() {
    clearTimeout(this.silence);
    this.silence = window.setTimeout(() => this.lost(), SILENCE_MS);
  }

  private lost() {
    this.drop();
    this.set({ ...this.state, isConnected: false });
    const wait = RETRY_MS[Math.min(this.failures, RETRY_MS.length - 1)] ?? 0;
    this.failures += 1;
    this.retry = window.setTimeout(() => this.connect(), wait * (0.75 + Math.random() / 2));
  }

  private reconnect() {
    this.drop();
    this.failures = 0;
    this.connect();
  }

  private drop() {
    clearTimeout(this.silence);
    clearTimeout(this.retry);
    const socket = this.socket;
    this.socket = null;
    socket?.close();
  }

  private set(state: FeedState) {
    this.state = state;
    for (const listener of this.listeners) {
      listener(state);
    }
  }
}

/** The URL of the feed on the server that served this page. */
export function feedUrl(run: string | null, after: number | null): string {
  const url = new URL("api/v1/feed", document.baseURI);
  url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
  url.hash = "";
  if (run !== null) {
    // A malformed id would be rejected, which a browser cannot tell from an outage. This one is merely unknown.
    url.searchParams.set("run", /^[0-9a-f]{16}$/i.test(run) ? run : "0".repeat(16));
  }
  if (after !== null) {
    url.searchParams.set("after", String(after));
  }
  return url.href;
}
