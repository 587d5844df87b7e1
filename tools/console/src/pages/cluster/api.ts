// What the node that serves this page knows of the cluster. Members that are missing in an answer are unknown.
import { ApiError, getJson } from "../../api/http";
import type * as api from "../../api/types";

export type Cluster = Omit<api.Cluster, "health"> & { health?: api.Health }; // A node with an older program has none.

// What the leader of an elastic cluster knows.
export interface Placement {
  nodes: api.PlacedNode[];
  balance: api.Balance;
}

// A page about all members names those whose part is missing.
export type OfAllNodes = { unknown: api.UnknownNode[] };

export type Queries<T> = Omit<api.ClusterQueries, "queries"> & { queries: T[] };

const timeoutMs = 1500; // A node that says nothing for so long is not asked for longer: the next question may be luckier.

export async function ask<T>(path: string, ended: AbortSignal, timeout = timeoutMs): Promise<T> {
  const late = AbortSignal.timeout(timeout);
  try {
    return await getJson<T>(path, { signal: AbortSignal.any([ended, late]) });
  } catch (error) {
    if (late.aborted && !ended.aborted) throw new ApiError("The node does not answer in time.", 0);
    throw error;
  }
}
