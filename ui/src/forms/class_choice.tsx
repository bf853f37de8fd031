import { useState } from "preact/hooks";

import type { UserClass } from "../types";

/** Chooses the user classes of a run, and how many users each gets. Fields are named by the place of the class. */
export function ClassChoice({ classes }: { classes: UserClass[] }) {
  return (
    <details>
      <summary>User classes</summary>
      <fieldset class="classes">
        <legend class="hidden">User classes to run</legend>
        <span />
        <span aria-hidden="true">Weight</span>
        <span aria-hidden="true">Fixed count</span>
        {classes.map((known, place) => (
          <ClassRow key={known.name} known={known} place={place} />
        ))}
      </fieldset>
      <p class="muted hint">Users are distributed by weight. A fixed count overrides the weight of its class.</p>
    </details>
  );
}

function ClassRow({ known, place }: { known: UserClass; place: number }) {
  const [isChosen, setIsChosen] = useState(true);
  return (
    <>
      <label class="tick">
        <input type="checkbox" name={`class${place}`} checked={isChosen} onChange={() => setIsChosen(!isChosen)} />
        {known.name}
      </label>
      <input
        name={`weight${place}`}
        type="number"
        min={0}
        step="any"
        required
        defaultValue={String(known.weight)}
        disabled={!isChosen}
        aria-label={`Weight of ${known.name}`}
      />
      <input
        name={`fixed${place}`}
        type="number"
        min={0}
        placeholder="–"
        defaultValue={known.fixed_count === 0 ? "" : String(known.fixed_count)}
        disabled={!isChosen}
        aria-label={`Fixed user count of ${known.name}`}
      />
      {isChosen && <ClassDetails known={known} place={place} />}
    </>
  );
}

/** Where the users of a class go, and which of its tasks run. */
function ClassDetails({ known, place }: { known: UserClass; place: number }) {
  return (
    <details>
      <summary>Host and tasks of {known.name}</summary>
      <input
        name={`host${place}`}
        inputMode="url"
        placeholder={known.host ?? "no host"}
        autocomplete="off"
        aria-label={`Host of ${known.name}`}
      />
      {known.tasks.map((task) => (
        <label key={task.name} class="tick">
          <input type="checkbox" name={`task${place}`} value={task.name} defaultChecked />
          {task.name}
        </label>
      ))}
    </details>
  );
}

/** The selection to send to the masters; nothing if it equals the scenario's own. */
export function chosenClasses(form: FormData, classes: UserClass[]) {
  const wishes = classes.flatMap((known, place) => (form.has(`class${place}`) ? [wishOf(form, known, place)] : []));
  const isAsWritten = classes.every(({ weight, fixed_count }, place) => {
    const wish = wishes[place];
    return wish?.weight === weight && wish.fixed_count === fixed_count && wish.host === null && wish.tasks === null;
  });
  if (wishes.length === 0 && classes.length > 0) {
    throw new Error("select at least one user class");
  }
  return isAsWritten ? [] : wishes;
}

function wishOf(form: FormData, known: UserClass, place: number) {
  const tasks = form.getAll(`task${place}`);
  return {
    name: known.name,
    weight: Number(form.get(`weight${place}`)),
    fixed_count: Number(form.get(`fixed${place}`) ?? 0),
    host: String(form.get(`host${place}`) ?? "").trim() || null,
    tasks: tasks.length === known.tasks.length ? null : tasks,
  };
}
