// A class: what belongs to it, and what is said of those.
import { iriRef, select, type QueryOptions, type Term } from "../../api/sparql";
import { linkTo } from "../../router";
import { count } from "../../ui/format";
import { Rest, useAsk, usePages } from "./ask";
import { numberOf } from "./counts";
import { Name } from "./name";
import { params, within, type Scope } from "./scope";
import { Value } from "./value";

const instancesPage = 50;
const sampleSize = 1000; // Predicates are counted among so many instances, which is quick however many there are.

interface Use {
  predicate: string;
  instances: number;
  examples: Term[];
}

async function usesOf(iri: string, graph: Scope, from: number, limit: number, options: QueryOptions): Promise<Use[]> {
  const sample = within(graph, `{ SELECT DISTINCT ?s { ?s a ${iriRef(iri)} } LIMIT ${sampleSize} } ?s ?predicate ?o`);
  const query =
    `SELECT ?predicate (COUNT(DISTINCT ?s) AS ?count) (MIN(?o) AS ?first) (SAMPLE(?o) AS ?some) (MAX(?o) AS ?last) ${sample.where} ` +
    `GROUP BY ?predicate ORDER BY DESC(?count) ?predicate OFFSET ${from} LIMIT ${limit}`;
  const rows = await select(query, { ...options, ...sample.options });
  return rows.flatMap((row) => {
    if (!row["predicate"]) return [];
    const examples = [row["first"], row["some"], row["last"]].filter((term): term is Term => term !== undefined && term.type !== "bnode");
    const different = new Map(examples.map((term) => [JSON.stringify(term), term]));
    return [{ predicate: row["predicate"].value, instances: numberOf(row["count"]), examples: [...different.values()] }];
  });
}

async function instancesOf(iri: string, graph: Scope, from: number, limit: number, options: QueryOptions): Promise<Term[]> {
  const { where, options: more } = within(graph, `?s a ${iriRef(iri)}`);
  // In the order of the index, which stays as it is: sorting a million for the first fifty would take long.
  const rows = await select(`SELECT ?s ${where} OFFSET ${from} LIMIT ${limit}`, { ...options, ...more });
  return rows.flatMap((row) => row["s"] ?? []);
}

async function howMany(iri: string, graph: Scope, options: QueryOptions): Promise<number> {
  const { where, options: more } = within(graph, `?s a ${iriRef(iri)}`);
  return numberOf((await select(`SELECT (COUNT(*) AS ?count) ${where}`, { ...options, ...more }))[0]?.["count"]);
}

export function ClassPage({ iri, graph }: { iri: string; graph: Scope }) {
  const about = [iri, graph];
  const total = useAsk((options) => howMany(iri, graph, options), about);
  const instances = usePages((from, limit, options) => instancesOf(iri, graph, from, limit, options), instancesPage, about);
  const uses = usePages((from, limit, options) => usesOf(iri, graph, from, limit, options), 100, about);
  const all = total.rows[0];
  const pattern = within(graph, `?instance a ${iriRef(iri)}`);
  return (
    <article class="class">
      <p class="kind">Class{graph === undefined ? "" : graph ? <> in the graph <Name iri={graph} to={linkTo("explore", { graph })} /></> : " in the default graph"}</p>
      <h1><Name iri={iri} /></h1>
      <p class="row facts">
        <span>{all === undefined ? "\u00a0" : `${count(all)} ${all === 1 ? "instance" : "instances"}`}</span>
        <a href={linkTo("explore", { iri })}>Statements about the class itself</a>
        <a href={linkTo("query", { query: `SELECT ?instance ${pattern.where} LIMIT 100` })}>Ask as a query</a>
        {graph !== undefined && <a href={linkTo("explore", params({ class: iri }))}>In all graphs</a>}
      </p>
      <div class="halves">
        <section class="card" aria-label="Instances">
          <h2>Instances</h2>
          <ul class="plain">
            {instances.rows.map((term, at) => <li key={at}><Value term={term} /></li>)}
          </ul>
          {instances.state === "done" && instances.rows.length === 0 && <p class="soft">Nothing has this class here.</p>}
          <Rest pages={instances} what="instances" />
        </section>
        <section class="card" aria-label="Predicates of its instances">
          <h2>Their predicates</h2>
          {all !== undefined && all > sampleSize && <p class="soft small">Counted among {count(sampleSize)} of the {count(all)} instances.</p>}
          {uses.rows.length > 0 && (
            <table class="uses">
              <thead><tr><th>Predicate</th><th class="number">Instances</th><th>Examples</th></tr></thead>
              <tbody>
                {uses.rows.map((use) => (
                  <tr key={use.predicate}>
                    <td><Name iri={use.predicate} /></td>
                    <td class="number">{count(use.instances)}</td>
                    <td>{use.examples.map((term, at) => <div key={at} class="example"><Value term={term} /></div>)}</td>
                  </tr>
                ))}
              </tbody>
            </table>
          )}
          <Rest pages={uses} what="predicates" order="by use" />
        </section>
      </div>
    </article>
  );
}
