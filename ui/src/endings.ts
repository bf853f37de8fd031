// Why runs end, in words.

const WORDS: Record<string, string> = {
  run_time: "run time elapsed",
  requested: "stopped on request",
  threshold: "threshold failed",
  data_exhausted: "data exhausted",
  worker_lost: "worker lost",
  no_worker_ready: "no worker ready",
  search_ended: "search completed",
  setup_failed: "setup failed",
  quit: "stopped by the locustfile",
  iterations: "iterations completed",
};

export function endingOf(reason: string): string {
  return WORDS[reason] ?? reason.replaceAll("_", " ");
}
