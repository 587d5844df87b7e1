// Explore, as people use it. The data is the test's own, in a graph of its own, beside whatever the server has.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { accessible, base, open, overlapsIn, shot } from "./harness.mjs";

const graph = "http://explore.test/people";
const people = `
@prefix : <http://explore.test/> . @prefix foaf: <http://xmlns.com/foaf/0.1/> . @prefix rdfs: <http://www.w3.org/2000/01/rdf-schema#> .
:Person a rdfs:Class ; rdfs:label "Person"@en , "Mensch"@de ; rdfs:comment "Anybody."@en .
:Author a rdfs:Class ; rdfs:label "Author of books" ; rdfs:subClassOf :Person .
:ada a :Author ; foaf:name "Ada Lovelace" ; rdfs:comment "Wrote the first program.\\n<b>Not bold</b>"@en ;
  foaf:knows :charles ; foaf:homepage <http://explore.test/ada.html> ; :born "1815-12-10"^^<http://www.w3.org/2001/XMLSchema#date> ;
  :address [ :city "London" ; :rooms ( "study" "library" ) ] ; foaf:depiction <http://explore.test/ada.png> .
:charles a :Person ; foaf:name "Charles Babbage" ; foaf:knows :ada .
:claim :says <<( :ada foaf:knows :charles )>> .
:circle :members ( :charles :ada ) .
${Array.from({ length: 130 }, (_, at) => `:reader${at} a :Person ; foaf:name "Reader ${at}" ; :admires :ada .`).join("\n")}
`;
const iri = (name) => `#/explore?iri=${encodeURIComponent(`http://explore.test/${name}`)}`;

before(async () => {
  const answer = await fetch(new URL(`/store?graph=${encodeURIComponent(graph)}`, base), {
    method: "PUT", headers: { "content-type": "text/turtle" }, body: people,
  });
  assert.ok(answer.ok, await answer.text());
});

test("one goes from a graph to a class, to a resource, and to what points to it", async () => {
  const page = await open("#/explore");
  await page.getByRole("region", { name: "Graphs" }).getByRole("link", { name: graph }).click();
  const classes = page.getByRole("region", { name: "Classes" });
  // Authors are people: the narrower class stands inside.
  await classes.locator("li li", { hasText: "Author of books" }).waitFor();
  await page.getByRole("region", { name: "Predicates" }).getByText("foaf:knows").waitFor();
  await shot(page, "explore-graph");
  await accessible(page);

  await classes.getByRole("link", { name: /^Person/ }).click();
  await page.getByText("131 instances").waitFor();
  await page.getByRole("region", { name: "Predicates of its instances" }).getByText("foaf:name").waitFor();
  await page.getByRole("region", { name: "Instances" }).getByRole("button", { name: "Show 50 more" }).click();
  await page.getByText("The first 100 instances").waitFor();
  await shot(page, "explore-class");
  await accessible(page);

  await page.getByRole("link", { name: "Charles Babbage" }).click();
  await page.getByRole("heading", { name: "Charles Babbage" }).waitFor();
  const pointing = page.getByRole("region", { name: "What points to it" });
  await pointing.getByRole("link", { name: "Ada Lovelace" }).click();
  await page.getByRole("heading", { name: "Ada Lovelace" }).waitFor();
  assert.match(await page.title(), /ada/);
});

test("the neighbours of a resource expand on a click, and their labels do not overlap", async () => {
  const page = await open(iri("charles"), { height: 900 });
  await page.getByRole("button", { name: "Show a picture" }).click();
  const list = page.getByRole("list", { name: "Resources in the picture" });
  const picture = page.getByRole("img", { name: /^Picture of/ });
  await list.getByText("Ada Lovelace").waitFor();
  await page.waitForFunction(() => document.querySelector(".neighbours > div")._cyreg?.cy.nodes("[label ^= 'Ada']").length === 1);
  const position = await picture.evaluate((element) => element._cyreg.cy.nodes("[label ^= 'Ada']").renderedPosition());
  await picture.click({ position });
  await list.getByText(/^Reader \d+$/).first().waitFor();
  assert.deepEqual(await overlapsIn(picture), []);
  await shot(page, "explore-neighbours");
  const before = await list.getByRole("listitem").count();
  await list.getByRole("button", { name: /^more.*explore.test.ada$/ }).press("Enter");
  await list.getByRole("listitem").nth(before + 10).waitFor();
  assert.deepEqual(await overlapsIn(picture), []);
  await accessible(page);
});

