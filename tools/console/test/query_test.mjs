// Queries, as people write and run them. The data is the test's own, in graphs of its own, beside whatever the server has.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { before, test } from "node:test";
import { accessible, base, open, overlapsIn, shot } from "./harness.mjs";

const graph = "http://query.test/people";
const people = `
@prefix : <http://query.test/> . @prefix foaf: <http://xmlns.com/foaf/0.1/> .
:ada a foaf:Person ; foaf:name "Ada" ; foaf:knows :charles , :mary ; :born 1815 .
:charles a foaf:Person ; foaf:name "Charles" ; foaf:knows :ada ; :born 1791 .
:mary a foaf:Person ; foaf:name "Mary"@en ; :born 1780 .
`;
const store = new URL(`/store?graph=${encodeURIComponent(graph)}`, base);
const names = `PREFIX foaf: <http://xmlns.com/foaf/0.1/>
SELECT ?person ?name { GRAPH <${graph}> { ?person foaf:name ?name } } ORDER BY ?name`;
const knows = `PREFIX foaf: <http://xmlns.com/foaf/0.1/>
CONSTRUCT { ?a foaf:knows ?b . ?a foaf:name ?name } { GRAPH <${graph}> { ?a foaf:knows ?b ; foaf:name ?name } }`;
// Every number with so many digits.
const digits = (count) => {
  const places = Array.from({ length: count }, (_, at) => at);
  return { values: places.map((at) => `VALUES ?d${at} { 0 1 2 3 4 5 6 7 8 9 }`).join(" "), sum: places.map((at) => `?d${at} * ${10 ** at}`).join(" + ") };
};

before(async () => {
  const answer = await fetch(store, { method: "PUT", headers: { "content-type": "text/turtle" }, body: people });
  assert.ok(answer.ok, await answer.text());
});

const editor = (page) => page.getByRole("textbox", { name: "Query" });
const answer = (page) => page.getByRole("region", { name: "Answer" });
const button = (page, name) => page.getByRole("button", { name, exact: true });
async function write(page, text) {
  await editor(page).click();
  await page.keyboard.press("ControlOrMeta+a");
  // Text that takes the place of coloured text gets a style from Chromium, which the page's policy refuses and logs. The editor paints it
  // anew anyway.
  await page.keyboard.press("Delete");
  await page.keyboard.insertText(text);
}
async function run(page, text) {
  await write(page, text);
  await page.keyboard.press("ControlOrMeta+Enter");
}
async function fromMenu(page, menu, item) {
  await button(page, menu).click();
  await page.getByRole("group", { name: menu }).getByRole("button", { name: item }).click();
}
// The table's head is row 1.
async function inView(page, row) {
  await page.waitForFunction((index) => {
    const element = document.querySelector(`[role="grid"] [aria-rowindex="${index}"]`);
    if (!element) return false;
    const [inner, outer] = [element, element.closest('[role="grid"]')].map((one) => one.getBoundingClientRect());
    // The table's height need not be a whole number of pixels, while its scroll position is.
    return inner.top > outer.top - 1 && inner.bottom < outer.bottom + 1;
  }, row);
}
const copied = (page) => page.evaluate(() => navigator.clipboard.readText());

test("predicates come from the data, and their prefix by itself", async () => {
  const page = await open("#/query");
  await page.getByRole("heading", { name: "Start with a question" }).waitFor();
  await shot(page, "query-empty");
  await accessible(page);
  await write(page, `SELECT ?who { GRAPH <${graph}> { ?someone `);
  await page.keyboard.type("know");
  const proposed = page.getByRole("option", { name: /foaf:knows.*×3/ });
  await proposed.waitFor();
  await shot(page, "query-completion");
  await accessible(page);
  await proposed.click();
  await page.keyboard.type(" ?who } }");
  assert.match(await editor(page).innerText(), /^PREFIX foaf: <http:\/\/xmlns\.com\/foaf\/0\.1\/>\n.*foaf:knows \?who/);
  await button(page, "Run").click();
  await answer(page).getByText("3 rows").waitFor();
  await answer(page).getByRole("link", { name: "http://query.test/charles" }).waitFor();
});

