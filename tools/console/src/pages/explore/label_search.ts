// The queries that find labels by words. Each text index answers for the predicates that it covers,
// and the other predicates are scanned.
import { ApiError } from "../../api/http";
import { readIndexes } from "../../api/indexes";
import { iriRef, select, stringLiteral, type QueryOptions, type Term } from "../../api/sparql";
import type * as api from "../../api/types";
import { labelPredicates } from "./labels";

export interface Source {
  predicates: string[];
  index?: api.Index; // Without it, the predicates are scanned.
  query: string; // It has no LIMIT yet.
}

export interface Label {
  iri: string;
  text: Term;
}

const wordsMax = 10;
const textQuery = "<http://jena.apache.org/text#query>";

// Lucene's syntax takes any character after a backslash as itself.
function escaped(text: string): string {
  return text.replace(/[\s+\-&|!(){}[\]^"~*?:\\/]/g, "\\$&");
}

// Returns a search in Lucene's syntax that needs all words, or "" if the index has none of them.
function luceneOf(words: string[], index: api.Index): string {
  // The keys of this index are whole labels. The last clause favours those that begin with the words.
  if (index.analyzer === "keyword") return [...words.map((word) => `+*${escaped(word)}*`), `${escaped(words.join(" "))}*`].join(" ");
  // The phrase finds other forms of a word, and a word that the analyzer splits, such as "e-mail".
  return words.filter((word) => /[\p{L}\p{N}]/u.test(word)).map((word) => `+("${escaped(word)}" ${escaped(word)}*)`).join(" ");
}

function indexQuery(predicates: string[], lucene: string): string {
  const search = `(?iri ?score ?text) ${textQuery} (${predicates.map(iriRef).join(" ")} ${stringLiteral(lucene)})`;
  return `SELECT DISTINCT ?iri ?text { ${search} FILTER(isIRI(?iri)) } ORDER BY DESC(?score) STRLEN(?text) ?text ?iri`;
}

function scanQuery(predicates: string[], words: string[]): string {
  const all = words.map((word) => `CONTAINS(?lower, ${stringLiteral(word.toLowerCase())})`).join(" && ");
  return `SELECT DISTINCT ?iri ?text { VALUES ?predicate { ${predicates.map(iriRef).join(" ")} } ?iri ?predicate ?text BIND(LCASE(STR(?text)) AS ?lower) FILTER(isIRI(?iri) && ${all}) }`;
}

export async function sourcesFor(text: string, signal: AbortSignal | undefined): Promise<Source[]> {
  // A node that cannot list its indexes may still be able to scan.
  const indexes = await readIndexes(false, signal).catch((error: unknown) => (error instanceof ApiError ? [] : Promise.reject(error)));
  const words = text.trim().split(/\s+/).slice(0, wordsMax);
  const sources: Source[] = [];
  let rest = labelPredicates;
  for (const index of indexes.filter(({ kind }) => kind === "text")) {
    const predicates = rest.filter((one) => index.predicates.length === 0 || index.predicates.includes(one));
    const lucene = luceneOf(words, index);
    if (predicates.length === 0 || !lucene) continue;
    sources.push({ predicates, index, query: indexQuery(predicates, lucene) });
    rest = rest.filter((one) => !predicates.includes(one));
  }
  return rest.length === 0 ? sources : [...sources, { predicates: rest, query: scanQuery(rest, words) }];
}

// Returns the first `limit` labels. A source is asked only if those before it have too few, so a
// scan never delays a page that an index fills.
export async function findLabels(sources: Source[], limit: number, options: QueryOptions): Promise<Label[]> {
  const labels = new Map<string, Label>();
  for (const { query } of sources) {
    if (labels.size >= limit) break;
    for (const { iri, text } of await select(`${query} LIMIT ${limit}`, { ...options, unionDefaultGraph: true })) {
      if (iri && text) labels.set(JSON.stringify([iri.value, text]), { iri: iri.value, text });
    }
  }
  return [...labels.values()].slice(0, limit);
}
