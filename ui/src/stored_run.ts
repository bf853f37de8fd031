import { useLook } from "./hooks";
import type { RunListed } from "./types";

/** The masters' entry for a baseline. There is none if it was deleted, or came from a file. */
export function useStoredRun(id: string | null | undefined): RunListed | undefined {
  return useLook<RunListed[]>(id ? "api/v1/runs" : null, "until answered").value?.find((run) => run.id === id);
}
