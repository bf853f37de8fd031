import { count, many } from "../format";
import { isPresent } from "../presence";
import { isInUse, QUEUE_KEYS, supportsScheduling, takesConcurrentRuns, useCluster } from "../sharing";

/** Offers the queue. Beside idle workers it is off by default, so that a run that fits none of them fails at once. */
export function QueueChoice() {
  const cluster = useCluster();
  const isOffered = takesConcurrentRuns(cluster) && (supportsScheduling(cluster) || isInUse(cluster));
  if (!isOffered) {
    return null;
  }
  const [active, queued] = [cluster?.active_runs?.length ?? 0, cluster?.queue?.length ?? 0];
  return (
    <label class="tick queue-choice">
      <input type="checkbox" name="queue" defaultChecked={isInUse(cluster) || !cluster?.workers.some(isPresent)} />
      <span>
        Join the queue if the workers are busy{supportsScheduling(cluster) && " or not connected yet"}{" "}
        <span class="muted">
          ({many(active, "run")} active, {count(queued)} queued)
        </span>
      </span>
    </label>
  );
}

/** The keys of a start for that choice. */
export function queueKeys(form: FormData): object {
  return form.has("queue") ? QUEUE_KEYS : {};
}