test("an error is shown where it is", async () => {
  const page = await open("#/query");
  await run(page, "SELECT *\n{ ?s ?p ?o .\n  FILTER(?o > ) }");
  const alert = page.getByRole("alert");
  await alert.getByText("line 3, column 15").first().waitFor();
  await page.locator(".cm-lintRange-error").waitFor();
  await shot(page, "query-error");
  await accessible(page);
  // The cursor is there: what is typed mends it.
  await alert.getByRole("button", { name: "Show line 3" }).click();
  await editor(page).focus();
  await page.keyboard.type("1");
  await page.keyboard.press("ControlOrMeta+Enter");
  await answer(page).waitFor();
});

test("a million rows are read to the end without a halt", async () => {
  const page = await open("#/query");
  const { values, sum } = digits(6);
  // Frames that were painted while rows were sorted. A page that did it at one go would paint none, however fast or busy the machine.
  await page.evaluate(() => {
    globalThis.frames = 0;
    const frame = () => {
      if (document.querySelector(".q-filter")?.textContent.includes("Working")) ++globalThis.frames;
      requestAnimationFrame(frame);
    };
    requestAnimationFrame(frame);
  });
  await run(page, `SELECT (${sum} AS ?number) (CONCAT("row ", STR(?number)) AS ?text) { ${values} }`);
  await answer(page).getByText("1,000,000 rows").waitFor({ timeout: 60_000 });
  await button(page, "Download").waitFor();
  const grid = page.getByRole("grid", { name: "Results" });
  await grid.focus();
  await page.keyboard.press("ControlOrMeta+End");
  await inView(page, 1_000_001);
  await shot(page, "query-million");
  await page.keyboard.press("ControlOrMeta+Home");
  await inView(page, 2);
  await grid.evaluate((element) => element.scrollTo(0, element.scrollHeight));
  await inView(page, 1_000_001);

  await grid.getByRole("button", { name: "number" }).click();
  await grid.locator('[aria-sort="ascending"]').waitFor();
  await grid.locator('[aria-rowindex="1000001"]').getByText(/^999999/).waitFor({ timeout: 60_000 });
  await page.getByRole("searchbox", { name: "Filter rows" }).fill("row 77777");
  await page.getByText("11 of 1,000,000").waitFor({ timeout: 60_000 });
  await shot(page, "query-filter");
  await accessible(page);
  const frames = await page.evaluate(() => globalThis.frames);
  assert.ok(frames > 20, `only ${frames} frames while it sorted`);
});

test("a long query is cancelled, here and on the node", async () => {
  const page = await open("#/query");
  const mark = `cancelled${Date.now()}`;
  await run(page, `SELECT (COUNT(*) AS ?${mark}) { ${digits(12).values} }`);
  await page.getByText(/^Running/).waitFor();
  const runs = async (expected) => {
    for (const until = Date.now() + 10_000; ; ) {
      const list = await (await fetch(new URL("/queries", base))).text();
      if (list.includes(mark) === expected) return;
      assert.ok(Date.now() < until, list);
    }
  };
  await runs(true);
  await shot(page, "query-running");
  await button(page, "Cancel").click();
  await page.getByText("Cancelled before any result arrived").waitFor();
  await runs(false);
  await button(page, "Run").waitFor();
});

test("a graph is drawn, listed, and written as Turtle", async () => {
  const page = await open("#/query");
  await run(page, knows);
  const things = page.getByRole("list", { name: "Things in the picture" });
  await things.getByRole("button", { name: "http://query.test/ada" }).click();
  await things.getByText("is foaf:knows of").waitFor();
  await page.locator(".q-picture canvas").first().waitFor();
  await shot(page, "query-graph");
  await accessible(page);
  await button(page, "Turtle").click();
  await page.getByLabel("Text of the answer").getByText(/<http:\/\/query\.test\/charles> foaf:/).waitFor();
  await shot(page, "query-turtle");
  await button(page, "Table").click();
  await page.getByRole("columnheader", { name: "predicate" }).waitFor();
});

