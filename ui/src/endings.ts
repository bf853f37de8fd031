// Why runs end, in words.

const WORDS: Record<string, string> = {
  run_time: "time over",
  requested: "stopped on request",
  threshold: "a threshold failed",
  data_exhausted: "data exhausted",
  worker_lost: "a worker was lost",
  no_worker_ready: "no worker got ready",
  search_ended: "search ended",
  setup_failed: "its setup failed",
  quit: "ended by its locustfile",
  iterations: "iterations over",
};

export function endingOf(reason: string): string {
  return WORDS[reason] ?? reason.replaceAll("_", " ");
}
