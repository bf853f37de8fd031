import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

import { Notice } from "../parts/notice";
import type { LoadShape } from "../types";

/** What masters call it that no load shape is followed. */
const NONE = "Default";

interface Props {
  shapes: LoadShape[];
  /** The fields for the load, which show only where they make a difference. */
  children: ComponentChildren;
}

/** Selects what controls the load of a scenario that defines its own. A locustfile may have several load shapes. */
export function ShapeChoice({ shapes, children }: Props) {
  const [chosen, setChosen] = useState(shapes[0]?.name ?? "");
  const shape = shapes.find(({ name }) => name === chosen);
  const isSaid = chosen !== NONE && !shape?.heeds_load;
  return (
    <>
      {shapes.length > 0 && (
        <label>
          Load shape
          <select name="shape" value={chosen} onChange={(event) => setChosen(event.currentTarget.value)}>
            {shapes.map(({ name }) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
            <option value={NONE}>none: use the load below</option>
          </select>
        </label>
      )}
      {isSaid && <Notice kind="hint">The {shape ? "load shape" : "scenario"} defines the load.</Notice>}
      <div hidden={isSaid}>{children}</div>
    </>
  );
}
