// The parts of the cluster's page that a plain cluster at rest does not have: shards, certificates and long tasks.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { before, test } from "node:test";
import { accessible, open, shot } from "./harness.mjs";
import { newFolder, startNodes } from "./nodes.mjs";

const quads = 30_000; // With a kilobyte each, more than the buffers of a connection hold.
let nodes, at;

async function ask(cluster, method, path) {
  const response = await fetch(cluster.http(1) + path, { method });
  assert.ok(response.ok, `${method} ${path}: ${response.status} ${await response.text()}`);
}

before(async () => {
  const certs = await newFolder();
  execFileSync(process.env.QUADRAFT, ["cert", certs, "nodes", "127.0.0.1", "--days", "10"]);
  nodes = await startNodes(3, ["--shards", "3", "--peer-ca", `${certs}/ca.crt`, "--peer-cert", `${certs}/nodes.crt`, "--peer-key", `${certs}/nodes.key`]);
  at = await nodes.console(1);
  for (let first = 0; first < quads; first += 3000) {
    const lines = Array.from({ length: 3000 }, (_, i) => `<urn:test:${first + i}> <urn:test:text> "${randomBytes(500).toString("hex")}" .`);
    const stored = await fetch(`${nodes.http(1)}/store?default`, { method: "POST", headers: { "content-type": "text/turtle" }, body: lines.join("\n") });
    assert.ok(stored.ok, await stored.text());
  }
});

test("shards are listed, and a certificate that ends soon is pointed out", async () => {
  const page = await open("#/cluster", { at });
  const shards = page.getByRole("table", { name: "Shards" }).getByRole("row").filter({ hasText: /node \d/ });
  await shards.nth(2).waitFor();
  assert.equal(await shards.count(), 3);
  await page.waitForFunction(() => [...document.body.innerText.matchAll(/leads (\d) of 3 shards/g)].reduce((sum, [, led]) => sum + Number(led), 0) === 3);
  await page.getByRole("columnheader", { name: "Certificates end" }).waitFor();
  await page.getByText(/^On nodes 1, 2 and 3 the certificate for nodes expires on/).waitFor();
  await accessible(page);
});

test("a backup is shown with how far it is", async () => {
  const backup = await fetch(`${nodes.http(2)}/backup`); // Its reader stalls.
  const page = await open("#/cluster", { at });
  const bar = page.getByRole("progressbar", { name: "Node 2 sends the state to a backup" });
  await bar.waitFor();
  const expected = await bar.evaluate((element) => element.max);
  await page.getByText(/MB of about [\d.]+ MB, for \d+ s, about \d+ \w+ left/).waitFor();
  await shot(page, "cluster-shards");
  await accessible(page);
  const { byteLength } = await backup.arrayBuffer();
  assert.ok(Math.abs(expected / byteLength - 1) < 0.25, `${expected} bytes were expected, and ${byteLength} came`);
  await page.getByText("None is under way.").waitFor({ timeout: 15_000 });
});

test("a task that knows only what remains says that, and a stalled job shows its error", async () => {
  const page = await open("#/query", { at, width: 360, height: 740, dark: true });
  // As node/monitor/long_tasks.cc has it. A real merge is that far behind only while millions of quads are loaded.
  const tasks = [{ kind: "merge", node: 1, what: "merges what was written", total: 2_500_000, unit: "rows" }];
  const jobs = [{ name: "expiry", what: "drops expired graphs", state: "stalled", node: 1, failed: 1, error: `<b>${"long".repeat(40)}` }];
  await page.route("**/tasks*", (route) => route.fulfill({ json: { tasks, jobs } }));
  await page.goto(`${at}#/cluster`);
  await page.getByText("2,500,000 rows to go", { exact: true }).waitFor();
  await page.getByText(jobs[0].error).waitFor();
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
  await shot(page, "cluster-shards-phone");
  await accessible(page);
});

test("an elastic cluster shows where its shards lie, and why a move waits", async (t) => {
  const zone = "<b>north</b>";
  const elastic = await startNodes(4, ["--shards", "6", "--replicas", "3", "--zone", zone]);
  t.after(elastic.end);
  const page = await open("#/cluster", { at: await elastic.console(1), height: 1100 });
  const map = page.getByRole("table", { name: "Placement" });
  await map.getByRole("columnheader", { name: `Zone ${zone}` }).waitFor();
  assert.equal(await map.locator("b").count(), 0);
  await map.getByText("leader", { exact: true }).nth(5).waitFor();
  assert.equal(await map.getByText("replica", { exact: true }).count(), 12);

  // A plan has a row for each shard of a fragment, which begins folded.
  const planned = await open(`#/query?query=${encodeURIComponent("SELECT (COUNT(*) AS ?n) { ?s <urn:test:p> ?o }")}`, { at: await elastic.console(1) });
  await planned.getByRole("button", { name: "Plan", exact: true }).click();
  const tree = planned.getByRole("region", { name: "Tree of the plan" });
  const fragment = tree.locator("summary").filter({ hasText: /in the slowest/ });
  await fragment.waitFor();
  assert.equal(await tree.getByText(/on node \d/).first().isVisible(), false);
  await fragment.click();
  await tree.getByText(/on node \d/).first().waitFor();
  await planned.close();

  await ask(elastic, "POST", "/balance/pause?kind=decommission");
  await ask(elastic, "POST", "/nodes/4/decommission");
  await page.getByRole("table", { name: "Moves that wait" }).getByText(/paused/).waitFor();
  await map.getByRole("columnheader", { name: /Node 4.*decommissioning/ }).waitFor();
  await shot(page, "cluster-placement");
  await accessible(page);
  await page.setViewportSize({ width: 360, height: 740 });
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);

  await ask(elastic, "POST", "/balance/resume");
  await map.getByRole("columnheader", { name: /Node 4/ }).waitFor({ state: "detached", timeout: 30_000 });
  await page.getByText("Nothing moves or waits.").waitFor();

  // A real split is over too soon to be seen, so the page gets one that is under way.
  await page.route("**/balance", async (route) => {
    const cuts = [{ id: 99, type: "split", shards: [1], at: 1000, kind: "size", stage: "counting", share: 0.5 }];
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), cuts } });
  });
  await page.getByRole("table", { name: "Splits and merges under way" }).getByText("split at bucket 1000").waitFor();
  await page.unrouteAll({ behavior: "wait" });
  await ask(elastic, "POST", "/shards/1/split?at=1000");
  await map.getByText("0–999", { exact: true }).waitFor();
});

