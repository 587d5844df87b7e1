// The resources around one resource, as a tree that grows with each resource that the user expands.
import { iriRef, select } from "../../api/sparql";

export interface Neighbour {
  iri: string;
  // The root has no link. An `incoming` link points from this resource to its parent.
  link?: { parent: string; predicate: string; incoming: boolean };
  // So many of its own links have been read, and `more` says whether there may be others.
  read: number;
  more: boolean;
}

export interface Neighbourhood {
  resources: Map<string, Neighbour>;
  // These are all links that have been read, including those between branches.
  links: Map<string, { source: string; target: string }>;
}

export const linksAtOnce = 15;
export const resourcesMax = 500;
const timeoutMs = 10_000;

export function neighbourhoodOf(iri: string): Neighbourhood {
  return { resources: new Map([[iri, { iri, read: 0, more: true }]]), links: new Map() };
}

// Returns the neighbourhood with the next links of one of its resources.
export async function expanded(before: Neighbourhood, iri: string): Promise<Neighbourhood> {
  const known = before.resources.get(iri)!;
  const pattern = `{ ${iriRef(iri)} ?predicate ?other } UNION { ?other ?predicate ${iriRef(iri)} BIND(true AS ?incoming) }`;
  const query = `SELECT * { ${pattern} FILTER(isIRI(?other)) } OFFSET ${known.read} LIMIT ${linksAtOnce + 1}`;
  const rows = await select(query, { timeoutMs, unionDefaultGraph: true });
  const [resources, links] = [new Map(before.resources), new Map(before.links)];
  resources.set(iri, { ...known, read: known.read + Math.min(rows.length, linksAtOnce), more: rows.length > linksAtOnce });
  for (const row of rows.slice(0, linksAtOnce)) {
    const [other, predicate, incoming] = [row["other"]!.value, row["predicate"]!.value, !!row["incoming"]];
    if (!resources.has(other)) resources.set(other, { iri: other, link: { parent: iri, predicate, incoming }, read: 0, more: true });
    const [source, target] = incoming ? [other, iri] : [iri, other];
    links.set(`link ${source} ${target}`, { source, target });
  }
  return { resources, links };
}

// Returns the resources in the order of a walk through the tree. Each has the column of its depth,
// and shares its row with its first child.
export function cellsOf({ resources }: Neighbourhood): Map<string, { row: number; col: number }> {
  const all = [...resources.values()];
  const cells = new Map<string, { row: number; col: number }>();
  const place = (iri: string, row: number, col: number): number => {
    cells.set(iri, { row, col });
    const children = all.filter(({ link }) => link?.parent === iri);
    return Math.max(row + 1, children.reduce((next, child) => place(child.iri, next, col + 1), row));
  };
  place(all[0]!.iri, 0, 0);
  return cells;
}
