import { count, many } from "../format";
import { isInUse, QUEUE_KEYS, supportsSharing, useCluster } from "../sharing";

/** Offers the queue while other runs are active or queued. */
export function QueueChoice() {
  const cluster = useCluster();
  if (!supportsSharing(cluster) || !isInUse(cluster)) {
    return null;
  }
  const [active, queued] = [cluster?.active_runs?.length ?? 0, cluster?.queue?.length ?? 0];
  return (
    <label class="tick queue-choice">
      <input type="checkbox" name="queue" defaultChecked />
      <span>
        Join the queue if the workers are busy{" "}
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