test("text from the data is never markup", async () => {
  const page = await open("#/query");
  const markup = "<i id='planted'>slanted</i>";
  await run(page, `CONSTRUCT { <javascript:alert(1)> <http://query.test/says> ?text } { VALUES ?text { "${markup}" } }`);
  await page.getByRole("list", { name: "Things in the picture" }).getByRole("button", { name: "javascript:alert(1)" }).click();
  for (const view of ["Graph", "Turtle", "Table"]) {
    await button(page, view).click();
    await answer(page).getByText(markup).first().waitFor();
    assert.equal(await page.locator("#planted, [href^='javascript:']").count(), 0, view);
  }
});

test("ASK says yes or no", async () => {
  const page = await open("#/query");
  await run(page, `ASK { GRAPH <${graph}> { ?s ?p "Ada" } }`);
  await page.getByText(/^Yes/).waitFor();
  await shot(page, "query-ask");
  await accessible(page);
  await run(page, `ASK { GRAPH <${graph}> { ?s ?p "Nobody" } }`);
  await page.getByText(/^No,/).waitFor();
});

test("an answer leaves as text, as a file and as a command", async () => {
  const page = await open("#/query");
  await run(page, names);
  await answer(page).getByText("3 rows").waitFor();
  await shot(page, "query-table");
  await accessible(page);
  await button(page, "Text").click();
  await page.getByLabel("Text of the answer").getByText('"Mary"@en').waitFor();

  const coming = page.waitForEvent("download");
  await fromMenu(page, "Download", /^CSV\s*Exact/);
  const file = await coming;
  assert.equal(file.suggestedFilename(), "Query-1.csv");
  const csv = ["person,name", "http://query.test/ada,Ada", "http://query.test/charles,Charles", "http://query.test/mary,Mary", ""].join("\r\n");
  assert.equal(readFileSync(await file.path(), "utf8"), csv);

  await button(page, "Share").click();
  await shot(page, "query-share");
  await accessible(page);
  await page.getByRole("button", { name: "Copy as curl" }).click();
  await page.getByText("Copied").waitFor();
  assert.equal(execFileSync("bash", ["-c", `${await copied(page)} -s`], { encoding: "utf8" }), csv);
});

test("the labels of a picture with many things do not overlap", async () => {
  const page = await open("#/query");
  const pairs = Array.from({ length: 55 }, (_, i) => `(<urn:test:a-thing-with-a-name:${i}> <urn:test:a-thing-with-a-name:${(i * i) % 9}>)`);
  await run(page, `CONSTRUCT { ?s <urn:test:p> ?o } { VALUES (?s ?o) { ${pairs.join(" ")} } }`);
  await page.waitForFunction(() => document.querySelector(".q-picture")?._cyreg?.cy.nodes().length === 55);
  await shot(page, "query-graph-large");
  assert.deepEqual(await overlapsIn(page.locator(".q-picture")), []);
});

test("the plan says how the node did it", async () => {
  const page = await open("#/query");
  await write(page, names);
  await button(page, "Plan").click();
  const plan = page.getByRole("region", { name: "Plan", exact: true });
  await plan.getByRole("region", { name: "Tree of the plan" }).getByText(/foaf:name/).first().waitFor();
  await shot(page, "query-plan");
  await accessible(page);
  await button(page, "Picture").click();
  const picture = plan.getByRole("img");
  await picture.waitFor();
  await page.waitForFunction((image) => image.naturalWidth > 0, await picture.elementHandle());
  await button(page, "Text").click();
  await plan.getByLabel("Text of the plan").getByText(/foaf|name/).waitFor();
  await shot(page, "query-plan-text");
  await button(page, "Estimate").click();
  await plan.getByLabel("Text of the plan").getByText(/rows expected \d+, cost \d+/).waitFor();
});

test("a link brings the query to somebody else, who runs it", async () => {
  const page = await open("#/query");
  await write(page, names);
  await fromMenu(page, "Share", "Copy a link");
  await page.getByText("Copied").waitFor();
  const link = await copied(page);
  assert.ok(link.startsWith(`${base}#`), link);
  const other = await open(link.slice(base.length));
  await editor(other).getByText("SELECT ?person ?name").waitFor();
  assert.equal(await answer(other).count(), 0); // Not before its reader wants it.
  await button(other, "Run").click();
  await answer(other).getByText("3 rows").waitFor();
});

