// Daily work in a dataset other than ds: its stored prefixes and its summary, the extensions of
// SPARQL, inference, saved queries, and exporting and dropping a graph.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { before, test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";

const voc = "http://films.test/vocabulary/";
const graph = "http://films.test/graphs/cast";
let page;

async function send(method, path, body, type) {
  const answer = await fetch(new URL(path, base), { method, body, headers: { accept: "text/csv, */*;q=0.1", ...(type && { "content-type": type }) } });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${text}`);
  return text;
}

before(async () => {
  await send("POST", "/$/datasets", new URLSearchParams({ dbName: "films" }));
  await send("PUT", "/repositories/films/namespaces/voc", voc);
  await send("PUT", "/repositories/films/namespaces/schema", "https://schema.org/");
  const data = `PREFIX voc: <${voc}> PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#>
    voc:Droid rdfs:subClassOf voc:Character . voc:P1 rdfs:label "height" .
    voc:r2 a voc:Droid ; voc:P1 96 ; <https://schema.org/name> "R2" ; <http://schema.org/name> "Artoo" .
    voc:naboo a voc:Planet ; voc:climate "mild" .
    <${graph}> { voc:kenny voc:plays voc:r2 , voc:paploo }`;
  await send("POST", "/films/data", data, "application/trig");
  page = await open("#/query?dataset=films");
  page.setDefaultTimeout(30_000);
});

const editor = (on = page) => on.getByRole("textbox", { name: "Query" });
const answer = (on = page) => on.getByRole("region", { name: "Answer" });
const button = (name, on = page) => on.getByRole("button", { name, exact: true });
const press = (name, on = page) => button(name, on.getByRole("dialog")).click();

async function write(text) {
  await editor().focus(); // A list of proposals may cover the place of a click.
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.press("Delete");
  await page.keyboard.insertText(text);
}

async function run(text) {
  await write(text);
  await page.keyboard.press("ControlOrMeta+Enter");
}

test("stored prefixes are declared by the editor, and shorten IRIs before the well-known ones", async () => {
  await page.getByRole("link", { name: "Explore" }).click();
  await page.getByRole("region", { name: "Classes" }).getByText("voc:Droid", { exact: true }).waitFor();
  await page.getByRole("searchbox", { name: "Search" }).fill("voc:naboo");
  await button("Search").click();
  await page.getByText("mild").waitFor();

  await page.getByRole("link", { name: "Query", exact: true }).first().click();
  await run("SELECT ?p { voc:r2 schema:name ?name ; ?p ?o }");
  await answer().getByText("4 rows").waitFor();
  assert.deepEqual((await editor().innerText()).split("\n").slice(0, 2), [`PREFIX voc: <${voc}>`, "PREFIX schema: <https://schema.org/>"]);
  for (const name of ["voc:P1", "rdf:type", "schema:name", "http://schema.org/name"]) await answer().getByRole("link", { name, exact: true }).waitFor();

  // The query's own prefix hides the stored one of that name.
  await run("PREFIX voc: <urn:other:> SELECT ?class { ?s a ?class }");
  await answer().getByRole("link", { name: `${voc}Droid` }).waitFor();
});

test("the editor marks only the real errors in LATERAL, named subqueries and quads", async () => {
  // Each text has one error, and the first mark must be at it.
  const texts = [
    'SELECT * { ?s ?p ?o LATERAL { SELECT * { ?s ?q ?r } LIMIT 1 } SERVICE wikibase:label { bd:serviceParam wikibase:language "en" } } LIMIT ?wrong',
    "SELECT * WITH { SELECT ?s { ?s ?p ?o } } AS %a WITH { SELECT * { INCLUDE %a } LIMIT ?inner } AS %b WHERE { INCLUDE %b . ?s ?p ?o }",
    "CONSTRUCT { ?s ?p 1 . GRAPH ?g { ?s ?p ?o } } WHERE { GRAPH ?g { ?s ?p ?o } } LIMIT ?last",
  ];
  const marks = page.locator(".cm-lintRange-warning");
  for (const text of texts) {
    const wrong = /LIMIT (\?\w+)/.exec(text)[1];
    await write(text);
    await marks.filter({ hasText: wrong }).waitFor();
    assert.deepEqual((await marks.allInnerTexts()).filter((mark) => !`LIMIT ${wrong}`.includes(mark)), [], text);
  }
});

test("CONSTRUCT with GRAPH shows the graph of each quad", async () => {
  await run("CONSTRUCT { GRAPH ?g { ?s ?p ?o } } WHERE { GRAPH ?g { ?s ?p ?o } }");
  await answer().getByText("2 quads").waitFor();
  await button("Table").click();
  await answer().getByRole("row").filter({ hasText: "voc:paploo" }).getByRole("link", { name: graph }).waitFor();
});

test("classes and the properties of a class come from the dataset's summary", async () => {
  // Only the summary can answer now. On a busy machine it may come too late for one keystroke.
  await page.route("**/sparql**", (route) => (route.request().postData().includes("COUNT(*)") ? route.abort() : route.continue()));
  const proposed = async (text, name) => {
    await write(text);
    for (let tries = 0; tries < 10; ++tries) {
      await page.keyboard.press("Control+Space");
      if (await page.getByRole("option", { name }).waitFor({ timeout: 4000 }).then(() => true, () => false)) return;
    }
    assert.fail(`${name} is not proposed after ${text}`);
  };
  await proposed("SELECT * { ?s a Pla", /voc:Planet.*×1/);
  await proposed("SELECT * { ?s ?p ?o LATERAL { ?d a voc:Droid ; voc:", /voc:P1/);
  assert.equal(await page.getByRole("option", { name: /climate/ }).count(), 0);
  await shot(page, "query-summary");
  await page.keyboard.press("Escape");
  await page.unroute("**/sparql**");
});

test("inference is chosen for a query, and is saved with it for other users", async () => {
  const name = 'All <i id="planted">characters</i> }';
  const text = `SELECT ?who { ?who a <${voc}Character> } # "\\u0041" \\ '''`;
  await run(text);
  await page.getByText("No rows.").waitFor();
  await page.getByLabel("Inference").selectOption("RDFS");
  await button("Run").click();
  await answer().getByRole("link", { name: "voc:r2" }).waitFor();

  for (const preview of ["every reader of that graph sees it", "It replaces the saved query"]) {
    await button("Saved").click();
    await button("Save this query").click();
    await page.getByRole("dialog").getByLabel("Name").fill(name);
    await press("Preview");
    await page.getByRole("dialog").getByText(preview).waitFor();
    await press("Save this query");
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }
  const counted = (path) => send("GET", `${path}?${new URLSearchParams({ query: "SELECT (COUNT(*) AS ?n) { GRAPH <urn:quadraft:queries> { ?s ?p ?o } }" })}`);
  assert.deepEqual([await counted("/films/sparql"), await counted("/sparql")], ["n\r\n4\r\n", "n\r\n0\r\n"]);

  const other = await open("#/query?dataset=films");
  await button("Saved", other).click();
  const search = other.getByRole("searchbox", { name: "Search the saved queries" });
  await search.fill('"} nothing');
  await other.getByText("Nothing has all these words.").waitFor();
  await search.fill("CHARACTERS ?who");
  const saved = other.getByRole("group", { name: "Saved" }).getByRole("button", { name: /^All </ });
  await saved.waitFor();
  await shot(other, "query-saved");
  await accessible(other);
  assert.equal(await other.locator("#planted").count(), 0);
  await saved.click();
  await other.getByRole("tab", { name }).waitFor();
  await editor(other).getByText("SELECT ?who").waitFor(); // The placeholder of an empty editor has "SELECT" too.
  assert.equal(await editor(other).innerText(), text);
  assert.equal(await answer(other).count(), 0);
  await button("Run", other).click();
  await answer(other).getByRole("link", { name: "voc:r2" }).waitFor();

  await button("Saved", other).click();
  await button(`Delete the saved query “${name}”`, other).click();
  await other.getByText("It is deleted for all users.").waitFor();
  await press("Delete", other);
  await other.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal(await counted("/films/sparql"), "n\r\n0\r\n");
});

