import { percent } from "../format";
import { Waiting } from "../parts/notice";
import { Share } from "../parts/share";
import { useRunResource } from "../series";
import type { Ratios, RatioTree, RunHead } from "../types";

/** How often each class and each task runs, by the users that exist, or else by weight. */
export function RatioPage({ run }: { run: RunHead }) {
  const { value, problem } = useRunResource<Ratios>(run, "ratios");
  const isEmpty = value !== null && Object.keys(value.total).length === 0;
  return (
    <>
      {(value === null || problem !== null) && <Waiting looked={{ problem }} />}
      {isEmpty && (
        <p class="muted">
          The ratios of this run are not known: its classes had their own loads, or its scenario has changed since or
          was not stored.
        </p>
      )}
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