test("tabs and the history outlive the page", async () => {
  const page = await open("#/query");
  await run(page, names);
  await answer(page).getByText("3 rows").waitFor();
  await page.getByRole("tab", { name: "Query 1" }).dblclick();
  await page.getByRole("textbox", { name: "Name of the query" }).fill("People");
  await page.keyboard.press("Enter");
  await button(page, "New query").click();
  await write(page, "ASK { }");
  await page.reload();
  await page.getByRole("tab", { name: "Query 1", selected: true }).waitFor();
  await editor(page).getByText("ASK { }").waitFor();
  await page.getByRole("tab", { name: "People" }).click();
  await editor(page).getByText("SELECT ?person ?name").waitFor();
  await button(page, "Close People").click();

  await button(page, "History").click();
  await page.getByRole("searchbox", { name: "Search the history" }).fill("order person");
  await shot(page, "query-history");
  await accessible(page);
  await page.getByRole("button", { name: /SELECT \?person.*3 rows/ }).click();
  await editor(page).getByText("SELECT ?person ?name").waitFor();
});

test("two windows of a browser lose none of each other's tabs and history", async () => {
  const first = await open("#/query");
  await run(first, names);
  await answer(first).getByText("3 rows").waitFor();
  await first.reload();
  const second = await first.context().newPage();
  await second.goto(`${base}#/query?name=Linked&query=${encodeURIComponent("ASK { ?linked ?p ?o }")}`);
  await button(second, "Run").click();
  await answer(second).waitFor();
  await run(first, "ASK { ?later ?p ?o }");
  await answer(first).waitFor();
  await first.getByRole("tab", { name: "Linked" }).waitFor();
  await second.getByRole("tab", { name: "Query 1" }).click();
  await editor(second).getByText("?later").waitFor();

  await second.close();
  await first.reload();
  assert.deepEqual(await editor(first).innerText(), "ASK { ?later ?p ?o }");
  await button(first, "History").click();
  for (const name of [/\?person/, /\?linked/, /\?later/]) await first.getByRole("button", { name }).waitFor();
  await first.keyboard.press("Escape");
  await first.getByRole("tab", { name: "Linked" }).press("Delete");
  await first.reload();
  await editor(first).waitFor();
  assert.deepEqual(await first.getByRole("tab").allInnerTexts(), ["Query 1"]);
});

test("an update says what it would change before it does", async () => {
  const page = await open("#/query");
  const added = `${graph}/added`;
  await fetch(new URL(`/store?graph=${encodeURIComponent(added)}`, base), { method: "DELETE" });
  const exists = async () => (await (await fetch(new URL(`/sparql?query=${encodeURIComponent(`ASK { GRAPH <${added}> { ?s ?p ?o } }`)}`, base))).text()).includes("true");
  await run(page, `INSERT { GRAPH <${added}> { ?s ?p ?o } } WHERE { GRAPH <${graph}> { ?s ?p ?o } }`);
  const question = page.getByRole("region", { name: "Confirm the update" });
  await question.getByText("would add 12 quads.").waitFor();
  await shot(page, "query-update");
  await accessible(page);
  assert.equal(await exists(), false);
  await question.getByRole("button", { name: "Cancel" }).click();
  await question.waitFor({ state: "detached" });
  await button(page, "Run").click();
  await question.getByRole("button", { name: "Change the data" }).click();
  await page.getByText("12 quads added").waitFor();
  await shot(page, "query-updated");
  assert.equal(await exists(), true);
});

test("the preview of an update shows the dry run's warning", async () => {
  const page = await open("#/query");
  const warning = "The WHERE of this update matches only the default graph.";
  await page.route(/dry-run=true/, (route) => route.fulfill({ json: { inserted: 0, deleted: 2, warning } }));
  await run(page, "DELETE WHERE { ?s ?p ?o }");
  await page.getByRole("region", { name: "Confirm the update" }).getByRole("alert").getByText(warning).waitFor();
});