test("each dataset is listed with its own size and endpoint", async () => {
  await page.goto(`${base}#/manage?part=datasets`);
  for (const [name, size, path] of [["films", "10", "/films/sparql"], ["ds", "0", "/sparql"]]) {
    const row = page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });
    await row.getByRole("cell", { name: size, exact: true }).waitFor();
    await row.getByText(new URL(path, base).href, { exact: true }).waitFor();
  }
  await shot(page, "manage-dataset-sizes");
});

test("a graph is exported, and dropped after a preview", async () => {
  await page.goto(`${base}#/explore?${new URLSearchParams({ graph })}`);
  const coming = page.waitForEvent("download");
  await button("Export").click();
  await button("N-Triples").click();
  const file = await coming;
  assert.equal(file.suggestedFilename(), "cast.nt");
  assert.deepEqual(readFileSync(await file.path(), "utf8").trim().split("\n").sort(), ["paploo", "r2"].map((role) => `<${voc}kenny> <${voc}plays> <${voc}${role}> .`));
  await shot(page, "explore-actions");

  await button(`Drop the graph ${graph}`).click();
  await page.getByRole("dialog").getByText("2 triples are deleted from the dataset films.").waitFor();
  assert.equal(await send("GET", "/repositories/films/size"), "10");
  await press("Drop");
  await page.getByText("was dropped.").waitFor();
  await page.getByText("There are no statements here.").waitFor();
  assert.equal(await send("GET", "/repositories/films/size"), "8");
});
