// IRIs as people write them. A query's own prefixes come first, then those that the dataset stores,
// and then those by which widely used vocabularies call themselves. Nodes use the same order.
//
//   shorten("http://xmlns.com/foaf/0.1/name")        "foaf:name"
//   missingPrefixes("SELECT * { ?s foaf:name ?n }")  ["PREFIX foaf: <http://xmlns.com/foaf/0.1/>"]
import { computed } from "@preact/signals";
import { storedPrefixes } from "../api/prefixes";

export type Prefixes = Record<string, string>;

export const known: Prefixes = {
  bd: "http://www.bigdata.com/rdf#",
  bibo: "http://purl.org/ontology/bibo/",
  cc: "http://creativecommons.org/ns#",
  dbo: "http://dbpedia.org/ontology/",
  dbp: "http://dbpedia.org/property/",
  dbr: "http://dbpedia.org/resource/",
  dc: "http://purl.org/dc/elements/1.1/",
  dcat: "http://www.w3.org/ns/dcat#",
  dcmitype: "http://purl.org/dc/dcmitype/",
  dcterms: "http://purl.org/dc/terms/",
  dct: "http://purl.org/dc/terms/", // Of two names for one namespace, the first is shown.
  doap: "http://usefulinc.com/ns/doap#",
  foaf: "http://xmlns.com/foaf/0.1/",
  geo: "http://www.opengis.net/ont/geosparql#",
  gr: "http://purl.org/goodrelations/v1#",
  ldp: "http://www.w3.org/ns/ldp#",
  odrl: "http://www.w3.org/ns/odrl/2/",
  org: "http://www.w3.org/ns/org#",
  owl: "http://www.w3.org/2002/07/owl#",
  p: "http://www.wikidata.org/prop/",
  pq: "http://www.wikidata.org/prop/qualifier/",
  pqv: "http://www.wikidata.org/prop/qualifier/value/",
  pr: "http://www.wikidata.org/prop/reference/",
  prov: "http://www.w3.org/ns/prov#",
  ps: "http://www.wikidata.org/prop/statement/",
  psv: "http://www.wikidata.org/prop/statement/value/",
  qb: "http://purl.org/linked-data/cube#",
  qudt: "http://qudt.org/schema/qudt/",
  rdf: "http://www.w3.org/1999/02/22-rdf-syntax-ns#",
  rdfs: "http://www.w3.org/2000/01/rdf-schema#",
  schema: "http://schema.org/",
  sd: "http://www.w3.org/ns/sparql-service-description#",
  sh: "http://www.w3.org/ns/shacl#",
  sioc: "http://rdfs.org/sioc/ns#",
  skos: "http://www.w3.org/2004/02/skos/core#",
  sosa: "http://www.w3.org/ns/sosa/",
  ssn: "http://www.w3.org/ns/ssn/",
  time: "http://www.w3.org/2006/time#",
  vann: "http://purl.org/vocab/vann/",
  vcard: "http://www.w3.org/2006/vcard/ns#",
  void: "http://rdfs.org/ns/void#",
  wd: "http://www.wikidata.org/entity/",
  wdref: "http://www.wikidata.org/reference/",
  wds: "http://www.wikidata.org/entity/statement/",
  wdt: "http://www.wikidata.org/prop/direct/",
  wdv: "http://www.wikidata.org/value/",
  wgs84: "http://www.w3.org/2003/01/geo/wgs84_pos#",
  wikibase: "http://wikiba.se/ontology#",
  xsd: "http://www.w3.org/2001/XMLSchema#",
};

// This maps every prefix that needs no declaration to its namespace. The stored ones come first.
export const namespaces = computed((): ReadonlyMap<string, string> => {
  const stored = storedPrefixes.value ?? new Map<string, string>();
  return new Map([...stored, ...Object.entries(known).filter(([prefix]) => !stored.has(prefix))]);
});

// A dataset may store thousands of prefixes, but their namespaces have few different lengths.
const lookup = computed(() => ({
  prefixes: new Map([...namespaces.value].reverse().map(([prefix, namespace]) => [namespace, prefix])),
  lengths: [...new Set([...namespaces.value.values()].map(({ length }) => length))].sort((a, b) => b - a),
}));

// What may stand behind the colon without escapes (SPARQL 1.1, PN_LOCAL), without the rare characters.
const local = /^[\p{L}\p{N}_]([\p{L}\p{N}_.-]*[\p{L}\p{N}_-])?$/u;

// In these functions, `own` has the prefixes that a query declares.
export function namespaceOf(prefix: string, own: Prefixes = {}): string | undefined {
  return Object.hasOwn(own, prefix) ? own[prefix] : namespaces.value.get(prefix);
}

export function shorten(iri: string, own: Prefixes = {}): string {
  for (const [prefix, namespace] of Object.entries(own))
    if (namespace && iri.startsWith(namespace) && local.test(iri.slice(namespace.length))) return `${prefix}:${iri.slice(namespace.length)}`;
  const { prefixes, lengths } = lookup.value;
  for (const length of lengths) {
    const prefix = length < iri.length ? prefixes.get(iri.slice(0, length)) : undefined;
    if (prefix !== undefined && !Object.hasOwn(own, prefix) && local.test(iri.slice(length))) return `${prefix}:${iri.slice(length)}`;
  }
  return iri;
}

// Shortens the IRIs that stand between angle brackets in a text.
export function shortenAll(text: string, own: Prefixes = {}): string {
  return text.replace(/<([^<>\s]+)>/g, (whole, iri: string) => (shorten(iri, own) === iri ? whole : shorten(iri, own)));
}

const string = /"""[\s\S]*?"""|'''[\s\S]*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/;
// What may hold a colon that is no prefix's, and then prefixes: declared (1, 2), or used (3).
const colons = new RegExp(`${string.source}|<[^<>\\s]*>|#.*|(?<![\\w:?$-])prefix\\s+([^\\s:<#]*):(?:\\s*<([^>]*)>)?|(?<![\\w:?$.-])([A-Za-z][\\w-]*):`, "gi");

// What the text of a query, an update or a Turtle document declares by itself.
export function declaredPrefixes(text: string): Prefixes {
  const declared: Prefixes = {};
  for (const [, name, namespace] of text.matchAll(colons)) if (name !== undefined) declared[name] = namespace ?? "";
  return declared;
}

// Returns the declarations that a text lacks. There are none while the stored prefixes are unknown,
// because a line could contradict one of them. The node then resolves the prefix by itself.
export function missingPrefixes(text: string): string[] {
  if (!storedPrefixes.value) return [];
  const declared = declaredPrefixes(text);
  const used = new Set([...text.matchAll(colons)].map((match) => match[3]).filter((name) => name !== undefined));
  return [...used].filter((name) => namespaceOf(name) && !Object.hasOwn(declared, name)).map((name) => `PREFIX ${name}: <${namespaceOf(name)}>`);
}