test("a resource is shown with all that hangs on it", async () => {
  const page = await open(iri("ada"));
  const says = page.getByRole("region", { name: "Its properties" });
  await says.getByText("London").waitFor();
  assert.deepEqual(await says.getByRole("list", { name: "List" }).getByRole("listitem").allInnerTexts(), ["study", "library"]);
  assert.equal(await page.locator("b").count(), 0, "text from data is no markup");
  assert.equal(await page.locator("main img").count(), 0);
  const itself = page.getByRole("link", { name: "Open the page itself" });
  assert.equal(await itself.getAttribute("rel"), "noreferrer noopener");
  const pointing = page.getByRole("region", { name: "What points to it" });
  await pointing.getByRole("button", { name: "Show 122 more" }).click();
  await pointing.getByRole("link", { name: "Reader 129" }).waitFor();
  await pointing.getByText("in a blank node of its").waitFor(); // A list: whose it is.
  await shot(page, "explore-resource");
  await accessible(page);
  const query = await page.getByRole("link", { name: "Ask as a query" }).first().getAttribute("href");
  assert.match(new URLSearchParams(query.split("?").slice(1).join("?")).get("query"), /<http:\/\/explore\.test\/ada>/);
});

test("triple terms, graphs and unknown IRIs have pages, too", async () => {
  const page = await open(iri("claim"));
  await page.getByRole("region", { name: "Its properties" }).getByText("<<(").waitFor();
  await page.goto(`${base}#/explore?iri=${encodeURIComponent(graph)}`);
  await page.getByRole("link", { name: /The graph of this name/ }).click();
  await page.getByRole("heading", { level: 1, name: graph }).waitFor();
  await page.goto(`${base}${iri("nobody")}`);
  await page.getByText("Nothing is stored about this IRI").waitFor();
  // What is no IRI at all is no way into the query.
  await page.goto(`${base}#/explore?iri=${encodeURIComponent("http://x/> ?p ?o } #")}`);
  await page.getByText("Nothing is stored about this IRI").or(page.getByText("could not be read")).first().waitFor();
});

test("a label cannot reverse what stands beside it, and graphs are listed apart", async () => {
  const body = `@prefix : <http://explore.test/> . @prefix rdfs: <http://www.w3.org/2000/01/rdf-schema#> .
    <urn:test:one> { :odd :next :s12, :s13 ; rdfs:label "odd\\u202E" . :s12 rdfs:label "twelve\\u202E" . :s13 rdfs:label "שלום" }
    <urn:test:two> { :odd :next :s12 }`;
  const stored = await fetch(new URL("/store", base), { method: "POST", headers: { "content-type": "application/trig" }, body });
  assert.ok(stored.ok, await stored.text());
  const page = await open(iri("odd"));
  await page.getByRole("heading", { name: "odd\\u202E" }).waitFor();
  await page.getByRole("listitem").filter({ hasText: /^twelve\\u202E http:\/\/explore\.test\/s12 in urn:test:(one|two), urn:test:(one|two)$/ }).waitFor();
  assert.doesNotMatch(await page.content(), /\u202E/);
  assert.equal(await page.getByText("שלום").evaluate((element) => getComputedStyle(element).unicodeBidi), "isolate");
  await shot(page, "explore-controls");
});

