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
  held_quads?: number; // In an elastic cluster this takes the place of the two above.
  disk?: { free_bytes?: number; total_bytes?: number; read_only?: boolean };
  memory_bytes?: number;
  queries_running?: number;
  draining?: boolean;
  certificates?: { name: string; ends: number }[];
}

// The verdict of the node (node/monitor/verdict.h). The worst problem is first.
export interface Health {
  state: "well" | "degraded" | "unavailable";
  problems: { kind: string; what: string; next: string }[];
  lost_shards: number[];
  stalled_shards: number[];
  under_replicated_shards: number[];
}

export interface Cluster {
  node: number; // The one that answered.
  leader?: number;
  quorum: boolean;
  elastic?: boolean;
  health?: Health; // A node with an older program has none.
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
  // The rest is known in an elastic cluster only.
  voters?: number[];
  reported?: boolean; // If this is false, the numbers are unknown.
  reads_per_second?: number;
  writes_per_second?: number;
  move?: Move;
  cut?: Cut;
}

// A split of one shard at the bucket `at`, or a merge of two.
export interface Cut {
  id: number;
  type: "split" | "merge";
  shards: number[];
  at?: number;
  kind: string;
  stage?: string;
  share?: number;
  waits_for?: string;
  // An ended cut has these.
  outcome?: string;
  into?: number[];
  error?: string;
  ended?: number;
}

export interface Move {
  id: number;
  shard: number;
  from?: number;
  to?: number;
  kind: string;
  stage?: string;
  bytes?: number;
  share?: number;
  waits_for?: string;
  // An ended move has these.
  outcome?: string;
  ended?: number;
}

export interface PlacedNode {
  node: number;
  state: string;
  region?: string;
  zone: string;
  replicas: number;
  bytes: number;
  decommissioning: boolean;
  disk_free_bytes?: number;
}

export interface Balance {
  balanced: boolean;
  replicas: number;
  nodes: number;
  nodes_wanted: number;
  under_replicated_shards: number;
  shards_without_majority: number;
  paused: string[];
  moves: Move[];
  cuts: Cut[];
  ended: Move[];
  ended_cuts: Cut[];
  hot_buckets: { bucket: number; shard: number; requests_per_second: number }[];
  waiting: { shard?: number; kind: string; why: string }[];
}

// What the leader of an elastic cluster knows.
export interface Placement {
  nodes: PlacedNode[];
  balance: Balance;
}

// A page about all members names those whose part is missing.
export interface OfAllNodes {
  unknown: { node: number; error: string }[];
}

export interface Queries<T> extends OfAllNodes {
  queries: T[];
  omitted: number;
}

export interface RunningQuery {
  node: number;
  id: number;
  ms: number;
  rows?: number; // These four are only for a user who may read every graph.
  memory_bytes?: number;
  spilled_bytes?: number;
  progress?: number; // The share that is done, from 0 to 0.99.
  query: string;
}

export interface SlowQuery {
  node: number;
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
  // A change of the members has these.
  id?: number;
  cancellable?: boolean;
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
