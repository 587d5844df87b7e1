// Small queries that the pages ask for themselves. What people write goes through pages/query, which streams.
//
//   const rows = await select("SELECT ?g (COUNT(*) AS ?n) { GRAPH ?g { ?s ?p ?o } } GROUP BY ?g LIMIT 100");
//   rows[0]?.g?.value
import { send, type Options } from "./http";
import type * as api from "./types";

export type Term = Omit<api.Term, "value"> & { value: string };
export type Row = Record<string, Term | undefined>;

export interface QueryOptions extends Options {
  timeoutMs?: number;
  // An answer that may be old comes from any node, also from one without a leader.
  local?: boolean;
  unionDefaultGraph?: boolean; // Undefined: as the operator set it.
  storedOnly?: boolean; // This turns inference off.
}

export function queryPath(options: QueryOptions): string {
  const params = new URLSearchParams();
  if (options.timeoutMs) params.set("timeout", String(options.timeoutMs));
  if (options.local) params.set("consistency", "local");
  if (options.unionDefaultGraph !== undefined) params.set("union-default-graph", String(options.unionDefaultGraph));
  if (options.storedOnly) params.set("infer", "false");
  const text = params.toString();
  return text ? `/sparql?${text}` : "/sparql";
}

export async function select(query: string, options: QueryOptions = {}): Promise<Row[]> {
  const response = await send("POST", queryPath(options), {
    ...options,
    body: query,
    headers: { "content-type": "application/sparql-query", accept: "application/sparql-results+json", ...options.headers },
  });
  const body = (await response.json()) as { results: { bindings: Row[] } };
  return body.results.bindings;
}

// Runs an update without inference. The counts are absent if the user may not read what it writes to.
export async function update(text: string, { dryRun = false } = {}): Promise<api.UpdateResult> {
  const response = await send("POST", `/update?infer=false${dryRun ? "&dry-run=true" : ""}`, { body: text, headers: { "content-type": "application/sparql-update" } });
  return (await response.json()) as api.UpdateResult;
}

// An IRI or a text as it stands in a query. Data comes from anybody, so nothing goes into a query without these.
export function iriRef(iri: string): string {
  return `<${iri.replace(/[\u0000-\u0020<>"{}|^`\\]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`)}>`;
}
export function stringLiteral(text: string): string {
  return `"${text.replace(/[\\"\n\r\t]/g, (c) => ({ "\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r", "\t": "\\t" })[c] ?? c)}"`;
}
