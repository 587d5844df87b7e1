// The search with text indexes, the map of an answer, and the page of indexes. The node's answers are
// made up here, so that each case sees exactly what the console asks and how it takes odd answers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";

const geo = "http://www.opengis.net/ont/geosparql#";
const label = "http://www.w3.org/2000/01/rdf-schema#label";
const prefLabel = "http://www.w3.org/2004/02/skos/core#prefLabel";
const epsg = (code) => `<http://www.opengis.net/def/crs/EPSG/0/${code}>`;
const markup = "<i id='planted'>";
const isIndexes = (url) => url.pathname.startsWith("/indexes");
const isSparql = (url) => url.pathname === "/sparql";
const button = (page, name) => page.getByRole("button", { name, exact: true });

// Returns the page, and the searches that it sends. Each search has so many labels of its own.
async function search(words, indexes, labels = 1) {
  const page = await open("#/query");
  const queries = [];
  await page.route(isIndexes, (route) => route.fulfill(indexes ? { json: indexes } : { status: 404 }));
  await page.route(isSparql, (route) => {
    const query = route.request().postData();
    if (query.startsWith("SELECT DISTINCT ?iri ?text")) queries.push(query);
    const source = query.includes("text#query") ? "indexed" : "scanned";
    const length = queries.includes(query) ? Math.min(labels, Number(/\d+$/.exec(query)[0])) : 0;
    const bindings = Array.from({ length }, (_, at) => ({ iri: { type: "uri", value: `urn:${source}:${at}` }, text: { type: "literal", value: `${markup} ${at}` } }));
    return route.fulfill({ json: { results: { bindings } } });
  });
  await page.goto(`${base}#/explore?${new URLSearchParams({ search: words })}`);
  await page.getByRole("region", { name: "Found" }).getByRole("link").first().waitFor();
  return { page, queries };
}
// These strings of SPARQL are also strings of JSON.
const luceneIn = (query) => JSON.parse(/> (".*")\) FILTER/.exec(query)[1]);

test("a text index gets escaped words, and only the other predicates are scanned", async () => {
  const indexes = [{ name: "places", kind: "geo", predicates: [] }, { name: "labels", kind: "text", analyzer: "stems", predicates: [label, "urn:other"] }];
  const { page, queries } = await search('AND & e-mail "a:b\\', indexes);
  assert.equal(luceneIn(queries[0]), String.raw`+("AND" AND*) +("e\-mail" e\-mail*) +("\"a\:b\\" \"a\:b\\*)`);
  assert.ok(queries[0].includes(`text#query> (<${label}> "`));
  assert.deepEqual([queries.length, queries[1].includes(label), queries[1].includes(prefLabel)], [2, false, true]);
  await page.getByText("The index labels finds the labels (rdfs:label)").waitFor();
  assert.equal(await page.locator("#planted").count(), 0);
  await shot(page, "search-index");
  await accessible(page);
});

test("a keyword index is searched inside its labels", async () => {
  const { queries } = await search("sea  bass?", [{ name: "all", kind: "text", analyzer: "keyword", predicates: [] }]);
  assert.deepEqual(queries.map(luceneIn), [String.raw`+*sea* +*bass\?* sea\ bass\?*`]);
});

test("labels are scanned on an older node, and for signs that are no words", async () => {
  for (const [words, indexes] of [["ada", undefined], ["++", [{ name: "all", kind: "text", analyzer: "words", predicates: [] }]]]) {
    const { queries } = await search(words, indexes);
    assert.deepEqual(queries.map((query) => query.includes(`CONTAINS(?lower, "${words}")`) && query.includes(label)), [true]);
  }
});

