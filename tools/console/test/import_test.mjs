// Import, as people use it. Everything goes into graphs of the test's own.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { before, test } from "node:test";
import { gzipSync } from "node:zlib";
import { accessible, base, open, shot } from "./harness.mjs";

const graph = "http://import.test/graph";
const store = (name) => new URL(`/store?graph=${encodeURIComponent(name)}`, base);
const file = (name, text) => ({ name, mimeType: "", buffer: Buffer.from(text) });

before(async () => {
  for (const name of [graph, `${graph}/large`, `${graph}/zip`, `${graph}/quads`]) await fetch(store(name), { method: "DELETE" });
});

async function choose(page, files, into = graph) {
  await page.locator('input[type="file"]').setInputFiles(files);
  await page.getByLabel("A named graph").check();
  await page.getByLabel("Name of the graph").fill(into);
}

test("a file with an error is mended and imported, and its graph explored", async () => {
  const page = await open("#/import");
  await page.getByRole("heading", { name: "Import" }).waitFor();
  await shot(page, "import-empty");
  const lines = ["@prefix : <http://import.test/> .", ":a :b :c .", ":d :e", ":f :g :h .", ":i :j :k ."];
  await choose(page, file("people.ttl", lines.join("\n")));
  await page.getByRole("region", { name: "Preview" }).getByText(":i :j :k .").waitFor();
  await shot(page, "import-file");
  await accessible(page);
  await page.getByRole("button", { name: "Import" }).click();
  const problem = page.getByRole("alert");
  await problem.locator(".wrong").waitFor();
  assert.match(await problem.locator(".wrong").innerText(), /^\s*4\s*:f/);
  await shot(page, "import-error");
  await accessible(page);

  await problem.getByRole("button", { name: "Fix it here" }).click();
  const text = page.getByRole("textbox", { name: "Text" });
  await text.fill((await text.inputValue()).replace(":d :e\n", ":d :e :x .\n"));
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByText("4 quads were added").waitFor();
  await shot(page, "import-done");
  await page.getByRole("link", { name: "Explore the graph" }).click();
  const graphs = page.getByRole("region", { name: "Graphs" });
  await graphs.locator("li", { hasText: ":graph" }).getByText("4", { exact: true }).first().waitFor();
});

test("the prefixes of documents are stored, and none is overwritten", async () => {
  const namespaces = new URL("/repositories/ds/namespaces", base);
  assert.ok((await fetch(`${namespaces}/taken`, { method: "PUT", body: "urn:first:" })).ok);
  const turtle = `@prefix taken: <urn:second:> . PREFIX fresh: <urn:fresh:>
    # @prefix commented: <urn:no:> .
    fresh:a taken:b """@prefix quoted: <urn:no:> .""" .`;
  const xml = `<?xml version="1.0"?><!-- <a xmlns:commented="urn:no:"> -->
    <r:RDF xmlns:r="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:fresh="urn:later:"><r:Description r:about="urn:x" fresh:p="1"/></r:RDF>`;
  const jsonLd = JSON.stringify({ "@context": { json: "urn:json:", term: "urn:json:term" }, "@id": "json:a", "term": "urn:no:" });
  const page = await open("#/import");
  await choose(page, [{ ...file("a.ttl.gz", ""), buffer: gzipSync(turtle) }, file("b.rdf", xml), file("c.jsonld", jsonLd)], `${graph}/prefixes`);
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByText("The dataset has these new prefixes: fresh: r: json:").waitFor();
  await page.getByText("that the dataset has for them: taken:").waitFor();
  await shot(page, "import-prefixes");
  const stored = await (await fetch(namespaces, { headers: { accept: "text/csv" } })).text();
  assert.deepEqual(stored.match(/\w+,urn:\S*/g), ["fresh,urn:fresh:", "json,urn:json:", "taken,urn:first:"]);
  await page.getByRole("link", { name: "Explore the graph" }).click();
  await page.getByRole("region", { name: "Predicates" }).getByText("json:term", { exact: true }).waitFor();
});

