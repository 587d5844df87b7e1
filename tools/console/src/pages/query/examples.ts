// Queries that say something about any data, in whatever graph it stands.
export interface Example {
  name: string;
  about: string;
  text: string;
}

export const examples: Example[] = [
  {
    name: "Ten triples",
    about: "What do the data look like?",
    text: `SELECT ?subject ?predicate ?object ?graph {
  { ?subject ?predicate ?object }
  UNION
  { GRAPH ?graph { ?subject ?predicate ?object } }
}
LIMIT 10`,
  },
  {
    name: "Classes",
    about: "What kinds of things are there, and how many?",
    text: `SELECT ?class (COUNT(*) AS ?things) {
  { ?thing a ?class }
  UNION
  { GRAPH ?graph { ?thing a ?class } }
}
GROUP BY ?class
ORDER BY DESC(?things)
LIMIT 100`,
  },
  {
    name: "Graphs",
    about: "Which named graphs are there, and how large?",
    text: `SELECT ?graph (COUNT(*) AS ?triples) {
  GRAPH ?graph { ?subject ?predicate ?object }
}
GROUP BY ?graph
ORDER BY DESC(?triples)
LIMIT 100`,
  },
  {
    name: "Properties",
    about: "Which predicates are used, and how often?",
    text: `SELECT ?predicate (COUNT(*) AS ?uses) {
  { ?subject ?predicate ?object }
  UNION
  { GRAPH ?graph { ?subject ?predicate ?object } }
}
GROUP BY ?predicate
ORDER BY DESC(?uses)
LIMIT 100`,
  },
  {
    name: "Search by name",
    about: "Which things have a label with a certain word?",
    text: `PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
SELECT ?thing ?label {
  { ?thing rdfs:label ?label }
  UNION
  { GRAPH ?graph { ?thing rdfs:label ?label } }
  FILTER(CONTAINS(LCASE(STR(?label)), "name"))
}
LIMIT 50`,
  },
  {
    name: "A picture",
    about: "How are some of the classes related?",
    text: `PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
CONSTRUCT { ?class rdfs:subClassOf ?wider } {
  { ?class rdfs:subClassOf ?wider }
  UNION
  { GRAPH ?graph { ?class rdfs:subClassOf ?wider } }
  FILTER(ISIRI(?wider))
}
LIMIT 60`,
  },
];