test("the scan begins on the page on which the index has no more", async () => {
  const { page, queries } = await search("ada", [{ name: "labels", kind: "text", analyzer: "words", predicates: [label] }], 60);
  assert.equal(queries.length, 1);
  await button(page, "Show 50 more").click();
  await page.getByText("The first 100 labels").waitFor();
  const names = await page.getByRole("region", { name: "Found" }).getByRole("link").allTextContents();
  assert.deepEqual([new Set(names).size, names[59], names[60]], [100, "urn:indexed:59", "urn:scanned:0"]);
});

const literal = (text, syntax = "wkt") => `${JSON.stringify(text)}^^<${geo}${syntax}Literal>`;
const table = (rows) => `?name\t?shape\n${rows.map(([name, text, syntax]) => `${JSON.stringify(name)}\t${literal(text, syntax)}\n`).join("")}`;
const picture = (page) => page.getByRole("application", { name: /^Map/ });
const values = (page) => page.getByRole("status", { name: "Values of the row" });

async function answered(body, { contentType = "text/tab-separated-values", ...options } = {}) {
  const page = await open("#/query", options);
  await page.route(isSparql, (route) => (route.request().postData().includes("?shape") ? route.fulfill({ body, contentType }) : route.continue()));
  await page.getByRole("textbox", { name: "Query" }).click();
  await page.keyboard.press("ControlOrMeta+a");
  await page.keyboard.press("Delete");
  await page.keyboard.insertText("SELECT * { ?name ?has ?shape }");
  await page.keyboard.press("ControlOrMeta+Enter");
  await button(page, "Download").waitFor();
  return page;
}

async function mapped(body, options) {
  const page = await answered(body, options);
  await button(page, "Map").click();
  return { page, note: await page.getByRole("note").filter({ hasText: "The map shows" }).textContent() };
}

// Moves the pointer about this place of the picture until the map has been drawn and names a row.
async function pointAt(page, right, down) {
  const { x, y, width, height } = await picture(page).boundingBox();
  const place = [x + width / 2 + right * (height / 2 - 40), y + height / 2 + down * (height / 2 - 40)];
  for (let tries = 0; tries < 100; ++tries) {
    await page.mouse.move(place[0] + (tries % 2), place[1]);
    await page.waitForTimeout(50);
    if (await values(page).locator("dd").count()) return values(page).locator("dd").first().textContent();
  }
  return undefined;
}

test("each syntax and order of axes is drawn at its place, and nothing else is fetched", async () => {
  const gml = (inner, attributes = "") => `<gml:Point xmlns:gml="http://www.opengis.net/gml/3.2" ${attributes}>${inner}</gml:Point>`;
  const places = [
    [-1, -1, "wkt", "point(9 1)"],
    [0, -1, "wkt", `${epsg(4326)} POINT(1 10)`],
    [1, -1, "wkt", `${epsg(3857)} POINT(1224514 111325)`],
    [-1, 0, "wkt", "POINT(9 0 100)"],
    [1, 0, "geoJSON", '{"type":"Point","coordinates":[11,0]}'],
    [-1, 1, "gml", gml("<gml:pos>9 -1</gml:pos>")],
    [0, 1, "gml", gml("<gml:pos>-1 10</gml:pos>", 'srsName="urn:ogc:def:crs:EPSG::4326"')],
    [1, 1, "gml", gml("<gml:coordinates>11,-1</gml:coordinates>", 'srsName="EPSG:4326"')],
    [0, 0, "wkt", "POLYGON((9 -1, 11 -1, 11 1, 9 1, 9 -1))"],
  ];
  const { page, note } = await mapped(table(places.map(([, , syntax, text], at) => [`${markup}${at}`, text, syntax])), { height: 1000 });
  assert.equal(note, "The map shows 9 geometries.");
  for (const [at, [right, down]] of places.entries()) assert.equal(await pointAt(page, right, down), `${markup}${at}`);
  assert.equal(await page.locator("#planted").count(), 0);

  // A click keeps the row when the pointer leaves, and the buttons reach each row without a pointer.
  await picture(page).click();
  await button(page, "Show all").hover();
  await values(page).getByText("Row 9").waitFor();
  await button(page, "Next").click();
  await values(page).getByText("Row 1").waitFor();
  const scale = await page.locator(".ol-scale-line").textContent();
  await picture(page).press("+");
  await page.locator(".ol-scale-line").filter({ hasNotText: scale }).waitFor();
  await accessible(page);
  const fetched = await page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
  assert.deepEqual(fetched.filter((name) => !name.startsWith(new URL(base).origin)), []);
});