test("replacing asks first, and says what will be gone", async () => {
  await fetch(store(graph), { method: "PUT", headers: { "content-type": "text/turtle" }, body: "<http://a> <http://b> 1, 2, 3 ." });
  const page = await open(`#/import?graph=${encodeURIComponent(graph)}`);
  await page.locator('input[type="file"]').setInputFiles([file("a.nt", "<http://a> <http://b> <http://c> .\n"), file("b.nt", "<http://a> <http://b> <http://d> .\n")]);
  await page.getByLabel("Delete and replace it").check();
  await page.getByRole("button", { name: "Replace…" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("3 quads will be deleted").waitFor();
  await shot(page, "import-replace");
  await accessible(page);
  await page.keyboard.press("Enter"); // A key that is pressed once too often keeps the data.
  await dialog.waitFor({ state: "detached" });
  assert.equal((await (await fetch(store(graph), { headers: { accept: "application/n-triples" } })).text()).trim().split("\n").length, 3);
  await page.getByRole("button", { name: "Replace…" }).click();
  await dialog.getByRole("button", { name: "Replace" }).click();
  await page.getByText("2 quads were added").waitFor();
  const left = await (await fetch(store(graph), { headers: { accept: "application/n-triples" } })).text();
  assert.deepEqual(left.trim().split("\n").sort(), ["<http://a> <http://b> <http://c> .", "<http://a> <http://b> <http://d> ."]);
});

test("compressed files and quads go where they should", async () => {
  const page = await open("#/import");
  await choose(page, { name: "x.nt.gz", mimeType: "", buffer: gzipSync("<http://a> <http://b> _:c .\n") }, `${graph}/zip`);
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByText("1 quad was added").waitFor();
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByText("Nothing was added").waitFor(); // Also with its blank node.
  await page.getByRole("button", { name: "Remove x.nt.gz" }).click();
  await page.locator('input[type="file"]').setInputFiles(file("x.nq", `<http://a> <http://b> "c" <${graph}/quads> .\n`));
  assert.ok(await page.getByLabel("The graphs that the data names").isChecked());
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByText("1 quad was added").waitFor();
});

test("a large file goes in parts, can be stopped, and goes on", async () => {
  const page = await open("#/import");
  // A slow network, so that there is time to stop it.
  const network = await page.context().newCDPSession(page);
  const upload = (bytesPerSecond) =>
    network.send("Network.emulateNetworkConditions", { offline: false, latency: 0, downloadThroughput: -1, uploadThroughput: bytesPerSecond });
  await upload(8 << 20);
  await page.locator('input[type="file"]').evaluate((input) => {
    const line = (at) => `<http://import.test/${at}> <http://import.test/text> "${"x".repeat(500_000)}" .\n`;
    const chosen = new DataTransfer();
    chosen.items.add(new File(Array.from({ length: 140 }, (_, at) => line(at)), "large.nt"));
    input.files = chosen.files;
    input.dispatchEvent(new Event("change", { bubbles: true }));
  });
  await page.getByLabel("A named graph").check();
  await page.getByLabel("Name of the graph").fill(`${graph}/large`);
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByText(/of 70\.\d MB/).waitFor();
  await shot(page, "import-running");
  await page.getByRole("button", { name: "Stop" }).click();
  await page.getByText(/The first .* of large\.nt are stored/).waitFor();
  await shot(page, "import-stopped");
  await accessible(page);
  await upload(-1);
  await page.getByRole("button", { name: "Import the rest" }).click();
  await page.getByText("140 quads were added").waitFor({ timeout: 60_000 });
});

test("what is too large for a request is left to the command line", async () => {
  const page = await open("#/import");
  await page.locator('input[type="file"]').evaluate((input) => {
    const chosen = new DataTransfer();
    chosen.items.add(new File([new Uint8Array(65 << 20).fill(32)], "it's large.ttl"));
    input.files = chosen.files;
    input.dispatchEvent(new Event("change", { bubbles: true }));
  });
  await page.getByText(`quadraft load -e ${new URL(base).origin} 'it'\\''s large.ttl'`).waitFor();
  assert.ok(await page.getByRole("button", { name: "Import" }).isDisabled());
});

test("the server says why it does not fetch a URL", async () => {
  // A server of our own, which no operator has allowed: the node must not even ask it.
  let asked = 0;
  const mock = createServer((_request, response) => (++asked, response.end())).listen(0, "127.0.0.1");
  await once(mock, "listening");
  const page = await open("#/import");
  await page.getByText("URL", { exact: true }).click();
  await page.getByRole("textbox", { name: "URL" }).fill(`http://127.0.0.1:${mock.address().port}/data.ttl`);
  await page.getByRole("button", { name: "Import" }).click();
  await page.getByRole("alert").getByText("load-allow").waitFor();
  await shot(page, "import-url");
  mock.close();
  assert.equal(asked, 0);
});

test("it works by keyboard, and on a phone", async () => {
  const page = await open("#/import", { width: 360, height: 740, dark: true });
  await page.getByRole("radio", { name: "Files" }).focus();
  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("Tab");
  await page.keyboard.type("<http://a> <http://b> <http://keyboard> .");
  await page.getByLabel("A named graph").focus();
  await page.keyboard.press("Space");
  await page.getByLabel("Name of the graph").fill(graph);
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
  await shot(page, "import-phone");
  await accessible(page);
  await page.getByRole("button", { name: "Import" }).focus();
  await page.keyboard.press("Enter");
  await page.getByText("1 quad was added").waitFor();
});
