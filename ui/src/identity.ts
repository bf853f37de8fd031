// Who uses this page, and what they may do.

import { createContext } from "preact";
import { useContext } from "preact/hooks";

import { act, toLogin } from "./api";

export interface Identity {
  name: string;
  role: "viewer" | "operator";
  may_sign_out: boolean;
  /** Whether the session was opened without a quorum. */
  is_read_only?: boolean;
}

/** Null until a master has said it. */
export const IdentityContext = createContext<Identity | null>(null);

/** Whether to offer what changes something. Masters refuse it to whoever only looks on, whatever a page offers. */
export function useMayAct(): boolean {
  return useContext(IdentityContext)?.role !== "viewer";
}

export async function signOut() {
  await act("api/v1/logout", {});
  toLogin();
}