test("lines, holes and collections are drawn, also in the dark and on a phone", async () => {
  const ring = (text) => `<gml:LinearRing><gml:coordinates>${text}</gml:coordinates></gml:LinearRing>`;
  const body = table([
    ["Park", "POLYGON((13.33 52.51, 13.377 52.51, 13.377 52.52, 13.35 52.522, 13.33 52.515, 13.33 52.51), (13.348 52.5135, 13.352 52.5135, 13.352 52.5155, 13.348 52.5155, 13.348 52.5135))"],
    ["River", '{"type":"LineString","coordinates":[[13.32,52.52],[13.34,52.525],[13.37,52.523],[13.39,52.522],[13.41,52.514]]}', "geoJSON"],
    ["Island", `<gml:Polygon><gml:outerBoundaryIs>${ring("13.395,52.52 13.405,52.512 13.4,52.511 13.395,52.52")}</gml:outerBoundaryIs></gml:Polygon>`, "gml"],
    ["Avenue", "<gml:MultiGeometry><gml:geometryMember><gml:LineString><gml:pos>13.378 52.516</gml:pos><gml:pos>13.395 52.517</gml:pos></gml:LineString></gml:geometryMember></gml:MultiGeometry>", "gml"],
    ["Square", "<gml:Envelope><gml:lowerCorner>13.39 52.512</gml:lowerCorner><gml:upperCorner>13.393 52.5145</gml:upperCorner></gml:Envelope>", "gml"],
    ["Stations", "GEOMETRYCOLLECTION(MULTIPOINT((13.369 52.525), (13.411 52.521)), POINT(13.332 52.507), POINT EMPTY)"],
  ]);
  for (const [name, options] of [["query-map", { height: 900 }], ["query-map-dark", { dark: true, width: 400 }]]) {
    const { page, note } = await mapped(body, options);
    assert.equal(note, "The map shows 6 geometries.");
    await button(page, "Next").click();
    await button(page, "Show all").click();
    await values(page).getByText("Park").waitFor();
    await page.locator(".ol-scale-line").getByText(/m$/).waitFor();
    await shot(page, name);
    await accessible(page);
  }
});

test("the map says what it leaves out", async () => {
  const { page, note } = await mapped(table([
    ["grid", `${epsg(27700)} LINESTRING(530000 180000, 531000 181000)`],
    ["degrees", "POINT(1 1)"],
    ["large", `${epsg(27700)} LINESTRING(${"1 1,".repeat(500_000)}2 2)`],
    ["cut", "POINT(1"],
    ["text", '{"type":"Point","coordinates":["a","b"]}', "geoJSON"],
    ["null", "null", "geoJSON"],
    ["endless", '<gml:LineString><gml:posList srsDimension="0">1 2</gml:posList></gml:LineString>', "gml"],
    ["none", ""],
    ["empty", "POLYGON EMPTY"],
  ]));
  assert.equal(note, "The map shows 1 geometry in the coordinates of EPSG:27700. It leaves out 1 with more vertices than the map has room for, " +
    "1 in another reference system, 4 that cannot be read, and 2 without any point. The table has all of them.");
  await page.getByText("units across").waitFor();
  assert.equal(await pointAt(page, 0.5, -0.5), "grid");
  await shot(page, "query-map-plane");

  const many = await mapped(table(Array.from({ length: 20_007 }, (_, at) => ["", `POINT(${((at * 7.3) % 360) - 180} ${((at * 0.009) % 180) - 90})`])));
  assert.match(many.note, /shows 20,000 geometries\. It leaves out 7 rows at the end/);
  await shot(many.page, "query-map-world");
  assert.match((await mapped(table([["cut", "POINT("]]))).note, /shows 0 geometries\. It leaves out 1 that cannot be read/);
});

