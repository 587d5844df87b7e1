// Lets Comunica judge the VoID summary in the service description. The node gets two new datasets.
//   npm install --prefix FOLDER @comunica/query-sparql@4.5.0
//   node tools/compare/void.mjs FOLDER http://127.0.0.1:8001
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { resolve } from "node:path";

const [folder, node] = process.argv.slice(2);
const { QueryEngine } = createRequire(resolve(folder, "package.json"))("@comunica/query-sparql");
const prologue = `PREFIX : <urn:> PREFIX void: <http://rdfs.org/ns/void#> PREFIX ext: <http://ldf.fi/void-ext#>
  PREFIX sh: <http://www.w3.org/ns/shacl#> `;

async function send(method, path, body) {
  const response = await fetch(node + path, { method, body });
  assert.ok(response.ok, await response.text());
}
const insert = (dataset, triples) => send("POST", `/${dataset}/update`, new URLSearchParams({ update: `${prologue} INSERT DATA { ${triples} }` }));

async function valuesOf(engine, pattern, sources) {
  const rows = await (await engine.queryBindings(`${prologue} SELECT ?x { ${pattern} }`, { sources })).toArray();
  return rows.map((row) => row.get("x").value).sort();
}

await send("POST", "/$/datasets?dbName=people&entailment=rdfs");
await send("POST", "/$/datasets?dbName=books");
await send("PUT", "/repositories/people/namespaces/ex", "urn:ex:");
await insert("people", ":ann a :Author ; :age 41 ; :knows :bob . :bob a :Reader . :Author rdfs:subClassOf :Person");
await insert("books", ":emma :by :ann");

// Editors read the description as a file.
const description = [{ type: "file", value: `${node}/people/sparql` }];
const ofAuthors = "[] void:class :Author ; void:propertyPartition ?part . ?part ";
for (const [pattern, expected] of [
  [`${ofAuthors} void:property :knows ; void:classPartition/void:class ?x`, "urn:Reader"],
  [`${ofAuthors} ext:datatypePartition/ext:datatype ?x`, "http://www.w3.org/2001/XMLSchema#integer"],
  ['[] sh:prefix "ex" ; sh:namespace ?x', "urn:ex:"],
]) assert.deepEqual(await valuesOf(new QueryEngine(), pattern, description), [expected]);

// The summary lacks the inferred class, and the property that is added after the engine has read it.
for (const [number, path] of ["/NAME/sparql", "/repositories/NAME"].entries()) {
  const engine = new QueryEngine();
  const sources = ["people", "books"].map((name) => node + path.replace("NAME", name));
  assert.deepEqual(await valuesOf(engine, "?x :by ?who . ?who a :Person", sources), ["urn:emma"]);
  await insert("people", `:ann :new${number} true`);
  assert.deepEqual(await valuesOf(engine, `?x :by ?who . ?who :new${number} true`, sources), ["urn:emma"]);
}
console.log("void: ok");
