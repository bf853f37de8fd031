import { quorumOf } from "../quorum";
import type { Cluster } from "../types";
import { Notice } from "./notice";

/** Warns on every page that the quorum is lost, or will be with the next master. */
export function QuorumNotice({ cluster, hasLink }: { cluster: Cluster; hasLink: boolean }) {
  const { voters, reachable, needed, unreachable, isLost } = quorumOf(cluster);
  const details = (
    <>
      {" "}
      Unreachable from {cluster.name}: {unreachable.join(", ")}. {hasLink && <a href="#cluster">Details</a>}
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
        <strong>One more loss stops the cluster:</strong> {reachable} of {voters} masters reachable.{details}
      </Notice>
    );
  }
  return null;
}