test("a change of the text withdraws the question about an update", async () => {
  const five = new URL("/store?graph=urn:test:five", base);
  await fetch(five, { method: "PUT", headers: { "content-type": "text/turtle" }, body: "<urn:test:s> <urn:test:p> 1, 2, 3, 4, 5 ." });
  const left = async () => (await (await fetch(five, { headers: { accept: "application/n-triples" } })).text()).match(/urn:test:s/g)?.length;
  const page = await open("#/query");
  await run(page, "DELETE { GRAPH <urn:test:five> { ?s ?p ?o } } WHERE { GRAPH <urn:test:five> { ?s ?p ?o } }");
  const question = page.getByRole("region", { name: "Confirm the update" });
  await question.getByText("would delete 5 quads.").waitFor();
  await page.keyboard.press("ArrowLeft"); // Without a click: the focus has not left the editor.
  await page.keyboard.type("FILTER(?o = 1) ", { delay: 20 });
  await page.getByText("The text has changed").waitFor();
  assert.equal(await question.count(), 0);
  assert.match(await editor(page).innerText(), /FILTER\(\?o = 1\) }$/);
  assert.equal(await left(), 5);

  // A preview that is still under way when the text changes asks no question either.
  let hold;
  const held = new Promise((resolve) => (hold = resolve));
  await page.route(/dry-run/, () => hold(), { times: 1 });
  await page.keyboard.press("ControlOrMeta+Enter");
  await page.getByText("Finding out what would change").waitFor();
  await held; // If the page gave up this request first, the route would hold the next one.
  await page.keyboard.type(" ");
  await page.getByText("The text has changed").waitFor();

  await page.keyboard.press("ControlOrMeta+Enter");
  await question.getByText("would delete 1 quad.").waitFor();
  await question.getByRole("button", { name: "Change the data" }).click();
  await page.getByText("1 quad deleted").waitFor();
  assert.equal(await left(), 4);
});

test("a tab is renamed while its query runs", async () => {
  const page = await open("#/query");
  await page.route("**/sparql**", () => undefined);
  await run(page, "ASK { }");
  await page.getByText(/^Running/).waitFor();
  await page.getByRole("tab", { name: "Query 1" }).dblclick();
  await page.keyboard.type("People", { delay: 100 }); // The page is rendered between the keys.
  await page.keyboard.press("Enter");
  await page.getByRole("tab", { name: "People", exact: true }).waitFor();
});

test("formulas stay text in the CSV for spreadsheets", async () => {
  const page = await open("#/query");
  const long = "é".repeat(200_000); // The answer comes in several pieces, which end inside this cell.
  const cells = [
    ['"=1+1"', `"'=1+1"`], ['"+1+1"', `"'+1+1"`], ['"-1+1"', `"'-1+1"`], ['"@SUM(1,2)"', `"'@SUM(1,2)"`], ['"\\t=1+1"', `"'\t=1+1"`],
    ['"=\\"a\\",\\n=b"', `"'=""a"",\n=b"`], ["-5", "-5"], ["1.5e-3", "1.5e-3"], ['"a;=1"', '"a;=1"'], ['"a=1"', "a=1"],
    ['"LONG"', `"'=,${long}"`],
  ];
  const rows = cells.map(([term], at) => `(${at} ${term})`).join(" ");
  const grown = [..."12345"].reduce((text) => `REPLACE(${text}, "é", "${"é".repeat(10)}")`, '"=,éé"');
  await run(page, `SELECT ?n (IF(sameTerm(?o, "LONG"), ${grown}, ?o) AS ?text) { VALUES (?n ?o) { ${rows} } } ORDER BY ?n`);
  const coming = page.waitForEvent("download");
  await fromMenu(page, "Download", "CSV for spreadsheets");
  const expected = ["\uFEFFn,text", ...cells.map(([, cell], at) => `${at},${cell}`), ""].join("\r\n");
  assert.ok(readFileSync(await (await coming).path(), "utf8") === expected, "the file has other cells");
});

