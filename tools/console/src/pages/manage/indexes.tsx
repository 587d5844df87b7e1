// Lists the search and key indexes with their progress and size, and creates and drops them.
import { useState } from "preact/hooks";
import { dryRun } from "../../api/dry_run";
import { send } from "../../api/http";
import { readIndexes, type IndexDefinition, type IndexKind } from "../../api/indexes";
import { useStoredPrefixes } from "../../api/prefixes";
import type * as api from "../../api/types";
import { ActionButton, changes, type Action } from "../../ui/action";
import { CheckFields, ChoiceField, choicesOf, LinesField, NumberField, textOf, TextField } from "../../ui/fields";
import { bytes, count } from "../../ui/format";
import { usePoll } from "../../ui/poll";
import { shorten } from "../../ui/prefixes";
import { Missing, Waiting } from "../cluster/missing";
import { Cell, Row, Table } from "../cluster/table";
import { iriIn } from "../explore/search";

const everyMs = 3000;
const dimensionsMax = 4096;
const kinds: Record<IndexKind, string> = { text: "Text", geo: "Places", vector: "Vectors", key: "Keys" };
const columns = [{ title: "Name" }, { title: "Kind" }, { title: "Predicates" }, { title: "Built" }, { title: "Size", number: true }, { title: "Actions", hidden: true }];

function pathOf(name: string): string {
  // A browser would resolve dots as steps of the path. No name begins with one.
  if (name.startsWith(".")) throw new Error("The name of an index cannot begin with a dot.");
  return `/indexes/${encodeURIComponent(name)}`;
}

function predicateIn(text: string): string {
  const iri = iriIn(text);
  // An unknown prefix would pass for the scheme of an IRI, and the index would then cover nothing.
  if (iri && (iri !== text || /^(urn:|[^:]+:\/\/)/i.test(text))) return iri;
  throw new Error(`${text} is neither a full IRI nor a name with a well-known prefix. Write the full IRI between < and >.`);
}

function definitionIn(values: FormData): IndexDefinition {
  const kind = textOf(values, "kind") as IndexKind;
  const common = { kind, predicates: textOf(values, "predicates").split(/\s+/).filter(Boolean).map(predicateIn) };
  if (kind === "text") return { ...common, analyzer: textOf(values, "analyzer") as IndexDefinition["analyzer"], fold_accents: values.has("fold_accents") };
  if (kind === "geo") return { ...common, relations: values.has("relations") };
  if (kind === "key") return common;
  return { ...common, dimensions: Number(textOf(values, "dimensions")), metric: textOf(values, "metric") as IndexDefinition["metric"] };
}

function Fields() {
  const [kind, setKind] = useState("text");
  const changed = ({ target }: Event) => target instanceof HTMLSelectElement && target.name === "kind" && setKind(target.value);
  return (
    <div class="fields" onChange={changed}>
      <TextField name="name" label="Name" hint="Use letters, digits, - and _." required />
      <ChoiceField name="kind" label="Kind" value={kind} choices={Object.entries(kinds).map(([value, text]) => ({ value, text }))} />
      <LinesField name="predicates" label="Predicates" value="" hint={`Write one on each line, such as rdfs:label or a full IRI. ${kind === "key" ? "A look-up of their objects then asks only the shards that have them." : "Without any, the index covers all predicates."}`} />
      {kind === "text" && <ChoiceField name="analyzer" label="Analyzer" choices={choicesOf(["words", "stems", "keyword"])} hint="stems also finds other forms of a word, and keyword takes each whole text as one word." />}
      {kind === "text" && <CheckFields name="fold_accents" label="Options" choices={["Ignore accents"]} />}
      {kind === "geo" && <CheckFields name="relations" label="Options" choices={["Compute relations such as geo:sfWithin"]} />}
      {kind === "vector" && <NumberField name="dimensions" label="Dimensions" min={1} max={dimensionsMax} required />}
      {kind === "vector" && <ChoiceField name="metric" label="Metric" choices={choicesOf(["cosine", "dot", "euclidean"])} />}
    </div>
  );
}

