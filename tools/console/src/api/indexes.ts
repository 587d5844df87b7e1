// The search indexes of the cluster (docs/indexes.md).
import { getJson } from "./http";

export type IndexKind = "text" | "geo" | "vector";

// An index has only the options of its kind.
export interface IndexDefinition {
  kind: IndexKind;
  predicates: string[]; // An index without any covers all predicates.
  analyzer?: "words" | "keyword" | "stems";
  fold_accents?: boolean;
  mean_length?: number;
  relations?: boolean;
  dimensions?: number;
  metric?: "cosine" | "dot" | "euclidean";
}

// Only a user who may read all graphs or operate the cluster gets the figures.
export interface Index extends IndexDefinition {
  name: string;
  progress?: number; // This runs from 0 to 1.
  bytes?: number;
  nodes?: { node: number; problem?: string }[];
  unknown?: { node: number; error: string }[]; // The figures lack these nodes.
}

// Without `figures`, the node asks no other node. One of an earlier release answers 404.
export function readIndexes(figures: boolean, signal: AbortSignal | undefined): Promise<Index[]> {
  return getJson<Index[]>(figures ? "/indexes" : "/indexes?figures=false", { signal });
}
