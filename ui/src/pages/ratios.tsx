import { percent } from "../format";
import { useLook } from "../hooks";
import { Waiting } from "../parts/notice";
import { Share } from "../parts/share";
import type { Ratios, RatioTree, RunHead } from "../types";

/** How often each class and each task runs, as the users are now. */
export function RatioPage({ run }: { run: RunHead }) {
  const { value, problem } = useLook<Ratios>(`tasks?run=${run.id}`, 5_000);
  const isEmpty = value !== null && Object.keys(value.total).length === 0;
  const isIdle = value !== null && !isEmpty && Object.values(value.total).every(({ ratio }) => ratio === 0);
  return (
    <>
      {(value === null || problem !== null) && <Waiting looked={{ problem }} />}
      {isEmpty && <p class="muted">This run's scenario is not stored, so its task ratios are unavailable.</p>}
      {isIdle && <p class="muted">No users are running, so the share of each class is zero.</p>}
      {value !== null && !isEmpty && (
        <div class="cards">
          <Tree title="Per class" hint="share within the class or task set" tree={value.per_class} />
          <Tree title="Total" hint="share of all tasks" tree={value.total} />
        </div>
      )}
    </>
  );
}

function Tree({ title, hint, tree }: { title: string; hint: string; tree: RatioTree }) {
  return (
    <section class="card">
      <h2>
        {title} <span class="muted hint">{hint}</span>
      </h2>
      <Branch tree={tree} />
    </section>
  );
}

function Branch({ tree }: { tree: RatioTree }) {
  return (
    <ul class="ratios">
      {Object.entries(tree).map(([name, { ratio, tasks }]) => (
        <li key={name}>
          <div>
            <span>{name}</span>
            <Share of={ratio} text={percent(ratio)} />
          </div>
          {tasks !== undefined && <Branch tree={tasks} />}
        </li>
      ))}
    </ul>
  );
}