test("control characters and blanks in results are visible", async () => {
  const page = await open("#/query");
  await run(page, 'CONSTRUCT { <http://query.test/\\u202Egpj.txt> <urn:test:p> ?o } { VALUES ?o { "\\t=1+1" "=1+1" " a  b c " "x\\u009B\\u202Ey" "" } }');
  for (const view of ["Graph", "Turtle", "Table"]) {
    await button(page, view).click();
    await answer(page).getByText("http://query.test/\\u202Egpj.txt").first().waitFor();
    assert.doesNotMatch(await answer(page).evaluate((element) => element.outerHTML), /[\u009B\u202E]/, view);
  }
  const shown = await page.locator(".vt-row .literal bdi").evaluateAll((all) =>
    all.map((one) => [...one.childNodes].map((part) => (part.dataset ? getComputedStyle(part, "::before").content.slice(1, -1) : part.data)).join("")));
  assert.deepEqual(shown.sort(), ["→=1+1", "=1+1", "·a··b c·", "x\\u009B\\u202Ey", '\\"\\"'].sort());
  await page.getByRole("gridcell", { name: "x\\u009B" }).click();
  await page.getByRole("region", { name: "Chosen cell" }).getByRole("button", { name: "Copy" }).click();
  await page.getByText("Copied").waitFor();
  assert.equal(await copied(page), "x\u009B\u202Ey");
  await shot(page, "query-controls");
  await accessible(page);
});

test("one goes on typing while the server does not answer", async () => {
  const page = await open("#/query");
  await page.route("**/sparql**", () => undefined); // Nor does it refuse.
  const text = `SELECT * { GRAPH <${graph}> { ?s a foaf:Person ; foaf:name ?name } }`;
  await editor(page).click();
  await page.keyboard.type(text);
  const written = (await editor(page).innerText()).replace(/\s+/g, " ");
  assert.equal(written, `PREFIX foaf: <http://xmlns.com/foaf/0.1/> ${text}`);
  await button(page, "Run").click();
  await page.getByText(/^Running/).waitFor();
  await editor(page).click();
  await page.keyboard.press("ControlOrMeta+End");
  await page.keyboard.type(" LIMIT 5");
  assert.match(await editor(page).innerText(), /LIMIT 5$/);
  await button(page, "Cancel").click();
});

test("no rows: the page knows where the data are", async () => {
  const page = await open("#/query");
  await run(page, "SELECT * { ?nobody <http://query.test/born> 1815 }");
  await page.getByText("No rows.").waitFor();
  await button(page, "Run it in all graphs").waitFor();
  await shot(page, "query-none");
  await accessible(page);
  await button(page, "Run it in all graphs").click();
  await answer(page).getByText("1 row").waitFor();
});

test("the node's warning stands above the answer", async () => {
  const page = await open("#/query");
  const point = '"POINT(1"^^<http://www.opengis.net/ont/geosparql#wktLiteral>';
  await run(page, `SELECT * { VALUES ?w { ${point} } FILTER <http://www.opengis.net/def/function/geosparql/sfIntersects>(?w, ?w) }`);
  await answer(page).getByText("Some geometries were skipped").waitFor();
});

test("the licences of the console's packages are served with it", async () => {
  const text = await (await fetch(new URL("licenses.txt", base))).text();
  for (const name of ["preact", "@codemirror/view", "@lezer/lr", "cytoscape"]) assert.match(text, new RegExp(`^== ${name} [^=]*Copyright`, "m"));
});

test("it fits a phone, in the dark", async () => {
  const page = await open("#/query", { width: 360, height: 740, dark: true });
  for (const [name, text] of [["table", names], ["graph", knows]]) {
    await run(page, text);
    await answer(page).getByRole("button", { name: "Download" }).waitFor();
    assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
    if (name === "graph") await page.locator(".q-picture canvas").first().waitFor();
    await page.evaluate(() => document.getElementById("main").scrollTo(0, 0));
    await shot(page, `query-${name}-phone`);
    await answer(page).scrollIntoViewIfNeeded();
    await shot(page, `query-${name}-phone-answer`);
    await accessible(page);
  }
});

test("the node's geometries are drawn on a map", async () => {
  const page = await open("#/query");
  await run(page, 'SELECT ?name ?shape { VALUES (?name ?shape) { ("Paris" "POINT(2.35 48.86)"^^<http://www.opengis.net/ont/geosparql#wktLiteral>) } }');
  await button(page, "Map").click();
  await answer(page).getByText("The map shows 1 geometry.").waitFor();
  await button(page, "Next").click();
  await answer(page).getByText("Paris").waitFor();
});
