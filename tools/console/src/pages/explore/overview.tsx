// What there is: graphs, classes and predicates with their sizes, each asked for beside the others.
import type { ComponentChildren } from "preact";
import { linkTo } from "../../router";
import { ActionHost, changes } from "../../ui/action";
import { count } from "../../ui/format";
import { Rest, useAsk, usePages, type Pages } from "./ask";
import { classes, namedGraphs, predicates, sizeOf, superclasses, type Counted } from "./counts";
import { GraphActions } from "./graph_actions";
import { Name } from "./name";
import { params, within, type Scope } from "./scope";
import { treeOf, type Branch } from "./tree";

const pageSize = 100;

export function Overview({ graph }: { graph: Scope }) {
  return (
    <>
      <Where graph={graph} />
      <ActionHost />
      <div class="overview" key={changes.value}>
        <Graphs chosen={graph} />
        <Classes graph={graph} />
        <Predicates graph={graph} />
      </div>
    </>
  );
}

function Where({ graph }: { graph: Scope }) {
  if (graph === undefined) return <h1 class="hidden">Explore</h1>;
  return (
    <header>
      {graph && <p class="kind">Graph</p>}
      <h1>{graph ? <Name iri={graph} /> : "Default graph"}</h1>
      <div class="row facts">
        <a href={linkTo("query", { query: `SELECT * ${within(graph, "?subject ?predicate ?object").where} LIMIT 100` })}>Ask as a query</a>
        <a href={linkTo("import", graph ? { graph } : {})}>Import into it</a>
        <a href={linkTo("explore")}>Show all graphs</a>
        <GraphActions key={graph} graph={graph} />
      </div>
    </header>
  );
}

function Column({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <section class="card column" aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

function Empty({ pages, children }: { pages: Pages<unknown>; children: ComponentChildren }) {
  return pages.state === "done" && pages.rows.length === 0 ? <p class="soft">{children}</p> : null;
}

function Graphs({ chosen }: { chosen: Scope }) {
  const named = usePages(namedGraphs, pageSize, []);
  const inDefault = useAsk((options) => sizeOf("", options), []);
  const size = inDefault.rows[0];
  const to = (graph: string) => linkTo("explore", { graph });
  const nothing = size === 0 && named.state === "done" && named.rows.length === 0;
  return (
    <Column title="Graphs">
      {nothing && <p class="soft">Nothing is stored yet. <a href={linkTo("import")}>Import data</a></p>}
      <ul class="counted">
        <li>
          <a class="name" href={to("")} aria-current={chosen === "" ? "true" : undefined}><span class="term iri">Default graph</span></a>
          <span class="number">{size === undefined ? "" : count(size)}</span>
        </li>
        {named.rows.map((one) => (
          <li key={one.iri}>
            <Name iri={one.iri} to={to(one.iri)} current={one.iri === chosen} />
            <span class="number">{count(one.count)}</span>
          </li>
        ))}
      </ul>
      {inDefault.state === "failed" && <Rest pages={inDefault} what="size of the default graph" />}
      <Rest pages={named} what="named graphs" order="by size" />
    </Column>
  );
}

function Classes({ graph }: { graph: Scope }) {
  const list = usePages((from, limit, options) => classes(graph, from, limit, options), pageSize, [graph]);
  const iris = list.rows.map((one) => one.iri);
  const above = useAsk((options) => superclasses(iris, options), [iris.join(" ")]);
  return (
    <Column title="Classes">
      <Empty pages={list}>No resource has a class (rdf:type) here.</Empty>
      <Branches branches={treeOf(list.rows, above.rows[0] ?? [])} graph={graph} />
      {above.state === "failed" && <Rest pages={above} what="order of the classes" />}
      <Rest pages={list} what="classes" order="by size" />
    </Column>
  );
}

function Branches({ branches, graph }: { branches: Branch[]; graph: Scope }) {
  return (
    <ul class="counted">
      {branches.map((branch) => (
        <li key={branch.iri}>
          <Name iri={branch.iri} to={linkTo("explore", params({ class: branch.iri, graph }))} />
          <span class="number">{count(branch.count)}</span>
          {branch.below.length > 0 && <Branches branches={branch.below} graph={graph} />}
        </li>
      ))}
    </ul>
  );
}

function Predicates({ graph }: { graph: Scope }) {
  const list = usePages((from, limit, options) => predicates(graph, from, limit, options), pageSize, [graph]);
  return (
    <Column title="Predicates">
      <Empty pages={list}>There are no statements here.</Empty>
      <ul class="counted">
        {list.rows.map((one: Counted) => (
          <li key={one.iri}>
            <Name iri={one.iri} />
            <span class="number">{count(one.count)}</span>
          </li>
        ))}
      </ul>
      <Rest pages={list} what="predicates" order="by size" />
    </Column>
  );
}
