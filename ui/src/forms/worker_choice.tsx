import { useState } from "preact/hooks";

import { count } from "../format";
import { isPresent } from "../presence";
import { isDistributed, supportsScheduling, supportsSharing, useCluster } from "../sharing";

/** Selects the workers of a run by tags and by number; nothing where there is no choice. */
export function WorkerChoice() {
  const cluster = useCluster();
  const [chosen, setChosen] = useState<string[]>([]);
  const [typed, setTyped] = useState<string[]>([]);
  const workers = cluster?.workers.filter(isPresent) ?? [];
  // A chosen tag stays when its last worker leaves.
  const tags = [...new Set([...workers.flatMap((worker) => worker.tags), ...chosen])].sort();
  const mayAwaitWorkers = supportsScheduling(cluster);
  const offersCount = mayAwaitWorkers || (supportsSharing(cluster) && workers.length > 1);
  if (!isDistributed(cluster) || (tags.length === 0 && !offersCount)) {
    return null;
  }
  const matching = workers.filter((worker) => [...chosen, ...typed].every((tag) => worker.tags.includes(tag)));
  const free = matching.filter((worker) => !worker.run);
  const toggle = (tag: string) =>
    setChosen(chosen.includes(tag) ? chosen.filter((known) => known !== tag) : [...chosen, tag]);
  return (
    <fieldset class="tags">
      <legend>Workers</legend>
      {offersCount && <input name="workers" type="number" min={1} placeholder="all" aria-label="Number of workers" />}
      {tags.map((tag) => (
        <label key={tag} class="tick">
          <input type="checkbox" name="tag" value={tag} checked={chosen.includes(tag)} onChange={() => toggle(tag)} />
          {tag}
        </label>
      ))}
      {mayAwaitWorkers && (
        <input
          name="tags"
          placeholder="tags, comma-separated"
          aria-label="Worker tags, comma-separated"
          autocomplete="off"
          onInput={(event) => setTyped(splitTags(event.currentTarget.value))}
        />
      )}
      <output class={matching.length === 0 ? "bad" : "muted"}>
        {count(matching.length)} of {count(workers.length)} workers match
        {offersCount && `, ${count(free.length)} free`}
      </output>
    </fieldset>
  );
}

function splitTags(text: string): string[] {
  return text
    .split(",")
    .map((tag) => tag.trim())
    .filter(Boolean);
}

/** The keys of a start for that choice. */
export function workerKeys(form: FormData): object {
  const workers = form.get("workers");
  const tags = new Set([...form.getAll("tag"), ...splitTags(String(form.get("tags") ?? ""))]);
  return { ...(tags.size > 0 ? { select_tags: [...tags] } : {}), ...(workers ? { workers: Number(workers) } : {}) };
}
