// Who uses this page, and what they may do. The masters enforce it; pages only avoid offering what would be rejected.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { act, toLogin } from "./api";
import type * as Api from "./schemas.generated";

export type Identity = Api.Identity;

/** Null until a master has responded. */
export const IdentityContext = createContext<Identity | null>(null);

export function useIdentity(): Identity | null {
  return useContext(IdentityContext);
}

/** Whether the user may start runs. */
export function useMayAct(): boolean {
  return useIdentity()?.role !== "viewer";
}

/** Whether the user may change the cluster and its access. */
export function useIsOperator(): boolean {
  return (useIdentity()?.role ?? "operator") === "operator";
}

type Owner = string | null | undefined;

export function isOwner(identity: Identity | null, owner: Owner): boolean {
  if (identity === null || !owner) {
    return false;
  }
  return identity.address === undefined ? owner === identity.name : owner.endsWith(`@${identity.address}`);
}

/** Whether the user may change a run, a named scenario or a schedule of this owner. */
export function mayChange(identity: Identity | null, owner: Owner): boolean {
  return identity?.role === "tester" ? isOwner(identity, owner) : identity?.role !== "viewer";
}

export async function signOut() {
  await act("api/v1/logout", {});
  toLogin();
}
