// The search indexes of the cluster (docs/indexes.md).
import { getJson } from "./http";
import type * as api from "./types";

export type IndexKind = api.Index["kind"];

// An index has only the options of its kind.
export type IndexDefinition = api.NewIndex & Pick<api.Index, "predicates">;

// Without `figures`, the node asks no other node. One of an earlier release answers 404.
export function readIndexes(figures: boolean, signal: AbortSignal | undefined): Promise<api.Index[]> {
  return getJson<api.Index[]>(figures ? "/indexes" : "/indexes?figures=false", { signal });
}
