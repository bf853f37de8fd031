// Groups the lines of a log into entries. Each line of a Python process is logged by itself, also those of a traceback.

export type Level = "error" | "warning" | "other";

export interface LogEntry {
  level: Level;
  /** In reading order. */
  lines: [string, ...string[]];
}

/** The words by which logs name levels: those of errors, those of warnings, and others. */
const LEVEL = /\b(?:(error|critical)|(warn|warning)|info|debug|trace)\b/i;

/** The time, the level, the text, and the Python process that wrote it. */
const LINE = /^(\d{4}-\d\d-\d\dT\S+) +([A-Z]+) (.*?)(?: process="([^"]*)")?$/;

/** Lines are cut at 2048 bytes, which removes the name of their process. A character has up to four. */
const CUT_FROM_BYTES = 2_045;

/** The head of a record of Python's logging, as Locust formats it. */
const RECORD = /^\[[^\]]+\] \S*\/[A-Z]+\//;

const CAUSE = /^(During handling of the above exception|The above exception was the direct cause)/;

/** A record and its traceback are written at once. A traceback that comes later is not part of it. */
const RECORD_OPEN_MS = 1_000;

/** The last entry of a process at one level, and what may still be added to it. */
interface OpenEntry {
  entry: LogEntry;
  expects: "traceback" | "frames" | "cause";
  atMs: number;
}

/** The entries of a log, oldest first. The lines of several processes may be interleaved. */
export function entriesOf(lines: string[]): LogEntry[] {
  const entries: LogEntry[] = [];
  const open = new Map<string, OpenEntry>();
  let lastProcess: string | undefined;
  for (const line of lines) {
    const last = entries.at(-1);
    // The further lines of a message are indented.
    if (last !== undefined && line.startsWith(" ")) {
      last.lines.push(line);
      continue;
    }
    const [, time = "", level, text = "", named] = LINE.exec(line) ?? [];
    const process = named ?? (isCut(line) ? lastProcess : undefined);
    lastProcess = process ?? lastProcess;
    const [key, atMs] = [`${process} ${level}`, Date.parse(time)];
    const before = process === undefined ? undefined : open.get(key);
    const isContinuation = before !== undefined && continues(before, text, atMs);
    const entry: LogEntry = isContinuation ? before.entry : { level: levelOf(line), lines: [line] };
    if (isContinuation) {
      entry.lines.push(`  ${text}`);
    } else {
      entries.push(entry);
    }
    // The log may begin in the middle of a traceback.
    const isFrame = text.startsWith(" ") && (isContinuation || isSerious(entry));
    const expects =
      text.startsWith("Traceback (") || isFrame
        ? "frames"
        : RECORD.test(text) || CAUSE.test(text)
          ? "traceback"
          : "cause";
    open.set(key, { entry, expects, atMs });
  }
  return entries;
}

function continues({ expects, atMs }: OpenEntry, text: string, nowMs: number): boolean {
  switch (expects) {
    case "traceback":
      return text.startsWith("Traceback (") && nowMs - atMs <= RECORD_OPEN_MS;
    case "frames":
      // The first line that is not indented names the exception.
      return !RECORD.test(text);
    case "cause":
      return CAUSE.test(text);
  }
}

function isCut(line: string): boolean {
  return line.length * 4 >= CUT_FROM_BYTES && new TextEncoder().encode(line).length >= CUT_FROM_BYTES;
}

/** The level that the beginning of a line names first: what a warning is about may be an error. */
function levelOf(line: string): Level {
  const [, error, warning] = LEVEL.exec(line.slice(0, 80)) ?? [];
  if (error !== undefined) {
    return "error";
  }
  return warning === undefined ? "other" : "warning";
}

export function isSerious({ level }: LogEntry): boolean {
  return level !== "other";
}
