import { linkTo } from "../address";
import { quorumOf } from "../quorum";
import type { Cluster } from "../types";
import { Notice } from "./notice";

/** Warns that the quorum is lost, or will be with the next master. */
export function QuorumNotice({ cluster }: { cluster: Cluster }) {
  const { voters, reachable, needed, unreachable, isLost } = quorumOf(cluster);
  const details = (
    <>
      {" "}
      Unreachable from {cluster.name}: {unreachable.join(", ")}. <a href={linkTo("cluster")}>Details</a>
    </>
  );
  if (isLost) {
    return (
      <Notice kind="problem">
        <strong>Quorum lost:</strong> {reachable} of {voters} masters reachable, {needed} needed.{details}
      </Notice>
    );
  }
  if (unreachable.length > 0 && reachable === needed) {
    return (
      <Notice kind="warning">
        <strong>Quorum at risk:</strong> {reachable} of {voters} masters reachable, {needed} needed.{details}
      </Notice>
    );
  }
  return null;
}
