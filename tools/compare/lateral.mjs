// Compares the answers to generated queries with LATERAL with those of the npm package oxigraph.
//   tools/compare/packages "$PWD/.quadraft/compare"
//   node tools/compare/lateral.mjs QUADRAFT [QUERIES]
// Each query runs through `quadraft query --data`, so no cluster is needed.
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";

const oxigraph = createRequire(new URL("../../.quadraft/compare/", import.meta.url))("oxigraph");
const [program, count = "300"] = process.argv.slice(2);

let state = 1;
const below = (bound) => ((state = (state * 48271) % 2147483647) >> 4) % bound;
const pick = (choices) => choices[below(choices.length)];

// A lateral pattern takes another path for few solutions than for many, so the data has both sizes.
function drawData() {
  const items = pick([6, 45]);
  const lines = [];
  for (let i = 0; i < 3 * items; ++i) {
    lines.push(`<urn:i${below(items)}> <urn:link> <urn:i${below(items)}> .`, `<urn:i${below(items)}> <urn:value> ${below(9)} .`);
  }
  return lines.join("\n");
}

// Returns a pattern that binds `to` and depends on `from`. Every LIMIT follows a total order.
function drawLateral(from, to, depth) {
  const match = pick([`${from} :value ${to}`, `${from} :link ${to}`, `${to} :link ${from}`, `${from} :link/:value ${to}`]);
  const slice = `ORDER BY ${pick([to, `DESC(${to})`])} ${pick(["LIMIT 1", "LIMIT 2", "OFFSET 1 LIMIT 2"])}`;
  const forms = [
    () => `SELECT ${pick(["", "DISTINCT"])} ${from} ${to} { ${match} } ${slice}`,
    () => `SELECT ${to} { ${match} } ${slice}`,
    () => `SELECT ${from} (COUNT(*) AS ${to}) { ${from} :link ?counted } GROUP BY ${from}`,
    () => `${match} FILTER(STR(${to}) > STR(${from}) || isLiteral(${to}))`,
    () => `BIND(STRLEN(STR(${from})) AS ${to})`,
    () => `${match} FILTER NOT EXISTS { ${from} :value 3 }`,
  ];
  if (depth > 0) {
    const inner = (source) => drawLateral(source, to, depth - 1);
    forms.push(
      () => `OPTIONAL { ${inner(from)} }`,
      () => `{ ${inner(from)} } UNION { ${inner(from)} }`,
      () => `${from} :link ?via${depth} LATERAL { ${inner(`?via${depth}`)} }`,
    );
  }
  return pick(forms)();
}

const linesOf = (rows) => rows.map((row) => row.join(" ")).sort().join("\n");
let failed = 0;
for (let i = 0; i < Number(count); ++i) {
  const data = drawData();
  const left = pick(["?x :link ?y", "?x :value 1 OPTIONAL { ?x :link ?y }", "{ ?x :link ?y } UNION { ?y :value 2 ; :link ?x }"]);
  const query = `PREFIX : <urn:> SELECT ?x ?y ?v { ${left} LATERAL { ${drawLateral("?x", "?v", 2)} } }`;
  const store = new oxigraph.Store();
  store.load(data, { format: "text/turtle" });
  const theirs = store.query(query).map((row) => ["x", "y", "v"].map((name) => row.get(name)?.value));
  const answer = execFileSync(program, ["query", "-o", "json", "--data-syntax", "ttl", "--data", "-", query], { input: data, maxBuffer: 1 << 26 });
  const ours = JSON.parse(answer).results.bindings.map((row) => ["x", "y", "v"].map((name) => row[name]?.value));
  if (linesOf(ours) === linesOf(theirs)) continue;
  ++failed;
  console.log(`query ${i} has ${ours.length} rows here and ${theirs.length} in oxigraph: ${query}`);
}
console.log(`${count - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
