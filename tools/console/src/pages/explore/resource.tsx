// Everything that is known of one resource, whatever it is: a thing, a class, a predicate, a graph's name.
import type { ComponentChildren } from "preact";
import type { Term } from "../../api/sparql";
import { linkTo } from "../../router";
import { shorten } from "../../ui/prefixes";
import { Rest, useAsk, usePages, type Pages } from "./ask";
import { Groups } from "./groups";
import { holdersOf, type Holders } from "./holders";
import { best, bestLabel, labelPredicates } from "./labels";
import { Name } from "./name";
import { Neighbours } from "./neighbours";
import { blankNodesOf, type BlankNodes } from "./nested";
import { Roles, Uses } from "./roles";
import { queryFor, statements, type Statement } from "./statements";

const readAtOnce = 1000;
const rdfType = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";
const descriptions = [
  "http://www.w3.org/2000/01/rdf-schema#comment", "http://www.w3.org/2004/02/skos/core#definition", "http://purl.org/dc/terms/description",
  "http://schema.org/description", "https://schema.org/description", "http://purl.org/dc/elements/1.1/description",
];

function textsOf(said: Statement[], predicates: string[]): { predicate: string; text: Term }[] {
  return said.flatMap((one) => (predicates.includes(one.predicate) && one.other.type === "literal" ? [{ predicate: one.predicate, text: one.other }] : []));
}

function isBlank(one: Statement): boolean {
  return one.other.type === "bnode";
}

export function ResourcePage({ iri }: { iri: string }) {
  const out = usePages((from, limit, options) => statements(iri, "out", undefined, from, limit, options), readAtOnce, [iri]);
  const into = usePages((from, limit, options) => statements(iri, "in", undefined, from, limit, options), readAtOnce, [iri]);
  const hasBlanks = out.rows.some(isBlank), isHeld = into.rows.some(isBlank);
  const blanks = useAsk<BlankNodes>(async (options) => (hasBlanks ? blankNodesOf(iri, options) : new Map()), [iri, hasBlanks]);
  const holders = useAsk<Holders>(async (options) => (isHeld ? holdersOf(iri, options) : new Map()), [iri, isHeld]);

  const label = bestLabel(textsOf(out.rows, labelPredicates));
  const description = best(textsOf(out.rows, descriptions).map((one) => one.text));
  const types = [...new Set(out.rows.filter((one) => one.predicate === rdfType && one.other.type === "uri").map((one) => one.other.value))];
  const graphs = [...new Set([...out.rows, ...into.rows].flatMap((one) => one.graphs))];
  const complete = [out, into].every((pages) => pages.state === "done" && !pages.more);
  const oneGraph = complete && graphs.length === 1;
  return (
    <article class="resource">
      {types.length > 0 && (
        <p class="kind">{types.map((type) => <Name key={type} iri={type} to={linkTo("explore", { class: type })} />)}</p>
      )}
      <h1 lang={label?.["xml:lang"]}>{label?.value ?? shorten(iri)}</h1>
      <p class="address"><code>{iri}</code></p>
      <p class="row facts">
        {/^https?:/i.test(iri) && <a href={iri} target="_blank" rel="noreferrer noopener">Open the page itself</a>}
        <a href={linkTo("query", { query: queryFor(iri, "out") })}>Ask as a query</a>
        <Roles iri={iri} />
      </p>
      {description && <p class="description" lang={description["xml:lang"]}>{description.value}</p>}
      {oneGraph && (
        <p class="soft small">
          All these statements are in {graphs[0] ? <>the graph <Name iri={graphs[0]} to={linkTo("explore", { graph: graphs[0] })} /></> : "the default graph"}.
        </p>
      )}
      {complete && graphs.length === 0 && <p>Nothing is stored about this IRI, and nothing points to it.</p>}
      {graphs.length > 0 && <Neighbours iri={iri} />}
      <Side title="Its properties" pages={out}>
        <Groups iri={iri} direction="out" first={out} blanks={blanks.rows[0]} oneGraph={oneGraph} />
        {blanks.state === "failed" && <Rest pages={blanks} what="contents of blank nodes" />}
      </Side>
      <Side title="What points to it" pages={into} more={<a href={linkTo("query", { query: queryFor(iri, "in") })}>Ask as a query</a>}>
        <Groups iri={iri} direction="in" first={into} holders={holders.rows[0]} oneGraph={oneGraph} />
      </Side>
      <Uses iri={iri} />
    </article>
  );
}

function Side({ title, pages, more, children }: { title: string; pages: Pages<Statement>; more?: ComponentChildren; children: ComponentChildren }) {
  if (pages.state === "done" && pages.rows.length === 0) return null;
  return (
    <section class="card side" aria-label={title}>
      <div class="top"><h2>{title}</h2>{more}</div>
      {pages.state === "waiting" && <Rest pages={pages} what="statements" />}
      {children}
    </section>
  );
}