test("triples have a map too, and an answer without geometries has none", async () => {
  const { page } = await mapped(`<urn:a> <${geo}asWKT> ${literal("POINT(2 48)")} .\n`, { contentType: "application/n-triples" });
  assert.equal(await pointAt(page, 0, 0), "urn:a");
  assert.equal(await button(await answered(`?shape\n"POINT(1 1)^^<${geo}wktLiteral>"\n`), "Map").count(), 0);
});

test("indexes are listed with their progress, and are created and dropped after a preview", async () => {
  const page = await open("#/query");
  const indexes = [
    { name: "labels", kind: "text", predicates: [label, prefLabel], analyzer: "stems", fold_accents: true, progress: 1, bytes: 12_300_000 },
    { name: "places", kind: "geo", predicates: [], relations: true, progress: 0.9999, bytes: 4000, nodes: [{ node: 2, problem: markup }], unknown: [{ node: 3 }] },
    { name: "embeddings", kind: "vector", predicates: ["http://example.org/embedding"], dimensions: 384, metric: "cosine" },
  ];
  const sent = [];
  await page.route(isIndexes, (route) => {
    const request = route.request();
    if (request.method() === "GET") return route.fulfill({ json: indexes });
    if (request.url().endsWith("?dry-run=true")) return route.fulfill({ json: { effects: ["This would happen."] } });
    sent.push([request.method(), new URL(request.url()).pathname, request.postDataJSON()]);
    return route.fulfill({ status: request.method() === "PUT" ? 201 : 200, json: {} });
  });
  await page.goto(`${base}#/manage?part=indexes`);
  const row = (name) => page.getByRole("row").filter({ hasText: name }).textContent();
  assert.match(await row("labels"), /stems, ignores accents.*skos:prefLabel.*100 %12\.3 MB/);
  assert.match(await row("places"), /all.*99 %Node 2: <i id='planted'>The figures lack node 3/);
  assert.match(await row("embeddings"), /384 dimensions, cosine.*——/);
  await shot(page, "manage-indexes");
  await accessible(page);
  await page.setViewportSize({ width: 360, height: 900 });
  await shot(page, "manage-indexes-phone");
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth <= innerWidth), true);

  const dialog = page.getByRole("dialog");
  await button(page, "Create an index").click();
  await dialog.getByLabel("Name").fill("pictures");
  await dialog.getByLabel("Ignore accents").check();
  await dialog.getByLabel("Predicates").fill("ex:picture");
  await dialog.getByLabel("Kind").selectOption("vector");
  await dialog.getByLabel("Dimensions").fill("512");
  await dialog.getByLabel("Metric").selectOption("dot");
  await button(dialog, "Preview").click();
  await dialog.getByRole("alert").getByText("ex:picture is neither").waitFor();
  await shot(page, "manage-indexes-create");
  await accessible(page);
  await dialog.getByLabel("Predicates").fill("rdfs:label\n<tag:a>\nhttp://example.org/b\n");
  await button(dialog, "Preview").click();
  await dialog.getByText("This would happen.").waitFor();
  assert.deepEqual(sent, []);
  await button(dialog, "Create an index").click();
  await page.getByText("The index pictures was created.").waitFor();
  await button(page, "Drop the index places").click();
  await button(dialog, "Drop").click();
  await page.getByText("The index places was dropped.").waitFor();
  assert.deepEqual(sent, [
    ["PUT", "/indexes/pictures", { kind: "vector", predicates: [label, "tag:a", "http://example.org/b"], dimensions: 512, metric: "dot" }],
    ["DELETE", "/indexes/places", null],
  ]);
});
