import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";

import { ASKING, Notice } from "./notice";

interface Props<Module> {
  /** Imports what the first page does not need. A different function is loaded again. */
  load: () => Promise<Module>;
  children: (module: Module) => ComponentChildren;
}

/** Shows a part of the UI once its file is loaded. */
export function Deferred<Module>({ load, children }: Props<Module>) {
  const [loaded, setLoaded] = useState<{ by: unknown; module: Module | null } | null>(null);
  useEffect(() => {
    let isWanted = true;
    const keep = (module: Module | null) => isWanted && setLoaded({ by: load, module });
    load().then(keep, () => keep(null));
    return () => {
      isWanted = false;
    };
  }, [load]);
  if (loaded?.by !== load) {
    return <p class="muted">{ASKING}</p>;
  }
  // Browsers remember a failed import until the page is loaded again.
  return loaded.module === null ? (
    <Notice kind="problem">
      This part could not be loaded, as when a master fails or was upgraded.{" "}
      <button type="button" onClick={() => location.reload()}>
        Reload
      </button>
    </Notice>
  ) : (
    children(loaded.module)
  );
}
