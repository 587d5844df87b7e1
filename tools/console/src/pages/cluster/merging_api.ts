// What the node says about the graphs that it merges with other sites.
interface Link {
  pulled_seconds_ago?: number;
  pushed_seconds_ago?: number;
  lag_seconds?: number;
}

// A site that this one has joined.
export interface Peer extends Link {
  url: string;
  every_seconds: number; // Zero means that rounds run only by hand.
  pull_only: boolean;
  site?: string;
  error?: string;
}

// A site that has joined this one.
export interface Visitor extends Link {
  site: string;
  user?: string;
}

export interface MergeableGraph {
  graph: string;
  site: string;
  last: string[];
  sum: string[];
  state: "active" | "starting" | "paused" | "stopped" | "leaving";
  reason?: string;
  sites: number;
  peers: Peer[];
  visitors: Visitor[];
}

export interface Round {
  peer: string;
  direction: "pull" | "push";
  inserted: number;
  deleted: number;
  error?: string;
}

// The terms are in the syntax of N-Triples.
export interface Conflict {
  subject: string;
  predicate: string;
  policy: "all" | "last";
  values: { object: string; site: string; shown: boolean }[];
}

export interface ConflictList {
  total: number;
  conflicts: Conflict[];
}
