// Every page of the cluster, on real nodes in three regions of which one node has died. Names and
// queries with markup stay text. CONSOLE_NODES=50 tries a large cluster.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { accessible, open, shot } from "./harness.mjs";
import { startNodes } from "./nodes.mjs";

const count = Number(process.env.CONSOLE_NODES ?? 6);
const markup = "<i id='planted'>";
const loadSeconds = 35; // The charts then have three samples.
const triesMax = 30;
let nodes, page, at;
let joining = false;

// Fifty nodes that join at once can starve a small machine, so a request that did nothing is sent again meanwhile.
async function ask(method, path, body, type) {
  for (let tries = 1; ; ++tries) {
    const answer = await fetch(nodes.http(1) + path, { method, body, headers: type ? { "content-type": type } : {} });
    const text = await answer.text();
    if (answer.status !== 503 || !joining || tries === triesMax) return assert.ok(answer.ok, `${method} ${path}: ${text}`);
    await new Promise((done) => setTimeout(done, 1000));
  }
}

before(async () => {
  const flags = ["--slow-query", "0", "--zone", markup];
  nodes = await startNodes(3, ["--shards", String(2 * count), "--replicas", "3", "--region", "r{node}", ...flags]);
  joining = true;
  for (let node = 4; node <= count; ++node)
    await ask("POST", `/members?add=${node}@${await nodes.startJoiner(node, ["--region", `r${((node - 1) % 3) + 1}`, ...flags])}`);
  joining = false;
  const lines = Array.from({ length: 20_000 }, (_, i) => `<urn:test:${i}> <urn:test:next> <urn:test:${(i * 7) % 20_000}> ; <urn:test:name> "${markup} ${i}" .`);
  await ask("POST", "/store?default", lines.join("\n"), "text/turtle");
  for (const end = Date.now() + 1000 * loadSeconds; Date.now() < end; await new Promise((done) => setTimeout(done, 200))) {
    await ask("POST", "/sparql", `INSERT DATA { <urn:test:${Date.now()}> <urn:test:seen> 1 }`, "application/sparql-update");
    await ask("POST", "/sparql", `SELECT ?p (COUNT(*) AS ?n) { ?s ?p ?o # ${markup}\n} GROUP BY ?p ORDER BY ?n`, "application/sparql-query");
  }
  await nodes.kill(3);
  at = await nodes.console(1);
  page = await open("#/query", { at, height: 1200 });
  page.setDefaultTimeout(30_000);
});

// Each row has the name of the screenshot, the place, and a text that shows that the page is filled.
const pages = [
  ["nodes", "cluster", "The doctor says: No answer comes from node 3."],
  ["doctor", "cluster?part=doctor", "Node 3 has answered no node that asked it."],
  ["alerts", "cluster?part=alerts", "Receivers"],
  ["queries", "cluster?part=queries", "ended on node 1"],
  ["applications", "cluster?part=applications", "Triggers"],
  ["merging", "cluster?part=merging", "There is no mergeable graph."],
  ["protection", "cluster?part=protection", "Erasures"],
  ...["requests", "engine", "replication", "resources", "shards"].map((topic) => [`charts-${topic}`, `cluster?part=charts&topic=${topic}`, "because node 3 does not answer"]),
  ["capacity", "cluster?part=capacity", "With more nodes"],
  ["events", "cluster?part=events", "Node 3 is silent."],
  ["log", "cluster?part=log&node=2", /group \d+: node \d+ leads term/],
  ["members", "cluster?part=members", "--region REGION --zone ZONE"],
  ["shard", "cluster?part=shard&id=1", `r1 / ${markup}`],
  ["settings", "manage?part=settings", "preferred-regions"],
  ["upgrade", "manage?part=upgrade", "newest formats"],
];

for (const [name, place, text] of pages) {
  test(`the page ${name} is readable with ${count} nodes`, async () => {
    await page.goto(`${at}#/${place}`);
    await page.getByText(text).first().waitFor();
    await page.waitForFunction(() => !document.querySelector(".waiting"));
    await shot(page, `pages-${name}`);
    assert.equal(await page.locator("#planted").count(), 0);
    assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth <= innerWidth), true);
    if (count <= 6) await accessible(page);
  });
}