test("search finds by IRI and by words", async () => {
  const page = await open("#/explore");
  const box = page.getByRole("searchbox", { name: "Search" });
  await box.fill("love ada");
  await box.press("Enter");
  await page.getByRole("region", { name: "Found" }).getByRole("link", { name: /Ada Lovelace/ }).waitFor();
  await shot(page, "explore-search");
  await accessible(page);
  await page.getByRole("searchbox", { name: "Search" }).fill('quote " and \\ in it');
  await page.keyboard.press("Enter");
  await page.getByText("No label has them").waitFor();
  await page.getByRole("searchbox", { name: "Search" }).fill("http://explore.test/charles");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Charles Babbage" }).waitFor();
});

test("search uses a text index where there is one", async () => {
  const index = new URL("/indexes/explored", base);
  for (const analyzer of ["stems", "keyword"]) {
    const created = await fetch(index, { method: "PUT", body: JSON.stringify({ kind: "text", analyzer, predicates: ["http://xmlns.com/foaf/0.1/name"] }) });
    assert.ok(created.ok, await created.text());
    try {
      const page = await open("#/explore?search=love+ADA");
      const found = page.getByRole("region", { name: "Found" });
      await found.getByRole("link", { name: /Ada Lovelace/ }).waitFor();
      await found.getByText("The index explored finds").waitFor();
      // The index does not cover rdfs:label, which is scanned.
      for (const [words, text] of [["books", "Author of books"], ['AND a:b /c/ [d] "e~ (f^ \\', "No label has them"]]) {
        await page.getByRole("searchbox", { name: "Search" }).fill(words);
        await page.keyboard.press("Enter");
        await found.getByText(text).first().waitFor();
      }
    } finally {
      await fetch(index, { method: "DELETE" });
    }
  }
});

test("a question that takes too long says so and can be asked again", async () => {
  const page = await open("#/query");
  let late = true;
  await page.route("**/sparql**", async (route) => {
    if (late && /GROUP BY \?predicate/.test(route.request().postData() ?? "")) {
      late = false;
      return route.fulfill({ status: 504, contentType: "application/problem+json", body: '{"status":504,"detail":"it ran out of time"}' });
    }
    return route.continue();
  });
  await page.goto(`${base}#/explore`);
  await page.getByText("takes longer than 10.0 s").waitFor();
  await page.getByRole("region", { name: "Graphs" }).getByText(graph).waitFor(); // The rest came.
  await page.getByRole("button", { name: "Ask again, for up to 1 min" }).click();
  await page.getByRole("region", { name: "Predicates" }).getByText("rdf:type").waitFor();
});

test("it fits a phone, in the dark", async () => {
  const page = await open(iri("ada"), { width: 360, height: 740, dark: true });
  const places = [
    ["resource", iri("ada"), "London"], ["overview", "#/explore", "foaf:name"],
    ["class", `#/explore?class=${encodeURIComponent("http://explore.test/Person")}`, "foaf:name"],
  ];
  for (const [name, place, text] of places) {
    await page.goto(`${base}${place}`);
    await page.getByRole("region").getByText(text).first().waitFor();
    assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360, `${name} is no wider than the phone`);
    await shot(page, `explore-${name}-phone`);
    await accessible(page);
  }
});

test("going back leads to where one was", async () => {
  const page = await open(iri("ada"), { height: 400 });
  await page.getByRole("button", { name: "Show 122 more" }).waitFor();
  const main = page.locator("#main");
  const link = page.getByRole("link", { name: /^Reader/ }).first();
  await link.evaluate((element) => element.scrollIntoView({ block: "center" }));
  const left = await main.evaluate((element) => element.scrollTop);
  assert.ok(left > 100);
  await page.waitForFunction((at) => history.state?.scroll === at, left);
  await link.click();
  await page.getByRole("heading", { name: /Reader/ }).waitFor();
  assert.equal(await main.evaluate((element) => element.scrollTop), 0);
  await page.goBack();
  await page.waitForFunction((at) => Math.abs(document.getElementById("main").scrollTop - at) < 2, left);
});
