import { useState } from "preact/hooks";

import { count } from "../format";
import { isPresent } from "../presence";
import { supportsSharing, useCluster } from "../sharing";

/** Selects the workers of a run by tags and by number; nothing where there is no choice. */
export function WorkerChoice() {
  const cluster = useCluster();
  const [chosen, setChosen] = useState<string[]>([]);
  const workers = cluster?.workers.filter(isPresent) ?? [];
  const tags = [...new Set(workers.flatMap((worker) => worker.tags))].sort();
  const offersCount = supportsSharing(cluster) && workers.length > 1;
  if (tags.length === 0 && !offersCount) {
    return null;
  }
  const matching = workers.filter((worker) => chosen.every((tag) => worker.tags.includes(tag)));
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
      <output class={matching.length === 0 ? "bad" : "muted"}>
        {count(matching.length)} of {count(workers.length)} workers match
        {offersCount && `, ${count(free.length)} free`}
      </output>
    </fieldset>
  );
}

/** The keys of a start for that choice. */
export function workerKeys(form: FormData): object {
  const workers = form.get("workers");
  return { select_tags: form.getAll("tag"), ...(workers ? { workers: Number(workers) } : {}) };
}