// Fifty real nodes would not fit the machine, so the page gets the answers of such a cluster.
test("a large cluster has a list of its shards, with those in trouble first", async () => {
  const page = await open("#/query", { at });
  const range = (length) => Array.from({ length }, (_, i) => i + 1);
  const cluster = await (await fetch(`${nodes.http(1)}/cluster`)).json();
  const health = { ...cluster.health, state: "degraded", under_replicated_shards: [777] };
  const members = range(50).map((node) => ({ ...cluster.nodes[0], node, certificates: [] }));
  const shards = range(1000).map((shard) => {
    const voters = [0, 1, 2].map((i) => ((shard + i) % 50) + 1);
    return { shard, group: shard + 2, buckets: [shard * 16, shard * 16 + 15], leader: voters[0], members: voters, voters, quads: 1e6, bytes: 4e7 - shard, reads_per_second: shard };
  });
  await page.route("**/cluster", (route) => route.fulfill({ json: { ...cluster, elastic: true, health, nodes: members } }));
  await page.route("**/shards", (route) => route.fulfill({ json: shards }));
  await page.goto(`${at}#/cluster`);
  const table = page.getByRole("table", { name: "Shards" });
  const firstTwo = async () => (await table.getByRole("link").allInnerTexts()).slice(0, 2);
  await table.getByText("too few replicas").waitFor();
  assert.deepEqual(await firstTwo(), ["777", "1000"]);
  await page.getByLabel("Order by").selectOption("size");
  await page.getByRole("button", { name: "Next" }).click();
  await page.getByText("Page 2 of 20").waitFor();
  assert.deepEqual(await firstTwo(), ["50", "51"]);
  await page.getByLabel(/^On/).selectOption("node 7");
  await page.getByText("Page 1 of 2, with 60 shards in all").waitFor();
  await page.getByRole("heading", { name: "Shards" }).scrollIntoViewIfNeeded();
  await shot(page, "cluster-large");
  await accessible(page);
});

test("a silent node without shards is not said to cost a replica", async (t) => {
  const elastic = await startNodes(5, ["--shards", "1", "--replicas", "1"]);
  t.after(elastic.end);
  const { nodes } = await (await fetch(`${elastic.http(1)}/nodes`)).json();
  const empty = nodes.find(({ node, replicas }) => node !== 1 && replicas === 0).node;
  const page = await open("#/cluster", { at: await elastic.console(1) });
  await elastic.kill(empty);
  await page.getByText(`No shard lacks a replica because of that. Start or decommission node ${empty}.`).waitFor();
});

test("a cluster that a restore has closed, or that has lost a shard, is not called well", async (t) => {
  const elastic = await startNodes(5, ["--shards", "1", "--replicas", "3"]);
  t.after(elastic.end);
  const [{ voters }] = await (await fetch(`${elastic.http(1)}/shards`)).json();
  const page = await open("#/cluster", { at: await elastic.console(voters[0]) });
  const verdict = page.getByRole("region", { name: "State of the cluster" });
  const map = page.getByRole("table", { name: "Placement" });
  await ask(elastic, "POST", `/restore?step=begin&digest=${"0".repeat(32)}`);
  await verdict.getByRole("status").getByText("A restore has closed the cluster").waitFor();
  await ask(elastic, "DELETE", "/restore");
  await verdict.getByText("All is well").waitFor();

  await elastic.kill(voters[1]);
  await verdict.getByText("Shard 1 has too few replicas").waitFor();
  await map.getByText("too few replicas").waitFor();
  await map.getByText("down", { exact: true }).waitFor();

  await elastic.kill(voters[2]);
  await verdict.getByText("Shard 1 has no majority of live replicas.").waitFor();
  await map.getByText("no majority").waitFor();
  assert.equal(await map.getByText("down", { exact: true }).count(), 2);
  assert.doesNotMatch(await verdict.innerText(), /still works/);
  await accessible(page);
});
