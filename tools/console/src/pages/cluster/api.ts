// What the node that serves this page knows of the cluster. Members that are missing in an answer are unknown.
import { ApiError, getJson } from "../../api/http";

export interface ClusterNode {
  node: number;
  answers: boolean;
  error?: string; // Why it does not answer.
  votes?: boolean;
  witness?: boolean;
  address?: string;
  http?: string;
  role?: string;
  version?: string;
  commit?: string;
  uptime_s?: number;
  term?: number;
  commit_index?: number;
  applied_index?: number;
  lag?: number;
  quads?: number;
  digest?: string;
  disk?: { free_bytes?: number; total_bytes?: number; read_only?: boolean };
  memory_bytes?: number;
  queries_running?: number;
  draining?: boolean;
  certificates?: { name: string; ends: number }[];
}

export interface Cluster {
  node: number; // The one that answered.
  leader?: number;
  quorum: boolean;
  nodes: ClusterNode[];
}

export interface Shard {
  shard: number;
  group: number;
  buckets: [number, number];
  leader?: number;
  members: number[];
  quads: number;
  bytes: number;
  lag?: number; // Known to its leader alone.
}

export interface RunningQuery {
  id: number;
  ms: number;
  rows?: number; // These three are only for a user who may read every graph.
  memory_bytes?: number;
  spilled_bytes?: number;
  query: string;
}

export interface SlowQuery {
  ended: number;
  ms: number;
  rows?: number;
  memory_bytes?: number;
  spilled_bytes?: number;
  outcome?: string;
  query: string;
  plan?: string;
}

export interface LongTask {
  kind: string;
  node?: number;
  what: string;
  done?: number;
  total?: number; // An estimate; without `done`, what remains.
  unit: string;
  started?: number;
}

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