const create: Action = {
  verb: "Create an index",
  title: "Create an index",
  fields: <Fields />,
  preview: (values) => dryRun("PUT", pathOf(textOf(values, "name")), JSON.stringify(definitionIn(values))),
  run: async (values) => {
    const name = textOf(values, "name");
    const { status } = await send("PUT", pathOf(name), { body: JSON.stringify(definitionIn(values)) });
    if (status !== 201) return `The index ${name} exists already.`;
    return `The index ${name} was created. ${textOf(values, "kind") === "key" ? "Queries use it once it is built." : "Searches can use it while it is built."}`;
  },
};

function drop(name: string): Action {
  return {
    verb: "Drop",
    title: `Drop the index ${name}`,
    preview: () => dryRun("DELETE", pathOf(name)),
    run: async () => {
      await send("DELETE", pathOf(name));
      return `The index ${name} was dropped.`;
    },
  };
}

function optionsOf(index: api.Index): string {
  if (index.kind === "text") return `${index.analyzer}${index.fold_accents ? ", ignores accents" : ""}${index.older_analyzer ? ", of an earlier release" : ""}`;
  if (index.kind === "vector") return `${count(index.dimensions ?? 0)} dimensions, ${index.metric}`;
  if (index.unused) return "unused in a classic cluster";
  return index.relations ? "computes relations" : "";
}

function Progress({ index: { name, progress, unused, nodes = [], unknown = [] } }: { index: api.Index }) {
  // An unused index has the progress 1, so that no client waits for it.
  if (progress === undefined || unused) return <>—</>;
  return (
    <div class="about">
      {progress < 1 && <progress value={progress} aria-label={`Progress of ${name}`} />} {Math.floor(progress * 100)} %
      {nodes.map(({ node, problem }) => problem && <small key={node} class="attention">Node {node}: {problem}</small>)}
      {unknown.length > 0 && <small class="attention">The figures lack {unknown.map(({ node }) => `node ${node}`).join(", ")}.</small>}
    </div>
  );
}

export function Indexes() {
  useStoredPrefixes();
  const { value: indexes, error } = usePoll((ended) => readIndexes(true, ended), everyMs, [changes.value]);
  if (error) return <Missing what="indexes" error={error} />;
  if (!indexes) return <Waiting />;
  return (
    <section aria-labelledby="indexes">
      <div class="row"><h2 id="indexes">Indexes</h2><ActionButton needs="admin" action={create} /></div>
      {indexes.length === 0 ? <p class="soft">There is no index, so searches by words, places and vectors scan the data.</p> : (
        <Table label="Indexes" columns={columns}>
          {indexes.map((index) => (
            <Row key={index.name}>
              <Cell title="Name" wide><strong class="breaks">{index.name}</strong></Cell>
              <Cell title="Kind"><div class="about">{kinds[index.kind] ?? index.kind}<small class="soft">{optionsOf(index)}</small></div></Cell>
              <Cell title="Predicates" wide>
                <div class="about">{index.predicates.length === 0 ? "all" : index.predicates.map((iri) => <div key={iri}><code class="breaks" title={iri}>{shorten(iri)}</code></div>)}</div>
              </Cell>
              <Cell title="Built" wide><Progress index={index} /></Cell>
              <Cell title="Size" number>{index.bytes === undefined ? "—" : bytes(index.bytes)}</Cell>
              <Cell wide><div class="buttons-cell"><ActionButton needs="admin" action={drop(index.name)} /></div></Cell>
            </Row>
          ))}
        </Table>
      )}
      {indexes.some(({ progress }) => progress === undefined) && <p class="soft">Only a user who may read all graphs or operate the cluster sees the progress and the size.</p>}
    </section>
  );
}
